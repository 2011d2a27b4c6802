using Holdfast.Contracts;
using Holdfast.Daemon.Configuration;
using Holdfast.Daemon.Restoring;
using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Model;

namespace Holdfast.Tests.Daemon.Restoring;

public sealed class ExplainerTests : IAsyncDisposable
{
    private readonly DaemonFixture _lab = new();
    private readonly LabConfig _config;

    public ExplainerTests() => _config = new LabConfig(_lab);

    public ValueTask DisposeAsync() => _lab.DisposeAsync();

    private Task<Explanation> ExplainAsync(string path, string store = "lab") =>
        new Explainer(_config.Config, _lab.State, _config.Open, _config.Requests, _lab.Time).ExplainAsync(new StorePath(store, TreePath.From(path)), DaemonFixture.None);

    private static string All(Explanation explanation) => string.Join('\n', explanation.Decisions.Select(row => $"{row.By}: {row.Decision} [{row.Origin}]"));

    [Fact]
    [Trait("row", "N4")]
    public async Task The_filter_that_keeps_a_name_out_is_named_with_its_place()
    {
        _config.Change(job => job with { Filters = new FilterSet([FilterRule.Parse("+ *.txt", "holdfast.yaml:9"), FilterRule.Parse("- tmp/", "holdfast.yaml:10")]) });
        await _lab.WriteAsync(_lab.Source, "tmp/deep/f.txt", "x");
        var rows = (await ExplainAsync("tmp/deep/f.txt")).Decisions;
        var row = Assert.Single(rows);
        Assert.Equal(("filter", "holdfast.yaml:10", "mirror"), (row.By, row.Origin, row.Job));
        Assert.Contains("excluded", row.Decision, StringComparison.Ordinal);
        Assert.Contains("'- tmp/'", row.Decision, StringComparison.Ordinal);
    }

    [Fact]
    [Trait("row", "N4")]
    public async Task Jobs_of_a_store_that_contains_the_named_one_are_explained_too()
    {
        _config.Config = _config.Config with
        {
            Stores = [.. _config.Config.Stores, new StoreConfig { Name = "users", Kind = "memory", Path = "/srv/lab/shared/users" }],
            Jobs = [new JobConfig { Name = "rights", Kind = JobKind.Permissions, Store = "lab", FileMode = ModeRule.Parse("600") }],
        };
        await _lab.WriteAsync(_lab.Source, "users/ada/a", "x");
        var paths = new StorePaths(_config.Config, new Configuration.FakePaths());
        var where = paths.Find("/srv/lab/shared/users/ada/a", null, null);
        Assert.Equal(("users", "ada/a"), (where.Store, where.Path.ToString()));
        Assert.Equal(new StorePath("lab", TreePath.From("users/ada/a")), Assert.Single(paths.InOuterStores(where)));
        _config.Open = (name, writable, cancellation) => _lab.OpenAsync(name == "users" ? "lab" : name, writable, cancellation);
        var explanation = await new Explainer(_config.Config, _lab.State, _config.Open, _config.Requests, _lab.Time) { InOuterStores = paths.InOuterStores }.ExplainAsync(where, DaemonFixture.None);
        Assert.Contains("rule: the next run would set mode in lab", All(explanation), StringComparison.Ordinal);
    }

    [Theory]
    [Trait("row", "N4")]
    [InlineData("users/a", "the first matching entry of 'rules' is 'users': owner 1000:100, files u+rw [holdfast.yaml:7]")]
    [InlineData("a", "no entry of 'rules' matches")]
    public async Task The_rule_for_a_part_of_the_store_is_named_with_its_place(string path, string told)
    {
        _config.Change(job => job with { Kind = JobKind.Permissions, From = null, To = [], Store = "lab", Rules = [new PermissionRuleConfig(PathPattern.Parse("users"), new OwnerSpec("1000", "100"), null, ModeRule.Parse("u+rw"), new Origin(OriginKind.File, "holdfast.yaml", 7, 9))] });
        await _lab.WriteAsync(_lab.Source, path, "x");
        Assert.Contains(told, All(await ExplainAsync(path)), StringComparison.Ordinal);
    }

    [Fact]
    [Trait("row", "N4")]
    public async Task What_the_next_run_would_do_is_told_by_the_planner_itself()
    {
        await _lab.WriteAsync(_lab.Source, "f", "first");
        Assert.Contains("the next run would copy it to legacy (new in the source)", All(await ExplainAsync("f")), StringComparison.Ordinal);
        await _lab.MirrorAsync();
        Assert.Contains("the next run would not change it", All(await ExplainAsync("f")), StringComparison.Ordinal);
        await _lab.WriteAsync(_lab.Source, "f", "second one");
        Assert.Contains("replace the file in legacy", All(await ExplainAsync("f")), StringComparison.Ordinal);
        await _lab.RemoveAsync(_lab.Source, "f");
        Assert.Contains("keep it in legacy", All(await ExplainAsync("f")), StringComparison.Ordinal);
        Assert.Equal("first", await _lab.ReadAsync(_lab.Destination, "f"));
    }

    [Fact]
    [Trait("row", "N4")]
    public async Task Copies_are_told_with_hash_and_trash()
    {
        await _lab.WriteAsync(_lab.Source, "f", "first");
        var first = await _lab.MirrorAsync();
        await _lab.WriteAsync(_lab.Source, "f", "second one");
        var run = await _lab.MirrorAsync();
        var copies = (await ExplainAsync("f", "legacy")).Copies;
        Assert.Equal(["lab present", "legacy present", "legacy trash"], copies.Select(copy => $"{copy.Store} {copy.State}").Order(StringComparer.Ordinal));
        var hash = Convert.ToHexStringLower(System.Security.Cryptography.SHA256.HashData("second one"u8));
        Assert.All(copies.Where(copy => copy.State == "present"), copy => Assert.Equal((hash, 10L), (copy.Hash, copy.Bytes)));
        Assert.Contains($"run {run.Id} (mirror); restore it with: holdfast restore legacy:f --at {first.Id} --to ./restored-{first.Id}", copies.Single(copy => copy.State == "trash").Message, StringComparison.Ordinal);
    }

    [Fact]
    [Trait("row", "N4")]
    public async Task A_conflict_is_told_as_what_keeps_the_name_as_it_is()
    {
        await _lab.WriteAsync(_lab.Source, "f", "first");
        await _lab.WriteAsync(_lab.Destination, "f", "theirs, longer");
        await _lab.MirrorAsync();
        var text = All(await ExplainAsync("f"));
        Assert.Contains("rule: skipped: a different file already exists", text, StringComparison.Ordinal);
        Assert.Contains("finding: ", text, StringComparison.Ordinal);
        Assert.Contains("never synced between", text, StringComparison.Ordinal);
    }

    [Fact]
    [Trait("row", "N4")]
    public async Task A_limit_of_size_and_a_refusing_guard_are_named()
    {
        _config.Change(job => job with { MaxSize = 3 });
        await _lab.WriteAsync(_lab.Source, "f", "too large");
        Assert.Contains("excluded: its size of 9 B is more than max-size (3 B)", All(await ExplainAsync("f")), StringComparison.Ordinal);

        await _lab.State.Runs.BeginAsync(new RunRecord { Id = "r9", Job = "mirror", Kind = "mirror", Source = "lab", Destination = "legacy", Started = _lab.Time.GetUtcNow(), State = RunState.Refused, Message = "max-delete: too many" }, DaemonFixture.None);
        Assert.Contains("guard: the last run needs approval: max-delete: too many; run it anyway with: holdfast approve r9", All(await ExplainAsync("f")), StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_state_that_cannot_be_written_is_enough_also_before_the_first_run()
    {
        await _lab.WriteAsync(_lab.Source, "f", "x");
        await using var reading = Holdfast.State.SqliteStateDb.OpenForReading(_lab.StateDirectory);
        var explanation = await new Explainer(_config.Config, reading, _config.Open, _config.Requests, _lab.Time).ExplainAsync(new StorePath("lab", TreePath.From("f")), DaemonFixture.None);
        Assert.Contains("copy it to legacy", All(explanation), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Jobs_that_cannot_be_planned_decide_nothing()
    {
        await _lab.WriteAsync(_lab.Source, "f", "x");
        var drill = new JobConfig { Name = "drill", Kind = JobKind.RestoreDrill, Store = "legacy" };
        var archives = new JobConfig { Name = "archives", Kind = JobKind.SelfBackup, To = ["legacy"] };
        _config.Config = _config.Config with { Jobs = [.. _config.Config.Jobs, drill, archives] };
        Assert.All((await ExplainAsync("f", "legacy")).Decisions, row => Assert.Equal("mirror", row.Job));
    }

    [Fact]
    public async Task A_store_that_is_away_leaves_an_answer_and_an_unknown_copy()
    {
        _config.Open = LabConfig.Broken(_lab.OpenAsync, "legacy", StoreFault.Unavailable);
        await _lab.WriteAsync(_lab.Source, "f", "x");
        var explanation = await ExplainAsync("f");
        Assert.Contains("not available", explanation.Decisions.Single().Decision, StringComparison.Ordinal);
        Assert.Equal(["lab present", "legacy unknown"], explanation.Copies.Select(copy => $"{copy.Store} {copy.State}"));
    }

    [Theory]
    [InlineData("/srv/lab/shared/a/b", null, "lab", "a/b")]
    [InlineData("/srv/lab/shared", null, "lab", ".")]
    [InlineData("/opt/lab/shared/x", null, "legacy", "x")]
    [InlineData("legacy:a/b", null, "legacy", "a/b")]
    [InlineData("a/b", "mirror", "lab", "a/b")]
    [InlineData("legacy:./a//b/.", null, "legacy", "a/b")]
    public void Paths_are_found_in_their_stores(string text, string? job, string store, string path)
    {
        var found = new StorePaths(_config.Config, _config.Health().Paths).Find(text, null, job);
        Assert.Equal((store, path), (found.Store, found.Path.ToString()));
    }

    [Theory]
    [InlineData("b", "/srv/lab/shared/a", "lab", "a/b")]
    [InlineData("../lab/shared/a", "/opt/lab", "legacy", "a")]
    [InlineData("./legacy:a", "/srv/lab/shared", "lab", "legacy:a")]
    [InlineData("legacy:a", "/srv/lab/shared", "legacy", "a")]
    public void Relative_paths_begin_where_the_command_was_given(string text, string directory, string store, string path)
    {
        var found = new StorePaths(_config.Config, _config.Health().Paths).Find(text, directory, null);
        Assert.Equal((store, path), (found.Store, found.Path.ToString()));
    }

    [Fact]
    public void A_name_that_is_not_utf8_is_found_by_its_bytes_from_the_root_of_a_store_too()
    {
        byte[] name = [0x63, 0xe9];
        var paths = new StorePaths(_config.Config, _config.Health().Paths);
        Assert.Equal(new StorePath("lab", TreePath.FromBytes(name)), paths.Find("/srv/lab/shared/" + ByteText.Of(name), null, null));
        Assert.Equal(new StorePath("legacy", TreePath.FromBytes(name)), paths.Find(ByteText.Of(name), "legacy"));
        Assert.StartsWith("/etc/c\\xe9 is not inside a configured store", Assert.Throws<JobException>(() => paths.Find("/etc/" + ByteText.Of(name), null, null)).Message, StringComparison.Ordinal);
        Assert.Throws<JobException>(() => paths.Find("a", "nowhere"));
    }

    [Theory]
    [InlineData("/srv/lab/shared2/a")]
    [InlineData("a/b")]
    [InlineData("lab:../x")]
    public void Paths_outside_of_every_store_are_refused(string text) =>
        Assert.Throws<JobException>(() => new StorePaths(_config.Config, _config.Health().Paths).Find(text, null, null));
}
