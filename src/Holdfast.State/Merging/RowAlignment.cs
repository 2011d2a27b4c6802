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
            new KeylessRows(before, after, Unpaired(), Free()).Pair().ForEach(pair => found[pair.Before] = pair.After);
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

    public static ulong HashOf(IEnumerable<uint> values) =>
        values.Aggregate(1UL, (hash, value) => SqlValue.Mix(hash + value));
}
