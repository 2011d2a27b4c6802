using System.Globalization;
using System.Text;

namespace Holdfast.State;

/// <summary>
/// A list, in the state directory, of files elsewhere that Holdfast wrote: only these may be removed because of their age. A name alone proves
/// nothing, because other programs name their files alike.
/// </summary>
/// <param name="stateDirectory">The state directory; it is there before anything is added.</param>
/// <param name="kind">What files these are: each kind has a list of its own.</param>
public sealed class WrittenFiles(string stateDirectory, string kind)
{
    // The first item is the version; then follow a stamp and a name in turn. No path can hold the separator.
    private const char Separator = '\0';
    private const string Version = "1";
    private readonly Lock _lock = new();
    private readonly string _list = Path.Combine(stateDirectory, $"written-{kind}");

    /// <summary>What tells a file from another one under its name: its size and when it was changed.</summary>
    public static string StampOf(string file)
    {
        var info = new FileInfo(file);
        return string.Create(CultureInfo.InvariantCulture, $"{info.Length}-{info.LastWriteTimeUtc.Ticks}");
    }

    /// <summary>Adds a file, or replaces what is known of it.</summary>
    /// <param name="name">Its name.</param>
    /// <param name="stamp">What tells it from another one under its name; empty where the name does.</param>
    /// <exception cref="IOException">The list cannot be read or written.</exception>
    public void Add(string name, string stamp = "") => Change(files => files[name] = stamp);

    /// <summary>Takes files off the list.</summary>
    /// <exception cref="IOException">The list cannot be read or written.</exception>
    public void Forget(IReadOnlyCollection<string> names)
    {
        if (names.Count == 0) return;
        Change(files =>
        {
            foreach (var name in names) files.Remove(name);
        });
    }

    /// <summary>All files on the list, each with its stamp.</summary>
    /// <exception cref="IOException">The list cannot be read.</exception>
    public IReadOnlyDictionary<string, string> All()
    {
        lock (_lock) return Read();
    }

    /// <summary>Whether a file on this machine is the one that was added under its name, unchanged.</summary>
    /// <exception cref="IOException">The list cannot be read.</exception>
    public bool Holds(string file) => All().TryGetValue(file, out var stamp) && new FileInfo(file) is { Exists: true, LinkTarget: null } && stamp == StampOf(file);

    /// <summary>Removes the files on the list that are old. One that is gone, or was changed by others, only leaves the list; one without a stamp stays on it.</summary>
    /// <param name="isOld">Tells whether a file is old.</param>
    /// <returns>The files that were removed.</returns>
    /// <exception cref="IOException">The list cannot be read or written, or a file cannot be removed.</exception>
    /// <exception cref="UnauthorizedAccessException">A file may not be removed.</exception>
    public IReadOnlyList<string> RemoveOld(Func<string, bool> isOld)
    {
        var (removed, others) = (new List<string>(), new List<string>());
        try
        {
            foreach (var file in All().Where(file => file.Value.Length > 0).Select(file => file.Key).Order(StringComparer.Ordinal))
            {
                if (!Holds(file)) others.Add(file);
                else if (isOld(file))
                {
                    File.Delete(file);
                    removed.Add(file);
                }
            }
        }
        finally { Forget([.. removed, .. others]); }
        return removed;
    }

    private void Change(Action<Dictionary<string, string>> change)
    {
        lock (_lock)
        {
            var files = Read();
            change(files);
            var text = new StringBuilder(Version).Append(Separator);
            foreach (var (name, stamp) in files.OrderBy(file => file.Key, StringComparer.Ordinal)) text.Append(stamp).Append(Separator).Append(name).Append(Separator);
            AtomicFile.Write(_list, Encoding.UTF8.GetBytes(text.ToString()), UnixFileMode.UserRead | UnixFileMode.UserWrite);
        }
    }

    private Dictionary<string, string> Read()
    {
        var files = new Dictionary<string, string>(StringComparer.Ordinal);
        if (!File.Exists(_list)) return files;
        var items = SmallFile.ReadText(_list).Split(Separator);
        // A damaged list begins anew: files that it no longer has are never removed.
        if (items.Length == 1 || !items[0].All(char.IsAsciiDigit) || items[0].TrimStart('0').Length == 0) return files;
        if (items[0] != Version) throw new IOException($"{_list}: was written by a newer version of Holdfast");
        for (var i = 1; i + 1 < items.Length; i += 2) files[items[i + 1]] = items[i];
        return files;
    }
}
