using System.Text;
using Holdfast.Adapters.Files;
using Holdfast.Engine.Model;

namespace Holdfast.Adapters.Stores.S3;

/// <summary>
/// Converts names of a store to keys of a bucket and back. Keys are Unicode and names are bytes: a byte that is not valid UTF-8 becomes U+007F and
/// two hexadecimal digits, and so does U+007F itself. Some keys cannot be file names: an empty part, <c>.</c>, <c>..</c>, or an object beside a
/// folder of the same name. Their names contain the symbol U+241B, which <see cref="Of"/> removes again. All such names sort after their
/// keys, so a listing can restore the right order by holding them back.
/// </summary>
internal sealed class ObjectKeys(string prefix)
{
    /// <summary>The directory of the store itself.</summary>
    public const string Own = ".holdfast";

    /// <summary>Maximum length of a key in bytes.</summary>
    public const int Longest = 1024;

    /// <summary>Name of the file that stands for its directory, see <see cref="HasPlaceholders"/>.</summary>
    public const string Placeholder = ".holdfast-directory";

    private const char Escape = '\u241b';
    private const char Delete = '\u007f';

    // Added to the name of an object that has a folder of the same name beside it. In a folder, the name of the object for the folder itself, if it has content.
    private const string Beside = "\u241bobject";
    private const string Nul = "\u241b00";
    private const string PlainDelete = "\u241b7F";
    private readonly string _prefix = prefix.Length == 0 ? "" : prefix + "/";

    /// <summary>
    /// Whether the object of a directory is a file in it. Gateways to a file system drop the slash at the end of a key,
    /// and would store it as a file in place of the directory.
    /// </summary>
    public bool HasPlaceholders { get; set; }

    /// <summary>The beginning of all keys.</summary>
    public string Prefix => _prefix;

    /// <summary>The beginning of all keys in the directory of the store itself.</summary>
    public string OwnPrefix => $"{_prefix}{Own}/";

    /// <summary>The key of a file.</summary>
    public string Of(TreePath path)
    {
        var text = EscapedNames.Text(path);
        if (!text.Contains(Escape, StringComparison.Ordinal)) return _prefix + text;
        return _prefix + Key(text.Length > Beside.Length && text.EndsWith(Beside, StringComparison.Ordinal) ? text[..^Beside.Length] : text);
    }

    /// <summary>The key of the object for a directory.</summary>
    public string OfDirectory(TreePath path) => path.IsRoot ? InOwn("root") : HasPlaceholders ? Below(path) + Placeholder : Below(path);

    /// <summary>A listed key as other servers would have it.</summary>
    public string WithoutPlaceholder(string key) =>
        HasPlaceholders && key.EndsWith($"/{Placeholder}", StringComparison.Ordinal) ? key[..^Placeholder.Length] : key;

    /// <summary>The beginning of all keys below a directory.</summary>
    public string Below(TreePath path) => path.IsRoot ? _prefix : $"{_prefix}{Key(EscapedNames.Text(path))}/";

    /// <summary>A key in the directory of the store itself.</summary>
    public string InOwn(string name) => OwnPrefix + name;

    /// <summary>A key in the directory of the store itself, for a path below one of its folders.</summary>
    public string InOwn(string directory, TreePath path) => $"{OwnPrefix}{directory}/{EscapedNames.Text(path)}";

    /// <summary>Whether a file can have this name. A key that ends in a slash can only belong to a directory.</summary>
    public bool CanBeFile(TreePath path) => path.Bytes.EndsWith("\u241bobject"u8) || !Of(path).EndsWith('/');

    /// <summary>The name of a file from its key; null if another object has this name.</summary>
    /// <param name="key">The key.</param>
    /// <param name="hasFolder">Whether there are keys that continue with a slash.</param>
    public TreePath? FileOf(string key, bool hasFolder = false)
    {
        var text = key[_prefix.Length..];
        if (!hasFolder && Plain(text) is { } plain) return plain;
        if (text.Length == 0) return null;
        var isFolder = text.EndsWith('/');
        var name = isFolder ? $"{Name(text[..^1])}/{Beside}" : hasFolder ? Name(text) + Beside : Name(text);
        return Path(name) is { } path && Of(path) == key ? path : null;
    }

    /// <summary>The name of a directory from the beginning of its keys; null if another directory has this name.</summary>
    /// <param name="below">The beginning, including the slash.</param>
    public TreePath? DirectoryOf(string below) => Plain(below[_prefix.Length..^1]) ?? (Path(Name(below[_prefix.Length..^1])) is { } path && Below(path) == below ? path : null);

    /// <summary>The first directory in a key whose name sorts differently from its key, as the beginning of the key including the slash; null if there is none.</summary>
    /// <param name="key">The key.</param>
    /// <param name="from">The position to start from.</param>
    public static string? ForeignDirectory(string key, int from)
    {
        for (var slash = key.IndexOf('/', from); slash >= 0; slash = key.IndexOf('/', from))
        {
            if (IsForeign(key.AsSpan(from, slash - from))) return key[..(slash + 1)];
            from = slash + 1;
        }
        return null;
    }

    /// <summary>Whether a name sorts differently from its key.</summary>
    public static bool SortsElsewhere(TreePath path) => path.Bytes.IndexOf("\u241b"u8) >= 0 || EscapedNames.IsEscaped(EscapedNames.Text(path));

    // Nearly all keys are the same as their names.
    private static TreePath? Plain(string text) => text.AsSpan().IndexOfAny(Escape, Delete) < 0 ? Path(text) : null;

    private static TreePath? Path(string text) => EscapedNames.Bytes(text) is var bytes && bytes.Length > 0 && TreePath.IsValid(bytes) ? TreePath.Trusted(bytes) : null;

    private static string Name(string text)
    {
        if (text.Length > 0 && TreePath.IsValid(Encoding.UTF8.GetBytes(text)) && !text.Contains(Delete, StringComparison.Ordinal)) return text;
        return string.Join('/', text.Split('/')
            .Select(part => part is "" or "." or ".." ? Escape + part : IsForeign(part)
                ? part.Replace("\0", Nul, StringComparison.Ordinal).Replace($"{Delete}", PlainDelete, StringComparison.Ordinal) : part));
    }

    private static string Key(string text) => !text.Contains(Escape, StringComparison.Ordinal) ? text
        : string.Join('/', text.Split('/')
            .Select(part => part is "\u241b" or "\u241b." or "\u241b.." ? part[1..]
                : part.Replace(Nul, "\0", StringComparison.Ordinal).Replace(PlainDelete, $"{Delete}", StringComparison.Ordinal)));

    private static bool IsForeign(ReadOnlySpan<char> part) => part is "" or "." or ".." || part.Contains('\0') || part.Contains(Delete) && !IsOurs(part.ToString());

    // U+007F is an escape if Holdfast wrote the key, and an ordinary character if another program did.
    private static bool IsOurs(string part) => EscapedNames.Bytes(part) is var bytes && TreePath.IsValid(bytes) && EscapedNames.Text(TreePath.Trusted(bytes)) == part;
}

/// <summary>
/// Directories that are known to exist since the store was opened, and how far a complete listing has come: directories
/// before that position that were not listed do not exist. This saves a request for each written file.
/// </summary>
internal sealed class KnownDirectories(ObjectKeys names)
{
    private const int Maximum = 200_000;
    private readonly Lock _gate = new();
    private readonly HashSet<TreePath> _seen = [TreePath.Root];
    private byte[]? _listedTo;
    private bool _isComplete;
    private bool _isFull;

    /// <summary>Whether a directory exists; null if unknown.</summary>
    public bool? Find(TreePath path)
    {
        lock (_gate)
        {
            if (_seen.Contains(path)) return true;
            if (_isFull) return null;
            if (_isComplete) return false;
            // Everything below a directory sorts before its name followed by the character after the slash.
            return _listedTo is { } to && to.AsSpan().SequenceCompareTo(Encoding.UTF8.GetBytes(names.Below(path)[..^1] + "0")) >= 0 ? false : null;
        }
    }

    /// <summary>Records that a directory exists, with its parents.</summary>
    public void Add(TreePath path)
    {
        lock (_gate)
        {
            for (var above = path; _seen.Count < Maximum && _seen.Add(above); above = above.Parent) { }
            _isFull |= _seen.Count >= Maximum;
        }
    }

    /// <summary>Records that a directory was deleted.</summary>
    public void Remove(TreePath path)
    {
        lock (_gate) _seen.Remove(path);
    }

    /// <summary>Records how far a complete listing has come; null for its end.</summary>
    public void Listed(string? to)
    {
        lock (_gate)
        {
            if (to is null) _isComplete = true;
            else _listedTo = Encoding.UTF8.GetBytes(to);
        }
    }
}
