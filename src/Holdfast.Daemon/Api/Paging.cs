using System.Globalization;
using Holdfast.Contracts.Api;
using Holdfast.Daemon.Api.Commands;

namespace Holdfast.Daemon.Api;

/// <summary>How lists are cut into pieces, and words of a query are read.</summary>
internal static class Paging
{
    private const int Default = 100;
    private const int Maximum = 1000;

    /// <summary>How many of a list are given.</summary>
    /// <exception cref="ProblemDetailsException">It is no number from 1 to 1000.</exception>
    public static int Limit(int? limit) => limit is null ? Default : limit is >= 1 and <= Maximum ? limit.Value : throw ProblemDetailsException.Wrong($"limit must be a number from 1 to {Maximum}");

    /// <summary>The number a cursor stands for; null for none.</summary>
    /// <exception cref="ProblemDetailsException">It is no cursor.</exception>
    public static long? Number(string? after) =>
        string.IsNullOrEmpty(after) ? null : long.TryParse(after, NumberStyles.None, CultureInfo.InvariantCulture, out var number) ? number : throw ProblemDetailsException.Wrong("after must be the value of next in an earlier response");

    /// <summary>The cursor of a number.</summary>
    public static string Text(long number) => number.ToString(CultureInfo.InvariantCulture);

    /// <summary>A piece of a list of which one more than fits was read.</summary>
    public static Listing<TRow> Cut<T, TRow>(IReadOnlyList<T> read, int limit, Func<T, TRow> row, Func<T, string> cursor) => new()
    {
        Items = [.. read.Take(limit).Select(row)],
        Next = read.Count > limit ? cursor(read[limit - 1]) : null,
    };

    /// <summary>A page of a list whose cursor is the number of rows before it.</summary>
    public static async Task<Listing<T>> SkipAsync<T>(IAsyncEnumerable<T> rows, string? after, int? limit, CancellationToken cancellation)
    {
        var (skipped, most) = ((int)Math.Min(Number(after) ?? 0, int.MaxValue), Limit(limit));
        var read = await rows.Skip(skipped).Take(most + 1).ToListAsync(cancellation);
        return Cut(read, most, row => row, _ => Text((long)skipped + most));
    }

    /// <summary>The value of an enumeration that a word of a query stands for; null when nothing was said.</summary>
    /// <exception cref="ProblemDetailsException">There is no such word.</exception>
    public static T? Word<T>(string name, string? word) where T : struct, Enum
    {
        if (string.IsNullOrEmpty(word)) return null;
        foreach (var value in Enum.GetValues<T>())
        {
            if (Rows.Word(value) == word) return value;
        }
        throw ProblemDetailsException.Wrong($"{name} must be one of {string.Join(", ", Enum.GetValues<T>().Select(Rows.Word))}");
    }
}
