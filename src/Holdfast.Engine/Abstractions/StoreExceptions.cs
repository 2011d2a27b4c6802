using Holdfast.Engine.Model;
using Holdfast.Formatting;

namespace Holdfast.Engine.Abstractions;

/// <summary>Kinds of errors that callers handle differently.</summary>
public enum StoreFault : byte
{
    /// <summary>Any other error.</summary>
    Other,

    /// <summary>The entry does not exist.</summary>
    NotFound,

    /// <summary>Permission denied.</summary>
    Denied,

    /// <summary>No space left, or quota exceeded.</summary>
    Full,

    /// <summary>The whole store is unavailable: not mounted, not reachable, or another one in its place.</summary>
    Unavailable,

    /// <summary>A temporary error; worth another attempt.</summary>
    Transient,

    /// <summary>An entry that is never changed: a device, FIFO, immutable file, or a link that somebody put in the way.</summary>
    Refused,
}

/// <summary>An error of a store. The message names the store, the entry and the cause.</summary>
public class StoreException : IOException, IHasAdvice
{
    /// <summary>Creates the exception.</summary>
    /// <param name="store">Name of the store.</param>
    /// <param name="path">The entry.</param>
    /// <param name="fault">Kind of error.</param>
    /// <param name="cause">The cause as text, with the error of the operating system.</param>
    /// <param name="inner">The original exception.</param>
    public StoreException(string store, TreePath path, StoreFault fault, string cause, Exception? inner = null)
        : base($"{store}: {path}: {cause}", inner) => (Store, Path, Fault, Cause) = (store, path, fault, cause);

    /// <summary>The reasons of a run that ended with an error.</summary>
    public static RunReasons ReasonsOf(RunRecord run, Exception error)
    {
        return error is StoreException failure && failure.Store == run.Source ? RunReasons.SourceError : RunReasons.None;
    }

    /// <summary>Name of the store.</summary>
    public string Store { get; }

    /// <summary>The entry.</summary>
    public TreePath Path { get; }

    /// <summary>Kind of error.</summary>
    public StoreFault Fault { get; }

    /// <summary>The cause as text.</summary>
    public string Cause { get; }

    /// <summary>The error for a store whose lock another process has.</summary>
    public static StoreException Locked(IStore store)
    {
        var cause = "another run is changing this store";
        var other = store.GetCapability<ILockingStore>()?.ForeignLock;
        if (other is var (host, until, remedy))
        {
            var time = until.UtcDateTime.ToString("u", System.Globalization.CultureInfo.InvariantCulture);
            cause += $"{(host.Length > 0 ? $" from {host}" : "")}, or was killed there. In that case its lock expires "
                + $"by itself at {time}, and runs work again. Restoring from the store does not need the lock";
            if (remedy is not null) cause += $". {remedy}";
        }
        return new StoreException(store.Facts.Name, TreePath.Root, StoreFault.Unavailable, cause) { PassesAt = other?.Until };
    }

    /// <inheritdoc/>
    public string? Advice { get; init; }

    /// <summary>When the cause may end by itself, as a lock does; null if that is unknown.</summary>
    public DateTimeOffset? PassesAt { get; init; }

    /// <summary>Whether the error persists until the configuration or the server is corrected; such requests are not repeated.</summary>
    public bool IsPermanent { get; init; }

    /// <summary>Whether the directory of the store cannot be opened until somebody acts: its name is wrong, or its disk is not mounted or does not respond.</summary>
    public bool IsMissing { get; init; }

    /// <summary>Whether a file is in an archive storage class, where it can be neither read nor changed.</summary>
    public bool IsCold { get; init; }

    /// <summary>Whether a file was read, but could not be decrypted.</summary>
    public bool IsDamage { get; init; }

    /// <summary>Whether a file of a source breaks the rules of its own format.</summary>
    public bool IsMalformed { get; init; }

    /// <summary>Whether no program can open that file any more.</summary>
    public bool IsUnusable { get; init; }

    /// <summary>Whether no new entry can be created in the same directory either.</summary>
    public bool IsOfDirectory { get; init; }

    /// <summary>The same error, as a store around this one reports it.</summary>
    public StoreException As(string store, TreePath path, StoreFault fault, string cause) =>
        this is PreconditionFailedException
            ? new PreconditionFailedException(store, path, cause)
            : new StoreException(store, path, fault, cause, this)
            {
                Advice = Advice,
                IsPermanent = IsPermanent,
                IsCold = IsCold,
                IsDamage = IsDamage,
                IsMalformed = IsMalformed,
                IsUnusable = IsUnusable,
            };
}

/// <summary>The existing entry is not the expected one; nothing was changed.</summary>
public sealed class PreconditionFailedException(string store, TreePath path, string cause) : StoreException(store, path, StoreFault.Other, cause);
