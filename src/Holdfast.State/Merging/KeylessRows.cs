namespace Holdfast.State.Merging;

/// <summary>
/// Pairs the changed rows of a table without a unique key. It tries their places, their similarity and columns that
/// work as a key, and takes what explains the change with the fewest edits.
/// </summary>
/// <param name="before">All earlier rows of the game.</param>
/// <param name="after">All later rows.</param>
/// <param name="unpaired">The earlier rows that no later one equals.</param>
/// <param name="free">The later rows that no earlier one equals.</param>
internal sealed class KeylessRows(List<uint[]> before, List<uint[]> after, List<int> unpaired, List<int> free)
{
    // A row with another key and another value is a new row: deleting and adding one costs less than two edits.
    private const int EditCost = 10;
    private const int RowCost = 9;

    private IEnumerable<int> Columns => Enumerable.Range(0, before[0].Length);

    /// <summary>The positions of the rows that are the same.</summary>
    public List<(int Before, int After)> Pair() =>
        unpaired.Count == 0 || free.Count == 0
            ? []
            : PairByKeys().Prepend(unpaired.SequenceEqual(free) ? [] : PairSimilar()).Select(AddInPlace).MinBy(CostOf)!;

    private int CostOf(List<(int Before, int After)> pairs) =>
        (RowCost * (unpaired.Count + free.Count - (2 * pairs.Count)))
        + (
            EditCost
            * pairs.Sum(pair => before[pair.Before].Zip(after[pair.After]).Count(one => one.First != one.Second))
        );

    // The best keys are those that find the most rows again, and at least half of all.
    private IEnumerable<List<(int Before, int After)>> PairByKeys()
    {
        int[] unchanged = [.. Columns.Where(column => SumOf(before, column) == SumOf(after, column))];
        var found = Columns
            .Select(column => new[] { column })
            .Append(unchanged)
            .Select(PairBy)
            .OfType<List<(int Before, int After)>>()
            .ToList();
        var most = found.Select(pairs => pairs.Count).DefaultIfEmpty().Max();
        var known = before.Count - unpaired.Count + most;
        return found.Where(pairs => pairs.Count == most && known * 2 >= Math.Min(before.Count, after.Count));

        static ulong SumOf(List<uint[]> rows, int column) =>
            rows.Aggregate(0UL, (sum, row) => sum + SqlValue.Mix(row[column]));
    }

    // A row may have been corrected in all its values, and its place may be all that numbers it.
    private List<(int Before, int After)> AddInPlace(List<(int Before, int After)> pairs) =>
        [
            .. pairs,
            .. unpaired
                .Except(pairs.Select(pair => pair.Before))
                .Intersect(free.Except(pairs.Select(pair => pair.After)))
                .Select(row => (row, row)),
        ];

    // Null unless the columns identify each row in both states.
    private List<(int Before, int After)>? PairBy(int[] key)
    {
        ulong KeyOf(uint[] row) => RowAlignment.HashOf(key.Select(column => row[column]));
        bool IsUnique(List<uint[]> rows) => rows.Select(KeyOf).All(new HashSet<ulong>().Add);
        if (!IsUnique(before) || !IsUnique(after))
            return null;
        var places = free.ToDictionary(row => KeyOf(after[row]));
        return
        [
            .. unpaired
                .Select(row => (Before: row, After: places.GetValueOrDefault(KeyOf(before[row]), -1)))
                .Where(pair => pair.After >= 0),
        ];
    }

    // Each row gets the one with the most values in common, unless that has more with another.
    private List<(int Before, int After)> PairSimilar()
    {
        // A column that has the same value at each position may only number the rows, so it loses a tie.
        int[] varying =
        [
            .. Columns.Where(column => before.Zip(after).Any(rows => rows.First[column] != rows.Second[column])),
        ];
        var (pairs, rivals, left) = (new List<(int, int)>(), unpaired.ToList(), free.ToList());
        foreach (var row in unpaired.TakeWhile(_ => left.Count > 0))
        {
            var best = left.MaxBy(other => Compare(row, other));
            var common = Compare(row, best);
            if (common == 0 || rivals.Exists(rival => Compare(rival, best) > common))
                continue;
            pairs.Add((row, best));
            rivals.Remove(row);
            left.Remove(best);
        }
        return pairs;

        int Compare(int earlier, int later)
        {
            var (one, other, score) = (before[earlier], after[later], 0);
            for (var column = 0; column < one.Length; column++)
                score += one[column] != 0 && one[column] == other[column] ? varying.Length + 1 : 0;
            foreach (var column in varying)
                score += one[column] != 0 && one[column] == other[column] ? 1 : 0;
            return score;
        }
    }
}
