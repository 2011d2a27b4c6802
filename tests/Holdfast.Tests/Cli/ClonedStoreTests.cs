using Holdfast.Contracts;
using Holdfast.Tests.Adapters.Restic;

namespace Holdfast.Tests.Cli;

/// <summary>A destination is copied with another program, and the copy is added to its job.</summary>
[Trait("row", "L13")]
[Trait("lane", "slow")]
public sealed class ClonedStoreTests : IDisposable
{
    private readonly RepositoryFixture _repository = new();

    public static MatrixTheoryData<string, string> Jobs =>
        new(["", ", format: restic, password: \"file:password\""], ["one, clone", "clone, one"]);

    private BackupFixture Stage => _repository.Stage;

    public void Dispose() => _repository.Dispose();

    [Theory]
    [MemberData(nameof(Jobs))]
    public async Task The_copy_is_refused_and_the_original_goes_on(string format, string stores)
    {
        await SaveAndCloneAsync(format, stores);

        foreach (var text in new[] { "second", "the third" })
        {
            Stage.Write("data/file", text);
            var (code, told) = await Stage.TryAsync("run");
            Assert.NotEqual(ExitCode.Done, code);
            Assert.Matches("it is the store one or a copy of it.*give it an empty place", told);
        }

        Assert.Equal(["file=the third"], await _repository.RestoreAsync("--at", "3"));
        Assert.Equal(["file=second"], await _repository.RestoreAsync("--at", "2"));
    }

    [Fact]
    public async Task Without_its_records_a_copy_of_plain_files_is_a_store_of_its_own()
    {
        await SaveAndCloneAsync("", "one, clone");
        Assert.NotEqual(ExitCode.Done, (await Stage.TryAsync("run")).Code);
        Directory.Delete(Stage.Place("clone/.holdfast"), recursive: true);
        await _repository.RunAsync("run");
        Stage.Write("data/file", "second");

        await _repository.RunAsync("run");

        Assert.Equal(["file=second"], Stage.Tree("clone"));
        await _repository.RunAsync("verify", "--read");
    }

    private async Task SaveAndCloneAsync(string format, string stores)
    {
        Stage.Write("data/file", "first");
        Configure(format, "one");
        await _repository.RunAsync("run");
        using var copy = System.Diagnostics.Process.Start("cp", ["-a", Stage.Place("one"), Stage.Place("clone")]);
        await copy.WaitForExitAsync(TestContext.Current.CancellationToken);
        Configure(format, stores);
    }

    private void Configure(string format, string stores) =>
        Stage.Write(
            "holdfast.yaml",
            $$"""
            stores:
              data: { kind: local, path: data }
              {{string.Join(
                "\n  ",
                stores.Split(", ").Select(name => $"{name}: {{ kind: local, path: {name}{format} }}")
            )}}
            jobs:
              backup: { kind: backup, from: data, to: [{{stores}}], retries: 1, keep: { days: 30 } }
            """
        );
}
