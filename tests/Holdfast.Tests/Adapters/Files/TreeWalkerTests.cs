using System.Text;
using Holdfast.Adapters.Files;
using Holdfast.Adapters.Stores.Local;
using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Model;
using Holdfast.TestKit;
using Holdfast.TestKit.Trees;

namespace Holdfast.Tests.Adapters.Files;

/// <summary>Listing real trees: complete, in order, and never beyond the root.</summary>
public sealed class TreeWalkerTests : IDisposable
{
    private readonly TempDirectory _directory = new();

    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    public void Dispose() => _directory.Dispose();

    [Theory]
    [InlineData(0, 250_000, false)]
    [InlineData(3, 250_000, false)]
    [InlineData(2, 7, false)]
    [InlineData(3, 250_000, true)]
    [InlineData(2, 7, true)]
    public async Task A_listing_equals_a_naive_walk_that_is_sorted(int workers, int spillFrom, bool mayPack)
    {
        TreeBuilder.Build(_directory.Path, RandomTree.Make(20260701, 1500));
        var listed = await List(new LocalStoreOptions { Workers = workers, SpillFrom = spillFrom }, mayPack);
        Assert.Equal(Naive(), listed.Select(Describe));
        for (var i = 1; i < listed.Count; i++) Assert.True(CanonicalOrder.Compare(listed[i - 1], listed[i]) < 0, $"{listed[i - 1]} before {listed[i]}");
    }

    [Fact]
    public async Task A_directory_that_is_removed_while_it_is_open_has_vanished()
    {
        var scratch = _directory.Make("scratch");
        var calls = new InterposedCalls
        {
            Opened = (_, descriptor) =>
            {
                if (new FileInfo($"/proc/self/fd/{descriptor}").LinkTarget == scratch) Directory.Delete(scratch);
            },
        };

        var listed = await List(new LocalStoreOptions { Calls = calls });

        Assert.Equal((TreePath.From("scratch"), true, null), (listed[^1].Path, listed[^1].IsUnexamined, listed[^1].Unlisted));
    }

    [Fact]
    public async Task A_directory_has_the_time_that_it_had_when_its_names_were_read()
    {
        var later = _directory.Make("later");
        await File.WriteAllTextAsync(Path.Combine(later, "file"), "", Cancellation);
        Directory.SetLastWriteTimeUtc(later, DateTime.UnixEpoch);
        var calls = new InterposedCalls
        {
            Opened = (_, descriptor) =>
            {
                if (new FileInfo($"/proc/self/fd/{descriptor}").LinkTarget == later) File.Delete(Path.Combine(later, "file"));
            },
        };

        var listed = await List(new LocalStoreOptions { Calls = calls });

        Assert.Equal(TreePath.From("later"), listed[^1].Path);
        Assert.NotEqual(0, listed[^1].Mtime);
    }

    [Fact]
    public async Task A_walk_that_is_given_up_early_ends_and_closes_its_files()
    {
        TreeBuilder.Build(_directory.Path, RandomTree.Make(7, 500));
        var open = 0;
        var calls = new InterposedCalls
        {
            After = (call, got) => Interlocked.Add(ref open, call == nameof(ISystemCalls.OpenAt2) && got >= 0 ? 1 : call == nameof(ISystemCalls.Close) ? -1 : 0),
        };
        await using var store = Open(new LocalStoreOptions { SpillFrom = 3, Calls = calls });
        var before = open;
        await foreach (var entry in store.ListAsync(ListRequest.Everything, Cancellation))
        {
            if (entry.Path.Depth == 2) break;
        }
        Assert.Equal(before, open);
    }

    [Fact]
    [Trait("lane", "slow")]
    public async Task A_depth_of_a_thousand_long_names_is_listed_read_and_changed()
    {
        const int Depth = 1000;
        await using var store = Open(new LocalStoreOptions { Writable = true });
        var name = Encoding.ASCII.GetBytes(new string('n', 250));
        var path = TreePath.Root;
        for (var i = 0; i < Depth; i++)
        {
            path = path.Child(name);
            await store.MakeDirectoryAsync(new Entry { Path = path, Kind = EntryKind.Directory }, Cancellation);
        }
        var file = path.Child("file"u8);
        var written = await store.WriteAsync(new WriteRequest { Wanted = new Entry { Path = file, Kind = EntryKind.File, Mode = Modes.O644 } }, Cancellation);
        var listed = await store.ListAsync(ListRequest.Everything, Cancellation).ToListAsync(Cancellation);
        Assert.Equal(Depth + 2, listed.Count);
        Assert.Equal(file, listed[^1].Path);
        Assert.Equal(250_999 + 5, file.Bytes.Length);
        await store.DeleteAsync(written.Entry, Cancellation);
        for (var at = path; !at.IsRoot; at = at.Parent) await store.DeleteAsync((await store.StatAsync(at, Cancellation))!, Cancellation);
        Assert.Single(await store.ListAsync(ListRequest.Everything, Cancellation).ToListAsync(Cancellation));
    }

    [Fact]
    public async Task Names_that_are_not_text_come_back_byte_for_byte()
    {
        byte[][] names = [[0xff], [0xc3, 0x28], "new\nline"u8.ToArray(), Enumerable.Repeat((byte)0xfe, 255).ToArray()];
        foreach (var name in names) Posix.WriteFile(Posix.Join(_directory.Path, name), "x"u8);
        var listed = await List(new LocalStoreOptions());
        Assert.Equal(names.Order(Comparer<byte[]>.Create((a, b) => a.AsSpan().SequenceCompareTo(b))), listed.Skip(1).Select(entry => entry.Path.Bytes.ToArray()));
    }

    [Fact]
    [Trait("row", "N2")]
    public async Task A_directory_that_fails_under_reading_is_unknown_and_not_empty()
    {
        TreeBuilder.Build(_directory.Path, "good/a\nbad/b\nworse/c");
        var calls = new InterposedCalls();
        var reads = 0;
        await using var store = Open(new LocalStoreOptions { Workers = 0, Calls = calls });
        calls.Before = call => call == nameof(ISystemCalls.GetDents64) && ++reads == 3 ? -Errno.EIO : null;
        var listed = await store.ListAsync(ListRequest.Everything, Cancellation).ToListAsync(Cancellation);
        var failed = Assert.Single(listed, entry => entry.Unlisted is not null);
        Assert.Contains("EIO", failed.Unlisted, StringComparison.Ordinal);
        Assert.DoesNotContain(listed, entry => entry.Path.IsBelow(failed.Path));
    }

    [Fact]
    [Trait("row", "N2")]
    public async Task A_root_that_cannot_be_read_is_an_error_and_not_an_empty_tree()
    {
        var calls = new InterposedCalls { Before = call => call == nameof(ISystemCalls.GetDents64) ? -Errno.EIO : null };
        var failure = await Assert.ThrowsAsync<StoreException>(() => List(new LocalStoreOptions { Calls = calls }));
        Assert.Equal(StoreFault.Unavailable, failure.Fault);
    }

    [Fact]
    public void A_kernel_without_openat2_is_refused_in_words()
    {
        var calls = new InterposedCalls { Before = call => call == nameof(ISystemCalls.OpenAt2) ? -Errno.ENOSYS : null };
        var refusal = Assert.Throws<StoreException>(() => Open(new LocalStoreOptions { Calls = calls }));
        Assert.Equal(StoreFault.Refused, refusal.Fault);
        Assert.Contains("openat2", refusal.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_mounted_file_system_is_marked_and_not_entered_unless_asked()
    {
        Assert.SkipUnless(Posix.IsRoot, "only root mounts");
        var inner = _directory.Make("inner");
        using var mount = new Mount(inner);
        Posix.WriteFile(Posix.Join(inner, "below"u8), "x"u8);
        var skipped = Assert.Single(await List(new LocalStoreOptions()), entry => entry.IsMountPoint);
        Assert.NotNull(skipped.Unlisted);
        var entered = await List(new LocalStoreOptions { Mounts = MountRule.Include });
        Assert.Contains(entered, entry => entry.Path == TreePath.From("inner/below"));
        Assert.Contains(entered, entry => entry.IsMountPoint && entry.Unlisted is null);
    }

    [Theory]
    [Trait("row", "N2")]
    [InlineData(Errno.EACCES)]
    [InlineData(Errno.ENOTCONN)]
    [InlineData(Errno.EIO)]
    public async Task A_mounted_file_system_that_answers_nothing_is_skipped_like_any_other(int error)
    {
        Assert.SkipUnless(Posix.IsRoot, "only root mounts");
        TreeBuilder.Build(_directory.Path, "a = 1\nz/b = 2");
        using var mount = new Mount(_directory.Make("inner"));
        var calls = new InterposedCalls { Damaged = { ["inner"] = error } };
        var listed = await List(new LocalStoreOptions { Calls = calls });
        Assert.Equal([".", "a", "inner/", "z/", "z/b"], listed.Select(entry => entry.Path.IsRoot ? "." : entry.ToString()));
        Assert.True(listed[2] is { IsMountPoint: true, Unlisted: not null, IsUnexamined: false });
        var included = await List(new LocalStoreOptions { Calls = calls, Mounts = MountRule.Include });
        Assert.Equal([".", "a", "inner", "inner/", "z/", "z/b"], included.Select(entry => entry.Path.IsRoot ? "." : entry.ToString()));
        Assert.True(included[2].IsUnexamined && included[3].IsUnexamined);
    }

    [Fact]
    [Trait("row", "N2")]
    public async Task The_directory_lost_and_found_is_left_out_at_the_top_of_a_file_system_only()
    {
        Assert.SkipUnless(Posix.IsRoot, "only root mounts");
        using var mount = new Mount(_directory.Path);
        TreeBuilder.Build(_directory.Path, "lost+found/ mode=700\nd/lost+found/ mode=700\nf = 1");
        var listed = await List(new LocalStoreOptions());
        Assert.Equal(["d/", "d/lost+found/", "f"], listed.Skip(1).Select(entry => entry.ToString()));
    }

    private LocalStore Open(LocalStoreOptions options) => LocalStore.Open("tree", _directory.Path, options);

    private async Task<List<Entry>> List(LocalStoreOptions options, bool mayPack = false)
    {
        await using var store = Open(options);
        return await store.ListAsync(ListRequest.Everything with { MayPack = mayPack }, Cancellation).ToListAsync(Cancellation);
    }

    private static string Describe(Entry entry) =>
        $"{Convert.ToHexString(entry.Path.Bytes)} {entry.Kind} {entry.Size} {entry.Mtime} {entry.Ctime} {entry.Mode:x} {entry.Uid} {entry.Gid} {entry.Inode} {entry.Links} {Convert.ToHexString(entry.Target.Span)}";

    private List<string> Naive()
    {
        var found = new List<(byte[] Key, string Line)>();
        Visit(TreePath.Root);
        found.Sort((a, b) => a.Key.AsSpan().SequenceCompareTo(b.Key));
        return found.ConvertAll(item => item.Line);

        void Visit(TreePath path)
        {
            var full = Posix.Join(_directory.Path, path.Bytes);
            var status = Posix.Lstat(full)!;
            var kind = status.IsFile ? EntryKind.File : status.IsDirectory ? EntryKind.Directory : status.IsSymlink ? EntryKind.Symlink : EntryKind.Special;
            found.Add((CanonicalOrder.Key(path, status.IsDirectory), Describe(new Entry
            {
                Path = path, Kind = kind, Size = status.IsFile ? status.Size : 0, Mtime = status.Mtime, Ctime = status.Ctime, Mode = status.Mode & Modes.O7777,
                Uid = status.Uid, Gid = status.Gid, Inode = status.Inode, Links = status.Links, Target = status.IsSymlink ? Posix.Readlink(full) : default,
            })));
            if (!status.IsDirectory) return;
            foreach (var name in Posix.Names(full)) Visit(path.Child(name));
        }
    }
}
