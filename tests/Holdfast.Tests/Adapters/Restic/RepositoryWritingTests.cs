using Holdfast.Adapters.Encryption;
using Holdfast.Adapters.Restic;
using Holdfast.Contracts;
using Holdfast.Daemon.Configuration;

namespace Holdfast.Tests.Adapters.Restic;

public sealed class RepositoryWritingTests
{
    [Theory]
    [InlineData(0.0, 24)]
    [InlineData(1.0, 24)]
    [InlineData(4.0, 8)]
    [InlineData(60.0, 4)]
    public void Packs_follow_the_speed_of_the_connection(double seconds, int mebibytes) =>
        Assert.Equal(mebibytes << 20, BlobWriter.SizeAfter(4 << 20, TimeSpan.FromSeconds(seconds)));

    [Fact]
    public async Task Only_the_run_that_creates_a_repository_says_so()
    {
        const string Note = "a new repository was created at";
        using var lab = new RepositoryFixture();
        lab.WriteNoise("file", 100);

        Assert.Contains(Note, await lab.RunAsync("run", "backup"), StringComparison.Ordinal);
        lab.LoseState();
        Assert.DoesNotContain(Note, await lab.RunAsync("run", "backup"), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("data", "/backup")]
    [InlineData("[data]", "/data/backup")]
    public async Task A_repository_can_be_in_its_source_if_it_is_excluded(string from, string excluded)
    {
        using var lab = new RepositoryFixture();
        lab.Stage.Write("data/file", "content");
        Directory.CreateDirectory(lab.Place("data/backup"));
        Configure("/other");
        Assert.Contains(
            $"or exclude {excluded}",
            await lab.Stage.RunAsync(ExitCode.Usage, "run"),
            StringComparison.Ordinal
        );
        Configure(excluded);

        await lab.RunAsync("run");
        await lab.RunAsync("restore", "data:.", "--at", "last", "--exact");

        Assert.EndsWith("file=content", Assert.Single(await lab.RestoreAsync()), StringComparison.Ordinal);

        void Configure(string pattern) =>
            lab.Stage.Write(
                "holdfast.yaml",
                $$"""
                stores:
                  data: { kind: local, path: data }
                  one: { kind: local, path: data/backup, format: restic, password: "file:password" }
                jobs:
                  backup: { kind: backup, from: {{from}}, to: one, exclude: [{{pattern}}] }
                """
            );
    }

    [Fact]
    public async Task A_recovery_sheet_is_a_password_that_restic_takes_as_the_sheet_says()
    {
        using var lab = new RepositoryFixture();
        var sheet = StoreProtection.SheetOf(
            EncryptionKey.Create(new Random(1).NextBytes),
            [("kind", "local"), ("format", "restic")],
            "./one"
        );
        lab.Stage.Write("password", sheet);
        lab.Stage.Write("data/file", "content");
        await lab.RunAsync("run", "backup");

        await lab.RunAsync("restore", "--backup", "./one", "--password-file", "password", "--to", "./first");
        await lab.RunAsync("restore", "--backup", "./one", "--key", "password", "--to", "./second");
        lab.Stage.Write(
            "typed",
            string.Concat(
                sheet.Trim().Split('\n')[^4..].Select(line => line[1..].Replace(" ", "", StringComparison.Ordinal))
            )
        );

        Assert.Equal(["file=content"], lab.Stage.Tree("first"));
        Assert.Equal(["file=content"], lab.Stage.Tree("second"));
        Assert.Equal(
            "content",
            await lab.ResticAsync("--password-file", lab.Place("typed"), "dump", "latest", lab.Place("data/file"))
        );
    }

    [Fact]
    public async Task The_test_of_a_repository_writes_to_it_and_leaves_nothing()
    {
        using var lab = new RepositoryFixture();
        Assert.Contains("may write", await lab.RunAsync("stores", "test", "one"), StringComparison.Ordinal);
        Assert.Empty(Directory.GetFileSystemEntries(lab.Place("one")));
        lab.WriteNoise("file", 100);
        await lab.RunAsync("run", "backup");

        Assert.Contains("may write", await lab.RunAsync("stores", "test", "one"), StringComparison.Ordinal);
        Assert.Empty(lab.Files("locks"));

        Directory.Delete(lab.Place("one/locks"));
        File.WriteAllText(lab.Place("one/locks"), "in the way");
        Assert.Matches("error +write", await lab.Stage.RunAsync(ExitCode.Usage, "stores", "test", "one"));
    }
}
