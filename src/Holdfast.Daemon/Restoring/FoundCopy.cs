using Holdfast.Daemon.Configuration;
using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Model;

namespace Holdfast.Daemon.Restoring;

/// <summary>A store from which a path can be restored to where it was.</summary>
/// <param name="Store">Name of the store.</param>
/// <param name="At">The moment at which the store held it, when only older versions are left; null for what it holds now.</param>
internal readonly record struct FoundCopy(string Store, DateTimeOffset? At)
{
    /// <summary>Whether the store is read as its server kept it at that moment. What was deleted or overwritten in it since does not matter.</summary>
    public bool IsServerVersion { get; init; }

    /// <summary>The source of its job, and the name that the path has there; null for those of the request.</summary>
    public StorePath? Name { get; init; }

    /// <summary>A store that is known to have a newer state of the path; null if there is none.</summary>
    public NewerCopy? Newer { get; init; }

    /// <summary>The part of the path that it has. Copies of the same part stand in for each other; null if it has nothing, or that is unknown.</summary>
    public CopyPart? Part { get; init; }

    /// <summary>See <see cref="RestoreRequest.AbsentDisks"/>; null for none.</summary>
    public IReadOnlyList<KnownDisk>? AbsentDisks { get; init; }

    /// <summary>See <see cref="RestoreRequest.Superseded"/>.</summary>
    public IReadOnlySet<TreePath>? Superseded { get; init; }

    /// <summary>The requests that add what the first copy lacks, each with the copies that can serve it.</summary>
    public static IEnumerable<(RestoreRequest Request, IReadOnlyList<FoundCopy> Copies)> Additions(
        RestoreRequest request,
        IReadOnlyList<FoundCopy> copies
    )
    {
        if (copies.FirstOrDefault(copy => copy.Part is not null).Part is not { } first)
            yield break;
        // What it leaves out as superseded comes from the other backups, each of which leaves out its own.
        foreach (
            var other in copies.Where(copy =>
                copy.Part is { Selection: not null }
                && copies[0]
                    .Superseded?.Any(path =>
                        copy.Superseded?.Contains(
                            path.Rebase(copies[0].Name?.Path ?? request.Path, copy.Name?.Path ?? request.Path)
                        ) != true
                    ) == true
            )
        )
            yield return (
                request with
                {
                    IsAddition = true,
                    HasLaterFiles = true,
                    Covered = [],
                    IsExact = false,
                    IsNewPlace = false,
                },
                [other with { Newer = null }]
            );
        // Jobs with other rules have other files. Archived ones were in the source at no moment that a backup has saved.
        List<CopyPart> covered = first.Selection is null ? [] : [first];
        foreach (
            var same in copies.Where(copy => copy.Part is not null && copy.Part != first).GroupBy(copy => copy.Part!)
        )
        {
            var selection = same.Key.Selection;
            if (
                selection is null
                    ? request.At is not null && covered.Count > 0
                    : covered.Exists(part => Selection.All.Equals(part.Selection) && part.Omitted is null)
            )
                continue;
            yield return (
                request with
                {
                    IsAddition = true,
                    Covered = selection is null ? [] : [.. covered],
                    IsExact = request.IsExact && selection is not null && covered.Count > 0,
                    IsNewPlace = false,
                },
                // The first copy is no newer state of what it leaves out.
                [.. same.Select(one => one.Newer == new NewerCopy(copies[0].Store) ? one with { Newer = null } : one)]
            );
            if (selection is not null)
                covered.Add(same.Key);
        }
    }

    /// <summary>The archives with files of the path that a restore of a moment leaves out: one of each job.</summary>
    public static IEnumerable<string> LeftOut(RestoreRequest request, IReadOnlyList<FoundCopy> copies) =>
        request.At is null || copies.FirstOrDefault(copy => copy.Part is not null).Part?.Selection is null
            ? []
            : Archives(copies);

    /// <summary>The archives among some copies, without those that have the same files as an earlier one.</summary>
    public static IEnumerable<string> Archives(IReadOnlyList<FoundCopy> copies) =>
        copies.Where(copy => copy.Part is { Selection: null }).DistinctBy(copy => copy.Part).Select(copy => copy.Store);

    /// <summary>Whether a backup, mirror or copy job made it, and not an archive job. Without records of its store, its job tells.</summary>
    public bool HasSource
    {
        get => field || Part is { Selection: not null };
        init;
    }

    /// <summary>A request for this copy.</summary>
    /// <exception cref="RestoreException">Its tree lacks directories that the path needs to return to its place.</exception>
    public RestoreRequest Serve(RestoreRequest request)
    {
        if (
            request.KeepsPath
            && Name is { Store: ['/', ..] } inner
            && inner.Path.Depth < request.Path.Depth - request.Top.Depth
        )
            throw new RestoreException(
                $"that snapshot of restic is of {inner.Store}, and not of the whole source; add --to and the directory above what is restored"
            );
        return (Name is { } name ? request.As(name.Path) with { Origin = name.Store } : request) with
        {
            Store = Store,
            At = At,
            AbsentDisks = AbsentDisks ?? [],
            Superseded = Superseded,
            IsServerVersion = IsServerVersion,
        };
    }
}

/// <summary>What a copy has of a source.</summary>
/// <param name="Selection">What its job saves; null for an archive, whose files the source no longer has.</param>
/// <param name="Archived">Stands for the files of an archive. One that was added to its job later lacks the earlier ones.</param>
/// <param name="Path">The name of the path, as the rules of that job see it.</param>
internal sealed record CopyPart(Selection? Selection, int Archived, TreePath Path = default)
{
    /// <summary>What it lacks besides, relative to the path; null for nothing.</summary>
    public IReadOnlySet<TreePath>? Omitted { get; init; }

    /// <summary>Whether an entry is among those, or below one.</summary>
    public bool Omits(TreePath inside) => Omitted is not null && inside.AndAbove().Any(Omitted.Contains);

    /// <summary>What a job that keeps its source has of a path.</summary>
    public static CopyPart Of(JobConfig job, TreePath path) =>
        Of(new Selection(job.Filters, JobRules.Limits(job)), path);

    /// <summary>What a snapshot with some rules has of a path.</summary>
    public static CopyPart Of(Selection selection, TreePath path) =>
        selection.Equals(Selection.All) ? new(selection, 0) : new(selection, 0, path);
}

/// <summary>A store with a newer state of a path than the copy that is restored.</summary>
/// <param name="Store">Name of the store.</param>
/// <param name="Remedy">How to restore from it; null if it only has to be available.</param>
internal sealed record NewerCopy(string Store, string? Remedy = null);
