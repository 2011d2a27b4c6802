using Holdfast.Adapters.Restic;
using Holdfast.Adapters.Stores;
using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Model;
using Holdfast.State.Repositories;
using Holdfast.TestKit;
using Holdfast.Tests.Adapters.Stores.Sftp;

namespace Holdfast.Tests.Adapters.Restic;

/// <summary>A repository on a server that does not tell when its files were written, as a REST server.</summary>
public sealed class UndatedRepositoryTests : IAsyncDisposable
{
    private readonly SftpFixture _nas = new();
    private readonly TempDirectory _state = TempDirectory.InMemory();
    private readonly TestTime _time = new(DateTimeOffset.UtcNow);
    private readonly Stack<IAsyncDisposable> _opened = new();

    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    public async ValueTask DisposeAsync()
    {
        while (_opened.TryPop(out var one))
            await one.DisposeAsync();
        _state.Dispose();
    }

    [Fact]
    public async Task The_packs_of_an_interrupted_run_stay_for_a_week_after_they_were_first_seen()
    {
        var open = await OpenAsync(_time);
        await open.Writer.SaveAsync(isTree: false, new byte[100], Cancellation);
        await open.Writer.FlushAsync(Cancellation);

        Assert.Equal(1, await PruneAsync(open.Repository, afterDays: 30));
        Assert.Equal(1, await PruneAsync(open.Repository, afterDays: 6));
        Assert.Equal(0, await PruneAsync(open.Repository, afterDays: 2));
    }

    [Fact]
    public async Task The_lock_of_a_machine_whose_clock_is_behind_counts_from_when_it_was_first_seen()
    {
        var behind = await OpenAsync(new TestTime(_time.GetUtcNow().AddHours(-2)));
        var own = (await OpenAsync(_time)).Repository;
        await using var held = (await RepositoryLock.TryTakeAsync(behind.Repository, true, Cancellation)).Taken;

        var (refused, other) = await RepositoryLock.TryTakeAsync(own, isExclusive: false, Cancellation);
        _time.Advance(TimeSpan.FromMinutes(31));
        await using var later = (await RepositoryLock.TryTakeAsync(own, isExclusive: false, Cancellation)).Taken;

        Assert.Null(refused);
        Assert.NotNull(other);
        Assert.NotNull(later);
    }

    [Fact]
    public async Task A_lock_that_an_outage_has_left_goes_with_the_next_one()
    {
        var repository = (await OpenAsync(_time)).Repository;
        var (first, _) = await RepositoryLock.TryTakeAsync(repository, isExclusive: true, Cancellation);
        ((Undated)repository.Files.Objects).IsDown = true;
        await first!.DisposeAsync();
        ((Undated)repository.Files.Objects).IsDown = false;

        await using var next = (await RepositoryLock.TryTakeAsync(repository, isExclusive: false, Cancellation)).Taken;

        Assert.NotNull(next);
        Assert.Single(await repository.Files.ListAsync(RepositoryFiles.Locks, Cancellation));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_tree_that_was_read_is_cached_unless_its_pack_was_pruned_since(bool isPruned)
    {
        var open = await OpenAsync(_time);
        var id = await open.Writer.SaveAsync(isTree: true, "{\"nodes\":[]}\n"u8.ToArray(), Cancellation);
        await open.Writer.FlushAsync(Cancellation);
        var index = open.Repository.Index;

        await using (var reader = new BlobReader(open.Repository))
        {
            await reader.ReadTreeAsync(id, Cancellation);
            index.RemovePacks(isPruned ? index.ListPacks() : []);
        }

        Assert.Equal(isPruned ? 0 : 1, index.ListKeys(CachedKind.Tree).Count);
    }

    // Returns the number of packs that are left.
    private async Task<int> PruneAsync(Repository repository, int afterDays)
    {
        _time.Advance(TimeSpan.FromDays(afterDays));
        await using var held = (await RepositoryLock.TryTakeAsync(repository, true, Cancellation)).Taken!;
        await new Pruner(repository, held, isThorough: false).RunAsync(Cancellation);
        return (await repository.Files.ListAsync(RepositoryFiles.Data, Cancellation)).Count;
    }

    private async Task<OpenRepository> OpenAsync(TimeProvider time)
    {
        var server = await _nas.OpenAsync();
        _opened.Push(server);
        var (files, id) = (new RepositoryFiles("nas", new Undated(server), parallel: 4), ObjectId.Of("repository"u8));
        var opener = new RepositoryOpener(files, [.. "a password of at least 32 characters"u8]);
        var (key, config) = await opener.CreateAsync(server, id, time.GetUtcNow(), Cancellation);
        var index = RepositoryIndex.Open(_state.Make($"{_opened.Count}"), id, mayCreate: true);
        var open = new OpenRepository(new Repository(files, key, config, index, time));
        _opened.Push(open);
        return open;
    }

    private sealed class Undated(IObjectStore inner) : ObjectStoreWrapper(inner)
    {
        public bool IsDown { get; set; }

        public override async ValueTask<IReadOnlyList<StoredObject>> ListObjectsAsync(
            TreePath folder,
            CancellationToken cancellation
        ) => [.. (await base.ListObjectsAsync(folder, cancellation)).Select(one => one with { Modified = null })];

        public override ValueTask DeleteObjectAsync(TreePath path, CancellationToken cancellation) =>
            IsDown
                ? throw new StoreException("nas", path, StoreFault.Transient, "down")
                : base.DeleteObjectAsync(path, cancellation);
    }
}
