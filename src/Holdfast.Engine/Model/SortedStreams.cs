using System.Runtime.CompilerServices;

namespace Holdfast.Engine.Model;

/// <summary>Merges two sorted streams.</summary>
public static class SortedStreams
{
    /// <summary>Pairs the items that compare as equal. An item without a partner comes with null.</summary>
    public static async IAsyncEnumerable<(TLeft? Left, TRight? Right)> JoinAsync<TLeft, TRight>(
        IAsyncEnumerable<TLeft> left,
        IAsyncEnumerable<TRight> right,
        Func<TLeft, TRight, int> compare,
        [EnumeratorCancellation] CancellationToken cancellation
    )
        where TLeft : class
        where TRight : class
    {
        await using var lefts = left.GetAsyncEnumerator(cancellation);
        await using var rights = right.GetAsyncEnumerator(cancellation);
        var one = await lefts.MoveNextAsync() ? lefts.Current : null;
        var other = await rights.MoveNextAsync() ? rights.Current : null;
        while (one is not null || other is not null)
        {
            var order =
                one is null ? 1
                : other is null ? -1
                : compare(one, other);
            yield return (order <= 0 ? one : null, order >= 0 ? other : null);
            if (order <= 0)
                one = await lefts.MoveNextAsync() ? lefts.Current : null;
            if (order >= 0)
                other = await rights.MoveNextAsync() ? rights.Current : null;
        }
    }

    /// <summary>The items of both streams. Of two that compare as equal, the left one.</summary>
    public static IAsyncEnumerable<T> UnionAsync<T>(
        IAsyncEnumerable<T> left,
        IAsyncEnumerable<T> right,
        Func<T, T, int> compare,
        CancellationToken cancellation
    )
        where T : class => JoinAsync(left, right, compare, cancellation).Select(pair => pair.Left ?? pair.Right!);
}
