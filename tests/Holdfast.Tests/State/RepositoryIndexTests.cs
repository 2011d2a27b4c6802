using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Model;
using Holdfast.State.Repositories;
using Holdfast.TestKit;

namespace Holdfast.Tests.State;

public sealed class RepositoryIndexTests : IDisposable
{
    private static readonly Blob One = new(ObjectId.Of("blob"u8), IsTree: false);
    private static readonly Pack ItsPack = new(ObjectId.Of("pack"u8), [new PackedBlob(One, 0, 100, 0)]);
    private readonly TempDirectory _directory = new();

    public void Dispose() => _directory.Dispose();

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void Lookups_see_the_change_of_another_process_after_any_other_call_or_many_lookups(bool hasOtherCall)
    {
        using var reader = Open();
        using var writer = Open();
        Assert.False(reader.Has(One));

        writer.Add(null, [ItsPack]);

        if (hasOtherCall)
            reader.ListFiles();
        Assert.Contains(true, Enumerable.Range(0, hasOtherCall ? 1 : 300).Select(_ => reader.Has(One)));
    }

    [Fact]
    public void A_change_that_looks_things_up_stays_one_transaction()
    {
        using var index = Open();

        Assert.Throws<IOException>(() => index.Add(null, Packs()));

        Assert.Empty(index.ListPacks());

        IEnumerable<Pack> Packs()
        {
            yield return ItsPack;
            foreach (var _ in Enumerable.Range(0, 300))
                index.Get(CachedKind.Note, "none"u8);
            index.ListFiles();
            throw new IOException("the rest cannot be read");
        }
    }

    [Fact]
    public async Task Threads_that_create_it_at_the_same_moment_get_the_same_one()
    {
        for (var round = 0; round < 30; round++)
        {
            using var start = new Barrier(4);
            var id = ObjectId.Of(BitConverter.GetBytes(round));
            var threads = Enumerable
                .Range(0, 4)
                .Select(_ =>
                    Task.Factory.StartNew(
                        Read,
                        CancellationToken.None,
                        TaskCreationOptions.LongRunning,
                        TaskScheduler.Default
                    )
                );

            Assert.Single((await Task.WhenAll(threads)).Distinct());

            long Read()
            {
                start.SignalAndWait();
                using var index = RepositoryIndex.Open(Path.Combine(_directory.Path, "state"), id, mayCreate: true);
                return index.Generation;
            }
        }
    }

    private RepositoryIndex Open() =>
        RepositoryIndex.Open(Path.Combine(_directory.Path, "state"), default, mayCreate: true);
}
