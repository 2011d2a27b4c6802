using System.Diagnostics;
using Holdfast.Contracts;
using Holdfast.Daemon.Api.Accounts;
using Holdfast.Daemon.Cluster.Identity;
using Holdfast.TestKit;

namespace Holdfast.Tests.Cli;

/// <summary>
/// Each file that Holdfast stores is damaged in turn. Restores return the right data, or fail and name the file; a check
/// and a run then rebuild what can be rebuilt. The test finds the files by itself, so new kinds are covered too.
/// </summary>
[Trait("lane", "slow")]
[Trait("row", "N7")]
public sealed class StoredFileDamageTests : IDisposable
{
    private const string Keep = "keep: { last: 5, days: 10, deleted: 30d }";
    private const string Encrypted = "encrypt: { key: \"file:key\", names: off }";
    private const string FirstDay = "2026-11-01T18:00:00Z";
    private static readonly string[] Places = ["one", "two", "state"];
    private readonly BackupFixture _stage = new(Keep);
    private readonly List<string> _faults = [];
    private string[] _first = [];

    public void Dispose() => _stage.Dispose();

    public static TheoryData<string, string> Damages =>
        Lanes.IsLong
            ? [("changed", ""), ("emptied", Encrypted), ("cut", ""), ("zeroed", "")]
            : [("changed", ""), ("emptied", Encrypted)];

    [Theory]
    [MemberData(nameof(Damages))]
    public async Task Damage_gives_right_data_or_names_the_file_and_is_repaired(string damage, string store)
    {
        await _stage.RunAsync(ExitCode.Done, "key", "create", _stage.Place("key"));
        _stage.Configure(Keep, store);
        await PrepareAsync();
        // The second destination is the same as the first, and stays intact.
        var files = new[] { "one", "state" }
            .SelectMany(place => Directory.GetFiles(_stage.Place(place), "*", SearchOption.AllDirectories))
            .Where(file => new FileInfo(file).Length > 0 && Path.GetFileName(file) != "reserve")
            .ToList();
        Assert.Contains(files, file => file.EndsWith(store == "" ? ".changes" : ".gz", StringComparison.Ordinal));
        foreach (var place in Places)
            Copy(place, $"{place}.intact");

        foreach (var file in files)
        {
            Damage(file, damage);
            await TryAsync(file);
            foreach (var place in Places)
                Copy($"{place}.intact", place);
        }

        Assert.True(_faults.Count == 0, string.Join("\n\n", _faults));
    }

    [Fact]
    public void An_emptied_file_of_the_identity_of_a_node_is_named()
    {
        var state = Directory.CreateDirectory(_stage.Place("state")).FullName;
        ClusterIdentity.Create(state, "hub");
        var files = Directory.GetFiles(state, "*", SearchOption.AllDirectories);
        Assert.NotEmpty(files);
        foreach (var file in files)
        {
            var intact = File.ReadAllBytes(file);
            Damage(file, "emptied");
            var error = Assert.Throws<IOException>(() => ClusterIdentity.Load(state));
            Assert.Contains(Path.GetFileName(file), error.Message, StringComparison.Ordinal);
            File.WriteAllBytes(file, intact);
        }
    }

    [Fact]
    public void A_setup_code_that_was_cut_short_is_replaced()
    {
        var code = new SetupCode(Directory.CreateDirectory(_stage.Place("state")).FullName);
        var length = code.Read().Length;

        Damage(_stage.Place("state", SetupCode.FileName), "cut");

        Assert.Equal(length, code.Read().Length);
    }

    private static void Damage(string file, string damage)
    {
        var (time, bytes) = (File.GetLastWriteTimeUtc(file), File.ReadAllBytes(file));
        var half = bytes.Length / 2;
        if (damage == "zeroed")
            bytes.AsSpan(half).Clear();
        bytes[half] ^= damage == "changed" ? (byte)1 : (byte)0;
        File.WriteAllBytes(
            file,
            bytes[
                ..(
                    damage == "cut" ? half
                    : damage == "emptied" ? 0
                    : bytes.Length
                )
            ]
        );
        File.SetLastWriteTimeUtc(file, time);
    }

    private async Task PrepareAsync()
    {
        var large = string.Concat(Enumerable.Range(100_000, 180_000));
        _stage.Write("data/deleted", "only in the backups");
        for (var day = 1; day <= 3; day++)
        {
            _stage.Write("data/large", $"{day}{large}");
            if (day < 3)
                _stage.Write("data/small", $"the content of day {day}");
            await _stage.DayAsync();
            _first = day == 1 ? _stage.Tree("data") : _first;
            File.Delete(_stage.Place("data/deleted"));
        }
        await _stage.RunAsync(ExitCode.Done, "pause", "backup");
    }

    private async Task TryAsync(string file)
    {
        var isNamed = !await RestoreAsync(file, mayFail: true);
        isNamed |= !await CommandAsync(file, "verify", "--read");
        isNamed |= !await CommandAsync(file, "run", "backup");
        // The message about the state database says to start without it.
        if (isNamed && Path.GetFileName(file) == "state.db")
            Array.ForEach(Directory.GetFiles(_stage.Place("state"), "state.db*"), File.Delete);
        var (code, told) = await _stage.TryAsync("run", "backup");
        if (code != ExitCode.Done)
            _faults.Add($"{file} still fails a run: {told}");
        foreach (var lost in new[] { "state", "two" })
            Directory.Delete(_stage.Place(lost), true);
        await RestoreAsync(file, mayFail: false);
    }

    private async Task<bool> RestoreAsync(string file, bool mayFail)
    {
        if (Directory.Exists(_stage.Place("back")))
            Directory.Delete(_stage.Place("back"), true);
        var (code, told) = await _stage.TryAsync("restore", "one:.", "--at", FirstDay, "--to", "./back");
        var restored = _stage.Tree("back");
        var isRight =
            code == ExitCode.Done
                ? restored.SequenceEqual(_first)
                : mayFail && Names(told, file) && !restored.Except(_first).Any();
        if (!isRight)
            _faults.Add($"{file}: the restore {(mayFail ? "before" : "after")} the repair ended with {code}: {told}");
        return code == ExitCode.Done;
    }

    private async Task<bool> CommandAsync(string file, params string[] command)
    {
        var (code, told) = await _stage.TryAsync(command);
        if (code != ExitCode.Done && !Names(told, file))
            _faults.Add($"{file}: {command[0]} ended with {code} and does not name it: {told}");
        return code == ExitCode.Done;
    }

    // The files of a chain of versions are named by the file that they are versions of.
    private static bool Names(string told, string file) =>
        told.Contains(
            file.Contains("/versions/", StringComparison.Ordinal) ? "large" : Path.GetFileName(file),
            StringComparison.Ordinal
        );

    private void Copy(string from, string to)
    {
        if (Directory.Exists(_stage.Place(to)))
            Directory.Delete(_stage.Place(to), true);
        using var copy = Process.Start("cp", ["-a", _stage.Place(from), _stage.Place(to)]);
        copy.WaitForExit();
        Assert.Equal(0, copy.ExitCode);
    }
}
