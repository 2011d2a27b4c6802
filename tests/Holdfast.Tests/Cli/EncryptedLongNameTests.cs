using Holdfast.Contracts;

namespace Holdfast.Tests.Cli;

/// <summary>Names that do not fit on a disk when they are encrypted.</summary>
[Trait("row", "N15")]
public sealed class EncryptedLongNameTests : IDisposable
{
    private static readonly string Folder = new('d', 144);
    private static readonly string Name = new string('ё', 125) + ".pdf";
    private readonly BackupFixture _stage = new("");

    public void Dispose() => _stage.Dispose();

    [Fact]
    public async Task They_are_saved_renamed_and_restored_without_the_state()
    {
        await BeginAsync();
        _stage.Write($"data/{Folder}/{Name}", "second");
        await _stage.DayAsync();
        File.Move(_stage.Place("data", Folder, Name), _stage.Place("data", "x" + Name));
        await _stage.DayAsync();
        Directory.Delete(_stage.Place("state"), true);

        await _stage.RunAsync(
            ExitCode.Done,
            "restore",
            "--backup",
            "one",
            "--key",
            "key",
            "--at",
            "1",
            "--to",
            "./first"
        );
        await _stage.RunAsync(ExitCode.Done, "restore", "one:.", "--to", "./all");

        Assert.Equal([$"{Folder}/{Name}=first"], _stage.Tree("first"));
        Assert.Equal([$"x{Name}=second"], _stage.Tree("all"));
        Assert.Contains("nothing to do", await _stage.RunAsync(ExitCode.Done, "run"), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_run_writes_lost_or_damaged_files_of_names_again(bool isDeleted)
    {
        await BeginAsync();
        foreach (var file in Directory.GetFiles(_stage.Place("one/.holdfast/names")))
        {
            if (isDeleted)
                File.Delete(file);
            else
                File.WriteAllBytes(file, File.ReadAllBytes(file)[..^1]);
        }

        await _stage.DayAsync();

        // Now nothing else knows the names.
        _stage.LoseCatalogCopy();
        Directory.Delete(_stage.Place("one/.holdfast/catalog"), true);
        Directory.Delete(_stage.Place("state"), true);
        await _stage.RunAsync(null, "restore", "one:.", "--to", "./back");
        Assert.Equal([$"{Folder}/{Name}=first"], _stage.Tree("back"));
    }

    [Fact]
    public async Task A_copy_without_the_hidden_directory_restores_them_under_substitutes()
    {
        await BeginAsync();
        _stage.Write($"data/{Folder}/short", "second");
        await _stage.DayAsync();
        Directory.Delete(_stage.Place("one/.holdfast"), true);

        await _stage.RunAsync(ExitCode.Failed, "restore", "--backup", "one", "--key", "key", "--to", "./back");

        Assert.Collection(
            _stage.Tree("back"),
            file => Assert.Matches(@"^long-\w+ \(name lost\)/long-\w+ \(name lost\)=first$", file),
            file => Assert.Matches(@"^long-\w+ \(name lost\)/short=second$", file)
        );
    }

    [Fact]
    public async Task The_directory_of_a_backup_gets_no_substitute()
    {
        await BeginAsync();
        Directory.CreateDirectory(_stage.Place("disk"));
        Directory.Move(_stage.Place("one"), _stage.Place("disk/one"));

        var (code, _) = await _stage.TryAsync("restore", "--backup", "./disk", "--key", "key", "--to", "./back");

        Assert.NotEqual(ExitCode.Done, code);
        Assert.Empty(Directory.Exists(_stage.Place("back")) ? _stage.Tree("back") : []);
    }

    private async Task BeginAsync()
    {
        await _stage.RunAsync(ExitCode.Done, "key", "create", _stage.Place("key"));
        _stage.Configure("", $"encrypt: {{ key: \"file:{_stage.Place("key")}\" }}");
        _stage.Write($"data/{Folder}/{Name}", "first");
        await _stage.DayAsync();
    }
}
