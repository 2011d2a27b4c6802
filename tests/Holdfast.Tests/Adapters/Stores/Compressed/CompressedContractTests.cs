using System.IO.Compression;
using System.Text;
using Holdfast.Adapters.Stores;
using Holdfast.Adapters.Stores.Compressed;
using Holdfast.Adapters.Stores.Encrypted;
using Holdfast.Adapters.Stores.Memory;
using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Model;
using Holdfast.TestKit;
using Holdfast.TestKit.Stores;
using Holdfast.Tests.Adapters.Encryption;
using Holdfast.Tests.Adapters.Stores.Encrypted;
using Holdfast.Tests.Adapters.Stores.GoogleDrive;
using Holdfast.Tests.Adapters.Stores.Rclone;
using Holdfast.Tests.Adapters.Stores.S3;
using Holdfast.Tests.Adapters.Stores.Sftp;

namespace Holdfast.Tests.Adapters.Stores.Compressed;

/// <summary>What every store promises, where each file is compressed.</summary>
[Trait("row", "C10")]
public abstract class CompressedContract : StoreContract
{
    /// <summary>The abilities of the inner store that this layer does not have.</summary>
    protected const Ability Lost =
        Ability.DirectoryStagingStore | Ability.DividedStore | Ability.LinkingStore | Ability.WatchingStore
        | Ability.HardLinks;

    private protected static CompressedStore Seen(IStore inner) => new(inner, compresses: true);
}

[Abilities((StoreAbilities.Memory & ~Lost) | Ability.MakeUnlistable | Ability.PlantSpecial, LongestName = 243)]
public sealed class CompressedMemoryTests : CompressedContract
{
    private readonly MemoryDisk _disk = new("test", new TestTime(), capacity: 100 << 20);

    protected override ValueTask<IStore> OpenAsync() => ValueTask.FromResult<IStore>(Seen(new MemoryStore("test", _disk)));

    protected override void MakeUnlistable(TreePath path) => _disk.Unlist(path, "closed");

    protected override void PlantSpecial(TreePath path) => _disk.Plant(path, Modes.O644);

    [Fact]
    public async Task A_file_is_stored_as_gzip_under_a_name_that_says_so()
    {
        var text = string.Concat(Enumerable.Repeat("the same words again and again\n", 1000));
        await Write("f", text);
        await using var inside = new MemoryStore("test", _disk);
        var stored = await inside.StatAsync(P("f.archived.gz"), Cancellation);
        Assert.True(stored!.Size < text.Length / 20);
        Assert.Null(await inside.StatAsync(P("f"), Cancellation));
        await using var content = await inside.OpenReadAsync(stored, Cancellation);
        var bytes = new byte[stored.Size];
        var length = 0;
        while (length < bytes.Length) length += (await content.ReadAsync(bytes.AsMemory(length), Cancellation)).Length;
        using var plain = new StreamReader(new GZipStream(new MemoryStream(bytes), CompressionMode.Decompress), Encoding.UTF8);
        Assert.Equal(text, await plain.ReadToEndAsync(Cancellation));
    }

    [Theory]
    [InlineData(0)]
    [InlineData(3000)]
    [InlineData(5 << 20)]
    public async Task The_first_gzip_member_has_the_whole_content(int size)
    {
        var text = new string('x', size);
        await Write("f", text);
        await using var inside = new MemoryStore("test", _disk);
        var file = await inside.StatAsync(P("f.archived.gz"), Cancellation);
        await using var content = await inside.OpenReadAsync(file!, Cancellation);
        using var stored = new MemoryStream();
        await new ContentStream(content).CopyToAsync(stored, Cancellation);

        stored.Position = CompressedFormat.HeaderSize;
        using var member = new StreamReader(new DeflateStream(stored, CompressionMode.Decompress), Encoding.UTF8);
        Assert.Equal(text, await member.ReadToEndAsync(Cancellation));
        Assert.Equal(text, await Read("f"));
    }

    [Fact]
    public async Task A_file_with_its_content_in_a_second_member_is_read()
    {
        await Write("f", "other");
        using var second = new MemoryStream();
        await using (var gzip = new GZipStream(second, CompressionLevel.Optimal, leaveOpen: true)) gzip.Write("words"u8);
        byte[] noContent = [3, 0, 0, 0, 0, 0, 0, 0, 0, 0];
        byte[] earlier = [.. CompressedFormat.Header(5), .. noContent, .. second.ToArray()];
        _disk.EditInPlace(P("f.archived.gz"), earlier);

        Assert.Equal("words", await Read("f"));
    }

    [Fact]
    public async Task Files_that_others_stored_uncompressed_are_shown_and_read_as_they_are()
    {
        await using (var inside = new MemoryStore("test", _disk))
            await inside.WriteAsync(new WriteRequest { Wanted = new Entry { Path = P("own.archived.gz"), Kind = EntryKind.File, Size = 5, Mode = Modes.O644 }, Content = new InMemoryContent("words"u8.ToArray(), P("own.archived.gz")) }, Cancellation);
        Assert.Equal("words", await Read("own.archived.gz"));
        Assert.Contains(await Store.ListAsync(ListRequest.Everything, Cancellation).ToListAsync(Cancellation), entry => entry.Path == P("own.archived.gz") && entry.Size == 5);
    }

    [Fact]
    public async Task Damage_is_an_error_and_never_other_content()
    {
        var written = await Write("f", string.Concat(Enumerable.Range(0, 5000)));
        _disk.EditInPlace(P("f.archived.gz"), [.. CompressedFormat.Header(written.Entry.Size), 1, 2, 3, 4, 5, 6, 7, 8, 9]);
        var there = await Store.StatAsync(P("f"), Cancellation);
        var error = await Assert.ThrowsAsync<StoreException>(async () =>
        {
            await using var content = await Store.OpenReadAsync(there!, Cancellation);
            while (await content.ReadAsync(new byte[1 << 16], Cancellation) is { IsEnd: false }) { }
        });
        Assert.Contains("damaged", error.Message, StringComparison.Ordinal);
    }
}

[Abilities(StoreAbilities.S3 & ~Lost, LongestName = 243)]
public sealed class CompressedS3Tests : CompressedContract
{
    private readonly S3Fixture _fixture = new();

    protected override async ValueTask<IStore> OpenAsync() => Seen(await _fixture.OpenAsync());
}

/// <summary>Content is compressed before it is encrypted.</summary>
[Abilities((StoreAbilities.S3 & ~SealedContract.Lost & ~Lost) | Ability.Encryption, LongestName = 130)]
public sealed class CompressedEncryptedTests : CompressedContract
{
    private readonly S3Fixture _fixture = new();

    protected override async ValueTask<IStore> OpenAsync() =>
        Seen(new EncryptedStore(await _fixture.OpenAsync(_fixture.Options with { ClientEncryption = new StoreEncryption(Samples.Key.Id, true) }), [Samples.Key]));
}

[Abilities((StoreAbilities.Sftp | Ability.Owner) & ~Lost, MtimeGrain = AbilitiesAttribute.Second, LongestName = 243)]
public sealed class CompressedSftpTests : CompressedContract
{
    private readonly SftpFixture _fixture = new();

    protected override async ValueTask<IStore> OpenAsync() => Seen(await _fixture.OpenAsync());
}

[Abilities(StoreAbilities.Rclone & ~Lost, MtimeGrain = AbilitiesAttribute.Second, LongestName = 243)]
public abstract class CompressedRcloneTests(bool isBucket) : CompressedContract
{
    private readonly RcloneFixture _fixture = new(isBucket);

    protected override async ValueTask<IStore> OpenAsync() => Seen(await _fixture.OpenAsync());

    public override async ValueTask DisposeAsync()
    {
        await base.DisposeAsync();
        _fixture.Dispose();
    }
}

public sealed class CompressedRcloneDirectoryTests() : CompressedRcloneTests(isBucket: false);

public sealed class CompressedRcloneObjectTests() : CompressedRcloneTests(isBucket: true);

[Abilities(StoreAbilities.Drive & ~Lost, LongestName = 243)]
public sealed class CompressedDriveTests : CompressedContract
{
    private readonly DriveFixture _fixture = new();

    protected override async ValueTask<IStore> OpenAsync() => Seen(await _fixture.OpenAsync());
}
