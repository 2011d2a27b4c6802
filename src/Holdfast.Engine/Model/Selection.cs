namespace Holdfast.Engine.Model;

/// <summary>Which entries of a source a job saves. A snapshot says nothing about the others.</summary>
/// <param name="Filters">The include and exclude rules.</param>
/// <param name="Limits">The limits of size and age.</param>
public sealed record Selection(FilterSet Filters, FileBounds Limits)
{
    /// <summary>Selects everything.</summary>
    public static Selection All { get; } = new(FilterSet.Empty, default);

    /// <summary>The rules as they were written. Which part of a job a run does is no rule of the job.</summary>
    public IEnumerable<string> Rules => Filters.Rules.Where(rule => !rule.IsOfPart).Select(rule => rule.Text);

    /// <summary>Whether a run at some time would have saved an entry with some path.</summary>
    public bool Includes(TreePath path, Entry entry, DateTimeOffset at)
    {
        var age = at - FileTimes.ToTime(entry.Mtime);
        var isLimited =
            entry.Size > Limits.MaxSize
            || entry.Size < Limits.MinSize
            || age > Limits.MaxAge
            || (age >= TimeSpan.Zero && age < Limits.MinAge);
        return !(entry.IsFile && isLimited) && Filters.DecideFromRoot(path, entry.IsDirectory).Included;
    }

    /// <inheritdoc/>
    public bool Equals(Selection? other) =>
        other is not null && Limits == other.Limits && Rules.SequenceEqual(other.Rules);

    /// <inheritdoc/>
    public override int GetHashCode() => Limits.GetHashCode();
}

/// <summary>The sizes and ages of the files that a job saves; null for no limit.</summary>
public readonly record struct FileBounds(long? MinSize, long? MaxSize, TimeSpan? MinAge, TimeSpan? MaxAge);
