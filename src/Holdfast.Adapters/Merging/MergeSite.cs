using System.Globalization;
using System.Net.Sockets;
using System.Text;
using Holdfast.Adapters.Captures;
using Holdfast.Adapters.Files;
using Holdfast.Engine.Model;

namespace Holdfast.Adapters.Merging;

/// <summary>
/// The directories of a process that merges databases. What people put into databases is not processed with all rights of root: the process becomes
/// the owner of the merged databases. If that is root, it is confined to these directories.
/// </summary>
public sealed class MergeSite : IDisposable
{
    private const int HeaderBytes = 16;
    private static readonly RestartingCalls Calls = new(LinuxSystemCalls.Instance);
    private readonly List<IDisposable> _held = [];
    private TreeRoot _from = null!;
    private NetworkStream? _served;
    private int _to;
    private int _notes;
    private readonly bool _isConfined;

    private MergeSite(bool isConfined) => _isConfined = isConfined;

    /// <summary>The directory of the merged databases.</summary>
    public string To => Path(_to);

    /// <summary>The directory of the notes, which has room for copies too.</summary>
    public string Notes => Path(_notes);

    /// <summary>Confines this process, if it would stay root. Then this method does not return: the process is started again with other arguments.</summary>
    /// <param name="program">The program and its arguments.</param>
    /// <param name="from">The directory with the databases.</param>
    /// <param name="to">The directory of the merged databases.</param>
    /// <param name="notes">The directory of the notes.</param>
    /// <exception cref="MergeFailedException">It failed.</exception>
    public static void Confine(IReadOnlyList<string> program, string from, string to, string notes)
    {
        if (Calls.GetEuid() != 0) return;
        try
        {
            using (var directory = TreeRoot.Open(Calls, Encoding.UTF8.GetBytes(to), MountRule.Skip))
            {
                if (OwnerOf(directory.Number) != 0) return;
            }
            using (var directory = TreeRoot.Open(Calls, Encoding.UTF8.GetBytes(notes), MountRule.Skip)) GiveNotes(directory.Number, 0, 0);
            Confinement.Restart(program, [from], [notes, to]);
        }
        catch (SystemCallException failure) { throw new MergeFailedException(failure.Message); }
    }

    /// <summary>Opens the directories.</summary>
    /// <param name="request">What is merged.</param>
    /// <param name="isConfined">Whether this process was started by <see cref="Confine"/>.</param>
    /// <exception cref="MergeFailedException">One cannot be used.</exception>
    public static MergeSite Open(MergeRequest request, bool isConfined)
    {
        ArgumentNullException.ThrowIfNull(request);
        var site = new MergeSite(isConfined);
        try
        {
            site._from = site.Keep(TreeRoot.Open(Calls, Encoding.UTF8.GetBytes(request.From), request.Mounts));
            site._to = site.Keep(TreeRoot.Open(Calls, Encoding.UTF8.GetBytes(request.To), MountRule.Skip)).Number;
            site._notes = site.Keep(TreeRoot.Open(Calls, Encoding.UTF8.GetBytes(request.Notes), MountRule.Skip)).Number;
            if (request.Fetched is { IsEarlier: true }) site._served = site.Keep(ServedFile.Connect(site._from.Number));
            if (!isConfined && Calls.GetEuid() == 0) site.BecomeOwner();
            return site;
        }
        catch (SystemCallException failure)
        {
            site.Dispose();
            throw new MergeFailedException(failure.Message);
        }
    }

    /// <summary>Whether a file begins like a database, or has the name of one. For one that cannot be read, the size of whole pages is enough.</summary>
    public bool IsDatabase(MergeFile file) => ReadStart(file) is { } start
        ? HasMagic(start) || (start is not [] && DatabaseFiles.HasEnding(file.Path.Name))
        : DatabaseFiles.HasEnding(file.Path.Name) || Examine(file)?.Size % DatabaseFiles.SmallestPage == 0;

    /// <summary>Whether a file has the name of a database, but does not begin like one: it is encrypted, or something else.</summary>
    public bool IsForeign(MergeFile file) => ReadStart(file) is { } start && !HasMagic(start) && !IsWiped(file);

    /// <summary>See <see cref="DatabaseFiles.IsWiped"/>.</summary>
    public bool IsWiped(MergeFile file) => ReadStart(file) is { } start && DatabaseFiles.IsWiped(file.Path, start);

    /// <summary>Holds a database, to be read: the one that has the name now. Copies of other nodes' databases are replaced each time these change.</summary>
    /// <exception cref="CaptureException">It cannot or must not be read.</exception>
    public CaptureSite Hold(MergeFile file) => CaptureSite.OpenAsThisUser(_from, file.Path, Examine(file)?.Inode ?? file.Inode, _notes, _isConfined);

    /// <summary>Reads from the <see cref="ServedFile"/> in the directory with the databases.</summary>
    /// <exception cref="IOException">It cannot be read.</exception>
    public int ReadServed(Span<byte> buffer, long offset) => ServedFile.Read(_served!, buffer, offset);

    /// <inheritdoc/>
    public void Dispose()
    {
        foreach (var held in Enumerable.Reverse(_held)) held.Dispose();
    }

    /// <summary>The path of an open directory.</summary>
    internal static string Path(int directory) => string.Create(CultureInfo.InvariantCulture, $"/proc/self/fd/{directory}");

    private static bool HasMagic(byte[]? start) => start is not null && start.AsSpan().SequenceEqual(DatabaseFiles.Magic);

    // Null if it cannot be read.
    private byte[]? ReadStart(MergeFile file)
    {
        var number = _from.TryOpen(file.Path, OpenFlags.ReadOnly | OpenFlags.NonBlocking);
        if (number < 0) return null;
        using var opened = new Descriptor(Calls, number);
        var start = new byte[HeaderBytes];
        return start[..(int)Math.Max(0, Calls.PRead(number, start, 0))];
    }

    private Entry? Examine(MergeFile file)
    {
        try
        {
            using var held = _from.Hold(file.Path);
            return EntryStat.Of(Calls, held.Number, file.Path, out _);
        }
        // Opening it says more.
        catch (SystemCallException) { return null; }
    }

    private static int OwnerOf(int directory)
    {
        SystemCallException.Check(Calls.StatX(directory, [], At.EmptyPath, EntryStat.Mask, out var stat), "statx", TreePath.Root);
        return (int)stat.Uid;
    }

    // The merged databases may have had another owner before.
    private static void GiveNotes(int notes, int user, int group)
    {
        SystemCallException.Check(Calls.FChownAt(notes, [], user, group, At.EmptyPath), "fchownat", TreePath.Root);
        foreach (var name in (string[])["notes.db", "notes.db-journal", "merged.db"])
        {
            var result = Calls.FChownAt(notes, Encoding.ASCII.GetBytes(name), user, group, At.SymlinkNoFollow);
            if (!EntryStat.IsNothing(result)) SystemCallException.Check(result, "fchownat", TreePath.Root);
        }
    }

    private void BecomeOwner()
    {
        var user = OwnerOf(_to);
        var group = user == 0 ? 0 : CaptureSite.GroupOf(user);
        GiveNotes(_notes, user, group);
        if (user != 0) UserSwitch.Become(user, group);
    }

    private T Keep<T>(T held)
        where T : IDisposable
    {
        _held.Add(held);
        return held;
    }
}
