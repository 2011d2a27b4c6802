using static Holdfast.State.Merging.TableShape;

namespace Holdfast.State.Merging;

/// <summary>
/// How SQL reads the key of a game, and finds a game by it. A <see cref="CompositeKey"/> is computed in a source,
/// except in rows that came with a copy of a merged database, and have it stored.
/// </summary>
/// <param name="Name">The column that has it in a merged database.</param>
/// <param name="IsStored">Whether this database has that column.</param>
/// <param name="Parts">The columns that it is computed from; none if it is only read.</param>
internal sealed record KeyColumn(string Name, bool IsStored, IReadOnlyList<string> Parts)
{
    /// <summary>The key of a row of the key table, which has an alias or is the only one in its query.</summary>
    public string Of(string? alias = null) => Of(NamesOf(alias));

    /// <summary>The key of a row whose columns are written in some way.</summary>
    public string Of(Func<string, string> column) =>
        Parts.Count == 0 ? column(Name)
        : IsStored ? $"coalesce({column(Name)}, {CompositeKey.Join(Parts.Select(column))})"
        : CompositeKey.Join(Parts.Select(column));

    /// <summary>The condition that such a row has a key, written so that an index finds it.</summary>
    public string Is(string key, string? alias = null) => Is(key, NamesOf(alias));

    /// <inheritdoc cref="Is(string, string?)"/>
    public string Is(string key, Func<string, string> column)
    {
        var isSame = $"{key} = {Of(column)}";
        if (Parts.Count == 0)
            return isSame;
        var hasParts = string.Join(
            " AND ",
            Parts.Select((part, i) => $"{column(part)} = {CompositeKey.Part(key, i)} COLLATE BINARY")
        );
        return IsStored ? $"({column(Name)} = {key} OR ({hasParts})) AND {isSame}" : $"{hasParts} AND {isSame}";
    }

    private static Func<string, string> NamesOf(string? alias) =>
        name => alias is null ? Quote(name) : $"{alias}.{Quote(name)}";
}
