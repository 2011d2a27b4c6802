using Holdfast.Contracts;

namespace Holdfast.Tests.Cli;

public sealed class RunWordsTests : IDisposable
{
    private readonly BackupFixture _stage = new("");

    public void Dispose() => _stage.Dispose();

    [Fact]
    public async Task Deleted_files_are_counted_alike_in_all_views_and_their_directories_are_not()
    {
        foreach (var name in new[] { "a/1", "a/2", "a/sub/3", "b/4", "b/5", "6" })
            _stage.Write($"data/{name}", name);
        await _stage.DayAsync();
        Directory.Delete(_stage.Place("data", "a"), recursive: true);
        File.Delete(_stage.Place("data", "b", "4"));

        foreach (var command in new[] { "plan backup", "run backup", "history", "jobs" })
        {
            var output = await _stage.RunAsync(ExitCode.Done, command.Split(' '));
            Assert.Contains("4 gone from the source (copies kept)", output, StringComparison.Ordinal);
            Assert.DoesNotMatch("correct|skipped|identical", output);
        }
    }
}
