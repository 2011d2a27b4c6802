using System.Runtime.CompilerServices;
using Holdfast.Contracts.Commands;
using Holdfast.Daemon.Configuration;
using Holdfast.Daemon.Jobs;
using Holdfast.Daemon.Jobs.StoreAccess;
using Holdfast.Daemon.Monitoring.Status;
using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Model;
using Holdfast.Engine.Running;

namespace Holdfast.Daemon.Monitoring.Health;

/// <summary>Checks whether a run could use a store: whether it can be reached, is the store used before, can be read and written, and has room.</summary>
/// <param name="config">The configuration.</param>
/// <param name="state">What is recorded of stores.</param>
/// <param name="opener">Opens stores.</param>
/// <param name="time">The clock.</param>
public sealed class StoreTester(HoldfastConfig config, IStateDb state, StoreOpener opener, TimeProvider time)
{
    /// <summary>Tries one, and tells each thing as it is known. A store that some job writes gets a test backup in its own directory, and is left as it was.</summary>
    public async IAsyncEnumerable<CheckRow> TestAsync(string name, [EnumeratorCancellation] CancellationToken cancellation)
    {
        var isWritten = config.Jobs.Any(job => job.Needs(name));
        IStore? store = null;
        StoreException? problem = null;
        try
        {
            // Nothing is written to a store before it is known to be the right one.
            await using (var stores = new OpenStores(OpenAsync, state.Stores))
            {
                if ((await stores.FindAsync(name, cancellation)).Store is { } found) StorePresence.Check(await stores.BeforeAsync(cancellation), found.Facts);
            }
            store = await OpenAsync(name, isWritten, cancellation);
        }
        catch (StoreException e) { problem = e; }
        if (store is null)
        {
            yield return Row("reach", name, Severity.Error, $"unavailable: {problem!.Cause}", problem.Advice);
            yield break;
        }
        await using var held = store;
        yield return await ReadAsync(store, cancellation);
        if (store.Facts.Encryption is { } encrypted)
            yield return Row("encryption", name, Severity.Info, $"encrypted with key {encrypted.Key}, file names {(encrypted.HidesNames ? "included" : "not encrypted")}; the data cannot be read without the key");
        if (!isWritten) yield break;
        // Jobs that only set permissions on a local directory need nothing that is tested here.
        if (!store.Facts.IsRemote && !config.IsDestination(name)) yield break;
        foreach (var row in await WritableAsync(store, cancellation)) yield return row;
        if (store.GetCapability<IRepository>() is { } repository)
        {
            foreach (var row in await TestAsync(name, repository, cancellation)) yield return row;
        }
        if (store.GetCapability<IProbingStore>() is not { } probing) yield break;
        var backup = new TestBackup(probing, (directory, isWritable) => opener.OpenTestDirectoryAsync(name, directory, isWritable, cancellation), time);
        var findings = await backup.RunAsync(cancellation);
        // Where nothing can be saved, the features of the server do not matter, and their tests would fail in the same way.
        if (findings[0].Severity != Severity.Error)
        {
            try { await foreach (var found in probing.ProbeAsync(cancellation)) findings.Add(found); }
            catch (StoreException e) { findings.Add(new Finding("features", Severity.Error, TreePath.Root, e.Cause, e.Advice)); }
        }
        foreach (var found in findings) yield return Row(found.Code, name, found.Severity, found.Message, found.Advice);
    }

    private ValueTask<IStore> OpenAsync(string name, bool isWritable, CancellationToken cancellation) =>
        opener.OpenAsync(name, null, isWritable, cancellation);

    private async Task<IReadOnlyList<CheckRow>> WritableAsync(IStore store, CancellationToken cancellation)
    {
        var name = store.Facts.Name;
        var rows = new List<CheckRow>();
        if (await StoreWriter.IsOthersAsync(state, store, cancellation))
            rows.Add(Row("writer", name, Severity.Warning, "another installation wrote to this store last; runs may be refused", $"use a separate directory or prefix for each, or run: holdfast stores take-over {name}"));
        if (store.GetCapability<ICapacityStore>() is not { } room) return rows;
        var capacity = await room.CapacityAsync(cancellation);
        if (DiskLevel.Of(capacity, DiskLevel.MinOf(config, name)) == Severity.Error)
            rows.Add(Row("space", name, Severity.Error, $"{DiskLevel.Text(capacity)}; runs that need space are refused", "free some space, or lower 'min-free'"));
        return rows;
    }

    private static async Task<CheckRow> ReadAsync(IStore store, CancellationToken cancellation)
    {
        try { return Row("reach", store.Facts.Name, Severity.Info, await StoreHealthChecks.DescribeReadableAsync(store, cancellation)); }
        catch (StoreException e) { return Row("reach", store.Facts.Name, Severity.Error, e.Cause); }
    }

    private static async Task<List<CheckRow>> TestAsync(string name, IRepository repository, CancellationToken cancellation)
    {
        try
        {
            if (!await repository.TestWritingAsync(cancellation))
                return [Row("write", name, Severity.Info, "not tested: there is no repository yet, and the first run creates it")];
        }
        catch (StoreException e) { return [Row("write", name, Severity.Error, e.Cause, e.Advice)]; }
        List<CheckRow> rows = [Row("write", name, Severity.Info, "may write: a test file was saved and read back")];
        try { rows.AddRange((await repository.ExamineAsync(cancellation)).Select(found => Row(found.Code, name, found.Severity, found.Message, found.Advice))); }
        catch (StoreException e) { rows.Add(Row("features", name, Severity.Warning, e.Cause, e.Advice)); }
        return rows;
    }

    private static CheckRow Row(string check, string store, Severity severity, string message, string? advice = null) =>
        new() { Check = check, Subject = store, Result = severity == Severity.Info ? "ok" : EventRecords.Word(severity), Message = message, Advice = advice };
}
