using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Model;

namespace Holdfast.Adapters.Stores;

/// <summary>The content of the lock of a store on a server: JSON with a version, the holder and the expiry.</summary>
/// <param name="Holder">The name of the process that holds it; empty for none.</param>
/// <param name="Until">When it expires unless it is renewed.</param>
/// <param name="Token">Identifies the lock; null where its path or the server does.</param>
/// <param name="Epoch">How often the holder has changed; null where it is not counted.</param>
internal sealed record LeaseText(string Holder, DateTimeOffset Until, string? Token = null, long? Epoch = null)
{
    private const int Version = 1;

    /// <summary>Reads a lock; null when it is not valid, or was not written completely.</summary>
    public static LeaseText? Read(ReadOnlyMemory<byte> text) => JsonRecord.Read(text, record => new LeaseText(
        record.GetProperty("holder").GetString() ?? "",
        record.GetProperty("until").GetDateTimeOffset(),
        record.TryGetProperty("token", out var token) ? token.GetString() : null,
        record.TryGetProperty("epoch", out var epoch) ? epoch.GetInt64() : null));

    /// <summary>The lock as it is stored.</summary>
    public byte[] Write() => JsonRecord.Write(Version, json =>
    {
        json.WriteString("holder", Holder);
        if (Token is not null) json.WriteString("token", Token);
        if (Epoch is { } epoch) json.WriteNumber("epoch", epoch);
        json.WriteString("until", Until);
    });

    /// <summary>What others are told of it. The name of a holder ends with its machine.</summary>
    public ForeignLock Describe() => new(Holder.Split('@') is [_, var host] ? host : "", Until);

    /// <summary>Whether the lock can be taken: it has expired, or an earlier process with the same name left it.</summary>
    public bool IsFree(string holder, DateTimeOffset now) => (holder.Length > 0 && Holder == holder) || Until <= now;
}
