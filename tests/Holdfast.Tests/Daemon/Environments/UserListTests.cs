using System.Text;
using Holdfast.Adapters.Environments;
using Holdfast.Daemon.Environments;
using Holdfast.Engine.Model;
using Holdfast.TestKit;

namespace Holdfast.Tests.Daemon.Environments;

/// <summary>Lists of users as people save them. Directories of users who are missing from a list can be removed, so a list is read correctly or not at all.</summary>
[Trait("row", "L5")]
public sealed class UserListTests : IDisposable
{
    private readonly TempDirectory _directory = new();

    public void Dispose() => _directory.Dispose();

    public static TheoryData<string, byte[]> Saved => new()
    {
        { "UTF-8", "ada\nbjörn\n"u8.ToArray() },
        { "UTF-8 with a byte order mark", [.. Encoding.UTF8.Preamble, .. "ada\nbjörn"u8] },
        { "UTF-16 of Windows", [.. Encoding.Unicode.Preamble, .. Encoding.Unicode.GetBytes("ada\r\nbjörn\r\n")] },
        { "UTF-16 without a mark", Encoding.Unicode.GetBytes("ada\r\nbjörn\r\n") },
        { "line ends of old Macs", "ada\rbjörn\r"u8.ToArray() },
        { "spaces, empty lines and comments", "# staff\r\n\r\n  ada \t\r\nbjörn\r\nada\r\n"u8.ToArray() },
    };

    [Theory]
    [MemberData(nameof(Saved))]
    public async Task Every_usual_form_gives_the_same_users(string form, byte[] content)
    {
        var listing = await ReadAsync(content);
        Assert.True(listing.Problem is null, $"{form}: {listing.Problem}");
        Assert.Equal(["ada", "björn"], listing.Users);
    }

    [Theory]
    [InlineData("ada\n\"björn\"\n", ":2: '\"björn\"' is not one user id")]
    [InlineData("ada,björn\n", ":1: 'ada,björn' is not one user id")]
    [InlineData("ada\nbob # leads the group\n", ":2:")]
    [InlineData("dan:x:1001:1001::/home/dan:/bin/sh\n", ":1:")]
    [InlineData("ada;Ada Lovelace\n", ":1:")]
    [InlineData("ada\tAda Lovelace\n", ":1:")]
    [InlineData("\n# nobody yet\n", "names no user")]
    public async Task What_is_no_list_of_ids_is_refused_with_its_line(string text, string problem) =>
        Assert.Contains(problem, (await ReadAsync(Encoding.UTF8.GetBytes(text))).Problem, StringComparison.Ordinal);

    [Theory]
    [InlineData("ada\nbj", "bj")]
    [InlineData("ada\nbj\n", null)]
    public async Task A_last_line_without_its_end_is_noted(string text, string? unended) =>
        Assert.Equal(unended, (await ReadAsync(Encoding.UTF8.GetBytes(text))).Unended);

    [Fact]
    public async Task Another_code_page_is_refused_with_its_line() =>
        Assert.Contains("line 2 is not UTF-8", (await ReadAsync(Encoding.Latin1.GetBytes("ada\nbjörn\n"))).Problem, StringComparison.Ordinal);

    private async Task<EnvironmentListing> ReadAsync(byte[] content)
    {
        var file = _directory.Path + "/users.txt";
        await File.WriteAllBytesAsync(file, content, TestContext.Current.CancellationToken);
        using var source = new UserListSource("staff", file, SourceFile.ReadText);
        return await source.ListAsync(TestContext.Current.CancellationToken);
    }
}
