using System.Globalization;
using Holdfast.Daemon.Configuration.Loading;

namespace Holdfast.Daemon.Legacy;

/// <summary>A value in a YAML file of another program, and the line of its key. A missing one has no text, no items and line 0.</summary>
internal readonly record struct ForeignValue(YamlPiece? Piece, int Line)
{
    /// <summary>The text; null if there is none, or <c>null</c>.</summary>
    public string? Text => Piece is YamlScalar scalar && !(scalar.IsPlain && scalar.Text.Trim().ToLowerInvariant() is "" or "~" or "null") && scalar.Text.Trim() is { Length: > 0 } text ? text : null;

    /// <summary>A switch; null if it is none.</summary>
    public bool? Switch => Text?.ToLowerInvariant() switch { "true" or "yes" or "on" or "1" => true, "false" or "no" or "off" or "0" => false, _ => null };

    /// <summary>A number, quoted or not; null if it is none.</summary>
    public double? Number => double.TryParse(Text?.TrimEnd('%', ' '), NumberStyles.AllowDecimalPoint, CultureInfo.InvariantCulture, out var number) && double.IsFinite(number) ? number : null;

    /// <summary>The items of a list; a single value is a list of one.</summary>
    public IEnumerable<ForeignValue> Items => Piece is YamlSequence list ? list.Items.Select(item => new ForeignValue(item, item.Line)) : Text is null && Piece is not YamlMapping ? [] : [this];

    /// <summary>The settings in it; none if it is no mapping.</summary>
    public ForeignTable Table => new(Piece);
}

/// <summary>A mapping in a YAML file of another program. Of a key that is set twice the last one counts.</summary>
internal sealed class ForeignTable
{
    private readonly Dictionary<string, ForeignValue> _values = new(StringComparer.Ordinal);

    /// <summary>Reads a mapping; anything else is an empty one.</summary>
    public ForeignTable(YamlPiece? piece)
    {
        foreach (var (key, value) in (piece as YamlMapping)?.Pairs ?? [])
        {
            // Keys that come in through << stand first, so that those of the mapping itself win.
            if ((key is YamlMergedKey merged ? merged.Innermost : key) is not YamlScalar { Text: var name }) continue;
            if (key is not YamlMergedKey && _values.TryGetValue(name.Trim(), out var earlier) && _written.Contains(name.Trim())) Doubled.Add((name.Trim(), earlier.Line, key.Line));
            if (key is not YamlMergedKey) _written.Add(name.Trim());
            _values[name.Trim()] = new ForeignValue(value, key.Line);
        }
    }

    private readonly HashSet<string> _written = new(StringComparer.Ordinal);

    /// <summary>Keys that are set twice, with both lines.</summary>
    public List<(string Key, int First, int Last)> Doubled { get; } = [];

    /// <summary>All values by their keys.</summary>
    public IEnumerable<KeyValuePair<string, ForeignValue>> All => _values;

    /// <summary>The value of a key.</summary>
    public ForeignValue this[string key] => _values.GetValueOrDefault(key);
}
