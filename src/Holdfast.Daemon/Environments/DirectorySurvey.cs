using System.Text;
using Holdfast.Adapters.Files;
using Holdfast.Daemon.Configuration;
using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Model;

namespace Holdfast.Daemon.Environments;

/// <summary>Looks at the directories of users: which there are, what is in them, and when it last changed.</summary>
internal sealed class DirectorySurvey(IStore store, HoldfastConfig config, IPathResolver paths, IOrphans known, TimeProvider time)
{
    private static readonly FilterSet Top = new([FilterRule.Parse("- /*/*", "")]);
    private readonly ResolvedPath _root = paths.Resolve(store.Facts.Location);

    /// <summary>Every directory from the root of the machine down to that of the store.</summary>
    public IReadOnlyList<DirectoryIdentity> Above => [.. paths.Resolve(_root.Path).Steps.Select(Identity)];

    /// <summary>The directories at the top of the store. Those that file systems and programs keep for themselves are nobody's.</summary>
    public async Task<IReadOnlyList<UserDirectory>> ListAsync(CancellationToken cancellation)
    {
        var found = new List<Entry>();
        await foreach (var entry in store.ListAsync(new ListRequest(Scope.All, Top), cancellation))
        {
            if (entry.Path.IsRoot && entry.Unlisted is { } reason) throw new StoreException(store.Facts.Name, entry.Path, StoreFault.Unavailable, $"cannot be listed: {reason}");
            if (entry is { IsDirectory: true, Path.Depth: 1 } && entry.Path.Name[0] != (byte)'.' && !entry.Path.Name.SequenceEqual("lost+found"u8)) found.Add(entry);
        }
        var (owned, accounts) = (found.ToLookup(entry => entry.Uid), store.GetCapability<IAccountStore>());
        return [.. found.Select(entry => Of(entry) with { Owner = entry.Uid != 0 && !owned[entry.Uid].Skip(1).Any() ? UserOf(entry.Uid) : null })];

        string? UserOf(int id) => accounts?.NameOf(id, isGroup: false) is { } name && !AccountId.IsSubordinate(name) ? name : null;
    }

    /// <summary>The links at the top of the store, once for each directory there that is on their way.</summary>
    public async Task<IReadOnlyList<UserLink>> ListLinksAsync(CancellationToken cancellation)
    {
        var found = new List<UserLink>();
        await foreach (var entry in store.ListAsync(new ListRequest(Scope.All, Top), cancellation))
        {
            if (entry is not { Kind: EntryKind.Symlink, Path.Depth: 1 }) continue;
            var way = paths.Resolve(Path.Combine(_root.Path, Encoding.UTF8.GetString(entry.Target.Span)));
            // A bind mount shows the store under another path.
            var tops = way.Steps.Where(step => _root.End is { } root && Identity(step) == Identity(root));
            var names =
                from top in tops.Select(step => step.Path.TrimEnd('/') + "/")
                from path in way.Steps.Select(step => step.Path).Append(way.Path)
                where path.StartsWith(top, StringComparison.Ordinal)
                select path[top.Length..].Split('/')[0];
            found.AddRange(names.Distinct(StringComparer.Ordinal).Select(name => new UserLink(entry.Path, name)));
        }
        return found;
    }

    /// <summary>A directory as it is now; null when there is none.</summary>
    public async ValueTask<(UserDirectory Directory, Entry Entry)?> FindAsync(TreePath path, CancellationToken cancellation) =>
        await store.StatAsync(path, cancellation) is { IsDirectory: true } entry ? (Of(entry), entry) : null;

    /// <summary>Looks at everything in a directory. One like <c>students</c> is no home, but has those of users without one at the top.</summary>
    public async Task<DirectoryContents> MeasureAsync(UserDirectory directory, Func<string, KnownUser?> findUser, RunProgress progress, CancellationToken cancellation)
    {
        var now = FileTimes.Of(time.GetUtcNow());
        var (bytes, entries, newest, problem) = (0L, -1L, 0L, Inner(directory.Identity));
        await foreach (var entry in store.ListAsync(new ListRequest(Scope.Of([new ScopeItem(directory.Path, true)]), FilterSet.Empty), cancellation))
        {
            entries++;
            progress.SawEntries(1);
            bytes += entry.Data;
            newest = Math.Max(newest, Changed(entry, now));
            problem ??= entry.IsMountPoint ? $"another file system is mounted on {entry.Path}" : entry.Unlisted is { } reason ? $"{entry.Path} cannot be listed: {reason}" : null;
            // Listings leave out the catalog and the versions of another store.
            if (problem is null && entry.IsDirectory && await store.StatAsync(entry.Path.Child(".holdfast"u8), cancellation) is not null)
                problem = $"{entry.Path} is another store, whose versions no copy would have";
            if (problem is null && entry.IsFile && store.GetCapability<IMetadataStore>() is { } files && await files.HasWritersAsync(entry.Path, cancellation))
                problem = $"a program has {entry.Path} open for writing";
            if (problem is null && entry is { IsDirectory: true, Path.Depth: 2 or 3 } && TreePath.FromBytes(entry.Path.Name.ToArray()) is { Utf8: { } name } top
                && findUser(name) is { } user && await store.StatAsync(top, cancellation) is null)
                problem = $"{entry.Path} may be the directory of user '{user.Id}' in {user.Source}";
        }
        if (entries < 0) problem ??= "it no longer exists";
        var idle = await known.AgeAsync(FileTimes.ToTime(newest), time.GetUtcNow(), cancellation);
        return new DirectoryContents(bytes, Math.Max(0, entries), idle, problem);
    }

    /// <summary>When a file in a directory last changed, and its bytes; null as soon as a recent file is found.</summary>
    public async Task<(DateTimeOffset Modified, long Bytes)?> FindUnusedAsync(TreePath path, CancellationToken cancellation)
    {
        var (recent, total) = (FileTimes.Of(time.GetUtcNow() - DirectorySize.UnusedAfter), default(DirectorySize));
        var request = new ListRequest(Scope.Of([new ScopeItem(path, true)]), FilterSet.Empty);
        await foreach (var entry in store.ListAsync(request, cancellation))
        {
            // Files that were just copied in can have old times of modification.
            if (!entry.IsDirectory) total = total.Plus(new(1, entry.Size, entry.Ctime > 0 ? entry.Ctime : entry.Mtime));
            if (total.Newest > recent || entry.Unlisted is not null) return null;
        }
        return total.Files == 0 ? null : (FileTimes.ToTime(total.Newest), total.Bytes);
    }

    private string? Inner(DirectoryIdentity directory) =>
        config.Stores.FirstOrDefault(other => other.Path is { } path && paths.Resolve(path).Steps.Select(Identity).Contains(directory)) is { } inner ? $"the store '{inner.Name}' lies in it" : null;

    // Unpacked files keep old dates, but were made when they were unpacked. A date in the future says nothing: then the last change of any kind counts.
    private static long Changed(Entry entry, long now) => Math.Max(entry.Mtime <= now ? entry.Mtime : entry.Ctime == 0 ? now : Math.Min(entry.Ctime, now), Math.Min(entry.Btime, now));

    private UserDirectory Of(Entry entry) => new(entry.Path, new DirectoryIdentity(_root.End?.Device ?? 0, entry.Inode));

    private static DirectoryIdentity Identity(PathStep step) => new(step.Device, step.Inode);
}
