using Holdfast.Contracts;

namespace Holdfast.Tests.Cli;

/// <summary>Two orphans jobs copy directories of the same name to one store.</summary>
[Trait("row", "L13")]
public sealed class SharedAtticTests : IDisposable
{
    private const string Rules =
        "kind: orphans, alive: [staff], to: attic, auto-clean: on, idle: 1d, grace: 1d, notify-before: 1d";

    // Files are created by the real clock: long ago.
    private readonly BackupFixture _stage = new("", DateTimeOffset.UtcNow.AddDays(5));

    public void Dispose() => _stage.Dispose();

    [Fact]
    public async Task Each_gets_its_own_back_although_they_ran_in_the_same_second()
    {
        string[] stores = ["one", "two"];
        _stage.Write("users", "ada\nbob\n");
        foreach (var store in stores)
        {
            foreach (var user in new[] { "ada", "bob", "left" })
                WriteOld($"{store}/{user}/notes", store);
        }
        _stage.Write(
            "holdfast.yaml",
            $$"""
            stores: { one: { kind: local, path: one }, two: { kind: local, path: two }, attic: { kind: local, path: data } }
            environments: { staff: { kind: file, path: users } }
            jobs: { first: { store: one, {{Rules}} }, second: { store: two, {{Rules}} } }
            """
        );
        for (var day = 0; day < 3; day++)
        {
            await _stage.RunAsync(ExitCode.Done, "run", "first", "second");
            _stage.Time.Advance(TimeSpan.FromDays(1));
        }

        foreach (var store in stores)
        {
            Assert.False(Directory.Exists(_stage.Place($"{store}/left")));
            // Without the records and the trash of the store, the copy has to be found by its name.
            Directory.Delete(_stage.Place($"{store}/.holdfast"), recursive: true);
            await _stage.RunAsync(ExitCode.Done, "restore", $"{store}:left", "--to", $"./back-{store}");
            Assert.Equal([$"left/notes={store}"], _stage.Tree($"back-{store}"));
        }
    }

    private void WriteOld(string path, string content)
    {
        _stage.Write(path, content);
        File.SetLastWriteTimeUtc(_stage.Place(path), DateTime.UtcNow);
    }
}
