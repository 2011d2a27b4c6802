using System.Text;
using Holdfast.Adapters.Stores.Memory;
using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Model;
using Holdfast.TestKit.Stores;

namespace Holdfast.Integration.Weeks;

/// <summary>A file as it is on a disk.</summary>
/// <param name="Content">Its text.</param>
/// <param name="Mode">Its permissions.</param>
/// <param name="Uid">Its owner.</param>
/// <param name="Gid">Its group.</param>
internal sealed record SavedFile(string Content, int Mode, int Uid, int Gid)
{
    public override string ToString() => $"'{(Content.Length <= 40 ? Content : $"{Content[..20]}…{Content[^20..]}")}' ({Content.Length} bytes) {Convert.ToString(Mode, 8)} {Uid}:{Gid}";
}

/// <summary>A disk in memory on which something can be wrong.</summary>
internal sealed class SimulatedDisk(string name, TimeProvider time)
{
    private readonly List<MemoryDisk> _disks = [new(name, time)];

    // The parts that are or were affected by some trouble, and until when they may be old.
    private readonly List<(string Part, DateTimeOffset Until)> _excused = [];

    /// <summary>Name of the disk that a directory is on when nothing is mounted there.</summary>
    public const string MountPoint = "mount-point";

    public string Name => name;

    /// <summary>Further settings of the store in the configuration, each after a comma.</summary>
    public string Settings { get; init; } = "";

    /// <summary>The disk that is connected, or was last.</summary>
    public MemoryDisk Disk { get => field ??= _disks[0]; private set; }

    /// <summary>Whether it is a place where disks are connected and disconnected.</summary>
    public bool IsRemovable => Settings.Contains("removable: true", StringComparison.Ordinal);

    /// <summary>What goes wrong, and how often it was called.</summary>
    public TestKit.Stores.Faults Faults { get; } = new();

    /// <summary>Why it cannot be reached; null when it can.</summary>
    public string? Away { get; set; }

    /// <summary>What is seen in its place, such as the empty directory on which it is not mounted; null for the disk itself.</summary>
    public MemoryDisk? Instead { get; set; }

    /// <summary>What tells a daemon apart whether it is there.</summary>
    public string Presence => $"{name}:{Away}:{(Instead ?? Disk).Name}";

    /// <summary>What is wrong now; null when nothing is.</summary>
    public Trouble? Trouble { get; private set; }

    /// <summary>Whether something was ever wrong.</summary>
    public bool HadTrouble { get; private set; }

    /// <summary>Whether it works, and has done so for long enough to have everything.</summary>
    public bool IsSettled => !Excused.Any();

    /// <summary>Whether it was disconnected while runs had to skip a part of the source. Only a run to it can complete its copy.</summary>
    public bool WasTakenIncomplete { get; private set; }

    private IEnumerable<string> Excused => _excused.Where(one => time.GetUtcNow() <= one.Until).Select(one => one.Part);

    /// <summary>Whether a file may be missing or old, because of what is or was wrong here.</summary>
    public bool Excuses(string path) => Excused.Any(part => part.EndsWith('/') || part.Length == 0 ? path.StartsWith(part, StringComparison.Ordinal) : path == part);

    public void Begin(Trouble trouble, string file)
    {
        var part = trouble.Part(file);
        (Trouble, HadTrouble) = (trouble, true);
        // Trouble with one part does not shorten the time in which the others catch up.
        if (part.Length == 0) _excused.Clear();
        _excused.Add((part, DateTimeOffset.MaxValue));
        trouble.Begin(this, TreePath.From(part.TrimEnd('/')), time);
    }

    public void End()
    {
        _excused[^1] = _excused[^1] with { Until = time.GetUtcNow() + Trouble!.Recovery };
        (Trouble, Away, Instead) = (null, null, null);
        Faults.Heal();
    }

    /// <summary>Disconnects a removable disk.</summary>
    public void Disconnect(SimulatedDisk source) =>
        (Away, WasTakenIncomplete) = ("not connected", !source.IsSettled && (WasTakenIncomplete || source.Excused.Any(part => part.Length > 0)));

    /// <summary>Connects one of several disks that are used in turn.</summary>
    /// <returns>Whether it is connected for the first time, in the place of another one.</returns>
    public bool Connect(int number)
    {
        var isNew = number == _disks.Count;
        if (isNew) _disks.Add(new MemoryDisk($"{name}-{number}", time));
        (Disk, Away) = (_disks[number], null);
        _excused.Add(("", time.GetUtcNow() + Trouble.Soon));
        return isNew;
    }

    /// <summary>Opens what is seen now. Watchers report changes of the disk itself: its files go on changing while something else is seen.</summary>
    public IStore Open() => Away is { } why ? throw new StoreException(name, TreePath.Root, StoreFault.Unavailable, why)
        : new FaultyStore(OpenStore(), Faults) { Watched = new MemoryStore(name, Disk) };

    /// <summary>A file as it is on the disk; null when there is none.</summary>
    public (ulong Inode, byte[] Content)? Find(string path)
    {
        lock (Disk.Gate) return Disk.Find(TreePath.From(path)) is { } node ? (node.Inode, ContentOf(node)) : null;
    }

    /// <summary>All regular files, by path.</summary>
    public SortedDictionary<string, SavedFile> Read()
    {
        var files = new SortedDictionary<string, SavedFile>(StringComparer.Ordinal);
        lock (Disk.Gate) Read(Disk.Root, "", files);
        return files;
    }

    private MemoryStore OpenStore()
    {
        var store = new MemoryStore(name, Instead ?? Disk);
        var facts = store.Facts with { Location = $"memory:{name}" };
        // The directory on which the disk is mounted otherwise has no marker.
        if (store.Disk.Name == MountPoint) facts = facts with { Uuid = $"{StoreFacts.UnmarkedPrefix}{MountPoint}", MarkerIsNew = false };
        return new MemoryStore(name, store.Disk) { Facts = facts };
    }

    private static void Read(MemoryNode directory, string above, SortedDictionary<string, SavedFile> files)
    {
        foreach (var (key, node) in directory.Children)
        {
            var path = above + Encoding.UTF8.GetString(key);
            if (node.Kind == EntryKind.Directory) Read(node, path + "/", files);
            if (node.Kind == EntryKind.File) files.Add(path, new SavedFile(Encoding.UTF8.GetString(ContentOf(node)), node.Mode, node.Uid, node.Gid));
        }
    }

    private static byte[] ContentOf(MemoryNode node)
    {
        var bytes = new byte[node.Content.Size];
        for (var at = 0; at < bytes.Length;)
        {
            var (length, hole) = node.Content.Read(at, bytes.AsSpan(at));
            at += length + (int)hole;
        }
        return bytes;
    }
}
