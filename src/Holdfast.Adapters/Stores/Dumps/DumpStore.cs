using System.Runtime.CompilerServices;
using System.Text;
using Holdfast.Adapters.Dumps;
using Holdfast.Adapters.Files;
using Holdfast.Adapters.Programs;
using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Model;

namespace Holdfast.Adapters.Stores.Dumps;

/// <summary>
/// A read-only store whose files are what programs print. Reading a file starts its program, and reaches the end only
/// if the program succeeded, so that no destination publishes a bad dump.
/// </summary>
internal sealed class DumpStore(StoreSettings settings, DumpStoreOptions options, DumpSource source) : IStore
{
    private const string Incomplete = "incomplete-dump";
    private const string Advice = "the last good dump is kept; correct the cause, and run the job again";
    private readonly long _opened = FileTimes.Of(options.Time.GetUtcNow());
    private List<Entry>? _listed;

    public DumpSource Source => source;

    public StoreFacts Facts { get; } =
        new(
            settings.Name,
            settings.Kind,
            StoreFacts.UnmarkedPrefix + options.Location,
            options.Location,
            new Fidelity
            {
                Mode = true,
                MtimeGrain = 1,
                CaseSensitive = true,
            },
            false,
            options.Location
        );

    // Dumps contain everything that the server protects, so only their owner may read them.
    private static Entry Root =>
        new()
        {
            Path = TreePath.Root,
            Kind = EntryKind.Directory,
            Mode = Modes.O700,
            Uid = Ownership.CurrentUser,
            Gid = Ownership.CurrentUser,
        };

    public async IAsyncEnumerable<Entry> ListAsync(
        ListRequest request,
        [EnumeratorCancellation] CancellationToken cancellation
    )
    {
        var files = _listed = await FilesAsync(cancellation);
        var known = request.Known is null
            ? []
            : await request
                .Known(cancellation)
                .Where(one => one.IsFile)
                .ToDictionaryAsync(one => one.Path, one => one.Size, cancellationToken: cancellation);
        var hidden = known
            .Keys.Except(files.Select(file => file.Path))
            .Where(path => files.Count > 0 && source.MayHide(NameOf(path)))
            .Select(path => FileOf(path, 0));
        files = [.. files, .. hidden];
        files.Sort(CanonicalOrder.Compare);
        foreach (var excluded in FindExcluded(files, request.Filters))
            request.Warn?.Invoke(excluded);
        if (source.UnsavedTables.Any())
            request.Warn?.Invoke(Unsaved(source.UnsavedTables));
        foreach (var entry in files.Prepend(Root))
        {
            cancellation.ThrowIfCancellationRequested();
            if (
                request.Scope.Items?.Any(item => item.Path == entry.Path) != false
                && request.Filters.DecideFromRoot(entry.Path, entry.IsDirectory).Included
            )
            {
                var complete = DumpManifest.CompleteFileOf(NameOf(entry.Path));
                if (complete != NameOf(entry.Path) && source.Gaps.GetValueOrDefault(complete) is { } gap)
                    request.Warn?.Invoke(
                        new Finding(Incomplete, Severity.Warning, entry.Path, gap.Message, gap.Advice)
                    );
                foreach (var (_, other) in source.References.Where(one => one.File == NameOf(entry.Path)))
                    request.Warn?.Invoke(Linked(entry.Path, other));
                yield return entry with
                {
                    Size = known.GetValueOrDefault(entry.Path, entry.Size),
                };
            }
        }
    }

    public async ValueTask<Entry?> StatAsync(TreePath path, CancellationToken cancellation) =>
        path.IsRoot ? Root : (_listed ?? await FilesAsync(cancellation)).Find(file => file.Path == path);

    public async ValueTask<IContentReader> OpenReadAsync(Entry expected, CancellationToken cancellation)
    {
        try
        {
            var (program, check) = await source.StartAsync(NameOf(expected.Path), expected.Size, cancellation);
            return new Reader(this, FileOf(expected.Path, expected.Size), program, check);
        }
        catch (ProgramException e)
        {
            throw Failed(expected.Path, e);
        }
    }

    public ValueTask<Written> WriteAsync(WriteRequest request, CancellationToken cancellation) =>
        throw ReadOnly(request.Wanted.Path);

    public ValueTask DeleteAsync(Entry expected, CancellationToken cancellation) => throw ReadOnly(expected.Path);

    public ValueTask DisposeAsync() => ValueTask.CompletedTask;

    private async Task<List<Entry>> FilesAsync(CancellationToken cancellation)
    {
        try
        {
            return
            [
                .. (await source.ListAsync(cancellation)).Select(file => FileOf(TreePath.From(file.Key), file.Value)),
            ];
        }
        catch (ProgramException e)
        {
            var hint =
                options is DatabaseStoreOptions { PeerAccount: { } account } && !HostAbilities.MayBecomeRoot
                    ? $". To sign in as the account {account}, run as root; for the service, run 'holdfast service install' again"
                    : "";
            throw new StoreException(Facts.Name, TreePath.Root, StoreFault.Unavailable, e.Message + hint, e);
        }
    }

    // The filters of a job with several sources are mostly meant for its files.
    private IEnumerable<Finding> FindExcluded(List<Entry> files, FilterSet filters)
    {
        var excluded = files
            .Select(file => (file.Path, Decision: filters.DecideFromRoot(file.Path, false)))
            .Where(one => !one.Decision.Included)
            .ToList();
        if (excluded.Count > 0 && excluded.Count == files.Count)
            return
            [
                Excluded(
                    TreePath.Root,
                    $"nothing of {Facts.Name} is saved, because the filters of the job exclude all its dumps, such as {files[^1].Path}"
                ),
            ];
        return excluded
            .Where(one => one.Decision.Rule?.Text.EndsWith(".sql", StringComparison.Ordinal) == false)
            .Select(one => Excluded(one.Path, $"this dump is not saved, because of the filter {one.Decision.Rule}"));

        static Finding Excluded(TreePath path, string message) =>
            new(
                "dumps-excluded",
                Severity.Warning,
                path,
                message,
                "begin a pattern with the name of the source that it is meant for, as in /www/**.sql"
            );
    }

    private static Finding Unsaved(IEnumerable<string> tables) =>
        new(
            "tables-not-dumped",
            Severity.Warning,
            TreePath.Root,
            $"the server's own databases are not dumped, and so neither are these tables: {string.Join(", ", tables.Order(StringComparer.Ordinal))}",
            "move them to another database with RENAME TABLE, or acknowledge this"
        );

    private static Finding Linked(TreePath path, string other) =>
        new(
            "linked-databases",
            Severity.Warning,
            path,
            $"it has foreign keys to the database {other}, whose dump is of another moment, so restored rows may lack those that they refer to",
            "pause their writers with hooks, or dump both in one transaction with a store of kind command; then acknowledge this"
        );

    // A server that restarts, or a deadlock with a migration, ends a dump that succeeds soon after.
    private StoreFault FaultOf(TreePath path, ProgramException cause) =>
        source is DatabaseServer && !cause.IsMissing && !source.Gaps.ContainsKey(NameOf(path))
            ? StoreFault.Transient
            : StoreFault.Other;

    private static string NameOf(TreePath path) => Encoding.UTF8.GetString(path.Bytes);

    private Entry FileOf(TreePath path, long size) =>
        Root with
        {
            Path = path,
            Kind = EntryKind.File,
            Mode = Modes.O600,
            Size = size,
            Mtime = _opened,
            IsSizeUnknown = true,
            IsGenerated = true,
        };

    private StoreException ReadOnly(TreePath path) =>
        new(Facts.Name, path, StoreFault.Denied, $"{Facts.Kind} stores can only be read");

    private StoreException Failed(TreePath path, ProgramException cause) =>
        new(Facts.Name, path, FaultOf(path, cause), cause.Message, cause)
        {
            Advice = source.Gaps.GetValueOrDefault(NameOf(path)) is { } gap
                ? $"the last complete dump is kept; {gap.Advice}, or exclude {path} to do without it"
                : Advice,
        };

    private sealed class Reader(DumpStore store, Entry entry, StreamingProgram program, DumpCheck check)
        : ContentReader(entry)
    {
        private ReadOnlyMemory<byte>? _trailer;
        private StoreException? _failure;

        public override async ValueTask<ContentBlock> ReadAsync(Memory<byte> buffer, CancellationToken cancellation)
        {
            if (_failure is not null)
                throw _failure;
            if (_trailer is null)
            {
                try
                {
                    if (await program.ReadAsync(buffer, cancellation) is > 0 and var read)
                    {
                        check.Take(buffer.Span[..read]);
                        return new ContentBlock(read, 0);
                    }
                    _trailer = Encoding.UTF8.GetBytes(check.Finish(await program.SucceedAsync(cancellation)));
                }
                catch (ProgramException e)
                {
                    throw _failure = store.Failed(Entry.Path, e);
                }
            }
            var length = Math.Min(buffer.Length, _trailer.Value.Length);
            _trailer.Value[..length].CopyTo(buffer);
            _trailer = _trailer.Value[length..];
            return new ContentBlock(length, 0);
        }

        public override ValueTask DisposeAsync()
        {
            program.Dispose();
            return base.DisposeAsync();
        }
    }
}
