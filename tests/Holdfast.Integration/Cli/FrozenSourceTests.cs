using Holdfast.Adapters.Stores.Local;
using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Model;
using Holdfast.Integration.Faults;
using Holdfast.Integration.Hostile;

namespace Holdfast.Integration.Cli;

/// <summary><c>source-snapshot</c> on a real btrfs.</summary>
[Trait("row", "N2")]
public sealed class FrozenSourceTests
{
    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    [Theory]
    [InlineData(MountRule.Skip)]
    [InlineData(MountRule.Include)]
    public async Task A_frozen_source_shows_what_it_had_with_its_subvolumes_and_leaves_no_snapshot(MountRule mounts)
    {
        Assert.SkipWhen(FileSystemImage.WhyNot("btrfs") is not null, FileSystemImage.WhyNot("btrfs") ?? "");
        using var lab = new CliFixture();
        using var disk = new FileSystemImage("btrfs", lab.Directory);
        // The snapshot is one that a killed run has left.
        Shell.Run(
            """
            cd "$1" && mkdir -p data/d && btrfs subvolume create data/d/inner && mkdir data/d/inner/e &&
            echo 1 > data/f && echo 1 > data/d/inner/e/g &&
            (umask 77 && mkdir -p data/.holdfast/source-snapshots/0 data/.holdfast/source-snapshots/1) &&
            btrfs subvolume snapshot -r . data/.holdfast/source-snapshots/1/0
            """,
            disk.Path
        );

        await using (var store = LocalStore.Open("data", $"{disk.Path}/data", new() { Mounts = mounts }))
        {
            var before = await ListAsync(store);
            Assert.Empty(store.Freeze(SourceSnapshotRule.Required, _ => true));
            Shell.Run("""cd "$1" && rm data/f && echo later > data/d/inner/e/g""", disk.Path);

            Assert.Equal(before, await ListAsync(store));
            Assert.Equal(mounts == MountRule.Include, before.Exists(one => one.Path == TreePath.From("d/inner/e/g")));
            Assert.True((await store.StatAsync(TreePath.From("d/inner"), Cancellation))!.IsMountPoint);
            Assert.False(store.IsFrozen(TreePath.From("d")));
        }

        var slots = Directory.GetDirectories($"{disk.Path}/data/.holdfast/source-snapshots");
        Assert.Empty(slots.SelectMany(Directory.GetFileSystemEntries));
    }

    private static async Task<List<(TreePath Path, ulong, long, long, string?)>> ListAsync(LocalStore store) =>
        await store
            .ListAsync(new ListRequest(Scope.All, FilterSet.Empty), Cancellation)
            .Select(one => (one.Path, one.Inode, one.Size, one.Ctime, one.Unlisted))
            .ToListAsync(Cancellation);
}
