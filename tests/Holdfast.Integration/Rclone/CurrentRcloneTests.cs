using Holdfast.Engine.Abstractions;
using Holdfast.TestKit;
using Holdfast.TestKit.Trees;

namespace Holdfast.Integration.Rclone;

/// <summary>What differs with a current rclone. The other tests use Debian's.</summary>
[Trait("row", "D12")]
public sealed class CurrentRcloneTests : IDisposable
{
    private readonly RclonePlace _place = new();

    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    public void Dispose() => _place.Dispose();

    [Fact]
    public async Task A_default_list_of_the_folder_is_reported_and_opens_no_content()
    {
        using var folder = new TempDirectory();
        var program = await Programs.CurrentAsync("rclone");
        await using (var closed = await _place.OpenAsync($":local:{folder.Path}", program: program))
            Assert.Null(closed.Facts.OpenAccess);
        Hostile.Shell.Run("setfacl -m d:g:6000:rx \"$1\"", folder.Path);

        await using var store = await _place.OpenAsync($":local:{folder.Path}", program: program);
        await using var held = await store.TryLockAsync(Cancellation);
        await TreeBuilder.BuildAsync(store, "d/f = private", Cancellation);

        Assert.NotNull(store.Facts.OpenAccess);
        Assert.Equal(UnixFileMode.UserRead | UnixFileMode.UserWrite, File.GetUnixFileMode($"{folder.Path}/d/f"));
    }

    [Theory]
    [InlineData("box:")]
    [InlineData("vault:")]
    [InlineData("cloud:bucket")]
    public async Task A_current_rclone_is_used_through_a_unix_socket(string remote)
    {
        await using var store = await _place.OpenAsync(remote, program: await Programs.CurrentAsync("rclone"));
        await using var held = await store.TryLockAsync(Cancellation);

        await TreeBuilder.BuildAsync(store, "d/f = hello", Cancellation);

        Assert.True(RclonePlace.ProgramOf(store).IsOnSocket, "it listens on the loopback");
        var entries = await store.ListAsync(ListRequest.Everything, Cancellation).ToListAsync(Cancellation);
        Assert.Equal(["./", "d/", "d/f"], entries.Select(entry => entry.ToString()));
        await using var reader = await store.OpenReadAsync(entries[^1], Cancellation);
        var buffer = new byte[16];
        var block = await reader.ReadAsync(buffer, Cancellation);
        Assert.Equal("hello"u8.ToArray(), buffer[..block.Length]);
    }
}
