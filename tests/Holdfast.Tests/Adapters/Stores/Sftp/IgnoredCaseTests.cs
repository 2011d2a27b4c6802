using System.Text;
using Holdfast.Adapters.Stores.Sftp;
using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Model;
using Holdfast.TestKit.Clouds.Sftp;
using Holdfast.TestKit.Trees;
using Holdfast.Tests.Adapters.Stores.S3;

namespace Holdfast.Tests.Adapters.Stores.Sftp;

/// <summary>A server that ignores case, as a Mac does.</summary>
public sealed class IgnoredCaseTests
{
    private static readonly string[] Files = [".HOLDFAST", "Docs/a", "README", "docs/A", "docs/a", "readme"];
    private readonly SftpFixture _mac = new();

    public IgnoredCaseTests()
    {
        _mac.Server.Disk.Comparer = StringComparer.OrdinalIgnoreCase;
        _mac.Server.Disk.Add("/mac", new SftpNode(SftpNode.Directory) { Mode = Modes.O700 });
    }

    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Names_that_differ_only_in_case_are_all_listed_and_read_without_a_listing()
    {
        await FillAsync();

        await using var listing = await OpenAsync();
        var listed = await listing
            .ListAsync(ListRequest.Everything, Cancellation)
            .Where(entry => entry.IsFile)
            .ToListAsync(Cancellation);

        Assert.Equal(Files, listed.Select(entry => entry.ToString()));
        foreach (var entry in listed)
        {
            await using var reading = await OpenAsync();
            Assert.Equal(entry.ToString(), await ReadAsync(reading, entry));
        }
    }

    [Fact]
    public async Task A_name_is_not_found_in_another_case_and_can_be_renamed_to_it()
    {
        await FillAsync();
        await using var store = await OpenAsync();
        await using var held = await store.TryLockAsync(Cancellation);
        Assert.Null(await store.StatAsync(TreePath.From("Readme"), Cancellation));

        await store.MoveAsync(
            (await store.StatAsync(TreePath.From("docs"), Cancellation))!,
            TreePath.From("DOCS"),
            Cancellation
        );

        Assert.Null(await store.StatAsync(TreePath.From("docs"), Cancellation));
        foreach (var name in (string[])["a", "A"])
            Assert.Equal(
                $"docs/{name}",
                await ReadAsync(store, (await store.StatAsync(TreePath.From($"DOCS/{name}"), Cancellation))!)
            );
    }

    [Fact]
    public async Task Two_encodings_of_an_accent_are_two_files_on_a_server_that_ignores_only_that()
    {
        // The server has a name as one character for each byte.
        static string Composed(string? name) =>
            name!.Replace("u\u00cc\u0088", "\u00c3\u00bc", StringComparison.Ordinal);
        _mac.Server.Disk.Comparer = Comparer<string>.Create(
            (one, other) => string.CompareOrdinal(Composed(one), Composed(other))
        );
        _mac.Server.Disk.Add("/nas", new SftpNode(SftpNode.Directory) { Mode = Modes.O700 });
        string[] names = ["Bu\u0308ro", "B\u00fcro"];
        await using var store = await _mac.OpenAsync(_mac.Options with { Path = "/nas" });
        await using var held = await store.TryLockAsync(Cancellation);

        await TreeBuilder.BuildAsync(store, $"{names[0]} = 1\n{names[1]} = 2", Cancellation);

        var listed = await store
            .ListAsync(ListRequest.Everything, Cancellation)
            .Where(entry => entry.IsFile)
            .ToListAsync(Cancellation);
        Assert.Equal(names, listed.Select(entry => entry.Path.Utf8));
        Assert.Equal(("1", "2"), (await ReadAsync(store, listed[0]), await ReadAsync(store, listed[1])));
    }

    private async Task FillAsync()
    {
        await using var store = await OpenAsync();
        await using var held = await store.TryLockAsync(Cancellation);
        await TreeBuilder.BuildAsync(store, string.Join('\n', Files.Select(name => $"{name} = {name}")), Cancellation);
    }

    private static async Task<string> ReadAsync(SftpStore store, Entry file) =>
        Encoding.UTF8.GetString(await S3Fixture.ReadAsync(await store.OpenReadAsync(file, Cancellation)));

    private ValueTask<SftpStore> OpenAsync() => _mac.OpenAsync(_mac.Options with { Path = "/mac" });
}
