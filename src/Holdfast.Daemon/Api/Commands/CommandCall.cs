using System.Text.Json;
using System.Text.Json.Serialization.Metadata;
using Holdfast.Contracts;
using Holdfast.Contracts.Control;
using Holdfast.Daemon.Configuration;
using Holdfast.Daemon.Restoring;
using Holdfast.Engine.Abstractions;

namespace Holdfast.Daemon.Api.Commands;

/// <summary>One command under way: what was asked, and where answers go.</summary>
internal sealed record CommandCall(ControlRequest Request, IControlSink Sink, Services Services)
{
    /// <summary>Whether it reads a backup whose catalog is missing or damaged.</summary>
    public bool LacksRecords { get; init; }

    /// <summary>The source that had the given path, if the backup is a repository with several; otherwise null.</summary>
    public string? Source { get; init; }

    /// <summary>The name of the given path in a list that its store has left; null for other paths.</summary>
    public StorePath? Kept { get; init; }

    /// <summary>The first argument.</summary>
    /// <exception cref="UsageException">There is none.</exception>
    public string FirstArg(string what) => Request.Args.Count > 0 ? Request.Args[0] : throw new UsageException($"{Request.Command}: {what} is required");

    /// <summary>Whether a path was given.</summary>
    public bool HasPath => Request.Args.Count > 0 || Option("path-b64") is not null;

    /// <summary>The name of a store that is meant.</summary>
    /// <exception cref="UsageException">None was given, or it is not what it should be.</exception>
    /// <exception cref="JobException">It is not inside a configured store.</exception>
    public StorePath Path()
    {
        if (Kept is { } kept) return kept;
        var text = Option("path-b64") is { } bytes ? ByteText.FromBase64(bytes) ?? throw new UsageException($"{Request.Command}: path-b64 is not valid Base64") : FirstArg("path");
        if (text.Contains('\0', StringComparison.Ordinal)) throw new UsageException($"{Request.Command}: a path cannot contain a NUL character");
        var paths = new StorePaths(Services.Config, Services.Paths);
        return Services.Names.Choose(Option("store") is { } store ? paths.Find(text, store) : paths.Find(text, Option("directory"), Option("job")));
    }

    /// <summary>The name under which the records have a path.</summary>
    public StorePath Recorded(StorePath path) => path with { Store = Source ?? path.Store };

    /// <summary>Whether a flag was given.</summary>
    public bool Has(string option) => Request.Options.TryGetValue(option, out var value) && value != "false";

    /// <summary>An option's value, or null.</summary>
    public string? Option(string option) => Request.Options.GetValueOrDefault(option);

    /// <summary>An option's value.</summary>
    /// <exception cref="UsageException">It was not given.</exception>
    public string Needed(string option) => Option(option) ?? throw new UsageException($"{Request.Command}: --{option} is required");

    /// <summary>Notes a change of accounts or tokens that a command made by itself; what clients of a daemon change, their server notes.</summary>
    public ValueTask NoteAsync(string action, string target) => Services.Gate.Daemon is not null ? ValueTask.CompletedTask
        : Services.State.Access.NoteAsync(new AuditRecord(0, Services.Time.GetUtcNow(), "command", "this machine", action, target, "done", null), CancellationToken.None);

    /// <summary>Sends a result row.</summary>
    public ValueTask RowAsync<T>(T row, JsonTypeInfo<T> type, CancellationToken cancellation) =>
        Sink.RowAsync(JsonSerializer.SerializeToElement(row, type), cancellation);
}

/// <summary>What was asked makes no sense; the message says what does.</summary>
internal sealed class UsageException(string message) : Exception(message);
