using System.Globalization;
using System.Text;
using Holdfast.Adapters.Stores.Rclone;
using Holdfast.Engine.Abstractions;
using Holdfast.TestKit.Trees;

namespace Holdfast.Integration.Rclone;

/// <summary>The program itself: how it is started, what it is told, and what is said when it cannot be used.</summary>
[Trait("row", "D12")]
public sealed class RcloneProgramTests : IDisposable
{
    private readonly RclonePlace _place = new();

    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    public void Dispose() => _place.Dispose();

    [Fact]
    public async Task A_program_that_is_missing_is_told_with_its_place()
    {
        var refusal = await Unusable(() => _place.OpenAsync("box:", program: "/nowhere/rclone"));
        Assert.Contains("/nowhere/rclone", refusal.Message, StringComparison.Ordinal);
        Assert.Contains("is rclone installed?", refusal.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_program_that_is_too_old_is_told_with_its_version()
    {
        var refusal = await Unusable(async () => await _place.OpenAsync("box:", program: Script("echo 'rclone v1.53.3'")));
        Assert.Contains("1.53.3, which is too old: 1.60 or newer is needed", refusal.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_remote_that_is_not_configured_is_told_with_those_that_are_and_how_to_create_it()
    {
        var refusal = await Unusable(() => _place.OpenAsync("attic:folder"));
        Assert.Equal($"there is no remote 'attic' in {_place.ConfigFile}, which has box:, cloud:, vault:; correct 'remote', or create it with: rclone config --config {_place.ConfigFile}", refusal.Cause);
        Assert.True(refusal.IsMissing, "a command would repeat the run for minutes");
    }

    [Fact]
    public async Task A_configuration_without_remotes_names_none()
    {
        await File.WriteAllTextAsync(_place.ConfigFile, "", Cancellation);
        var refusal = await Unusable(() => _place.OpenAsync("attic:folder"));
        Assert.Contains($"there is no remote 'attic' in {_place.ConfigFile}; correct 'remote'", refusal.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_folder_that_is_not_there_is_never_made()
    {
        var refusal = await Unusable(() => _place.OpenAsync("box:unmounted"));
        Assert.Contains("there is no folder box:unmounted", refusal.Message, StringComparison.Ordinal);
        Assert.False(Directory.Exists(Path.Combine(_place.Root, "unmounted")), "it was made");
    }

    [Theory]
    [InlineData(null, "password")]
    [InlineData("not the right one", "decrypt")]
    public async Task A_configuration_that_is_encrypted_is_never_waited_for(string? password, string said)
    {
        // Nothing can be read of it with any password: it is long enough, and no box of anybody's.
        await File.WriteAllTextAsync(_place.ConfigFile, "# Encrypted rclone configuration File\n\nRCLONE_ENCRYPT_V0:\n" + Convert.ToBase64String(new byte[200]) + "\n", Cancellation);
        var refusal = await Unusable(() => _place.OpenAsync("box:", password: password));
        Assert.Contains(said, refusal.Message, StringComparison.OrdinalIgnoreCase);
        if (password is not null) Assert.DoesNotContain(password, refusal.ToString(), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Copies_on_a_local_disk_are_private()
    {
        await using var store = await _place.OpenAsync("box:");
        await TreeBuilder.BuildAsync(store, "secret = text", Cancellation);
        var copy = Assert.Single(Directory.GetFiles(_place.Root, "secret", SearchOption.AllDirectories));
        Assert.Equal(UnixFileMode.UserRead | UnixFileMode.UserWrite, File.GetUnixFileMode(copy));
    }

    [Fact]
    public async Task Options_in_the_environment_hide_no_file_and_stop_no_write()
    {
        foreach (var (name, value) in new[] { ("RCLONE_EXCLUDE", "*"), ("RCLONE_DRY_RUN", "true"), ("RCLONE_MAX_DEPTH", "1"), ("RCLONE_IMMUTABLE", "true") }) _place.Environment[name] = value;
        await using var store = await _place.OpenAsync("box:");
        await TreeBuilder.BuildAsync(store, "d/e/f = hello", Cancellation);
        Assert.Equal(["./", "d/", "d/e/", "d/e/f"], await store.ListAsync(ListRequest.Everything, Cancellation).Select(entry => entry.ToString()).ToListAsync(Cancellation));
    }

    [Fact]
    public async Task A_remote_that_stands_in_the_environment_is_one()
    {
        _place.Environment["RCLONE_CONFIG_NEAR_TYPE"] = "alias";
        _place.Environment["RCLONE_CONFIG_NEAR_REMOTE"] = _place.Root;
        await using var store = await _place.OpenAsync("near:");
        await TreeBuilder.BuildAsync(store, "f = hello", Cancellation);
        Assert.Equal("hello", await File.ReadAllTextAsync(Path.Combine(_place.Root, "f"), Cancellation));
    }

    [Fact]
    public async Task Nobody_else_is_let_in_and_no_secret_stands_where_others_can_read()
    {
        await using var store = await _place.OpenAsync("box:");
        var process = RclonePlace.ProgramOf(store);
        var line = await File.ReadAllTextAsync(string.Create(CultureInfo.InvariantCulture, $"/proc/{process.Id}/cmdline"), Cancellation);
        Assert.Equal($"{RclonePlace.Program}\0rcd\0", line);
        if (process.IsOnSocket) return;

        using var handler = new HttpClientHandler { ServerCertificateCustomValidationCallback = (_, _, _, _) => true };
        using var stranger = new HttpClient(handler) { BaseAddress = process.Client.BaseAddress };
        using var nothing = new StringContent("{}", Encoding.UTF8);
        using var answer = await stranger.PostAsync(new Uri("operations/list", UriKind.Relative), nothing, Cancellation);
        Assert.Equal(System.Net.HttpStatusCode.Unauthorized, answer.StatusCode);
        // Whoever has not our certificate is not believed to be rclone.
        using var believing = new HttpClient { BaseAddress = process.Client.BaseAddress };
        await Assert.ThrowsAsync<HttpRequestException>(() => believing.GetAsync(new Uri("", UriKind.Relative), Cancellation));
    }

    [Fact]
    public async Task Stores_of_one_configuration_share_one_program_which_ends_with_the_last()
    {
        int id;
        await using (var first = await _place.OpenAsync("box:"))
        {
            await using var second = await _place.OpenAsync("vault:");
            id = RclonePlace.ProgramOf(first).Id;
            Assert.Equal(id, RclonePlace.ProgramOf(second).Id);
        }
        Assert.False(Directory.Exists(string.Create(CultureInfo.InvariantCulture, $"/proc/{id}")), "it is still there");
    }

    private string Script(string line)
    {
        var path = _place.At("program");
        File.WriteAllText(path, $"#!/bin/sh\n{line}\n");
        File.SetUnixFileMode(path, UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.UserExecute);
        return path;
    }

    private static async Task<StoreException> Unusable(Func<ValueTask<RcloneStore>> open)
    {
        var refusal = await Assert.ThrowsAsync<StoreException>(async () => await open());
        Assert.Equal(("box", StoreFault.Unavailable), (refusal.Store, refusal.Fault));
        return refusal;
    }
}
