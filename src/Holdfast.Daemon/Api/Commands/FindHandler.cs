using System.Runtime.CompilerServices;
using Holdfast.Contracts;
using Holdfast.Contracts.Commands;
using Holdfast.Daemon.Configuration;
using Holdfast.Daemon.Restoring;
using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Model;

namespace Holdfast.Daemon.Api.Commands;

/// <summary><c>find</c>: searches the paths of all snapshots.</summary>
internal static class FindHandler
{
    private const int PageSize = 1000;

    public static async Task<ExitCode> RunAsync(CommandCall call, CancellationToken cancellation)
    {
        var (config, text, isFound) = (call.Services.Config, call.Needed("words"), false);
        var foreign = ForeignNames
            .ListSeriesAsync(config, call.Services.State)
            .Select(series => new StorePath(series.Source, default));
        foreach (
            var where in call.HasPath
                ? [call.Path()]
                : Everywhere(config).Union(await foreign.ToListAsync(cancellation))
        )
        {
            await using var catalogs = await call.Services.CatalogsOfAsync(where.Store, cancellation);
            var state = catalogs?.State ?? call.Services.State;
            var copies = await state.Versions.CopiesAsync(where.Store, cancellation);
            var query = Query(config, where, text, PageSize) with
            {
                IsDistinct = true,
                OnlyDeleted = call.Has("deleted"),
            };
            query = WithSeries(query, copies);
            await foreach (var file in ReadAsync(state, query, cancellation))
            {
                var origin = copies.FirstOrDefault(copy => copy.Pair.Job == file.Job)?.Source ?? where.Store;
                await call.RowAsync(Row(file, origin), RowJson.Default.EntryRow, cancellation);
                isFound = true;
            }
        }
        if (isFound)
            return ExitCode.Done;
        await call.Sink.ErrorAsync($"No recorded path matches: {text}", cancellation);
        return ExitCode.Failed;
    }

    /// <summary>All that a query finds. Its limit is the size of the pages that are read.</summary>
    public static async IAsyncEnumerable<FoundFile> ReadAsync(
        IStateDb state,
        FileQuery query,
        [EnumeratorCancellation] CancellationToken cancellation
    )
    {
        while (true)
        {
            var page = await state.Views.FilesAsync(query, cancellation);
            foreach (var file in page)
                yield return file;
            if (page.Count < query.Limit)
                yield break;
            query = query with { After = page[^1].Cursor };
        }
    }

    /// <summary>The query for what was copied from or to a directory.</summary>
    public static FileQuery Query(HoldfastConfig config, StorePath where, string text, int limit) =>
        new(text, where.Store, Failed: false, After: null, limit)
        {
            Directory = where.Path,
            Jobs = [.. Copying(config).Where(job => job.From == where.Store).Select(job => job.Name)],
        };

    /// <summary>Also searches what a repository has of the source outside the snapshots of its jobs.</summary>
    public static FileQuery WithSeries(FileQuery query, IEnumerable<RecordedCopy> copies) =>
        query is { Jobs.Count: 0, Store: not ['/', ..] }
            ? query
            : query with
            {
                Jobs = [.. query.Jobs, .. copies.Select(copy => copy.Pair.Job).Where(Series.IsForeign)],
            };

    private static IEnumerable<JobConfig> Copying(HoldfastConfig config) =>
        config.Jobs.Where(job => job.KindInfo.Effect == JobEffect.CopiesFiles && job.From is not null);

    // Each source, and the stores to which no job copies any more.
    private static List<StorePath> Everywhere(HoldfastConfig config)
    {
        var covered = Copying(config).SelectMany(job => job.To.Concat(job.Sources));
        var others = config.Stores.Select(store => store.Name).Except(covered);
        return [.. Copying(config).Select(job => job.From!).Union(others).Select(name => new StorePath(name, default))];
    }

    private static EntryRow Row(FoundFile file, string origin)
    {
        // A source in a list is known by its own name.
        var (store, path) = SourceList.Is(origin)
            ? (TreePath.Show(file.Path.Top), SourceList.Within(file.Path))
            : (origin, file.Path);
        return new EntryRow
        {
            Path = Rows.Text(path),
            PathB64 = Rows.Base64(path),
            Kind = Rows.Word(file.Kind ?? EntryKind.File),
            Bytes = file.Kind == EntryKind.File ? file.Bytes : null,
            Modified = file.Modified,
            Deleted = file.Deleted,
            Copy = file.Store,
            Origin = store,
        };
    }
}
