namespace Holdfast.Daemon.Configuration.Loading;

/// <summary>
/// Changes the text of a configuration and keeps its comments and layout. Not every way to write YAML is covered, so
/// callers load the result and check it before they save it.
/// </summary>
public static class ConfigText
{
    /// <summary>Adds a store that is shared, or receives sets.</summary>
    public static string AddStore(string text, SharedDirectory directory) =>
        AddEntry(text, "stores", ConfigInit.EntryOf(directory));

    /// <summary>Adds a label to the node.</summary>
    public static string AddLabel(string text, string label) =>
        Find(text, "cluster", "labels") switch
        {
            YamlSequence { Items: [var first, ..] } => Insert(text, first, YamlText.Scalar(label)),
            YamlScalar only => Replace(text, only, $"[{YamlText.Scalar(label)}, {YamlText.Scalar(only.Text)}]"),
            _ => AddEntry(text, "cluster", $"labels: [{YamlText.Scalar(label)}]"),
        };

    /// <summary>Changes the directory of a store.</summary>
    public static string SetPath(string text, string store, string path) =>
        Find(text, "stores", store, "path") is YamlScalar old ? Replace(text, old, YamlText.Quoted(path)) : text;

    /// <summary>Adds a line such as <c>name: { kind: local }</c> to a section, which is created if it is missing.</summary>
    internal static string AddEntry(string text, string section, string entry)
    {
        text = text.EndsWith('\n') ? text : text + "\n";
        var top = YamlReader.Read(text, "", []) as YamlMapping;
        var (key, value) = top?.Pairs.FirstOrDefault(pair => (pair.Key as YamlScalar)?.Text == section) ?? default;
        if (key is null)
            return $"{text.TrimEnd()}\n\n{section}:\n  {entry}\n";
        if (value is YamlMapping { Pairs: [] })
            return text.Insert(OffsetOf(text, value) + 1, $" {entry} ");
        var first = (value as YamlMapping)?.Pairs[0].Key;
        if (first is not null && IsInFlow(text, first))
            return Insert(text, first, entry);
        // Last in its section, so that each comment stays with the entry that it is about.
        var lines = text.Split('\n').ToList();
        var end = top!.Pairs.FirstOrDefault(pair => pair.Key.Line > key.Line).Key?.Line - 1 ?? lines.Count;
        while (end > key.Line && (lines[end - 1].Trim() is "" or "..." || lines[end - 1].StartsWith('#')))
            end--;
        var indent = new string(' ', first?.Column - 1 ?? key.Column + 1);
        lines.Insert(end, indent + entry + (lines[key.Line - 1].EndsWith('\r') ? "\r" : ""));
        return string.Join('\n', lines);
    }

    /// <summary>Adds a field such as <c>watch: off</c> to an entry that has others.</summary>
    internal static string AddField(string text, string field, params string[] keys) =>
        Find(text, keys) is YamlMapping { Pairs: [var first, ..] } ? Insert(text, first.Key, field) : text;

    /// <summary>Adds a name at the end of a list. A single name becomes a list.</summary>
    internal static string AddItem(string text, string name, params string[] keys)
    {
        var item = YamlText.Scalar(name);
        var found = Find(text, keys);
        if (found is YamlScalar only)
            return Replace(text, only, $"[{YamlText.Scalar(only.Text)}, {item}]");
        if (found is not YamlSequence { Items: [.., YamlScalar last] } list)
            return text;
        var at = OffsetOf(text, last);
        if (IsInFlow(text, list.Items[0]))
            return text.Insert(at + LengthOf(last), $", {item}");
        var end = text.IndexOfAny(['\r', '\n'], at) is >= 0 and var lineEnd ? lineEnd : text.Length;
        var newLine = text.AsSpan(end).StartsWith('\r') ? "\r\n" : "\n";
        return text.Insert(end, $"{newLine}{text.AsSpan(at - last.Column + 1, last.Column - 1)}{item}");
    }

    /// <summary>Adds an item to a list of an entry, unless it is there. A missing list becomes its second field.</summary>
    internal static string AddToList(string text, string item, string list, params string[] keys) =>
        (Find(text, [.. keys, list]), Find(text, keys)) switch
        {
            _ when HasItem(text, item, [.. keys, list]) => text,
            (YamlSequence { Items: [] } empty, _) => text.Insert(OffsetOf(text, empty) + 1, YamlText.Scalar(item)),
            (null, YamlMapping { Pairs: [var first, var second, ..] }) => Insert(
                text,
                second.Key,
                $"{list}: [{YamlText.Scalar(item)}]",
                first.Key
            ),
            _ => AddItem(text, item, [.. keys, list]),
        };

    /// <summary>Whether a list has an item. A single item counts as a list.</summary>
    internal static bool HasItem(string text, string item, params string[] keys) =>
        Find(text, keys) is var found
        && ((found as YamlSequence)?.Items ?? [found!]).Any(one => (one as YamlScalar)?.Text == item);

    private static bool IsInFlow(string text, YamlPiece first) =>
        text.AsSpan(0, OffsetOf(text, first)).TrimEnd() is [.., '{' or '['];

    private static int LengthOf(YamlScalar scalar) => scalar.Text.Length + (scalar.IsPlain ? 0 : 2);

    private static string Insert(string text, YamlPiece next, string item, YamlPiece? first = null)
    {
        var at = OffsetOf(text, next);
        var isFlow = IsInFlow(text, first ?? next);
        return text.Insert(at, isFlow ? $"{item}, " : $"{item}\n{text.AsSpan(at - next.Column + 1, next.Column - 1)}");
    }

    private static string Replace(string text, YamlScalar old, string value)
    {
        var (at, length) = (OffsetOf(text, old), LengthOf(old));
        return at + length > text.Length ? text : text.Remove(at, length).Insert(at, value);
    }

    private static int OffsetOf(string text, YamlPiece piece) =>
        text.Split('\n').Take(piece.Line - 1).Sum(line => line.Length + 1) + piece.Column - 1;

    private static YamlPiece? Find(string text, params string[] keys) =>
        keys.Aggregate(YamlReader.Read(text, "", []), (piece, key) =>
            (piece as YamlMapping)?.Pairs.FirstOrDefault(pair => (pair.Key as YamlScalar)?.Text == key).Value
        );
}
