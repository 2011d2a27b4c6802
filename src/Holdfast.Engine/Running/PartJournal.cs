using System.Globalization;
using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Model;
using Holdfast.Engine.Recording;

namespace Holdfast.Engine.Running;

/// <summary>
/// What a run has changed in its part of a store since the catalog there was written, and what it changes next. If the machine is lost, another one continues with its
/// files as if they were its own. The catalog replaces the journal at the end of each run.
/// </summary>
internal sealed class PartJournal(IStateDb state, RunRequest request, TimeProvider time)
{
    internal const string Folder = "journal";
    private const string Next = "next";
    private const int ChunkSize = 1000;
    private readonly string _name = CatalogFile.NameOf(request.BaselineJob, request.Source?.Facts.Name ?? "") + ".";
    private readonly Dictionary<long, IReadOnlyList<BaselineEntry>> _announced = [];
    private long _written;

    private ISystemFileStore Files => request.Destination.GetCapability<ISystemFileStore>()!;

    /// <summary>Adds what was recorded, and announces which files get their names next. Durable on return.</summary>
    public async ValueTask AddAsync(IReadOnlyList<Outcome> outcomes, IReadOnlyList<BaselineChange> changes, Announcement announcement, CancellationToken cancellation)
    {
        if (changes.Count > 0)
        {
            var kept = outcomes.Where(outcome => outcome.TrashPath is not null).Select(outcome => (CatalogLine)new CatalogOutcome(request.Run.Id, outcome));
            var entries = changes.Where(change => !change.IsGoneOnly).Select(change => change.Entry is { } row ? (CatalogLine)new CatalogEntry(row) : new CatalogAbsence(change.Path, change.IsDirectory));
            await WriteAsync((++_written).ToString("D8", CultureInfo.InvariantCulture), kept.Concat(entries), cancellation);
        }
        // A batch is recorded some time after the next ones were announced.
        foreach (var recorded in _announced.Keys.Where(batch => batch <= announcement.RecordedThrough).ToArray()) _announced.Remove(recorded);
        if (announcement.Rows.Count == 0) return;
        _announced[announcement.Batch] = announcement.Rows;
        await WriteAsync(Next, _announced.Values.SelectMany(rows => rows).Select(row => new CatalogEntry(row)), cancellation);
    }

    /// <summary>Takes over what a run of another machine left that did not end.</summary>
    /// <param name="pair">The pair of stores.</param>
    /// <param name="findPlaced">Finds those of the announced files that are there.</param>
    /// <param name="cancellation">Gives up; the next run begins again.</param>
    public async Task TakeOverAsync(SyncPair pair, Func<IReadOnlyList<BaselineEntry>, bool, Task<IReadOnlyCollection<BaselineEntry>>> findPlaced, CancellationToken cancellation)
    {
        var wasTaken = false;
        // The announcement comes last.
        foreach (var name in await NamesAsync(cancellation))
        {
            if (await Files.ReadSystemFileAsync(Folder, name, cancellation) is not { } content) continue;
            using var reader = new CatalogReader(content);
            if (reader.Header is not { } header || await state.Runs.FindAsync(header.Run, cancellation) is { State: not RunState.Cancelled }) continue;
            var lines = new List<CatalogLine>();
            while (reader.Next() is { } line) lines.Add(line);
            CatalogLine[] runs = [.. lines.OfType<CatalogRun>()];
            if (name == _name + Next)
                lines = [.. runs, .. (await findPlaced([.. lines.OfType<CatalogEntry>().Select(entry => entry.Row)], header.DestinationFileSystem == request.Destination.Facts.FileSystemId)).Select(row => new CatalogEntry(row))];
            foreach (var chunk in lines.Chunk(ChunkSize))
            {
                // The run gets its snapshot here, as if it had been made on this machine.
                await state.Catalogs.TakeAsync(pair, request.Destination.Facts.Name, [.. chunk.Where(line => ChangeOf(line) is null)], cancellation);
                var changes = chunk.Select(ChangeOf).OfType<BaselineChange>().ToArray();
                if (changes.Length > 0) await state.Runs.CommitAsync(header.Run, pair, [], changes, cancellation);
            }
            wasTaken = true;
        }
        if (wasTaken) await state.Catalogs.ContinueAsync(pair, isWritten: false, cancellation);
    }

    /// <summary>Deletes the journal once the catalog has everything.</summary>
    public async Task ClearAsync(CancellationToken cancellation)
    {
        foreach (var name in await NamesAsync(cancellation)) await Files.DeleteSystemFileAsync(Folder, name, cancellation);
    }

    private static BaselineChange? ChangeOf(CatalogLine line) => line switch
    {
        CatalogEntry { Row: var row } => new BaselineChange(row.Path, row.IsDirectory, row),
        CatalogAbsence absence => new BaselineChange(absence.Path, absence.IsDirectory, null),
        _ => null,
    };

    private async Task<string[]> NamesAsync(CancellationToken cancellation) =>
        [.. (await Files.ListSystemFilesAsync(Folder, cancellation)).Select(file => file.Name).Where(name => name.StartsWith(_name, StringComparison.Ordinal)).Order(StringComparer.Ordinal)];

    private async ValueTask WriteAsync(string name, IEnumerable<CatalogLine> lines, CancellationToken cancellation)
    {
        var now = time.GetUtcNow();
        var header = new CatalogHeader(request.BaselineJob, request.Source?.Facts.Name ?? "", request.Source?.Facts.FileSystemId ?? "", request.Destination.Facts.FileSystemId, request.Run.Id, now, []);
        using var writer = new CatalogWriter(header, int.MaxValue);
        writer.Add(new CatalogRun(1, (await state.Runs.TimeAsync(now, cancellation)).Seconds, request.Run with { State = RunState.Cancelled, Ended = now, Message = "interrupted; another node continued" }));
        foreach (var line in lines) writer.Add(line);
        await Files.WriteSystemFileAsync(Folder, _name + name, writer.Take(), cancellation);
    }
}
