namespace Holdfast.Daemon.Configuration.Loading;

/// <summary>
/// Changes the text of a configuration and keeps its comments and layout. Not every way to write YAML is covered, so
/// callers load the result and check it before they save it.
/// </summary>
public static class ConfigText
{
    /// <summary>Adds a store that receives sets.</summary>
    public static string AddReceiver(string text, SharedDirectory receiver) =>
        AddEntry(text, "stores", ConfigInit.EntryOf(receiver));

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

    private static string AddEntry(string text, string section, string entry) =>
        Find(text, section) is YamlMapping { Pairs: [var first, ..] }
            ? Insert(text, first.Key, entry)
            : $"{text.TrimEnd()}\n\n{section}:\n  {entry}\n";

    private static string Insert(string text, YamlPiece first, string item)
    {
        var at = OffsetOf(text, first);
        var isFlow = text.AsSpan(0, at).TrimEnd() is [.., '{' or '['];
        return text.Insert(
            at,
            isFlow ? $"{item}, " : $"{item}\n{text.AsSpan(at - first.Column + 1, first.Column - 1)}"
        );
    }

    private static string Replace(string text, YamlScalar old, string value)
    {
        var (at, length) = (OffsetOf(text, old), old.Text.Length + (old.IsPlain ? 0 : 2));
        return at + length > text.Length ? text : text.Remove(at, length).Insert(at, value);
    }

    private static int OffsetOf(string text, YamlPiece piece) =>
        text.Split('\n').Take(piece.Line - 1).Sum(line => line.Length + 1) + piece.Column - 1;

    private static YamlPiece? Find(string text, params string[] keys) =>
        keys.Aggregate(
            YamlReader.Read(text, "", []),
            (piece, key) =>
                (piece as YamlMapping)?.Pairs.FirstOrDefault(pair => (pair.Key as YamlScalar)?.Text == key).Value
        );
}
