using System.Security.Cryptography;
using System.Text.Json;
using System.Text.Json.Serialization;
using Holdfast.Daemon.Jobs.StoreAccess;
using Holdfast.Engine.Cluster;
using Holdfast.Engine.Model;
using Holdfast.State;

namespace Holdfast.Daemon.Cluster.Copying;

/// <summary>A copy of another node's tree that this node holds.</summary>
internal sealed record HeldCopy
{
    /// <summary>Ends the session under which a copy is served that has lost files.</summary>
    public const string Damaged = "-damaged";

    /// <summary>Ends the session under which a copy is served that could not get some files.</summary>
    public const string Incomplete = KnownCopy.Incomplete;

    /// <summary>Id of the tree's node.</summary>
    public required string Node { get; init; }

    /// <summary>Name of the share.</summary>
    public required string Share { get; init; }

    /// <summary>Name of the store that holds it.</summary>
    public required string Store { get; init; }

    /// <summary>Whether that store is of another kind than <c>local</c>, or encrypts names.</summary>
    public bool IsInOtherStore { get; init; }

    /// <summary>Its directory in that store.</summary>
    public required string Directory { get; init; }

    /// <summary>The name under which that directory is stored, if the store encrypts names; null for the same.</summary>
    public string? StoredDirectory { get; init; }

    /// <summary>The rule that asked for it.</summary>
    public required string Rule { get; init; }

    /// <summary>Session of the tree's record of changes that it was compared in; null while it is not complete.</summary>
    public string? Session { get; init; }

    /// <summary>Number of the last change that it has.</summary>
    public long Generation { get; init; }

    /// <summary>The timestamp at which its origin had no later change; null if that is not known.</summary>
    [JsonIgnore]
    public long? CurrentAt { get; init; }

    /// <summary>Whether it may have newer files than that, because an update was interrupted. Only a whole update from the tree's own node ends this.</summary>
    public bool HasMore { get; init; }

    /// <summary>Number of files, links and directories.</summary>
    public long Files { get; init; }

    /// <summary>Bytes that it takes, with earlier versions.</summary>
    public long Bytes { get; init; }

    /// <summary>What identifies the files that it has (see <see cref="CopyContent"/>). Null only in lists that an earlier version wrote.</summary>
    public string? Content { get; init; }

    /// <summary>Files that could not be copied: paths in base 64.</summary>
    public IReadOnlyList<byte[]> Missing { get; init => field = value ?? []; } = [];

    /// <summary>Names that it had, and that the last check found missing or damaged. Each start checks again.</summary>
    [JsonIgnore]
    public IReadOnlyList<TreePath> Lost { get; init => field = value ?? []; } = [];

    /// <summary>Whether the last check found it gone as a whole, or could not read it.</summary>
    [JsonIgnore]
    public bool IsUnreadable { get; init; }

    /// <summary>What was deleted in the tree, if it was much; null otherwise.</summary>
    public TreeDeletion? Deletion { get; init; }

    /// <summary>How it is being dropped; null when it stays.</summary>
    public CopyDrop? Drop { get; init; }

    /// <summary>The tree.</summary>
    [JsonIgnore]
    public TreeId Tree => new(Node, Share);

    /// <summary>Where it is.</summary>
    [JsonIgnore]
    public NestedStore Place => new(Store, Directory, StoredDirectory);

    /// <summary>Whether it can be read as a state of its tree.</summary>
    [JsonIgnore]
    public bool IsReadable => this is { Position: not null, Drop: null, IsUnreadable: false };

    /// <summary>What it contains; null while it is not complete.</summary>
    [JsonIgnore]
    public TreePosition? Position => Session is null ? null : new TreePosition(Session, Generation);
}

/// <summary>A deletion of many files.</summary>
/// <param name="Deleted">How many.</param>
/// <param name="Since">When it was noticed, by the clock of this node.</param>
internal sealed record TreeDeletion(DeletedFiles Deleted, DateTimeOffset Since);

/// <summary>A copy leaves its name in one step, and is removed afterwards. What was begun is completed, also after a crash.</summary>
/// <param name="Run">Name under which the store's trash has it.</param>
/// <param name="Reason">Why it is not needed.</param>
internal sealed record CopyDrop(string Run, string Reason)
{
    /// <summary>Whether the copy is being deleted file by file, in a store that cannot take it away from its name in one step. Nobody reads it any more.</summary>
    public bool IsDeleting { get; init; }
}

/// <summary>The file in the state directory that lists the copies which this node holds.</summary>
/// <param name="Version">Version of its format: 2 if there are copies in other stores than local ones, which earlier releases do not know.</param>
/// <param name="Copies">The copies.</param>
internal sealed record HeldCopies(int Version, IReadOnlyList<HeldCopy> Copies);

[JsonSourceGenerationOptions(PropertyNamingPolicy = JsonKnownNamingPolicy.SnakeCaseLower, WriteIndented = true, DefaultIgnoreCondition = JsonIgnoreCondition.WhenWritingNull)]
[JsonSerializable(typeof(HeldCopies))]
internal sealed partial class CopiesJson : JsonSerializerContext;

/// <summary>The copies that this node holds, kept over restarts.</summary>
internal sealed class TreeCopies
{
    private const int LocalVersion = 1;
    private const int Version = 2;

    // More than the registry names: the copy then counts as incomplete.
    private const int MaxLost = 1_001;
    private const long SavedEvery = 1L << 30;
    private const UnixFileMode OwnerOnly = UnixFileMode.UserRead | UnixFileMode.UserWrite;
    private readonly string _file;
    private readonly TimeProvider _time;
    private readonly Lock _gate = new();
    private readonly Dictionary<(TreeId Tree, string Store), (HeldCopy Copy, long Confirmed)> _copies = [];
    private readonly Dictionary<(TreeId Tree, string Store), (RunProgress Progress, long Before)> _growing = [];
    private readonly HashSet<string> _doubted = new(StringComparer.Ordinal);
    private readonly Dictionary<(TreeId Tree, string Store), string> _problems = [];
    private readonly Dictionary<(TreeId Tree, string Store), DateTimeOffset> _following = [];
    private readonly HashSet<string> _damaged = new(StringComparer.Ordinal);

    /// <summary>Reads the list.</summary>
    /// <exception cref="IOException">It cannot be read, or was written by a newer version.</exception>
    public TreeCopies(string stateDirectory, TimeProvider time)
    {
        (_file, _time) = (FileOf(stateDirectory), time);
        var read = Read(stateDirectory);
        // What happened while the process did not run is not known.
        foreach (var copy in read) _copies[(copy.Tree, copy.Store)] = (copy with { Content = copy.Content ?? ContentOf(copy) }, 0);
        // Names that were chosen now hold from now on.
        if (read.Any(copy => copy.Content is null)) Write();
    }

    /// <summary>The copies that a node holds, by its list.</summary>
    /// <exception cref="IOException">It cannot be read, or was written by a newer version.</exception>
    public static IReadOnlyList<HeldCopy> Read(string stateDirectory)
    {
        var file = FileOf(stateDirectory);
        if (!File.Exists(file)) return [];
        HeldCopies? read;
        try { read = CheckedJson.Read(File.ReadAllBytes(file), CopiesJson.Default.HeldCopies); }
        catch (JsonException e) { throw new IOException($"{file} is damaged: {e.Message}; remove it, and all copies are compared again", e); }
        return read is { Version: LocalVersion or Version } ? read.Copies : throw new IOException($"{file} has version {read?.Version}, and this program knows versions up to {Version}; install the version that wrote it");
    }

    /// <summary>All copies.</summary>
    public IReadOnlyList<HeldCopy> All
    {
        get { lock (_gate) return [.. _copies.Values.Select(one => one.Copy)]; }
    }

    /// <summary>A copy; null when there is none.</summary>
    public HeldCopy? Find(TreeId tree, string store)
    {
        lock (_gate) return _copies.TryGetValue((tree, store), out var found) ? found.Copy : null;
    }

    /// <summary>Whether a copy was compared with its tree, or with what is recorded of it, since this process began.</summary>
    public bool IsConfirmed(HeldCopy copy)
    {
        lock (_gate) return _copies.TryGetValue((copy.Tree, copy.Store), out var found) && found.Confirmed != 0;
    }

    /// <summary>Asks for a check of a copy, by the name of its place, because reading it has failed.</summary>
    public void Doubt(string place)
    {
        lock (_gate) _doubted.Add(place);
    }

    /// <summary>Asks for a copy to be verified, by the name of its place, because a file differs from its hash.</summary>
    public void NoteDamage(string place)
    {
        lock (_gate) _damaged.Add(place);
    }

    /// <summary>Notes for reports why the last update of a copy failed; null if it did not.</summary>
    public void NoteProblem(TreeId tree, string store, string? problem)
    {
        lock (_gate)
        {
            if (problem is null) _problems.Remove((tree, store));
            else _problems[(tree, store)] = problem;
        }
    }

    /// <summary>Notes whether the last update of a copy got all changes from its origin.</summary>
    public void NoteFollowing(TreeId tree, string store, bool isFollowing)
    {
        lock (_gate)
        {
            if (isFollowing) _following.TryAdd((tree, store), _time.GetUtcNow());
            else _following.Remove((tree, store));
        }
    }

    /// <summary>Since when each update of a copy got all changes from its origin; null if the last one did not.</summary>
    public DateTimeOffset? FollowsSince(TreeId tree, string store)
    {
        lock (_gate) return _following.TryGetValue((tree, store), out var since) ? since : null;
    }

    /// <summary>Whether damage was noted since the last call.</summary>
    public bool TakeDamage(HeldCopy copy)
    {
        lock (_gate) return _damaged.Remove(copy.Place.Name);
    }

    /// <summary>See <see cref="ISharedTrees.FindChecked"/>.</summary>
    public IReadOnlyList<string> FindChecked(TreeId tree, TimeSpan within)
    {
        var stores = new List<string>();
        lock (_gate)
        {
            foreach (var (copy, confirmed) in _copies.Values.Where(one => one.Copy.Tree == tree))
            {
                if (confirmed == 0 || _time.GetElapsedTime(confirmed) > within) _doubted.Add(copy.Place.Name);
                else if (copy is { Session: not null, Drop: null, IsUnreadable: false, Lost.Count: 0 }) stores.Add(copy.Store);
            }
        }
        return stores;
    }

    /// <summary>Whether a check was asked for since the last call.</summary>
    public bool TakeDoubt(HeldCopy copy)
    {
        lock (_gate) return _doubted.Remove(copy.Place.Name);
    }

    /// <summary>Lets reports tell how much of a copy that is not complete yet was written: as much less room is left for the rest.</summary>
    public void Follow(HeldCopy copy, RunProgress progress)
    {
        lock (_gate) _growing[(copy.Tree, copy.Store)] = (progress, copy.Bytes);
    }

    /// <summary>Saves what a copy has now, after all its files were looked at. That confirms it.</summary>
    public void Save(HeldCopy copy)
    {
        lock (_gate)
        {
            _growing.Remove((copy.Tree, copy.Store));
            var isNews = !_copies.TryGetValue((copy.Tree, copy.Store), out var before) || before.Copy != copy;
            _copies[(copy.Tree, copy.Store)] = (copy, _time.GetTimestamp());
            if (isNews) Write();
        }
    }

    /// <summary>Saves what a copy has now, without confirming it.</summary>
    public void Note(HeldCopy copy)
    {
        lock (_gate)
        {
            _growing.Remove((copy.Tree, copy.Store));
            if (_copies.TryGetValue((copy.Tree, copy.Store), out var before) && before.Copy == copy) return;
            _copies[(copy.Tree, copy.Store)] = (copy, before.Confirmed);
            Write();
        }
    }

    /// <summary>Forgets a copy that was removed.</summary>
    public void Remove(TreeId tree, string store)
    {
        lock (_gate)
        {
            _problems.Remove((tree, store));
            if (_copies.Remove((tree, store))) Write();
        }
    }

    /// <summary>What the registry is to know. Copies that were not confirmed lately, cannot be read or are being dropped do not count.</summary>
    public IReadOnlyList<CopyReport> Report()
    {
        lock (_gate)
        {
            Grow();
            return [.. _copies.Values.Select(one => new CopyReport
            {
                Tree = one.Copy.Tree,
                OriginName = CopyRuns.NodeNameOf(one.Copy),
                Store = one.Copy.Store,
                Session = one.Confirmed == 0 || one.Copy.Drop is not null || IsRefuted(one) ? null : one.Copy.Session,
                HasMore = one.Copy.HasMore,
                Generation = one.Copy.Generation,
                Lag = one.Copy.CurrentAt is { } current ? _time.GetElapsedTime(current) : null,
                Files = one.Copy.Files,
                Bytes = one.Copy.Bytes,
                // Of a copy that was never complete there is nothing to confirm.
                Age = one.Copy is { Session: null, Drop: null } ? TimeSpan.Zero : one.Confirmed == 0 ? TimeSpan.MaxValue : _time.GetElapsedTime(one.Confirmed),
                Missing = IsRefuted(one) ? [TreePath.Root]
                    : [.. one.Copy.Missing.Select(path => TreePath.FromBytes(path)).Union(one.Copy.Lost.Take(MaxLost))],
                Deleted = one.Copy.Deletion?.Deleted,
                Content = one.Copy.Content,
                Problem = _problems.GetValueOrDefault((one.Copy.Tree, one.Copy.Store)),
            })];
        }
    }

    private bool IsRefuted((HeldCopy Copy, long Confirmed) one) => one.Copy is { Session: not null, Drop: null }
        && (one.Copy.IsUnreadable || (one.Confirmed != 0 && _time.GetElapsedTime(one.Confirmed) > Patience.Lost));

    // Now and then it is saved: after a restart a large copy that was begun would seem to need all its room once more, and another store would get it.
    private void Grow()
    {
        var isDue = false;
        foreach (var (key, (progress, before)) in _growing)
        {
            if (!_copies.TryGetValue(key, out var one) || one.Copy.Session is not null) continue;
            var bytes = before + progress.Bytes;
            isDue |= bytes / SavedEvery > one.Copy.Bytes / SavedEvery;
            _copies[key] = (one.Copy with { Bytes = bytes }, one.Confirmed);
        }
        if (!isDue) return;
        try { Write(); }
        catch (IOException) { /* the copier meets the same error when it saves the copy, and tells it */ }
    }

    // An earlier version did not record of which states an incomplete copy has files.
    private static string ContentOf(HeldCopy copy) => copy is { Position: { } position, HasMore: false } ? CopyContent.Of(position.Session, position.Generation) : $"unknown-{RandomNumberGenerator.GetHexString(16, lowercase: true)}";

    private static string FileOf(string stateDirectory) => Path.Combine(stateDirectory, "cluster", "copies.json");

    private void Write()
    {
        Directory.CreateDirectory(Path.GetDirectoryName(_file)!);
        var version = _copies.Values.Any(one => one.Copy.IsInOtherStore) ? Version : LocalVersion;
        var copies = new HeldCopies(version, [.. _copies.Values.Select(one => one.Copy).OrderBy(copy => copy.Store, StringComparer.Ordinal).ThenBy(copy => copy.Directory, StringComparer.Ordinal)]);
        AtomicFile.Write(_file, CheckedJson.Write(copies, CopiesJson.Default.HeldCopies), OwnerOnly);
    }
}
