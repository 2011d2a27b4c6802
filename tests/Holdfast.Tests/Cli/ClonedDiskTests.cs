using System.Diagnostics;
using Holdfast.Contracts;

namespace Holdfast.Tests.Cli;

/// <summary>A backup disk was copied to a second one, marker and all, and both are used in turn.</summary>
[Trait("row", "C4")]
public sealed class ClonedDiskTests : IDisposable
{
    private readonly BackupFixture _stage = new("keep: { days: 30 }", DateTimeOffset.UtcNow.AddDays(100));

    public void Dispose() => _stage.Dispose();

    [Theory]
    [InlineData("backup")]
    [InlineData("mirror")]
    public async Task Each_copy_of_a_disk_gets_what_it_has_missed(string kind)
    {
        var file = _stage.Place("holdfast.yaml");
        if (kind == "mirror") File.WriteAllText(file, File.ReadAllText(file).Replace("kind: backup", "kind: mirror", StringComparison.Ordinal).Replace("keep: { days: 30 }", "extraneous: delete", StringComparison.Ordinal));
        _stage.Write("data/f.txt", "first");
        _stage.Write("data/same.txt", "same");
        await _stage.DayAsync();
        using (var copying = Process.Start("cp", ["-a", _stage.Place("one"), _stage.Place("other")])) await copying.WaitForExitAsync(TestContext.Current.CancellationToken);

        foreach (var text in new[] { "second one", "third, longer", "fourth, longest of all", "fifth" })
        {
            _stage.Write("data/f.txt", text);
            await _stage.DayAsync();
            Assert.Equal(_stage.Tree("data"), _stage.Tree("one"));
            Exchange();
        }

        await _stage.DayAsync();
        await _stage.RunAsync(ExitCode.Done, "verify");
    }

    [Fact]
    public async Task An_archive_that_was_set_back_reports_the_files_that_it_has_lost()
    {
        File.WriteAllText(_stage.Place("holdfast.yaml"), """
            stores: { data: { kind: local, path: data }, one: { kind: local, path: one } }
            jobs: { backup: { kind: archive, from: data, to: one, min-age: 1d, max-delete: none } }
            """);
        await ArchiveAsync("first");
        using (var copying = Process.Start("cp", ["-a", _stage.Place("one"), _stage.Place("other")])) await copying.WaitForExitAsync(TestContext.Current.CancellationToken);
        await ArchiveAsync("d/second");
        Exchange();

        await _stage.RunAsync(ExitCode.Failed, "run");
        Assert.Contains("is as run", await _stage.RunAsync(null, "findings"), StringComparison.Ordinal);
        await _stage.RunAsync(null, "run");

        Assert.Contains("d/second", await _stage.RunAsync(null, "findings"), StringComparison.Ordinal);
        await _stage.RunAsync(ExitCode.Failed, "restore", "one:.", "--to", "./back");
        Assert.Equal(["first=first"], _stage.Tree("back"));

        async Task ArchiveAsync(string name)
        {
            _stage.Write($"data/{name}", name);
            File.SetLastWriteTimeUtc(_stage.Place("data", name), _stage.Time.GetUtcNow().UtcDateTime.AddDays(-2));
            await _stage.DayAsync();
            Assert.Empty(_stage.Tree("data"));
        }
    }

    private void Exchange()
    {
        Directory.Move(_stage.Place("one"), _stage.Place("drawer"));
        Directory.Move(_stage.Place("other"), _stage.Place("one"));
        Directory.Move(_stage.Place("drawer"), _stage.Place("other"));
    }
}
