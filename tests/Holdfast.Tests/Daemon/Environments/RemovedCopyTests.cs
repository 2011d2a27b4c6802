using System.Text.Json;
using Holdfast.Contracts.Commands;
using Holdfast.Engine.Model;
using Holdfast.TestKit;
using Holdfast.Tests.Adapters.Files;
using Holdfast.Tests.Cli;

namespace Holdfast.Tests.Daemon.Environments;

/// <summary>What is left of a directory that an orphans job has removed, and how that goes in the end.</summary>
[Trait("row", "L4")]
public sealed class RemovedCopyTests
{
    private const string Ada = "ada_at_example_com";
    private const string Quick = "auto-clean: on, grace: 2d, notify-before: 1d";

    [Fact]
    public async Task A_purge_leaves_nothing_of_any_of_its_removals()
    {
        using var bench = new OrphanFixture(Quick);
        for (var i = 0; i < 2; i++)
        {
            bench.MakeHome(Ada);
            await bench.DaysAsync(4);
        }
        Assert.Equal(2, bench.Copies(Ada).Length);

        await PurgeAsync(bench, $"users:{Ada}");

        Assert.Empty(bench.Copies(Ada));
        Assert.Empty(FilesWith(bench, "remember"));
        bench.Known.Add("ada@example.com");
        await bench.RunAsync();
        Assert.Empty(await bench.FindingsAsync());
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task The_rest_is_intact_after_a_part_was_purged(bool isCopyNamed)
    {
        using var bench = new OrphanFixture($"{Quick}, trash: {{ keep: 1d }}");
        bench.MakeHome(Ada);
        await bench.DaysAsync(7);
        var copy = Path.GetRelativePath(bench.Attic, Assert.Single(bench.Copies(Ada)));

        await PurgeAsync(bench, isCopyNamed ? $"attic:{copy}/venv" : $"users:{Ada}/venv");

        Assert.Empty(FilesWith(bench, "#!/bin/sh"));
        Assert.Equal(0, (await bench.CommandAsync(CommandNames.Verify, [], ("read", "true"))).Code);
        Assert.Equal(0, (await bench.CommandAsync(CommandNames.Restore, [$"users:{Ada}"])).Code);
        Assert.False(Path.Exists($"{bench.Users}/{Ada}/venv"));
        Assert.Contains($"{bench.Users}/{Ada}/notes.txt", FilesWith(bench, "remember"));
    }

    [Fact]
    public async Task A_purge_fails_while_the_store_of_the_copies_is_away()
    {
        using var bench = new OrphanFixture(Quick);
        bench.MakeHome(Ada);
        await bench.DaysAsync(4);
        Directory.Move(bench.Attic, $"{bench.Attic}.away");

        var (_, text) = await bench.CommandAsync(CommandNames.Purge, [$"users:{Ada}"]);

        Assert.Equal("attic", Assert.Single(Runs(text, "failed")).GetProperty("destination").GetString());
    }

    [Fact]
    public async Task Protected_entries_expire_from_the_trash_and_other_names_stay_protected()
    {
        Assert.SkipUnless(Posix.IsRoot, "only root can set the flags");
        using var bench = new OrphanFixture($"{Quick}, trash: {{ keep: 1d }}");
        bench.MakeHome(Ada);
        var (home, other) = ($"{bench.Users}/{Ada}", $"{bench.Users}/zoe_at_example_com/noise");
        Tools.Run("ln", $"{home}/noise", other);
        Tools.Run("chattr", "+i", $"{home}/noise", $"{home}/notebooks/one.ipynb", $"{home}/notebooks");
        Tools.Run("chattr", "+a", $"{home}/venv/bin");
        try
        {
            Assert.Equal(RunState.Succeeded, (await bench.DaysAsync(7)).State);

            Assert.Empty(Directory.GetDirectories($"{bench.Users}/.holdfast/trash"));
            Assert.Throws<UnauthorizedAccessException>(() => File.Delete(other));
        }
        finally
        {
            Tools.Run("find", bench.Users, "!", "-type", "l", "-exec", "chattr", "-ia", "{}", "+");
        }
    }

    [Fact]
    public async Task A_directory_that_does_not_fit_keeps_no_other_from_being_removed()
    {
        Assert.SkipUnless(Posix.IsRoot, "needs root, to mount a small disk");
        using var bench = new OrphanFixture(Quick);
        bench.MakeHome(Ada);
        bench.MakeHome("bob_at_example_com");
        File.WriteAllBytes($"{bench.Users}/{Ada}/large", new byte[5 << 20]);
        Tools.Run("mount", "-t", "tmpfs", "-o", "size=4m", "disk", bench.Attic);
        try
        {
            var run = await bench.DaysAsync(4);

            Assert.StartsWith($"{Ada}: not removed: attic: ", run.Message, StringComparison.Ordinal);
            Assert.True(Directory.Exists($"{bench.Users}/{Ada}"));
            Assert.Single(bench.Copies("bob_at_example_com"));
        }
        finally
        {
            Tools.Run("umount", bench.Attic);
        }
    }

    private static async Task PurgeAsync(OrphanFixture bench, string path)
    {
        var (code, text) = await bench.CommandAsync(CommandNames.Purge, [path]);
        Assert.Equal(3, code);
        foreach (var plan in Runs(text, "refused"))
            Assert.Equal(RunState.Succeeded, (await bench.ApproveAsync(plan.GetProperty("id").GetString()!)).State);
    }

    private static IEnumerable<JsonElement> Runs(string text, string state) =>
        BackupFixture.Rows(text).Where(row => row.TryGetProperty("state", out var own) && own.GetString() == state);

    private static IEnumerable<string> FilesWith(OrphanFixture bench, string text) =>
        new[] { bench.Users, bench.Attic }
            .SelectMany(top => Directory.GetFiles(top, "*", SearchOption.AllDirectories))
            .Where(file => File.ReadAllText(file).StartsWith(text, StringComparison.Ordinal));
}
