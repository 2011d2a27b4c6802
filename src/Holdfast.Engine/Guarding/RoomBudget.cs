using System.Numerics;
using Holdfast.Engine.Model;
using Holdfast.Formatting;

namespace Holdfast.Engine.Guarding;

/// <summary>Room for new content.</summary>
/// <param name="Bytes">Bytes that may be written; negative when less is free than must stay free.</param>
/// <param name="Files">Files and directories that may be created.</param>
public sealed record Room(long Bytes, long Files)
{
    /// <inheritdoc/>
    public override string ToString() => Files <= 0 ? "no inodes free" : $"{HumanFormat.Bytes(Math.Max(0, Bytes))} free for new files";

    /// <summary>This room and more. What has no limit stays so.</summary>
    internal Room Plus(Room more) => new(Sum(Bytes, more.Bytes), Sum(Files, more.Files));

    private static long Sum(long room, long more) => room == long.MaxValue ? room : room + more;

    /// <summary>What is free of what does not suffice.</summary>
    /// <param name="demand">Everything that is to be written.</param>
    public string Describe(RoomDemand demand)
    {
        ArgumentNullException.ThrowIfNull(demand);
        var lacksInodes = demand.Bytes <= Bytes && Files > 0;
        return lacksInodes ? $"{HumanFormat.Of(Files, "inode")} free for new files" : ToString();
    }
}

/// <summary>How much new content a plan has, by the size of its files.</summary>
public sealed class RoomDemand
{
    /// <summary>Sizes are told apart by their highest bit.</summary>
    internal const int Classes = 65;

    private const int MaxNewest = 1000;
    private readonly PriorityQueue<(TreePath Path, long Size), long>?[] _newest = new PriorityQueue<(TreePath, long), long>?[Classes];
    private readonly long[] _bytes = new long[Classes];
    private readonly long[] _created = new long[Classes];
    private TreePath? _trashed;

    /// <summary>Bytes to be written.</summary>
    public long Bytes => _bytes.Sum();

    /// <summary>Files and links to be written.</summary>
    public long Count { get; private set; }

    /// <summary>What the files that are removed take: they are in the trash then.</summary>
    public Room Removed { get; private set; } = new(0, 0);

    /// <summary>Directories to be created.</summary>
    public long Directories { get; private set; }

    /// <summary>Adds an operation.</summary>
    public void Add(Operation operation)
    {
        ArgumentNullException.ThrowIfNull(operation);
        if (operation.Kind == OperationKind.MakeDirectory) Directories++;
        if (operation.Kind == OperationKind.Remove) Removed = Removed.Plus(new Room(operation.Destination?.Data ?? 0, 1));
        if (!operation.NeedsRoom) return;
        if (operation.Kind == OperationKind.Replace && operation.Path.Parent != _trashed)
        {
            // The trash gets a directory for the run, and those of the path below it.
            Directories += operation.Path.Depth;
            _trashed = operation.Path.Parent;
        }
        Count++;
        _bytes[ClassOf(operation)] += SizeOf(operation);
        // A replaced file keeps its inode in the trash.
        _created[ClassOf(operation)]++;
        var newest = _newest[ClassOf(operation)] ??= new();
        newest.Enqueue((operation.Path, SizeOf(operation)), operation.Source?.Mtime ?? 0);
        if (newest.Count > MaxNewest) newest.Dequeue();
    }

    /// <summary>The bytes and inodes that are missing for it.</summary>
    public Room LackIn(Room room)
    {
        ArgumentNullException.ThrowIfNull(room);
        return new Room(Bytes > 0 && Bytes > room.Bytes ? Bytes - room.Bytes : 0, Math.Max(0, Count + Directories - room.Files));
    }

    /// <summary>Whether all of it fits.</summary>
    public bool FitsIn(Room room) => LackIn(room) is { Bytes: 0, Files: 0 };

    internal static long SizeOf(Operation operation) => operation.Source?.Data ?? 0;

    internal static int ClassOf(Operation operation) => 64 - BitOperations.LeadingZeroCount((ulong)SizeOf(operation));

    /// <summary>The files of a class that were modified last, the newest first.</summary>
    internal IEnumerable<(TreePath Path, long Size)> NewestOf(int sizeClass) =>
        _newest.ElementAtOrDefault(sizeClass)?.UnorderedItems.OrderByDescending(one => one.Priority).Select(one => one.Element) ?? [];

    internal (long Bytes, long Created) Of(int sizeClass) => (_bytes[sizeClass], _created[sizeClass]);
}

/// <summary>
/// Divides room among new files that do not all fit: the smallest ones get it, because most files are saved that way. Of those with a similar size the newest
/// come first, like the latest of several dumps. Asked in the same order, it gives the same answers.
/// </summary>
public sealed class RoomBudget
{
    // All files below this class fit; those in it as long as there is room.
    private readonly int _class;
    private readonly HashSet<TreePath> _reserved = [];
    private long _bytes;
    private long _files;

    /// <summary>Divides room.</summary>
    /// <param name="demand">Everything that is to be written.</param>
    /// <param name="room">What there is.</param>
    public RoomBudget(RoomDemand demand, Room room)
    {
        ArgumentNullException.ThrowIfNull(demand);
        ArgumentNullException.ThrowIfNull(room);
        (_bytes, _files) = (room.Bytes, Math.Max(0, room.Files - demand.Directories));
        for (; _class < RoomDemand.Classes; _class++)
        {
            var wanted = demand.Of(_class);
            if ((wanted.Bytes > 0 && wanted.Bytes > _bytes) || wanted.Created > _files) break;
            (_bytes, _files) = (_bytes - wanted.Bytes, _files - wanted.Created);
        }
        foreach (var (path, size) in demand.NewestOf(_class))
        {
            if (TryTake(size)) _reserved.Add(path);
        }
    }

    /// <summary>Whether there is room for an operation, which takes it.</summary>
    public bool Takes(Operation operation)
    {
        ArgumentNullException.ThrowIfNull(operation);
        if (!operation.NeedsRoom || RoomDemand.ClassOf(operation) < _class) return true;
        return RoomDemand.ClassOf(operation) == _class && (_reserved.Contains(operation.Path) || TryTake(RoomDemand.SizeOf(operation)));
    }

    private bool TryTake(long size)
    {
        if ((size > 0 && size > _bytes) || _files == 0) return false;
        (_bytes, _files) = (_bytes - size, _files - 1);
        return true;
    }
}
