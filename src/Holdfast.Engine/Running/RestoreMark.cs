using System.Security.Cryptography;
using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Model;

namespace Holdfast.Engine.Running;

/// <summary>What a restore leaves in its target from its first change until it ends. It outlives a lost state.</summary>
/// <param name="Path">What is restored, by the name that it gets.</param>
/// <param name="Command">The command that finishes the restore.</param>
/// <param name="Started">When its first attempt began.</param>
public sealed record RestoreMark(TreePath Path, string Command, DateTimeOffset Started)
{
    /// <summary>Its folder in <c>.holdfast</c>.</summary>
    public const string Folder = "restore";

    private const string Prefix = "unfinished-";
    private const int Version = 1;

    /// <summary>Whether only chosen entries below the path are restored.</summary>
    public bool IsSelection { get; init; }

    /// <summary>Whether the top directory of the target gets the recorded owner and mode.</summary>
    public bool TakesTop { get; init; }

    /// <summary>The name of its file.</summary>
    public string Name
    {
        get =>
            field
            ?? Prefix + Convert.ToHexStringLower(SHA256.HashData([.. Path.Bytes, (byte)(IsSelection ? 1 : 0)]), 0, 8);
        private init;
    }

    /// <summary>The directory that a restore has marked with a file; null if it is no mark.</summary>
    public static TreePath? DirectoryOf(TreePath file) =>
        file.Name.StartsWith("unfinished-"u8)
        && file.Parent.Name.SequenceEqual("restore"u8)
        && file.Parent.Parent.Name.SequenceEqual(".holdfast"u8)
            ? file.Parent.Parent.Parent
            : (TreePath?)null;

    /// <summary>The marks in a store.</summary>
    public static async ValueTask<List<RestoreMark>> ReadAsync(IStore store, CancellationToken cancellation)
    {
        var marks = new List<RestoreMark>();
        if (store.GetCapability<ISystemFileStore>() is not { } files)
            return marks;
        foreach (var name in (await files.ListSystemFilesAsync(Folder, cancellation)).Select(file => file.Name))
        {
            if (
                name.StartsWith(Prefix, StringComparison.Ordinal)
                && await files.ReadSystemFileAsync(Folder, name, cancellation) is { } text
            )
                marks.Add(Parse(text) with { Name = name });
        }
        return marks;
    }

    /// <summary>Whether this restore does all that another one does.</summary>
    public bool Covers(RestoreMark other)
    {
        return other.Name == Name || (!IsSelection && other.Path.IsIn(Path));
    }

    /// <summary>Writes it to a store.</summary>
    public async ValueTask WriteAsync(IStore store, CancellationToken cancellation)
    {
        var text = JsonRecord.Write(
            Version,
            json =>
            {
                json.WriteBase64String("path", Path.Bytes);
                json.WriteString("command", Command);
                json.WriteString("started", Started);
                json.WriteBoolean("selection", IsSelection);
                json.WriteBoolean("top", TakesTop);
            },
            indented: true
        );
        if (store.GetCapability<ISystemFileStore>() is { } files)
            await files.WriteSystemFileAsync(Folder, Name, text, cancellation);
    }

    /// <summary>Deletes it from a store.</summary>
    public async ValueTask DeleteAsync(IStore store, CancellationToken cancellation)
    {
        if (store.GetCapability<ISystemFileStore>() is { } files)
            await files.DeleteSystemFileAsync(Folder, Name, cancellation);
    }

    // One that is damaged, or of a newer version, stands for a restore of everything.
    private static RestoreMark Parse(ReadOnlyMemory<byte> text) =>
        JsonRecord.Read(text, json =>
            json.GetProperty("version").GetInt32() > Version
                ? null
                : new RestoreMark(
                    TreePath.Trusted(json.GetProperty("path").GetBytesFromBase64()),
                    json.GetProperty("command").GetString()!,
                    json.GetProperty("started").GetDateTimeOffset()
                )
                {
                    IsSelection = json.GetProperty("selection").GetBoolean(),
                    TakesTop = json.GetProperty("top").GetBoolean(),
                }
        ) ?? new RestoreMark(TreePath.Root, "holdfast restore", DateTimeOffset.MaxValue);
}
