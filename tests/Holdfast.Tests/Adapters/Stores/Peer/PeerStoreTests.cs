using System.Buffers;
using System.Collections.Immutable;
using System.Security.Cryptography;
using Holdfast.Adapters.Files;
using Holdfast.Adapters.Peers;
using Holdfast.Adapters.Stores.Local;
using Holdfast.Adapters.Stores.Peer;
using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Model;
using Holdfast.TestKit;

namespace Holdfast.Tests.Adapters.Stores.Peer;

/// <summary>What travels between two nodes, and what arrives when it is damaged.</summary>
public sealed class PeerStoreTests : IDisposable
{
    private readonly TempDirectory _directory = TempDirectory.InMemory();
    private readonly string _there;
    private readonly string _here;

    public PeerStoreTests() => (_there, _here) = (_directory.Make("there"), _directory.Make("here"));

    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    public void Dispose() => _directory.Dispose();

    [Fact]
    public void An_entry_is_read_as_it_was_written()
    {
        foreach (var entry in Samples())
        {
            var read = PeerFormat.EntryOf(PeerFormat.Of(entry));
            Assert.Equal(entry.Target.ToArray(), read.Target.ToArray());
            Assert.Equal(entry.Xattrs?.Digest().ToArray(), read.Xattrs?.Digest().ToArray());
            Assert.Equal(entry.Xattrs?.HasAcl, read.Xattrs?.HasAcl);
            Assert.Equal(entry with { Target = default, Xattrs = null }, read with { Target = default, Xattrs = null });
        }
    }

    [Fact]
    public void An_entry_that_is_cut_or_damaged_is_refused_and_nothing_worse()
    {
        var chance = new Random(7);
        foreach (var record in Samples().Select(PeerFormat.Of))
        {
            for (var length = 0; length < record.Length; length++) Assert.Throws<InvalidDataException>(() => PeerFormat.EntryOf(record.AsSpan(0, length)));
            for (var i = 0; i < 2000; i++)
            {
                var damaged = record.ToArray();
                damaged[chance.Next(damaged.Length)] = (byte)chance.Next(256);
                try { PeerFormat.EntryOf(damaged); }
                catch (InvalidDataException) { /* as it should */ }
            }
        }
    }

    [Fact]
    public void Requests_facts_and_errors_are_read_as_they_were_written_and_never_in_part()
    {
        var request = new ListRequest(Scope.Of([new ScopeItem(TreePath.From("a"), true), new ScopeItem(TreePath.FromBytes([0xff, 1]), false)]), new FilterSet([FilterRule.Parse("- *.tmp", "x.yaml:3")]));
        var read = PeerFormat.RequestOf(PeerFormat.Of(request));
        Assert.Equal(request.Scope.Items, read.Scope.Items);
        Assert.Equal("'- *.tmp' (x.yaml:3)", Assert.Single(read.Filters.Rules).ToString());
        var facts = new StoreFacts("peer", "local", "uuid", "id", Fidelity.Full with { MetadataOwner = 5 }, true, "/data");
        Assert.Equal((facts, true), PeerFormat.FactsOf(PeerFormat.Of(facts, true), "peer"));
        var error = PeerFormat.ErrorOf(PeerFormat.Of(new StoreException("x", TreePath.From("a/b"), StoreFault.Denied, "may not") { Advice = "ask", IsPermanent = true }), "peer");
        Assert.Equal(("peer: a/b: may not", StoreFault.Denied, "ask", true), (error.Message, error.Fault, error.Advice, error.IsPermanent));
        Assert.IsType<PreconditionFailedException>(PeerFormat.ErrorOf(PeerFormat.Of(new PreconditionFailedException("x", TreePath.Root, "changed")), "peer"));
        Check(PeerFormat.Of(request), bytes => PeerFormat.RequestOf(bytes));
        Check(PeerFormat.Of(facts, true), bytes => PeerFormat.FactsOf(bytes, "peer"));
        Check(PeerFormat.Of(error), bytes => PeerFormat.ErrorOf(bytes, "peer"));

        static void Check(byte[] whole, Action<byte[]> parse)
        {
            for (var length = 0; length < whole.Length; length++) Assert.Throws<InvalidDataException>(() => parse(whole[..length]));
            Assert.Throws<InvalidDataException>(() => parse([.. whole, 0]));
        }
    }

    [Fact]
    public async Task A_listing_that_breaks_off_is_an_error_wherever_it_does()
    {
        for (var i = 0; i < 20; i++) await File.WriteAllTextAsync(Path.Combine(_there, $"{i}"), "x", Cancellation);
        await using var local = LocalStore.Open("there", _there, new LocalStoreOptions());
        var peer = new PeerLoopback(local);
        await using var store = await peer.OpenAsync(null, Cancellation);
        Assert.Equal(21, await store.ListAsync(ListRequest.Everything, Cancellation).CountAsync(Cancellation));
        for (peer.Cut = 0; peer.Cut < peer.Sent; peer.Cut++)
        {
            var before = peer.Sent;
            var error = await Assert.ThrowsAnyAsync<StoreException>(async () => await store.ListAsync(ListRequest.Everything, Cancellation).CountAsync(Cancellation));
            Assert.Equal(StoreFault.Transient, error.Fault);
            // The last bytes of the compressed stream carry nothing.
            if (peer.Cut + 16 > peer.Sent - before) break;
        }
    }

    [Fact]
    public async Task A_content_that_breaks_off_is_an_error_wherever_it_does()
    {
        await File.WriteAllBytesAsync(Path.Combine(_there, "file"), new byte[300], Cancellation);
        await using var local = LocalStore.Open("there", _there, new LocalStoreOptions());
        var peer = new PeerLoopback(local);
        await using var store = await peer.OpenAsync(null, Cancellation);
        await ReadAsync(store, "file");
        var whole = peer.Sent;
        for (peer.Cut = 0; peer.Cut < whole; peer.Cut++) await Assert.ThrowsAnyAsync<StoreException>(() => ReadAsync(store, "file"));
    }

    [Fact]
    public async Task A_node_has_time_to_copy_a_large_database_before_it_sends_it()
    {
        const long Size = 11L << 30;
        await using (var file = new FileStream(Path.Combine(_there, "file"), FileMode.Create)) file.SetLength(Size);
        await using var local = LocalStore.Open("there", _there, new LocalStoreOptions());
        var (time, asked) = (new TestTime(), new TaskCompletionSource());
        var peer = new PeerLoopback(local)
        {
            Time = time,
            Prepare = () =>
            {
                var copying = Task.Delay(TimeSpan.FromMinutes(10), time, Cancellation);
                asked.SetResult();
                return copying;
            },
        };
        await using var store = await peer.OpenAsync(null, Cancellation);
        var opening = store.OpenReadAsync((await store.StatAsync(TreePath.From("file"), Cancellation))!, Cancellation).AsTask();
        await asked.Task;
        time.Advance(TimeSpan.FromMinutes(10));
        await using var reader = await opening;
        Assert.Equal(Size, reader.Entry.Size);
    }

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    [InlineData(4)]
    [Trait("lane", "slow")]
    public async Task A_file_is_put_together_from_an_earlier_copy_and_what_changed(int seed)
    {
        var chance = new Random(seed);
        for (var round = 0; round < Lanes.Cases(2, inLongTests: 6); round++)
        {
            var old = new byte[chance.Next(BlockHashes.Block, 40 * BlockHashes.Block)];
            chance.NextBytes(old);
            var now = new byte[Math.Max(BlockHashes.Block, old.Length + chance.Next(-3 * BlockHashes.Block, 3 * BlockHashes.Block))];
            chance.NextBytes(now);
            old.AsSpan(0, Math.Min(old.Length, now.Length)).CopyTo(now);
            for (var i = chance.Next(60); i > 0; i--) now[chance.Next(now.Length)]++;
            if (round % 2 == 1) now.AsSpan(chance.Next(now.Length / 2), now.Length / 4).Clear();
            await WriteAsync(Path.Combine(_here, "file"), old);
            await WriteAsync(Path.Combine(_there, "file"), now);
            await using var local = LocalStore.Open("there", _there, new LocalStoreOptions());
            await using var basis = LocalStore.Open("here", _here, new LocalStoreOptions());
            await using var store = await new PeerLoopback(local).OpenAsync(basis, Cancellation);
            Assert.Equal(Convert.ToHexString(SHA256.HashData(now)), await ReadAsync(store, "file"));
        }
    }

    [Theory]
    [InlineData(32 * BlockHashes.Block, 5_000_000)]
    [InlineData(200_000, 100_000)]
    public async Task Only_changed_pieces_travel(int size, int changed)
    {
        var content = RandomNumberGenerator.GetBytes(size);
        await File.WriteAllBytesAsync(Path.Combine(_here, "file"), content, Cancellation);
        content[changed]++;
        await File.WriteAllBytesAsync(Path.Combine(_there, "file"), content, Cancellation);
        await using var local = LocalStore.Open("there", _there, new LocalStoreOptions());
        await using var basis = LocalStore.Open("here", _here, new LocalStoreOptions());
        var peer = new PeerLoopback(local);
        await using var store = await peer.OpenAsync(basis, Cancellation);
        Assert.Equal(Convert.ToHexString(SHA256.HashData(content)), await ReadAsync(store, "file"));
        Assert.InRange(peer.Sent, BlockHashes.Piece, BlockHashes.Piece + 4096);
    }

    [Fact]
    public async Task An_earlier_copy_that_changes_meanwhile_never_yields_a_wrong_file()
    {
        var content = RandomNumberGenerator.GetBytes(8 * BlockHashes.Block);
        foreach (var directory in new[] { _here, _there }) await File.WriteAllBytesAsync(Path.Combine(directory, "file"), content, Cancellation);
        await using var local = LocalStore.Open("there", _there, new LocalStoreOptions());
        await using var basis = LocalStore.Open("here", _here, new LocalStoreOptions());
        await using var store = await new PeerLoopback(local).OpenAsync(basis, Cancellation);
        var entry = (await store.StatAsync(TreePath.From("file"), Cancellation))!;
        await using (var reader = await store.OpenReadAsync(entry, Cancellation))
        {
            var buffer = new byte[1 << 20];
            await reader.ReadAsync(buffer, Cancellation);
            // All blocks were compared when the first was read: there are fewer than a round has.
            await using (var file = new FileStream(Path.Combine(_here, "file"), FileMode.Open, FileAccess.Write, FileShare.ReadWrite))
            {
                file.Position = 7 * BlockHashes.Block;
                file.WriteByte((byte)(content[7 * BlockHashes.Block] + 1));
            }
            await Assert.ThrowsAsync<PreconditionFailedException>(async () => { while (!(await reader.ReadAsync(buffer, Cancellation)).IsEnd) { } });
        }
        // Tried again, it is read without the copy.
        Assert.Equal(Convert.ToHexString(SHA256.HashData(content)), await ReadAsync(store, "file"));
    }

    [Fact]
    public void Entries_on_disk_and_on_the_wire_are_the_same_records()
    {
        var output = new ArrayBufferWriter<byte>();
        var entry = new Entry { Path = TreePath.From("a/b"), Kind = EntryKind.File, IsImmutable = true };
        EntryRecord.Write(output, entry, "b"u8);
        Assert.Equal(entry, EntryRecord.Read(output.WrittenSpan, TreePath.From("a").Child(EntryRecord.Name(output.WrittenSpan))));
    }

    private static IEnumerable<Entry> Samples() =>
    [
        new() { Path = TreePath.Root, Kind = EntryKind.Directory, Unlisted = "permission denied", IsMountPoint = true },
        new() { Path = TreePath.FromBytes([0xff, (byte)'/', 0xfe]), Kind = EntryKind.File, Size = long.MaxValue, Allocated = 4096, Mtime = -5, Ctime = 6, Btime = 7, Inode = ulong.MaxValue, Uid = 1, Gid = 2, Links = 3, Mode = Modes.O7777, IsSizeUnknown = true, IsImmutable = true, HasNoWriters = true },
        new() { Path = TreePath.From("link"), Kind = EntryKind.Symlink, Target = new byte[] { 0xff, 0 }, Xattrs = Xattrs.None },
        new() { Path = TreePath.From("file"), Kind = EntryKind.File, Xattrs = new Xattrs(Xattrs.None.Values.Add("user.a", ImmutableArray.Create<byte>(1, 2, 3)).Add("user.b", []), true) },
    ];

    private static async Task WriteAsync(string path, byte[] content)
    {
        // Zeros become holes, which travel as such.
        await using var file = new FileStream(path, FileMode.Create);
        file.SetLength(content.Length);
        for (var at = 0; at < content.Length; at += 4096)
        {
            var piece = content.AsMemory(at, Math.Min(4096, content.Length - at));
            if (!piece.Span.ContainsAnyExcept((byte)0)) continue;
            file.Position = at;
            await file.WriteAsync(piece, Cancellation);
        }
    }

    private static async Task<string> ReadAsync(PeerStore store, string path)
    {
        var entry = (await store.StatAsync(TreePath.From(path), Cancellation))!;
        await using var reader = await store.OpenReadAsync(entry, Cancellation);
        using var hasher = new ContentHasher(HashKind.Sha256);
        var buffer = new byte[200_000];
        while (await reader.ReadAsync(buffer, Cancellation) is { IsEnd: false } block)
        {
            if (block.Hole > 0) hasher.AppendHole(block.Hole);
            else hasher.Append(buffer.AsSpan(0, block.Length));
        }
        return Convert.ToHexString(hasher.Finish().Value.Span);
    }
}
