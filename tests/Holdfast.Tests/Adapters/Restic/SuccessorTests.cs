using Holdfast.Contracts;
using Holdfast.Tests.Cli;

namespace Holdfast.Tests.Adapters.Restic;

/// <summary>restic and then a job saved two directories of a machine that is gone. This one has another name.</summary>
public sealed class SuccessorTests : IDisposable
{
    private const string Rules = "keep: { daily: 7, monthly: 12 }";
    private static readonly string[] Backup = ["--backup", "./one", "--password-file", "password"];
    private static readonly string[] Command =
    [
        "backup",
        "srv/share",
        "srv/home",
        "./one",
        "--password-file",
        "password",
    ];
    private readonly RepositoryFixture _repository = new();

    private BackupFixture Stage => _repository.Stage;

    public void Dispose() => _repository.Dispose();

    [Fact]
    public async Task The_directory_above_the_sources_returns_from_the_snapshots_of_the_job()
    {
        await LoseMachineAsync();

        await _repository.RunAsync(["restore", Stage.Place("srv"), .. Backup, "--to", "./back"]);
        await _repository.RunAsync(["restore", Stage.Place("srv") + "/.", .. Backup, "--to", "./content"]);
        Directory.Delete(Stage.Place("srv"), recursive: true);
        await _repository.RunAsync(["restore", Stage.Place("srv"), .. Backup, "--in-place"]);

        foreach (var top in new[] { "back/srv", "content", "srv" })
        {
            Assert.Equal(["ledger=third"], Stage.Tree($"{top}/share"));
            Assert.Equal(["notes=home"], Stage.Tree($"{top}/home"));
        }
    }

    [Fact]
    public async Task What_only_restic_has_of_that_directory_is_named()
    {
        await LoseMachineAsync("srv/other");

        var told = await Stage.RunAsync(ExitCode.Failed, ["restore", Stage.Place("srv"), .. Backup, "--to", "./back"]);

        Assert.Matches(@"has further parts of \S+/srv; to restore that snapshot, add: --at 20250101", told);
        Assert.Equal(["ledger=third"], Stage.Tree("back/srv/share"));
    }

    [Fact]
    public async Task A_path_of_the_job_at_a_time_of_restic_is_answered_with_its_absolute_one()
    {
        await LoseMachineAsync();
        string[] earlier = [.. Backup, "--at", "2025-01-02", "--to", "./back"];

        var told = await Stage.RunAsync(ExitCode.Usage, ["restore", "share", .. earlier]);
        await _repository.RunAsync(["restore", Stage.Place("srv/share"), .. earlier]);

        Assert.Contains($"its path is {Stage.Place("srv/share")}", told, StringComparison.Ordinal);
        Assert.Equal(["contract=first"], Stage.Tree("back/share"));
    }

    [Fact]
    public async Task Folders_with_the_files_of_that_machine_continue_its_history_and_rules()
    {
        await LoseMachineAsync();

        var told = await Stage.RunAsync(ExitCode.Usage, Command);
        Assert.Equal("timezone: UTC\n", File.ReadAllText(Stage.Place("holdfast.yaml")));
        await _repository.RunAsync([.. Command, "--host", "old"]);
        await _repository.RunAsync([.. Command, "--host", "old"]);
        await _repository.RunAsync("restore", Stage.Place("srv/share/contract"));

        Assert.Contains("If this machine replaces it, add: --host old", told, StringComparison.Ordinal);
        Assert.Contains(Rules, Stage.Read("holdfast.yaml"), StringComparison.Ordinal);
        Assert.Matches(@"exclude-if-present: \[""?\.nobackup", Stage.Read("holdfast.yaml"));
        Assert.Equal(["contract=second", "ledger=third"], Stage.Tree("srv/share"));
    }

    [Fact]
    public async Task Folders_with_other_files_begin_a_history_of_their_own()
    {
        await LoseMachineAsync();
        Stage.Write("srv/share/ledger", "of a further machine");
        Stage.Write("srv/home/notes", "of a further machine");

        var told = await _repository.RunAsync(Command);

        Assert.Contains(
            "on old, whose filters and other settings this job does not take over",
            told,
            StringComparison.Ordinal
        );
        Assert.All(["snapshot-host", Rules, "exclude-if-present"], setting =>
            Assert.DoesNotContain(setting, Stage.Read("holdfast.yaml"), StringComparison.Ordinal)
        );
    }

    [Fact]
    public async Task A_history_that_is_continued_after_the_first_run_goes_before_that_of_restic()
    {
        await LoseMachineAsync();
        Configure("new", Rules);
        await Stage.DayAsync();
        Configure("old", Rules);
        await _repository.RunAsync("stores", "take-over", "one");
        Stage.Write("srv/share/ledger", "fourth");
        await Stage.DayAsync();

        await _repository.RunAsync("restore", Stage.Place("srv/share/contract"));

        Assert.Equal(["contract=second", "ledger=fourth"], Stage.Tree("srv/share"));
    }

    [Fact]
    public async Task Rules_that_keep_less_are_named_although_the_history_was_read_as_that_of_another_machine()
    {
        await LoseMachineAsync();
        Configure("new", "keep: { last: 1 }");
        await _repository.RunAsync("snapshots", "one");
        Configure("old", "keep: { last: 1 }");
        await _repository.RunAsync("stores", "take-over", "one");

        Assert.Contains("keep-reduced", await _repository.RunAsync("run"), StringComparison.Ordinal);
    }

    private async Task LoseMachineAsync(params string[] onlyOfRestic)
    {
        Stage.Write("srv/share/contract", "first");
        Stage.Write("srv/home/notes", "home");
        Stage.Write("srv/other/file", "other");
        _repository.Create();
        var paths = onlyOfRestic.Concat(["srv/share", "srv/home"]).Select(_repository.Place);
        await _repository.ResticAsync(["backup", "--host", "old", "--time", "2025-01-01 00:00:00", .. paths]);
        Configure("old", Rules);
        Stage.Write("srv/share/contract", "second");
        await Stage.DayAsync();
        File.Delete(Stage.Place("srv/share/contract"));
        Stage.Write("srv/share/ledger", "third");
        await Stage.DayAsync();
        _repository.LoseState();
        Stage.Write("holdfast.yaml", "timezone: UTC\n");
    }

    private void Configure(string host, string rules) =>
        Stage.Write(
            "holdfast.yaml",
            $$"""
            stores:
              share: { kind: local, path: srv/share, exclude-if-present: [.nobackup] }
              home: { kind: local, path: srv/home }
              one: { kind: local, path: one, format: restic, password: "file:password", snapshot-host: {{host}} }
            jobs:
              backup: { kind: backup, from: [share, home], to: one, {{rules}} }
            """
        );
}
