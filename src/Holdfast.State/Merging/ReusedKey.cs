using System.Text.RegularExpressions;

namespace Holdfast.State.Merging;

/// <summary>Tells another game with the same key from another state or recording of the merged one.</summary>
internal static partial class ReusedKey
{
    // Fewer different values can be placeholders that are filled in later.
    private const int MinVariety = 3;

    // So many different values in a column, or characters of a time or id, are not the same by chance.
    private const int Distinctive = 8;

    // A shorter text is a name or a status, and no record of the game.
    private const int MinRecord = 24;

    /// <summary>
    /// A correction changes some rows, or one kind of value. Another game has mostly other values in a varied column,
    /// differs in a second table too, and shares no column of varied text, such as the moves, with the merged one.
    /// One table is enough if nothing that could identify the game is the same. An edit in place gets more credit.
    /// A game of one row is another one if it has another record, such as its moves in JSON, and another time or id.
    /// </summary>
    public static bool IsOtherGame(
        Game game,
        TableTree tree,
        bool isCorrection,
        bool isPresent,
        List<(string Table, string[] Columns, List<uint[]> Rows)> merged,
        Func<string, SqlValue, bool> isCommon
    )
    {
        var (shared, hasSameRows) = (new List<(string Column, SqlValue Value)>(), isCorrection);
        var (hasOtherRecord, hasOtherTime, longest) = (false, false, 0);
        var (differing, isVaried, isRewritten, hasProof) = (new HashSet<int>(), false, false, false);
        foreach (var (name, columns, rows) in merged)
        {
            if (tree.IndexOf(name) is not (>= 0 and var at) || at >= tree.Members)
                continue;
            var table = tree.Tables[at];
            var places = Array.ConvertAll(columns, table.Shape.IndexOf);
            int[] identity = [.. Enumerable.Range(0, places.Length).Where(i => table.Identity.Contains(places[i]))];
            var theirs = new List<uint[]>();
            for (var row = 0; row < game.Count(at); row++)
                theirs.Add(Array.ConvertAll(places, place => place < 0 ? 0 : game.Row(at, row)[place].ShortHash));
            hasSameRows &= rows.Count == theirs.Count;
            foreach (var (i, place) in places.Index())
            {
                if (place < 0 || table.Numbers[place] >= 0 || identity.Contains(i) || theirs.Count == 0)
                    continue;
                var (before, after) = (ValuesOf(rows, i, identity), ValuesOf(theirs, i, identity));
                var (fewer, common) = (Math.Min(before.Count, after.Count), before.Count(after.Contains));
                var isDifferent = common * 2 < fewer;
                var isSameText = common == fewer && game.Row(at, 0)[place].Type is SqlType.Text or SqlType.Blob;
                var variety = Math.Min(ValuesOf(rows, i, []).Count, ValuesOf(theirs, i, []).Count);
                var isMostlyUnique = variety * 2 > Math.Min(rows.Count, theirs.Count);
                if (isSameText && variety >= MinVariety && isMostlyUnique)
                    return false;
                var isInPlace = isCorrection && rows.Count == theirs.Count;
                isRewritten |= isDifferent && variety >= (isInPlace ? Distinctive : MinVariety);
                hasProof |=
                    at > 0 && isMostlyUnique && variety >= Distinctive && common == fewer && !Counts(game, at, place);
                if (at == 0 && place != tree.Key && game.Row(0, 0)[place] is var value)
                {
                    if (common > 0 && IsTimeOrId(value))
                        shared.Add((columns[i], value));
                    var isRecord = IsRecord(value);
                    // Shorter texts can be settings that all games have.
                    if (isRecord && fewer > 0 && value.Bytes.Length > longest)
                        (hasOtherRecord, longest) = (isDifferent, value.Bytes.Length);
                    hasOtherTime |= !isRecord && isDifferent && IsTimeOrId(value) && !IsOfChange().IsMatch(columns[i]);
                }
                if (isDifferent)
                    differing.Add(at);
                isVaried |= isDifferent && variety >= MinVariety;
            }
        }
        // Nothing is kept aside for a game that the application has deleted, so less evidence is enough.
        var isRowRewritten = hasOtherRecord && (hasOtherTime || (!isPresent && !isCorrection));
        return (isVaried && differing.Count > 1)
            || ((isRewritten || isRowRewritten) && !hasProof && !shared.Exists(Identifies));

        // The name of a model has many digits too, but many games have it. Those of one batch can have one time.
        bool Identifies((string Column, SqlValue Value) one) =>
            (hasSameRows && (one.Value.Type != SqlType.Text || IsTime().IsMatch(one.Value.ToString())))
            || !isCommon(one.Column, one.Value);
    }

    /// <summary>
    /// Whether a game of one row, which shares no time or id with the merged one, has another record in place of its
    /// longest text. Further moves or a correction leave the beginning or the end of that text unchanged.
    /// </summary>
    public static bool HasOtherRecord(Game game, TableTree tree, ThreeWayMerge merge)
    {
        if (game.Size.Rows > 1 || merge.Changes is not [{ Table: 0, Ours: 0, Theirs: 0, Columns: var changed }])
            return false;
        var (ours, columns) = (merge.Ours.Row(0, 0).ToArray(), tree.Tables[0].Content);
        var longest = columns.MaxBy(column => ours[column].Bytes.Length);
        var (before, after) = (ours[longest], merge.ValueOf(0, 0, longest));
        return changed.Contains(longest)
            && (before.Type, after.Type) is (SqlType.Text, SqlType.Text)
            && IsRecord(before)
            && IsRecord(after)
            && !before.Bytes.StartsWith(after.Bytes[..Distinctive])
            && !before.Bytes.EndsWith(after.Bytes[^Distinctive..])
            && !columns.Except(changed).Any(column => IsTimeOrId(ours[column]));
    }

    private static bool IsRecord(SqlValue value) =>
        value.Type is SqlType.Text or SqlType.Blob
        && value.Bytes.Length >= MinRecord
        && !(value.Bytes.Length < 2 * MinRecord && IsTime().IsMatch(value.ToString()));

    [GeneratedRegex(@"^\d{4}-\d\d-\d\d[T ][\d:.+Z-]*$", RegexOptions.CultureInvariant)]
    private static partial Regex IsTime();

    // Such a time changes with each correction.
    [GeneratedRegex(
        "updat|modif|chang|edit|last|sync|seen|touch|mtime",
        RegexOptions.IgnoreCase | RegexOptions.CultureInvariant
    )]
    private static partial Regex IsOfChange();

    private static bool IsTimeOrId(SqlValue value) =>
        value.ToString() is { Length: >= Distinctive } text && text.Count(char.IsAsciiDigit) >= Distinctive;

    // Such a column is the same in all games.
    private static bool Counts(Game game, int table, int column) =>
        Enumerable
            .Range(1, game.Count(table) - 1)
            .All(row => game.Row(table, row)[column].Number == game.Row(table, row - 1)[column].Number + 1);

    // The values of a column other than NULL, each combined with the key of its row.
    private static HashSet<ulong> ValuesOf(List<uint[]> rows, int column, int[] identity)
    {
        var values = new HashSet<ulong>();
        foreach (var row in rows.Where(row => row[column] != 0))
        {
            ulong hash = row[column];
            foreach (var part in identity)
                hash = SqlValue.Mix(hash) + row[part];
            values.Add(hash);
        }
        return values;
    }
}
