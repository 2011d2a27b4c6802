using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Model;

namespace Holdfast.Daemon.Jobs.Scheduling;

/// <summary>Names that a watcher reported.</summary>
/// <param name="Scope">The names, or the whole tree when events were lost.</param>
/// <param name="Files">What is known of the files among them.</param>
internal sealed record StoreChanges(Scope Scope, IReadOnlyDictionary<TreePath, FileActivity> Files)
{
    /// <summary>The names that are known to exist no longer.</summary>
    public IReadOnlySet<TreePath> Gone { get; init; } = new HashSet<TreePath>();

    /// <summary>Changes of which only the names are known.</summary>
    public static StoreChanges Of(Scope scope) => new(scope, new Dictionary<TreePath, FileActivity>());

    /// <summary>Takes what a watcher has gathered.</summary>
    public static StoreChanges Take(IStoreWatcher watcher)
    {
        var scope = watcher.Take();
        var (files, gone) = (new Dictionary<TreePath, FileActivity>(), new HashSet<TreePath>());
        foreach (var item in scope.Items ?? [])
        {
            if (!item.Deep && watcher.Examine(item.Path) is { } file) files[item.Path] = file;
            else if (watcher.IsGone(item.Path)) gone.Add(item.Path);
        }
        return new StoreChanges(scope, files) { Gone = gone };
    }
}

/// <summary>A file that changed, and has not been copied since.</summary>
/// <param name="Path">Its path.</param>
/// <param name="Size">Its size in bytes, when it was last seen.</param>
/// <param name="Since">When the first change was seen that is not copied: the newest copy has all changes before it.</param>
/// <param name="Due">When it is copied next, unless it is quiet before.</param>
internal sealed record WaitingFile(TreePath Path, long Size, DateTimeOffset Since, DateTimeOffset Due);

/// <summary>
/// Decides when changed files are copied. A file that changed once is copied at once. One that is still being written, or changes again soon after it was copied,
/// waits until it is quiet, for a limited time. The larger it is, the longer is the distance between two copies, so following one file costs a small part of
/// the machine. Jobs and clusters both ask here. Not safe for several threads.
/// </summary>
/// <param name="longest">How long a file of some size may wait.</param>
/// <param name="distance">The shortest time between two copies of a file of some size.</param>
/// <param name="interval">The shortest time between two copies of a file that keeps changing, whatever its size.</param>
internal sealed class ChangingFiles(
    Func<long, TimeSpan> longest, Func<long, TimeSpan> distance, TimeSpan interval = default)
{
    // A new file is often copied once before it is complete, so its second copy is prompt too.
    private const int PromptCopies = 2;
    private const long MaxBytesPerSecond = 10_000_000;
    private const long MaxBytesPerMinute = 1_000_000_000;
    private const long MaxBytesPerHour = 50_000_000_000;
    private const int MaxRemembered = 10_000;

    // Smaller files cost nearly nothing: only the number of runs is limited.
    private const long SmallSize = 1_000_000;
    private static readonly TimeSpan SmallWait = TimeSpan.FromSeconds(3);

    // In a cluster a copy is at most a minute old, with the time that copying takes.
    private static readonly TimeSpan ShareWait = TimeSpan.FromSeconds(30);
    private static readonly TimeSpan ShareDistance = TimeSpan.FromSeconds(40);

    // A program that keeps a file open may go on at any moment.
    private static readonly TimeSpan ShortestQuiet = TimeSpan.FromSeconds(2);

    // A file that waits for the interval has stopped changing after twice its longest pause, within these limits.
    private static readonly TimeSpan ShortestRest = TimeSpan.FromSeconds(30);
    private static readonly TimeSpan LongestRest = TimeSpan.FromMinutes(5);
    private readonly Dictionary<TreePath, Change> _waiting = [];
    private readonly Dictionary<TreePath, Copy> _copied = [];

    // Files that waited and are being copied: until that is done, the newest copy is as old as before.
    private readonly Dictionary<TreePath, WaitingFile> _copying = [];

    // Files that wait for the interval are copied in common rounds. Deletions near them wait for the next one.
    private readonly HashSet<ScopeItem> _deleted = [];

    // Directories that have just gone. If one was renamed twice, its last name comes with the next changes.
    private readonly HashSet<ScopeItem> _justGone = [];
    private DateTimeOffset _firstDeletion;
    private DateTimeOffset _lastRound;
    private DateTimeOffset _latest;

    /// <summary>Follows the files that a job copies.</summary>
    /// <param name="every">The longest time that a copy may be behind.</param>
    /// <param name="isRemote">Whether the copies go to a server, where each run costs requests.</param>
    public static ChangingFiles OfJob(TimeSpan every, bool isRemote = false) =>
        new(size => size < SmallSize && SmallWait < every ? SmallWait : every, MinDistance, isRemote ? every : default);

    /// <summary>Follows the files that other nodes of a cluster copy. The node may vanish at any time, so they wait for less than a minute.</summary>
    public static ChangingFiles OfShare() => new(size => LongestQuiet(size) is var quiet && quiet < SmallWait ? SmallWait : quiet < ShareWait ? quiet : ShareWait, MinDistanceOfShare);

    /// <summary>The shortest time between two copies of a file that other nodes of a cluster copy.</summary>
    public static TimeSpan MinDistanceOfShare(long size)
    {
        // The limit for a second would make the copies of large files older than a minute. That for a minute allows more.
        var (distance, shortest) = (MinDistance(size), TimeSpan.FromMinutes((double)size / MaxBytesPerMinute));
        if (distance <= ShareDistance || size > MaxBytesPerMinute) return distance;
        return shortest > ShareDistance ? shortest : ShareDistance;
    }

    /// <summary>Number of files and deletions that wait.</summary>
    public int Count => _waiting.Count + _deleted.Count;

    /// <summary>When the next of the waiting files is to be copied; null when none waits.</summary>
    public DateTimeOffset? NextDue => _waiting.Select(file => (DateTimeOffset?)DueOf(file.Key, file.Value)).Append(DeletionsDue).Min();

    private DateTimeOffset? DeletionsDue => _deleted.Count == 0 ? null : _firstDeletion + interval;

    /// <summary>The files that wait or are being copied, the one with the oldest copy first.</summary>
    public IReadOnlyList<WaitingFile> Waiting =>
        [.. _copying.Values.Concat(_waiting.Select(file => Describe(file.Key, file.Value))).OrderBy(file => file.Since).DistinctBy(file => file.Path)];

    /// <summary>Takes in changes.</summary>
    /// <returns>Those that need not wait.</returns>
    public Scope Add(StoreChanges changes, DateTimeOffset now)
    {
        // The whole tree is copied, with the files that wait.
        if (changes.Scope.Items is not { } items) return changes.Scope;
        var (ready, directories) = (new List<ScopeItem>(items.Count), new HashSet<TreePath>());
        var isDeleted = items.ToLookup(item => interval > TimeSpan.Zero && changes.Gone.Contains(item.Path));
        foreach (var item in isDeleted[false])
        {
            // A deleted directory must make way for what takes its name.
            if (_deleted.Remove(item with { Deep = true })) ready.Add(item with { Deep = true });
            else if (!item.Deep && changes.Files.TryGetValue(item.Path, out var file) && MustWait(item.Path, file, now)) directories.Add(item.Path.Parent);
            else ready.Add(item);
        }
        var hasNewDirectory = ready.Exists(item => item.Deep);
        if (hasNewDirectory) ready.AddRange(_justGone.Where(_deleted.Remove));
        if (hasNewDirectory || !isDeleted[true].Any(item => item.Deep)) _justGone.Clear();
        if (isDeleted.Contains(true))
        {
            var busy = _copied.Where(copy => IsInRounds(copy.Key, copy.Value, now)).Select(copy => copy.Key.Parent).ToHashSet();
            var sizes = ready.Where(item => changes.Files.ContainsKey(item.Path)).Select(item => changes.Files[item.Path].Size).ToHashSet();
            foreach (var item in isDeleted[true])
            {
                // A rename is recognized only if one run sees both names.
                var size = _copied.GetValueOrDefault(item.Path).Size;
                var mayBeRenamed = item.Deep ? hasNewDirectory : Maildir.IsMail(item.Path) || (size == 0 ? sizes.Count > 0 : sizes.Contains(size));
                // A mail that gets this name again has not changed, and must not wait while its former name goes.
                if (Maildir.IsMail(item.Path)) _copied.Remove(item.Path);
                // A lock file is often gone before it is examined, and counts as an empty file that keeps changing.
                if (!mayBeRenamed && (TryDefer(item, busy, now) || (!item.Deep && size == 0 && MustWait(item.Path, default, now)))) directories.Add(item.Path.Parent);
                else ready.Add(item);
            }
        }
        if (directories.Count == 0) return Scope.Of(ready);
        // A file that is created is reported with its directory, which is compared when the file is copied.
        foreach (var item in ready.Where(item => !item.Path.IsRoot)) directories.Remove(item.Path.Parent);
        return Scope.Of(ready.Where(item => item.Deep || !directories.Contains(item.Path)));
    }

    /// <summary>Takes the waiting files that are due.</summary>
    public Scope TakeDue(DateTimeOffset now) => Take([.. _waiting.Where(file => DueOf(file.Key, file.Value) <= now).Select(file => file.Key)], now);

    /// <summary>Takes the files that are due, and small ones: they may belong to the other changes of a run.</summary>
    /// <remarks>Files that wait for the interval go together, so that rotated ones are of one moment.</remarks>
    public Scope TakeForRun(DateTimeOffset now)
    {
        var isAnyDue = _waiting.Any(file => IsLimited(file.Key, file.Value) && DueOf(file.Key, file.Value) <= now);
        var isOver = _lastRound + interval <= now
            && (DeletionsDue <= now || _waiting.Any(file => IsLimited(file.Key, file.Value) && LatestOf(file.Key, file.Value) <= now));
        var taken = Take([.. _waiting.Where(file => DueOf(file.Key, file.Value) <= now || GoesAlong(file.Key, file.Value)).Select(file => file.Key)], now);
        if (!isOver && !isAnyDue) return taken;
        var busy = _waiting.Where(file => !isOver && IsLimited(file.Key, file.Value)).Select(file => file.Key.Parent).ToHashSet();
        var deleted = _deleted.Where(item => !IsBelowAny(item, busy)).ToList();
        foreach (var path in deleted.Select(item => item.Path).Where(_copied.ContainsKey)) _copied[path] = _copied[path] with { At = now };
        _deleted.ExceptWith(deleted);
        if (isOver) _lastRound = now;
        return Scope.Of(taken.Items!.Concat(deleted));

        bool GoesAlong(TreePath path, Change file) =>
            !IsLimited(path, file) ? file.Size < SmallSize
            : (isOver || (isAnyDue && file.Last + ShortestRest <= now)) && _copied[path].At + distance(_copied[path].Size) <= now;
    }

    /// <summary>Takes all files that may be copied again, for a run after which there is none for a while.</summary>
    public Scope TakeAllowed(DateTimeOffset now) => Take([.. _waiting.Where(file => NotBefore(file.Key, file.Value, now) <= now).Select(file => file.Key)], now);

    /// <summary>Takes all waiting files and deletions.</summary>
    public Scope TakeAll(DateTimeOffset now)
    {
        var all = Scope.Of([.. Take([.. _waiting.Keys], now).Items!, .. _deleted]);
        _deleted.Clear();
        return all;
    }

    /// <summary>Called when these names are copied, for whichever reason.</summary>
    public void Copying(Scope scope, DateTimeOffset now)
    {
        if (scope.IsAll) _deleted.Clear();
        if (_waiting.Count > 0) Take(Covered(scope, _waiting.Keys), now);
    }

    /// <summary>Called when everything is copied that was taken. A slow destination gets the time between two copies for other files.</summary>
    /// <param name="now">The time.</param>
    /// <param name="failed">What is still to be copied; null for nothing.</param>
    public void Copied(DateTimeOffset now, Scope? failed = null)
    {
        foreach (var path in _copying.Keys.Except(failed is null ? [] : Covered(failed, _copying.Keys)).ToList())
        {
            _copying.Remove(path);
            if (_copied.TryGetValue(path, out var copy)) _copied[path] = copy with { At = now };
        }
    }

    /// <summary>Called when the clock was set back: no time is in the future.</summary>
    public void TurnBack(DateTimeOffset now)
    {
        var wasSetBack = now < _latest;
        _latest = now;
        if (!wasSetBack) return;
        if (_lastRound > now) _lastRound = now;
        if (_firstDeletion > now) _firstDeletion = now;
        foreach (var (path, file) in _waiting.Where(file => file.Value.Last > now).ToArray()) _waiting[path] = file with { First = file.First < now ? file.First : now, Last = now };
        foreach (var (path, copy) in _copied.Where(copy => copy.Value.At > now).ToArray()) _copied[path] = copy with { At = now };
    }

    // Copies of one file take at most a twentieth of an ordinary disk or processor core.
    private static TimeSpan MinDistance(long size)
    {
        if (size > MaxBytesPerMinute) return TimeSpan.FromHours((double)size / MaxBytesPerHour);
        var distance = TimeSpan.FromSeconds((double)size / MaxBytesPerSecond);
        return distance < TimeSpan.FromMinutes(1) ? distance : TimeSpan.FromMinutes(1);
    }

    // What a deleted file held may have moved to a waiting one beside or above it, as a branch does to git's packed references.
    private bool TryDefer(ScopeItem deleted, HashSet<TreePath> busy, DateTimeOffset now)
    {
        if (_deleted.Count >= MaxRemembered || !IsBelowAny(deleted, busy)) return false;
        if (_deleted.Count == 0) _firstDeletion = now;
        _deleted.Add(deleted);
        if (deleted.Deep && _justGone.Count < MaxRemembered) _justGone.Add(deleted);
        if (_waiting.TryGetValue(deleted.Path, out var file) && !IsLimited(deleted.Path, file)) _waiting.Remove(deleted.Path);
        return true;
    }

    private static bool IsBelowAny(ScopeItem item, HashSet<TreePath> directories) =>
        item.Path.Parent.AndAbove().Append(TreePath.Root).Any(directories.Contains);

    private bool MustWait(TreePath path, FileActivity activity, DateTimeOffset now)
    {
        var file = new Change(now, now, activity.Size, activity.IsOpen);
        if (_waiting.Remove(path, out var before)) file = file.After(before) with { First = before.First };
        else if (RecentCopies(path, file) > 0) file = file.After(_copied[path].Saved);
        if (DueOf(path, file) <= now)
        {
            Remember(path, file, now);
            return false;
        }
        _waiting.Add(path, file);
        return true;
    }

    // If it becomes quiet, it is copied earlier.
    private WaitingFile Describe(TreePath path, Change file) => new(path, file.Size, file.First, NotBefore(path, file, file.First + longest(file.Size)));

    private DateTimeOffset DueOf(TreePath path, Change file)
    {
        var latest = LatestOf(path, file);
        if (!IsLimited(path, file)) return latest;
        var rest = TimeSpan.FromTicks(Math.Clamp(2 * file.Pause.Ticks, ShortestRest.Ticks, LongestRest.Ticks));
        var atRest = new[] { file.Last + rest, file.Last + LongestQuiet(file.Size), _copied[path].At + distance(_copied[path].Size) }.Max();
        return atRest < latest ? atRest : latest;
    }

    // When it is due, unless it waits for the interval and stops changing before.
    private DateTimeOffset LatestOf(TreePath path, Change file)
    {
        Copy? last = _copied.TryGetValue(path, out var copy) ? copy : null;
        var quiet = last is { } busy && IsBusy(busy, file) ? QuietTime(file.Size, busy.InARow) : file.IsOpen ? ShortestQuiet : TimeSpan.Zero;
        var (whenQuiet, latest) = (file.Last + quiet, file.First + longest(file.Size));
        return NotBefore(path, file, whenQuiet < latest ? whenQuiet : latest);
    }

    // Copies of one file keep their distance, whatever else makes it due.
    private DateTimeOffset NotBefore(TreePath path, Change file, DateTimeOffset due)
    {
        if (!_copied.TryGetValue(path, out var last)) return due;
        var pause = distance(last.Size);
        // A file that was not waiting at the last round goes with the next one.
        var from = last.At < _lastRound && _lastRound <= file.First ? _lastRound : last.At;
        var earliest = interval > pause && IsLimited(path, file) ? from + interval : last.At + pause;
        return earliest > due ? earliest : due;
    }

    private bool IsLimited(TreePath path, Change file) => RecentCopies(path, file) >= PromptCopies;

    // It waits for the interval, or would if it changed now after it has waited before.
    private bool IsInRounds(TreePath path, Copy last, DateTimeOffset now) =>
        _waiting.TryGetValue(path, out var file) ? IsLimited(path, file) : last.Recent > PromptCopies && now - last.At < interval;

    // Copies since the file last stayed unchanged for a whole interval.
    private int RecentCopies(TreePath path, Change file) =>
        interval > TimeSpan.Zero && _copied.TryGetValue(path, out var last) && file.First - last.At < interval
            ? last.Recent : 0;

    // It changed again soon after it was copied.
    private static bool IsBusy(Copy last, Change file) => file.First - last.At < LongestQuiet(file.Size);

    // Each further copy in a row shows that the file will go on changing. One that was copied too early, because a program paused, is not held up for long.
    private static TimeSpan QuietTime(long size, int copiesInARow) =>
        new Backoff(ShortestQuiet, LongestQuiet(size)).After(copiesInARow);

    // A second for each megabyte: a file that always changes again just after it was quiet costs a megabyte each second.
    private static TimeSpan LongestQuiet(long size) => TimeSpan.FromSeconds(Math.Max(size / 1_000_000d, ShortestQuiet.TotalSeconds));

    private Scope Take(IReadOnlyList<TreePath> paths, DateTimeOffset now)
    {
        foreach (var path in paths)
        {
            if (!_waiting.Remove(path, out var file)) continue;
            _copying.TryAdd(path, Describe(path, file));
            Remember(path, file, now);
        }
        return Scope.Of(paths.Select(path => new ScopeItem(path, false)));
    }

    private void Remember(TreePath path, Change file, DateTimeOffset now)
    {
        _copied[path] = new Copy(now, file.Size, _copied.TryGetValue(path, out var last) && IsBusy(last, file) ? last.InARow + 1 : 1,
            Math.Min(RecentCopies(path, file) + 1, PromptCopies + 1), file);
        if (_copied.Count <= MaxRemembered) return;
        // A file that was copied long ago is like a new one when it changes again.
        foreach (var old in _copied.OrderBy(copy => copy.Value.At).Take(MaxRemembered / 2).ToArray()) _copied.Remove(old.Key);
    }

    /// <summary>Those of some files that a run over a scope looks at.</summary>
    public static TreePath[] Covered(Scope scope, ICollection<TreePath> files)
    {
        if (scope.Items is not { } items) return [.. files];
        var deep = items.Where(item => item.Deep).Select(item => item.Path).ToArray();
        return [.. items.Select(item => item.Path).Where(files.Contains).Union(files.Where(path => Array.Exists(deep, path.IsBelow)))];
    }

    private readonly record struct Change(DateTimeOffset First, DateTimeOffset Last, long Size, bool IsOpen)
    {
        // The longest time between two of its recent changes.
        public TimeSpan Pause { get; init; }

        public Change After(Change earlier) => this with { Pause = Last - earlier.Last > earlier.Pause ? Last - earlier.Last : earlier.Pause };
    }

    private readonly record struct Copy(DateTimeOffset At, long Size, int InARow, int Recent, Change Saved);
}
