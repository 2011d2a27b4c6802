using System.Security.Cryptography;
using Holdfast.Adapters;
using Holdfast.Daemon.Jobs.Running;
using Holdfast.Daemon.Jobs.StoreAccess;
using Holdfast.Daemon.Restoring;
using Holdfast.Engine;
using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Model;
using Holdfast.Engine.Planning;
using Holdfast.Engine.Running;
using Holdfast.State;

namespace Holdfast.Daemon.Monitoring.Health;

/// <summary>
/// Saves a few files to a directory in the <c>.holdfast</c> of a store, changes them and restores them, with the code
/// that jobs and restores use. It needs no lock of the store, and its records are temporary.
/// </summary>
/// <param name="store">The store.</param>
/// <param name="open">Opens a directory of it as a store, for writing or not.</param>
/// <param name="time">The clock.</param>
internal sealed class TestBackup(IProbingStore store, Func<string, bool, ValueTask<IStore>> open, TimeProvider time)
{
    private const string Job = "test";
    private const long Mtime = 1_700_000_000_000_000_000;

    // Some servers list 'docs/' before 'docs.txt', or decode names once too often.
    private static readonly (string Name, int Size)[] Files =
    [
        ("docs.txt", 10),
        ("docs/a b+ä%20&", 20),
        ("docs/empty", 0),
        ("medium", 150_000),
    ];

    private readonly string _name = $"test-{RandomNumberGenerator.GetHexString(16, lowercase: true)}";
    private readonly IStore _source = StoreCatalog.CreateInMemory("test files", time);
    private readonly RunIds _ids = new(time);
    private readonly List<Finding> _results = [];

    private string Directory => $".holdfast/{_name}";

    /// <returns>The result of each step. The first one that fails ends the test.</returns>
    public async Task<List<Finding>> RunAsync(CancellationToken cancellation)
    {
        using var scratch = ScratchDirectory.Make();
        await using var state = SqliteStateDb.Open(scratch.Place("backup"));
        var isCreated = false;
        try
        {
            _ =
                await StepAsync("write", "may write: a test backup was saved", SaveAsync)
                && await StepAsync("list", "may list: a second run found nothing to do", () =>
                    RepeatAsync(state, cancellation)
                )
                && await StepAsync("change", "may replace and rename files, and move them to the trash", () =>
                    ChangeAsync(state, cancellation)
                )
                && await StepAsync("read", "may read: the test backup was restored from the store alone", () =>
                    RestoreAsync(scratch.Place("restore"), cancellation)
                );
        }
        finally
        {
            if (isCreated)
                await StepAsync("remove", "may remove: the test backup was deleted", () =>
                    store.DeleteTestDirectoryAsync(_name, CancellationToken.None).AsTask()
                );
        }
        return _results;

        async Task SaveAsync()
        {
            await store.CreateTestDirectoryAsync(_name, cancellation);
            isCreated = true;
            foreach (var name in (string[])["docs", "empty"])
                await _source
                    .GetCapability<IDirectoryStore>()!
                    .MakeDirectoryAsync(
                        new Entry
                        {
                            Path = TreePath.From(name),
                            Kind = EntryKind.Directory,
                            Mode = Modes.O700,
                            Mtime = Mtime,
                        },
                        cancellation
                    );
            foreach (var (name, size) in Files)
                await WriteAsync(name, size, cancellation);
            await SyncAsync(state, cancellation);
        }
    }

    private async Task<bool> StepAsync(string code, string message, Func<Task> step)
    {
        var result = new Finding(code, Severity.Info, TreePath.Root, message);
        try
        {
            await step();
        }
        catch (StoreException e)
        {
            result = new Finding(code, Severity.Error, TreePath.Root, e.Cause, e.Advice);
        }
        catch (RestoreException e)
        {
            result = new Finding(code, Severity.Error, TreePath.Root, e.Message);
        }
        _results.Add(result);
        return result.Severity != Severity.Error;
    }

    private async Task RepeatAsync(IStateDb state, CancellationToken cancellation)
    {
        if ((await SyncAsync(state, cancellation)).ChangesEntries)
            throw Failure("files that were just written are listed differently, so each run would copy them again");
    }

    private async Task ChangeAsync(IStateDb state, CancellationToken cancellation)
    {
        await WriteAsync("docs.txt", 11, cancellation);
        await _source
            .GetCapability<IMovingStore>()!
            .MoveAsync((await FindAsync("medium", cancellation))!, TreePath.From("docs/renamed"), cancellation);
        await _source.DeleteAsync((await FindAsync("docs/empty", cancellation))!, cancellation);
        await SyncAsync(state, cancellation);
    }

    private async Task<Tally> SyncAsync(IStateDb state, CancellationToken cancellation)
    {
        var before = await StoresBefore.ReadAsync(state.Stores, cancellation);
        await using var copy = await open(Directory, true);
        var request = new RunRequest
        {
            Run = new RunRecord
            {
                Id = _ids.Next(),
                Job = Job,
                Kind = "mirror",
                Source = _source.Facts.Name,
                Destination = copy.Facts.Name,
                Started = time.GetUtcNow(),
            },
            Source = _source,
            Destination = copy,
            Before = before,
            Planner = new MirrorPlanner(
                new MirrorRules { Extraneous = ExtraneousRule.Delete },
                Fidelity.Common(_source.Facts.Fidelity, copy.Facts.Fidelity)
            ),
            Guards = new GuardRules
            {
                MaxOverwrite = MassLimit.None,
                MaxDelete = MassLimit.None,
                MinFreePercent = 0,
            },
            DetectsRenames = true,
            HasCatalog = true,
            MayStream = true,
        };
        var run = await new SyncEngine(state, time).RunAsync(request, cancellation);
        await CheckAsync(state, run, cancellation);
        await foreach (var outcome in state.Runs.OutcomesAsync(run.Id, cancellation))
        {
            if (outcome.TrashPath is not { } kept || copy.GetCapability<IVersionStore>() is not { } versions)
                continue;
            await using var version = await versions.OpenKeptAsync(kept, cancellation);
            await CheckedReader.ReadToEndAsync(version, cancellation);
        }
        return run.Tally;
    }

    private async Task RestoreAsync(string stateDirectory, CancellationToken cancellation)
    {
        await using var state = SqliteStateDb.Open(stateDirectory);
        var before = await StoresBefore.ReadAsync(state.Stores, cancellation);
        await using var copy = await open(Directory, false);
        await using var target = StoreCatalog.CreateInMemory("restored files", time);
        if (await StoreRecords.ReadAsync(state, time, copy, null, cancellation) is [var damage, ..])
            throw Failure(damage.Message);
        var request = new RestoreRequest { Store = copy.Facts.Name, IsNewPlace = true };
        var result = await new SnapshotRestore(state, state, _ids.Next, time).RunAsync(
            request,
            copy,
            target,
            before,
            false,
            null,
            cancellation
        );
        await CheckAsync(state, result.Run, cancellation);
        var (saved, restored) = (await DescribeAsync(_source, cancellation), await DescribeAsync(target, cancellation));
        if (
            saved.Except(restored).Concat(restored.Except(saved)).Select(entry => entry.Name).FirstOrDefault() is
            { } name
        )
            throw Failure($"'{name}' was not restored as it was saved");
    }

    private static async Task CheckAsync(IStateDb state, RunRecord run, CancellationToken cancellation)
    {
        cancellation.ThrowIfCancellationRequested();
        var outcomes = state.Runs.OutcomesAsync(run.Id, cancellation);
        if (await outcomes.FirstOrDefaultAsync(one => one.Kind != OutcomeKind.Done, cancellation) is { } failed)
            throw Failure(failed.Message ?? run.Message ?? $"{failed.Operation.Path} was left out", failed.Advice);
        var findings = (await state.Findings.OpenAsync(run.Job, 100, cancellation)).Select(open => open.Finding);
        if (findings.FirstOrDefault(one => one.Severity > Severity.Info) is { } problem)
            throw Failure($"{problem.Path}: {problem.Message}", problem.Advice);
        if (run.State != RunState.Succeeded)
            throw Failure(run.Message ?? "the run did not succeed");
    }

    private static async Task<List<(string Name, string Content)>> DescribeAsync(
        IStore tree,
        CancellationToken cancellation
    )
    {
        var entries = new List<(string, string)>();
        await foreach (var entry in tree.ListAsync(ListRequest.Everything, cancellation))
        {
            var content = new byte[entry.IsFile ? entry.Size : 0];
            if (content.Length > 0)
            {
                await using var reader = await tree.OpenReadAsync(entry, cancellation);
                for (var (done, read) = (0, -1); read != 0 && done < content.Length; done += read)
                    read = (await reader.ReadAsync(content.AsMemory(done), cancellation)).Length;
            }
            entries.Add((entry.ToString(), Convert.ToBase64String(content)));
        }
        return entries;
    }

    private async Task WriteAsync(string name, int size, CancellationToken cancellation)
    {
        var path = TreePath.From(name);
        await using var content = StoreCatalog.ContentOf(RandomNumberGenerator.GetBytes(size), path);
        var wanted = new Entry
        {
            Path = path,
            Kind = EntryKind.File,
            Size = size,
            Mode = Modes.O600,
            Mtime = Mtime,
        };
        var request = new WriteRequest
        {
            Wanted = wanted,
            Content = content,
            Replaces = await FindAsync(name, cancellation),
        };
        await _source.WriteAsync(request, cancellation);
    }

    private ValueTask<Entry?> FindAsync(string name, CancellationToken cancellation) =>
        _source.StatAsync(TreePath.From(name), cancellation);

    private static StoreException Failure(string cause, string? advice = null) =>
        new(Job, TreePath.Root, StoreFault.Other, cause) { Advice = advice };
}
