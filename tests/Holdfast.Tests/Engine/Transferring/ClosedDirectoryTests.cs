using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Model;
using Holdfast.TestKit.Stores;

namespace Holdfast.Tests.Engine.Transferring;

/// <summary>A directory that cannot be made is one failure people hear of, not one for everything in it.</summary>
public sealed class ClosedDirectoryTests : IAsyncDisposable
{
    private readonly EngineFixture _lab = new();

    public ValueTask DisposeAsync() => _lab.DisposeAsync();

    [Theory]
    [InlineData(StoreCall.MakeDirectory, "hidden")]
    [InlineData(StoreCall.Stage, "hidden/a")]
    public async Task A_backup_fails_if_its_store_hides_a_new_name(StoreCall call, string name)
    {
        await _lab.BuildAsync(_lab.Source, "hidden/a = 1");
        var faults = new Faults().Fail(call, fault: StoreFault.NotFound, forEver: true, path: TreePath.From(name));
        var request = _lab.Request() with { Destination = new FaultyStore(_lab.Destination, faults), KeepsVersions = true };

        var run = await _lab.Engine.RunAsync(request, TestContext.Current.CancellationToken);

        Assert.Equal(RunState.Partial, run.State);
        Assert.Contains(await _lab.State.Findings.OpenAsync("mirror", 20, default), open => open.Finding.Severity == Severity.Error && open.Finding.Path == TreePath.From(name));
    }

    [Theory]
    [InlineData(false, RunState.Partial)]
    [InlineData(true, RunState.Succeeded)]
    public async Task A_file_whose_directory_goes_before_it_has_its_name_is_missed_unless_the_source_has_lost_it_too(bool isDeleted, RunState expected)
    {
        await using var lab = new EngineFixture(local: true);
        await lab.BuildAsync(lab.Source, "d/a = 1");
        var reading = new Faults();
        if (isDeleted) reading.WhileReading(TreePath.From("d/a"), () => Directory.Move(Path.Combine(lab.Source.Facts.Location, "d"), Path.Combine(lab.Root, "away")));
        var writing = new Faults().Fail(StoreCall.Publish, fault: StoreFault.NotFound, forEver: true, path: TreePath.From("d/a"));
        var request = lab.Request() with { Source = new FaultyStore(lab.Source, reading), Destination = new FaultyStore(lab.Destination, writing) };

        var run = await lab.Engine.RunAsync(request, TestContext.Current.CancellationToken);

        Assert.NotEqual(0, writing.Count(StoreCall.Publish));
        Assert.Equal(expected, run.State);
    }

    [Fact]
    public async Task What_lies_in_a_directory_that_cannot_be_made_is_neither_read_nor_told_of_one_by_one()
    {
        await _lab.BuildAsync(_lab.Source, """
            closed/a = 1
            closed/below/b = 2
            closed/below/c = 3
            open/d = 4
            """);
        // Reading any of them would end the run.
        var reading = new Faults();
        foreach (var name in new[] { "closed/a", "closed/below/b", "closed/below/c" }) reading.Fail(StoreCall.OpenRead, fault: StoreFault.Unavailable, forEver: true, path: TreePath.From(name));
        var faults = new Faults().Fail(StoreCall.MakeDirectory, fault: StoreFault.Denied, forEver: true, path: TreePath.From("closed"));
        for (var number = 1; number <= 2; number++)
        {
            var request = _lab.Request() with { Source = new FaultyStore(_lab.Source, reading), Destination = new FaultyStore(_lab.Destination, faults) };
            var run = await _lab.Engine.RunAsync(request, TestContext.Current.CancellationToken);
            Assert.Equal(RunState.Partial, run.State);
            var finding = Assert.Single(await _lab.State.Findings.OpenAsync("mirror", 20, default), open => open.Finding.Severity == Severity.Error).Finding;
            Assert.Equal(TreePath.From("closed"), finding.Path);
        }
        Assert.NotNull(await _lab.Destination.StatAsync(TreePath.From("open/d"), default));

        faults.Heal();
        reading.Heal();
        await _lab.RunAsync();
        Assert.Equal(await _lab.SnapshotAsync(_lab.Source), await _lab.SnapshotAsync(_lab.Destination));
    }
}
