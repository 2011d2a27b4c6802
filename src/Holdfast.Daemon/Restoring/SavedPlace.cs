using Holdfast.Daemon.Configuration;
using Holdfast.Daemon.Configuration.Loading;
using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Model;

namespace Holdfast.Daemon.Restoring;

/// <summary>One source of a job in a backup, and the directory that it returns to.</summary>
/// <param name="Tree">The snapshots of the job.</param>
/// <param name="Recorded">What they say of their sources.</param>
/// <param name="Request">Its restore.</param>
/// <param name="Name">Its name.</param>
/// <param name="Location">Where the configuration had it.</param>
/// <param name="Directory">That, or where that led to.</param>
internal sealed record SavedPlace(
    SavedTree Tree,
    RecordedNames Recorded,
    RestoreRequest Request,
    string Name,
    string Location,
    string Directory
)
{
    private DateTimeOffset Time => Tree.Parts[0].Found?.Snapshot.Time ?? Tree.Parts[0].Copy.Latest;

    private bool IsArchive => JobKinds.Find(Tree.Parts[0].Copy.Kind) is { RemovesSource: true };

    /// <summary>The sources of a job that a request touches, and that have been saved.</summary>
    /// <exception cref="RestoreException">Their directories are not recorded.</exception>
    public static async Task<List<SavedPlace>> ListAsync(
        IStateDb state,
        SavedTree tree,
        RestoreRequest request,
        CancellationToken cancellation
    )
    {
        var recorded = await RecordedNames.ReadAsync(state, tree, cancellation);
        var isList = SourceList.Is(recorded.Location);
        var places = isList
            ? await recorded
                .Places.ToAsyncEnumerable()
                .Where(async (one, token) => await tree.FindAsync(TreePath.From(one.Key), token) is not null)
                .ToDictionaryAsync(cancellationToken: cancellation)
            : new()
            {
                [SourceList.StoresOf(tree.Parts is [var first, ..] ? first.Copy.Source : "")[0]] = recorded.Location,
            };
        // The entries at the top of a snapshot of restic need not be directories.
        if (recorded.Location.Length == 0 || places.Count == 0 || (isList && tree.Parts[0].Copy.IsOfOtherProgram))
            throw new RestoreException("this backup does not tell where its sources were; name a directory with --to");
        var tops = await recorded
            .Paths.ToAsyncEnumerable()
            .Select(tree.FindAsync)
            .OfType<SavedEntry>()
            .ToListAsync(cancellation);
        var source = isList ? SourceList.NameOf(places.Keys) : places.Keys.Single();
        var inner = recorded
            .Below(new StorePath(source, request.Path))
            .Select(one => one.Name.Path)
            .Where(path => places.ContainsKey($"{path}"));
        return
        [
            .. from path in recorded
                .Paths.Where(path => path.IsBelow(request.Path))
                .DefaultIfEmpty(request.Path)
                .Concat(inner)
            let one = request with
            {
                Path = path,
                IsOfAllSources = request.IsEverything && recorded.Paths.Count > 1,
            }
            from part in one.ForStoresOf(source)
            let location = places[part.Store]
            select new SavedPlace(
                tree,
                recorded,
                part.Request,
                part.Store,
                location,
                DirectoryOf(recorded, location, places.Values)
            ).InNearestDirectory(tops),
        ];
    }

    /// <summary>
    /// Orders the sources of several jobs: the one with the accounts first, and each before those inside of it. Where
    /// they overlap, the newer one counts.
    /// </summary>
    public static async Task<List<SavedPlace>> OrderAsync(IReadOnlyList<SavedPlace> all, CancellationToken cancellation)
    {
        var ordered = new List<SavedPlace>();
        foreach (
            var place in all.OrderBy(one => OwnerMap.RankOf(one.Directory))
                .ThenBy(one => one.Directory, StringComparer.Ordinal)
                .ThenBy(one => one.IsArchive)
                .ThenByDescending(one => one.Time)
        )
        {
            var around = ordered.FindAll(other => other.Tree != place.Tree && other.PathOf(place) is not null);
            var newer = around.FindAll(other => other.Time >= place.Time && !other.IsArchive);
            if (!place.IsArchive && await newer.ToAsyncEnumerable().AnyAsync(HasAllAsync, cancellation))
                continue;
            var request = place.Request;
            if (newer.Count > 0 || (place.IsArchive && around.Count > 0))
                request = request with { IsAddition = true, IsExact = false };
            else if (
                around.Count > 0
                && !around.Exists(other => other.IsArchive)
                && await place.HasAllAsync(place, cancellation)
            )
                ordered = ordered.ConvertAll(other => around.Contains(other) ? other.Without(place) : other);
            else if (around.Count > 0)
                request = request with { Updates = !request.Force };
            ordered.Add(place with { Request = request });

            ValueTask<bool> HasAllAsync(SavedPlace other, CancellationToken token) => other.HasAllAsync(place, token);
        }
        return ordered;
    }

    // The tree of restic begins above its paths, often at "/". What is above them may be links, or belong to others.
    // So the restore works in the saved directory, or in the nearest one above it that exists.
    private SavedPlace InNearestDirectory(IEnumerable<SavedEntry> tops)
    {
        var nearest = tops.Select(one => one.Row)
            .Where(top => Request.Path.IsIn(top.Path))
            .SelectMany(top => (top.IsDirectory ? top.Path : top.Path.Parent).AndAbove())
            .FirstOrDefault(above => above.Utf8 is { } name && System.IO.Directory.Exists(Path.Join(Directory, name)));
        if (nearest.IsRoot)
            return this;
        var place = Path.Join(Directory, nearest.Utf8);
        return this with { Request = Request with { Top = nearest }, Location = place, Directory = place };
    }

    // A source that was named through a link returns to its directory, unless this machine has one of that name.
    private static string DirectoryOf(RecordedNames recorded, string location, IEnumerable<string> all)
    {
        var target = recorded.TargetOf(location);
        var isInner = all.Any(other => OverlapValidator.Below(target, recorded.TargetOf(other)) is not null);
        return isInner || !System.IO.Directory.Exists(location) ? target : location;
    }

    // A whole system is not restored in place, so it stands in for nothing.
    private TreePath? PathOf(SavedPlace inner) =>
        Directory is not ['/', _, ..] ? null
        : inner.Directory == Directory ? Request.Top
        : OverlapValidator.Below(inner.Directory, Directory) is { } inside ? SourceList.Join(Request.Top, inside)
        : (TreePath?)null;

    private SavedPlace Without(SavedPlace inner)
    {
        var path = OverlapValidator.Below(inner.Directory, Directory)!.Value;
        var rule = FilterRule.OfContent($"/{path.Utf8}", "a later job has saved it");
        return this with { Request = Request with { Filters = new FilterSet([rule, .. Request.Filters.Rules]) } };
    }

    // Of a mount point it has only the empty directory.
    private async ValueTask<bool> HasAllAsync(SavedPlace inner, CancellationToken cancellation) =>
        Tree.Parts[0].Found?.Snapshot.IsComplete == true
        && Recorded.Top?.Skipped.Any(mount => TreePath.From(mount).IsBelow(PathOf(inner)!.Value)) != true
        && (await Tree.FindSelectionsAsync(cancellation)).Exists(Selection.All.Equals)
        && await Tree.HasFilesAsync(PathOf(inner)!.Value, cancellation);
}
