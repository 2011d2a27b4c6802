using System.Globalization;
using System.Text.RegularExpressions;
using Holdfast.Daemon.Jobs.Running;
using Holdfast.Daemon.Jobs.StoreAccess;
using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Guarding;
using Holdfast.Engine.Model;

namespace Holdfast.Daemon.Restoring;

/// <summary>A snapshot, with its job and store.</summary>
internal sealed record StoredSnapshot(RecordedCopy Copy, Snapshot Snapshot)
{
    /// <summary>Whether a check has found one of its contents damaged or missing, and it is not repaired yet.</summary>
    public bool IsDamaged { get; init; }

    /// <summary>The name of the disk that has it; null if its store has only one.</summary>
    public string? Disk { get; init; }

    /// <summary>How many files restores have removed and replaced in its source since the snapshot before it.</summary>
    public (long Removed, long Replaced) Restored { get; init; }

    /// <summary><c>deletion</c> or <c>overwrite</c> if something other than a restore removed or changed unusually many files; otherwise null.</summary>
    public string? MassChange(GuardRules rules) =>
        IsMass(Snapshot.Removed - Restored.Removed, rules.MaxDelete, GuardRules.Default.MaxDelete) ? "deletion"
        : IsMass(Snapshot.Changed - Restored.Replaced, rules.MaxOverwrite, GuardRules.Default.MaxOverwrite)
            ? "overwrite"
        : null;

    /// <summary>The moment that stands for just this snapshot.</summary>
    public Moment Moment =>
        new(Snapshot.Time, new SnapshotId(Copy.Pair.Job, Copy.Pair.DestinationUuid, Snapshot.Number));

    /// <summary>Whether another one is of the same job and moment, and has the same totals.</summary>
    public bool IsAlike(StoredSnapshot other) =>
        (Copy.Pair.Job, Snapshot.Files, Snapshot.Bytes)
            == (other.Copy.Pair.Job, other.Snapshot.Files, other.Snapshot.Bytes)
        && (Snapshot.Time - other.Snapshot.Time).Duration() < TimeSpan.FromSeconds(1);

    // Without a limit of its own: the default one, or most files of a source that is too small for that.
    private bool IsMass(long files, MassLimit own, MassLimit usual)
    {
        const int Few = 4;
        var before = Snapshot.Files - Snapshot.Added + Snapshot.Removed;
        return own.IsNone || own == usual
            ? PlanGuard.Exceeds(usual, files, before) || (files > Few && files * 2 > before)
            : PlanGuard.Exceeds(own, files, before);
    }
}

/// <summary>Finds the snapshots of a store: its own, or those of its copies if it is a source.</summary>
internal sealed partial class SnapshotNames(IStateDb state, string store)
{
    /// <summary>The name of the newest snapshot.</summary>
    public const string Last = "last";

    private const int PageSize = 200;

    /// <summary>Further sources whose snapshots have the wanted path.</summary>
    public IEnumerable<string> Others { get; init; } = [];

    /// <summary>Whether a number may stand for any of the snapshots that a job made of one state for several stores.</summary>
    public bool TakesAnyCopy { get; init; } = true;

    /// <summary>Whether a text is a number, the id of a run, one that restic shows or <see cref="Last"/>, and so no time.</summary>
    public static bool IsName(string text) => Name().IsMatch(text);

    /// <summary>The name that no other snapshot has: a run can make several, and each job counts from 1.</summary>
    public static string NameOf(Snapshot snapshot) => FormattableString.Invariant($"{snapshot.Run}.{snapshot.Number}");

    /// <summary>All of them, the newest first.</summary>
    public Task<IAsyncEnumerable<StoredSnapshot>> ListAsync(CancellationToken cancellation) =>
        ListAsync(_ => long.MaxValue, cancellation);

    /// <summary>Those with numbers below a limit, which each copy has for itself, the newest first.</summary>
    public async Task<IAsyncEnumerable<StoredSnapshot>> ListAsync(
        Func<RecordedCopy, long> before,
        CancellationToken cancellation
    )
    {
        var all = AsyncEnumerable.Empty<StoredSnapshot>();
        foreach (var copy in await CopiesAsync(cancellation))
            all = SortedStreams.UnionAsync(
                all,
                ListAsync(copy, before(copy), cancellation),
                (one, other) => one.Snapshot.Time >= other.Snapshot.Time ? -1 : 1,
                cancellation
            );
        return all;
    }

    /// <summary>The snapshot with a name.</summary>
    /// <exception cref="RestoreException">There is none, or several jobs have one with that number.</exception>
    public async Task<StoredSnapshot> FindAsync(string name, CancellationToken cancellation)
    {
        var found = new List<StoredSnapshot>();
        if (name == Last)
            found.AddRange(await (await ListAsync(cancellation)).Take(1).ToListAsync(cancellation));
        var copies = await CopiesAsync(cancellation);
        // A number that a job has given never means another snapshot, even if that one has expired.
        var isOfJob = name.Length < 8 && copies.Any(copy => copy.IsOfJob);
        foreach (var copy in copies.Where(copy => !isOfJob || copy.IsOfJob))
        {
            var snapshot = await state.Snapshots.FindAsync(
                copy.Pair,
                name.Length == 64 ? name[..8] : name.Split('.')[^1],
                cancellation
            );
            if (snapshot is not null && (!name.Contains('.', StringComparison.Ordinal) || NameOf(snapshot) == name))
                found.Add((await DescribeAsync(copy, cancellation))(snapshot));
        }
        var ids = string.Join(
            ", ",
            found.Select(one =>
                $"{one.Snapshot.Run} ({one.Copy.Pair.Job} to {one.Copy.Destination}"
                + (one.Disk is null ? ")" : $", disk {one.Disk})")
            )
        );
        return found switch
        {
            [var only] => only,
            [var first, ..] when TakesAnyCopy && found.TrueForAll(first.IsAlike) => found.MinBy(one =>
                (one.IsDamaged, !one.Snapshot.IsComplete)
            )!,
            [] => throw new RestoreException($"{store} has no snapshot {name}; 'holdfast snapshots' lists them"),
            _ => throw new RestoreException(
                $"{store} has several snapshots with the number {name}; give the run instead of the number: {ids}. A restore also takes --from STORE, and other commands STORE:PATH"
            ),
        };
    }

    /// <summary>Of the names that a path has in several sources, the one to read.</summary>
    /// <param name="state">The records.</param>
    /// <param name="names">The names, the usual one first.</param>
    /// <param name="wanted">A snapshot or a time; null for the latest.</param>
    /// <param name="cancellation">Cancels the call.</param>
    public static async Task<StorePath> ChooseAsync(
        IStateDb state,
        IReadOnlyList<StorePath> names,
        string? wanted,
        CancellationToken cancellation
    )
    {
        if (names is [var only])
            return only;
        if (wanted is not (null or Last) && IsName(wanted))
        {
            var all = new SnapshotNames(state, names[0].Store) { Others = names.Select(name => name.Store) };
            var source = (await all.FindAsync(wanted, cancellation)).Copy.Source;
            return names.FirstOrDefault(name => name.Store == source, names[0]);
        }
        var at = wanted is null or Last ? Moment.Latest : new Moment(ParseTime(wanted));
        var (best, time) = (names[0], DateTimeOffset.MinValue);
        foreach (var name in names)
        {
            foreach (var copy in await RecordedTree.CopiesAsync(state, name.Store, cancellation))
            {
                if (
                    await at.FindAsync(state, copy.Pair, cancellation) is { } found
                    && found.Snapshot.Time > time
                    && await new SavedTree(state, [new SavedPart(copy, found)]).FindAsync(name.Path, cancellation)
                        is not null
                )
                    (best, time) = (name, found.Snapshot.Time);
            }
        }
        return best;
    }

    /// <summary>The moment that a name or a time in ISO 8601 stands for.</summary>
    /// <exception cref="RestoreException">There is none.</exception>
    public async Task<Moment> ParseAsync(string text, CancellationToken cancellation) =>
        IsName(text) ? (await FindAsync(text, cancellation)).Moment : new Moment(ParseTime(text));

    /// <summary>A time in ISO 8601.</summary>
    /// <exception cref="RestoreException">It is none.</exception>
    public static DateTimeOffset ParseTime(string text) =>
        DateTimeOffset.TryParse(text, CultureInfo.InvariantCulture, DateTimeStyles.AssumeUniversal, out var time)
            ? time
            : throw new RestoreException(
                $"'{text}' is neither a time nor a snapshot; expected a time such as 2026-11-21T18:00Z, a number or the id of a run"
            );

    /// <summary>Returns a function that adds what the state knows about a snapshot of a copy.</summary>
    public async Task<Func<Snapshot, StoredSnapshot>> DescribeAsync(RecordedCopy copy, CancellationToken cancellation)
    {
        var damaged = await new CheckFindings(state).DamagedAsync(copy.Pair.Job, copy.Destination, cancellation);
        var disk = await StoreDisks.NameAsync(state, copy, cancellation);
        var restores = await ListRestoresAsync(copy, cancellation);
        return snapshot => new StoredSnapshot(copy, snapshot)
        {
            IsDamaged = damaged.Any(range => range.First <= snapshot.Number && snapshot.Number <= range.Last),
            Disk = disk,
            Restored = (
                restores[snapshot.Number].Sum(run => run.Tally.Removes),
                restores[snapshot.Number].Sum(run => run.Tally.Replaces)
            ),
        };
    }

    private async Task<List<RecordedCopy>> CopiesAsync(CancellationToken cancellation)
    {
        var copies = new List<RecordedCopy>();
        foreach (var name in Others.Prepend(store).Distinct(StringComparer.Ordinal))
            copies.AddRange(await RecordedTree.CopiesAsync(state, name, cancellation));
        return copies;
    }

    [GeneratedRegex(@"\A(last|[0-9]+|[0-9a-f]{8}|[0-9a-f]{64}|[0-9]{8}-[0-9]{6}-[0-9a-z-]+(\.[0-9]+)?)\z")]
    private static partial Regex Name();

    private async IAsyncEnumerable<StoredSnapshot> ListAsync(
        RecordedCopy copy,
        long end,
        [System.Runtime.CompilerServices.EnumeratorCancellation] CancellationToken cancellation
    )
    {
        var describe = await DescribeAsync(copy, cancellation);
        for (
            var before = end;
            await state.Snapshots.ListAsync(copy.Pair, before, PageSize, cancellation) is { Count: > 0 } page;
            before = page[^1].Number
        )
        {
            foreach (var snapshot in page)
                yield return describe(snapshot);
        }
    }

    // By the number of the first snapshot after each restore.
    private async Task<ILookup<long, RunRecord>> ListRestoresAsync(RecordedCopy copy, CancellationToken cancellation)
    {
        var found = new List<(long Next, RunRecord Run)>();
        foreach (var run in await state.Runs.ListAsync(RunRecord.RestoreKind, PageSize, cancellation))
        {
            if (
                run is { IsPlanOnly: false, Ended: { } ended, Tally: { Removes: > 0 } or { Replaces: > 0 } }
                && SourceList.StoresOf(copy.Source).Contains(run.Destination)
                && await state.Snapshots.FindAsync(copy.Pair, ended, cancellation) is { Snapshot.Number: var before }
            )
                found.Add((before + 1, run));
        }
        return found.ToLookup(one => one.Next, one => one.Run);
    }
}
