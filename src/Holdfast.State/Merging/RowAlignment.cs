namespace Holdfast.State.Merging;

/// <summary>Finds out which rows of a game are the same rows in two of its states. Rows are arrays of hashes.</summary>
internal static class RowAlignment
{
    /// <summary>
    /// For each of <paramref name="before"/>, its position in <paramref name="after"/>; -1 if it is gone.
    /// </summary>
    /// <param name="before">The earlier rows.</param>
    /// <param name="after">The later rows.</param>
    /// <param name="identity">The columns of a unique key within the game; null if the table has none.</param>
    public static int[] Find(List<uint[]> before, List<uint[]> after, int[]? identity)
    {
        var (found, isTaken) = (new int[before.Count], new bool[after.Count]);
        for (var i = 0; i < found.Length; i++)
        {
            found[i] = i < after.Count && before[i].AsSpan().SequenceEqual(after[i]) ? i : -1;
            if (found[i] >= 0)
                isTaken[i] = true;
        }
        if (!found.Contains(-1) || !isTaken.Contains(false))
            return found;
        PairEqual(row => row);
        if (identity is not null)
            PairEqual(row => identity.Select(column => row[column]));
        else
            PairSimilar();
        return found;

        List<int> Unpaired() => [.. Enumerable.Range(0, found.Length).Where(i => found[i] < 0)];

        List<int> Free() => [.. Enumerable.Range(0, isTaken.Length).Where(i => !isTaken[i])];

        void PairEqual(Func<uint[], IEnumerable<uint>> part)
        {
            var free = Free()
                .GroupBy(i => HashOf(part(after[i])))
                .ToDictionary(same => same.Key, same => new Queue<int>(same));
            foreach (var i in Unpaired())
                if (free.TryGetValue(HashOf(part(before[i])), out var same) && same.TryDequeue(out var other))
                    (found[i], isTaken[other]) = (other, true);
        }

        // Without a key, a row that changed is the one in its place, or else the one with the most values in common.
        void PairSimilar()
        {
            var (unpaired, free) = (Unpaired(), Free());
            if (unpaired.SequenceEqual(free))
            {
                foreach (var (i, other) in unpaired.Zip(FindOrder(before, after, unpaired)))
                    found[i] = other;
                return;
            }
            // A column that has the same value at each position may only number the rows.
            var varying = Enumerable
                .Range(0, before[0].Length)
                .Where(column => before.Zip(after).Any(rows => rows.First[column] != rows.Second[column]))
                .ToArray();
            foreach (var i in unpaired.TakeWhile(_ => free.Count > 0))
            {
                var best = free.MaxBy(other => Compare(i, other));
                var common = Compare(i, best);
                if (common == 0 || unpaired.Exists(rival => found[rival] < 0 && Compare(rival, best) > common))
                    continue;
                found[i] = best;
                free.Remove(best);
            }

            // Those columns lose a tie.
            int Compare(int earlier, int later)
            {
                var (one, other) = (before[earlier], after[later]);
                var score = CountCommon(one, other) * (varying.Length + 1);
                foreach (var column in varying)
                    score += one[column] != 0 && one[column] == other[column] ? 1 : 0;
                return score;
            }
        }
    }

    /// <summary>The same for rows of which only the unique keys may have changed; null for any others.</summary>
    public static int[]? FindRenumbered(List<uint[]> before, List<uint[]> after, int[]? identity) =>
        identity is not null
        && before.Count == after.Count
        && before
            .Zip(after)
            .All(rows =>
                rows.First.Index().All(one => one.Item == rows.Second[one.Index] || identity.Contains(one.Index))
            )
        && before.DistinctBy(row => HashOf(row.Where((_, column) => !identity.Contains(column)))).Skip(1).Any()
            ? [.. Enumerable.Range(0, before.Count)]
            : null;

    // Changed rows stay in their places, unless columns that work as a key give an order with more values in common.
    private static int[] FindOrder(List<uint[]> before, List<uint[]> after, List<int> rows)
    {
        if (rows.Count < 2)
            return [.. rows];
        int[] unchanged =
        [
            .. Enumerable.Range(0, before[0].Length).Where(column => SumOf(before, column) == SumOf(after, column)),
        ];
        return unchanged
            .Select(column => new[] { column })
            .Append(unchanged)
            .Select(PairBy)
            .OfType<int[]>()
            .Prepend([.. rows])
            .MaxBy(order => rows.Zip(order).Sum(pair => CountCommon(before[pair.First], after[pair.Second])))!;

        ulong SumOf(List<uint[]> state, int column) =>
            rows.Aggregate(0UL, (sum, row) => sum + SqlValue.Mix(state[row][column]));

        // Null unless the columns identify each row in both states.
        int[]? PairBy(int[] key)
        {
            ulong KeyOf(uint[] row) => HashOf(key.Select(column => row[column]));
            if (before.DistinctBy(KeyOf).Count() < before.Count)
                return null;
            var places = rows.DistinctBy(row => KeyOf(after[row])).ToDictionary(row => KeyOf(after[row]));
            int[] order = [.. rows.Select(row => places.GetValueOrDefault(KeyOf(before[row]), -1))];
            return order.Contains(-1) ? null : order;
        }
    }

    private static ulong HashOf(IEnumerable<uint> values) =>
        values.Aggregate(1UL, (hash, value) => SqlValue.Mix(hash + value));

    private static int CountCommon(uint[] one, uint[] other)
    {
        var count = 0;
        for (var i = 0; i < one.Length; i++)
            count += one[i] != 0 && one[i] == other[i] ? 1 : 0;
        return count;
    }
}
