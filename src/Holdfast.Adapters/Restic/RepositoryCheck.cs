using Holdfast.Adapters.Restic.Format;
using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Model;

namespace Holdfast.Adapters.Restic;

/// <summary>Looks for damage in the files of a repository, and marks the blobs that it costs. It changes no file.</summary>
/// <param name="repository">The repository, which gets the findings.</param>
/// <param name="snapshots">Its snapshots.</param>
/// <param name="reads">Whether a pack of file data is read, and not only listed.</param>
/// <param name="progress">Counts what is read.</param>
internal sealed class RepositoryCheck(
    Repository repository,
    SnapshotFiles snapshots,
    Func<TreePath, bool> reads,
    RunProgress progress
)
{
    private const string Advice = "the next backup saves again what its source still has";
    private volatile bool _hasInvalidTree;

    /// <summary>Checks packs, indexes, snapshots and keys.</summary>
    public async Task<CheckedRepository> RunAsync(CancellationToken cancellation)
    {
        // In this order, a backup that ends meanwhile leaves no snapshot without its index.
        await snapshots.RefreshAsync(cancellation);
        await repository.RefreshAsync(cancellation);
        await CheckSmallFilesAsync(cancellation);
        var listed = await repository.ListPacksAsync(cancellation);
        var suspects = repository.Index.ListDamaged();
        var packs = repository
            .Index.ListPacks()
            .Select(listed.GetValueOrDefault)
            .OfType<RepositoryFile>()
            .Where(file => !file.Stored.IsCold && (reads(file.Path) || suspects.Contains(file.Id) || HasTrees(file)))
            .ToList();
        progress.TotalBytes += packs.Sum(file => file.Stored.Size);
        var (generation, lacking) = (repository.Index.Generation, new List<Lack>());
        // Packs keep the processors busy while the walk waits for the index.
        Func<CancellationToken, Task>[] parts =
        [
            token => Parallel.ForEachAsync(packs, repository.Files.AtOnce(8, token), CheckPackAsync),
            async token => lacking = await WalkAsync(token),
        ];
        await Parallel.ForEachAsync(
            parts,
            new ParallelOptions { MaxDegreeOfParallelism = parts.Length, CancellationToken = cancellation },
            (part, token) => new ValueTask(part(token))
        );
        foreach (var id in suspects.Where(id => !listed.ContainsKey(id)))
            ReportPack(RepositoryFiles.PathOf(RepositoryFiles.Data, id), "this pack is missing");
        // The walk may have passed blobs before their damage was found.
        foreach (var lack in repository.Index.Generation == generation ? lacking : await WalkAsync(cancellation))
            repository.Report(lack.File, lack.Problem, lack.Remedy, lack.Run);
        // restic may have repaired what kept it from being pruned.
        if (repository.Damage.Count == 0 && repository.Note(Notes.PruningBlocked) != 0)
        {
            repository.Note(Notes.PruningBlocked, 0);
            repository.Note(Notes.Pruned, 0);
        }
        var isDoubtful =
            _hasInvalidTree || repository.Config.Damage is not null || snapshots.All.Any(one => one.MayBeCut);
        return new CheckedRepository(
            repository.Damage,
            snapshots.All.Count,
            IsIntact: repository.Damage.Count == 0 && !isDoubtful
        );
    }

    private bool HasTrees(RepositoryFile pack) =>
        repository.Index.FindPack(pack.Id)?.Blobs.All(one => one.Blob.IsTree) == true;

    // This machine has them in its index, but a new one needs the files.
    private async Task CheckSmallFilesAsync(CancellationToken cancellation)
    {
        foreach (var folder in new[] { RepositoryFiles.Keys, RepositoryFiles.Snapshots, RepositoryFiles.Index })
        {
            var files = (await repository.Files.ListAsync(folder, cancellation)).Values;
            await Parallel.ForEachAsync(files, repository.Files.AtOnce(8, cancellation), (file, token) =>
                CheckSmallFileAsync(folder, file, token)
            );
        }
    }

    private async ValueTask CheckSmallFileAsync(string folder, RepositoryFile file, CancellationToken cancellation)
    {
        try
        {
            await repository.Files.ReadAsync(file, cancellation);
        }
        catch (StoreException e) when (e.Fault == StoreFault.NotFound)
        {
            // Another program has replaced it since it was listed.
        }
        catch (Exception e) when (RepositoryFiles.IsDamage(e))
        {
            if (folder == RepositoryFiles.Index)
                repository.DropIndex(file, e);
            else if (folder == RepositoryFiles.Snapshots)
                snapshots.Report(file.Id, e);
            else
                repository.Report(
                    file.Path,
                    $"this key is damaged: {RepositoryFiles.CauseOf(e)}",
                    "restore this file from a copy of the repository"
                );
        }
    }

    private async ValueTask CheckPackAsync(RepositoryFile file, CancellationToken cancellation)
    {
        if (repository.Index.FindPack(file.Id) is not { } pack)
            return;
        progress.Current = file.Path;
        var reader = new PackReader(repository, file);
        await reader.CheckAsync(pack, progress, cancellation);
        repository.Index.MarkDamaged(file.Id, reader.Damaged, isSuspect: reader.Problem is not null);
        if (reader.Problem is { } problem)
            ReportPack(file.Path, $"this pack is damaged: {problem}");
    }

    private void ReportPack(TreePath pack, string problem)
    {
        repository.Report(pack, problem, Advice);
        repository.NoteDamage();
    }

    private async Task<List<Lack>> WalkAsync(CancellationToken cancellation)
    {
        await using var reader = new BlobReader(repository);
        var (missing, found) = (new List<Blob>(), new List<Lack>());
        var walk = new TreeWalk(repository, reader) { SawBlob = Saw, SawTree = SawTree };
        foreach (var snapshot in snapshots.All.OrderBy(one => one.Time))
        {
            var problem = await walk.WalkAsync(snapshot, cancellation);
            if (missing.Count > 0)
                await repository.SearchAsync(cancellation);
            var lost = missing.Count(blob => !repository.Index.Has(blob));
            missing.Clear();
            if (problem is null && lost == 0)
                continue;
            var what = problem is null ? $"{lost} of its blobs" : $"directories ({problem})";
            var path = RepositoryFiles.PathOf(RepositoryFiles.Snapshots, snapshot.Id);
            var run = SnapshotSeries.RunOf(snapshot);
            found.Add(new Lack(path, $"snapshot {run} lacks {what}, and so may later ones", Advice, run));
        }
        if (NeedsUnlisted(walk.Blobs))
            found.Add(
                new Lack(
                    TreePath.From(RepositoryFiles.Index),
                    "it lacks packs that snapshots need, so restic cannot restore these",
                    "the next backup writes it again"
                )
            );
        return found;

        void SawTree(List<Node> nodes, int depth)
        {
            if (!TreeDiff.IsValid(nodes, depth))
                _hasInvalidTree = true;
        }

        void Saw(Blob blob)
        {
            if (repository.Index.Has(blob))
                return;
            lock (missing)
                missing.Add(blob);
        }
    }

    private bool NeedsUnlisted(IBlobSet needed)
    {
        var unlisted = repository.Index.ListPacks(onlyUnlisted: true).ToHashSet();
        return unlisted
            .SelectMany(id => needed.Remove([.. repository.Index.FindPack(id)?.Blobs.Select(one => one.Blob) ?? []]))
            .Any(blob =>
            {
                var id = blob.Id;
                return repository.Index.Find(id.Bytes, blob.IsTree).All(copy => unlisted.Contains(copy.Pack));
            });
    }

    private sealed record Lack(TreePath File, string Problem, string Remedy, string? Run = null);
}
