using System.Collections.Immutable;

namespace Holdfast.Engine.Model;

/// <summary>A user or a group.</summary>
/// <param name="IsGroup">Whether it is a group.</param>
/// <param name="Id">Its number.</param>
public readonly record struct AccountId(bool IsGroup, int Id)
{
    /// <summary>Whether a name is no account, but one of a user's subordinate numbers, such as <c>bob+998</c>.</summary>
    public static bool IsSubordinate(string name) =>
        name.Split('+') is [_, .., [_, ..] last] && last.All(char.IsAsciiDigit);
}

/// <summary>What is recorded of a source as a whole: where it was, and the names of the users and groups there.</summary>
/// <param name="Location">The path of the source on that machine.</param>
/// <param name="Names">The names. Numbers without one are left out.</param>
public sealed record RecordedSource(string Location, ImmutableDictionary<AccountId, string> Names)
{
    /// <summary>Those of the <see cref="Names"/> whose numbers no longer have an account.</summary>
    public ImmutableDictionary<AccountId, string> Former { get; init; } = ImmutableDictionary<AccountId, string>.Empty;

    /// <summary>The names of a lost machine that its successor does not have for these numbers. Restored files may have kept them.</summary>
    public ImmutableDictionary<AccountId, string> Inherited { get; init; } =
        ImmutableDictionary<AccountId, string>.Empty;

    /// <summary>The names that numbers had until they were given to other persons, with no run in between.</summary>
    public ImmutableDictionary<AccountId, string> Reused { get; init; } = ImmutableDictionary<AccountId, string>.Empty;

    /// <summary>The name of a list of sources, in the order of <see cref="Location"/>; null for a single one.</summary>
    public string? List { get; init; }

    /// <summary>The locations of the sources that have left the list, by their names. Their deleted files keep those.</summary>
    public ImmutableDictionary<string, string> Left { get; init; } = ImmutableDictionary<string, string>.Empty;

    /// <summary>The locations of the sources of a list by their names; none for a single one.</summary>
    public IEnumerable<KeyValuePair<string, string>> Members =>
        SourceList.StoresOf(List).Zip(SourceList.StoresOf(Location), KeyValuePair.Create);

    /// <summary>The directories above the source, by their paths, unless they are root's and open to all.</summary>
    public ImmutableDictionary<string, FilePermissions> Above { get; init; } =
        ImmutableDictionary<string, FilePermissions>.Empty;

    /// <summary>The directories that locations with symbolic links in them led to.</summary>
    public ImmutableDictionary<string, string> Targets { get; init; } = ImmutableDictionary<string, string>.Empty;

    /// <summary>The mount points that were skipped, without those of file systems such as <c>/proc</c>.</summary>
    public ImmutableSortedSet<string> Skipped { get; init; } =
        ImmutableSortedSet.Create<string>(StringComparer.Ordinal);

    /// <summary>How the job and its sources were configured, as lines that the engine does not read.</summary>
    public ImmutableArray<string> Settings { get; init; } = [];

    /// <summary>The moves of the sources within the tree, the oldest first.</summary>
    public ImmutableArray<SourceMove> Moves { get; init; } = [];

    /// <summary>The owner and group of an entry, and the accounts in its access control lists.</summary>
    public static IEnumerable<AccountId> In(int uid, int gid, Xattrs? attributes)
    {
        yield return new AccountId(false, uid);
        yield return new AccountId(true, gid);
        if (attributes is not { ContainsAcl: true })
            yield break;
        foreach (var list in attributes.Values.Where(one => Acl.IsName(one.Key)))
        {
            foreach (var entry in FilePermissions.ParseAccessList(list.Value.AsSpan()))
            {
                if (entry.Subject is AccessSubject.User or AccessSubject.Group)
                    yield return new AccountId(entry.Subject == AccessSubject.Group, entry.Id);
            }
        }
    }

    /// <inheritdoc/>
    public bool Equals(RecordedSource? other) =>
        other is not null
        && Location == other.Location
        && List == other.List
        && AreEqual(Left, other.Left)
        && AreEqual(Names, other.Names)
        && AreEqual(Former, other.Former)
        && AreEqual(Inherited, other.Inherited)
        && AreEqual(Reused, other.Reused)
        && AreEqual(Above, other.Above)
        && AreEqual(Targets, other.Targets)
        && Skipped.SetEquals(other.Skipped)
        && Settings.SequenceEqual(other.Settings)
        && Moves.SequenceEqual(other.Moves);

    /// <inheritdoc/>
    public override int GetHashCode() => Names.Count;

    private static bool AreEqual<TKey, TValue>(
        ImmutableDictionary<TKey, TValue> one,
        ImmutableDictionary<TKey, TValue> other
    )
        where TKey : notnull => one.Count == other.Count && one.All(other.Contains);
}
