using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Model;

namespace Holdfast.Engine.Running;

/// <summary>Recognizes data directories of running database servers. Their files are copied at different moments.</summary>
internal static class RunningServers
{
    /// <summary>The warning about the parent of a directory of the source; null if no server runs there.</summary>
    public static async ValueTask<Finding?> FindAsync(
        RunRequest request,
        Entry directory,
        CancellationToken cancellation
    )
    {
        // A directory that each such server has, and a file beside it that exists only while the server runs.
        var (name, sign, kind) =
            directory.Path.IsRoot ? default
            : directory.Path.Name.SequenceEqual("pg_twophase"u8) ? ("PostgreSQL", "postmaster.pid", "postgres")
            : directory.Path.Name.SequenceEqual("performance_schema"u8) ? ("MySQL or MariaDB", "ibtmp1", "mysql")
            : default;
        if (name is null)
            return null;
        var data = directory.Path.Parent;
        // From a snapshot, the server recovers as after a power failure.
        var isFrozen = request.Source!.GetCapability<IFreezingStore>()?.IsFrozen(data) == true;
        if (isFrozen && !await HasLinksAsync(request.Source, data, cancellation))
            return null;
        try
        {
            if (await request.Source.StatAsync(data.Child(TreePath.From(sign).Bytes), cancellation) is null)
                return null;
        }
        // The listing reports a directory that cannot be read.
        catch (StoreException e) when (e.Fault != StoreFault.Unavailable)
        {
            return null;
        }
        return new Finding(
            "running-database",
            Severity.Warning,
            data,
            $"the data directory of a running {name} server: a copy of its files is not a consistent database",
            $"exclude its content, as with DIRECTORY/*, and back up the store 'db: {{ kind: {kind} }}', with 'container: NAME' if it runs in one; "
                + "see docs/guides/database-servers.md"
        );
    }

    // PostgreSQL can have its log and tablespaces elsewhere, and so outside the snapshot.
    private static async ValueTask<bool> HasLinksAsync(IStore source, TreePath data, CancellationToken cancellation)
    {
        var scope = Scope.Of([new ScopeItem(data.Child("pg_tblspc"u8), true), new(data.Child("pg_wal"u8), false)]);
        return await source
            .ListAsync(new ListRequest(scope, FilterSet.Empty) { AsksForFailures = true }, cancellation)
            .AnyAsync(entry => entry.Kind == EntryKind.Symlink, cancellation);
    }
}
