using Holdfast.Contracts.Events;
using Holdfast.Daemon.Environments;
using Holdfast.Daemon.Jobs;
using Holdfast.Engine.Model;

namespace Holdfast.Daemon.Kinds.Orphans;

/// <summary>What is told of removed directories.</summary>
internal static class OrphanEvents
{
    /// <summary>A user came back whose directory was removed.</summary>
    public static EventRecord UserReturned(string job, string store, RemovedDirectory removed, string reason, DateTimeOffset now)
    {
        var command = OrphanFindings.RestoreCommand(store, removed.Directory);
        return EventRecords.Of(
            EventNames.UserReturned, now, Severity.Warning, $"{reason}, but {store}:{removed.Directory} was removed; to restore it, run: {command}",
            new UserReturnedData(removed.Directory.ToString(), reason, removed.Removed, command), EventJson.Default.UserReturnedData) with { Job = job, Store = store, Run = removed.Run };
    }
}
