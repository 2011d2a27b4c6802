using System.Diagnostics;
using System.Net.Sockets;
using Holdfast.Contracts;

namespace Holdfast.Tests.Cli;

/// <summary>What a restore does with a directory that is already there.</summary>
public sealed class RestoreTargetTests
{
    private static readonly DateTime Old = new(2001, 2, 3, 4, 5, 6, DateTimeKind.Utc);

    // Status times are those of the real clock, so the snapshots are long before or after it.
    [Theory]
    [InlineData(2020, false)]
    [InlineData(2200, true)]
    public async Task An_exact_restore_removes_a_socket_if_it_is_newer_than_the_snapshot(int year, bool stays)
    {
        using var stage = new BackupFixture("", new DateTimeOffset(year, 1, 1, 0, 0, 0, TimeSpan.Zero));
        stage.Write("data/file", "1");
        await stage.DayAsync();
        using var socket = new Socket(AddressFamily.Unix, SocketType.Stream, ProtocolType.Unspecified);
        socket.Bind(new UnixDomainSocketEndPoint(stage.Place("data/s")));

        await stage.RunAsync(ExitCode.Done, "restore", "data:.", "--at", "last", "--exact");

        Assert.Equal(stays, File.Exists(stage.Place("data/s")));
    }

    [Theory]
    [InlineData("data", "data:.")]
    [InlineData("back", "one:.", "--to", "./back")]
    public async Task An_exact_restore_gives_the_top_directory_its_metadata(string top, params string[] arguments)
    {
        using var stage = new BackupFixture("");
        stage.Write("data/file", "1");
        Directory.SetLastWriteTimeUtc(stage.Place("data"), Old);
        await stage.DayAsync();
        var wanted = Shell(stage.Place("data"), "getfacl .");
        Shell(Directory.CreateDirectory(stage.Place(top)).FullName, "setfacl -m d:u:1001:rwx,u:1002:rwx .");

        await stage.RunAsync(ExitCode.Done, ["restore", .. arguments, "--at", "last", "--exact"]);

        Assert.Equal(wanted, Shell(stage.Place(top), "getfacl ."));
        Assert.Equal(Old, Directory.GetLastWriteTimeUtc(stage.Place(top)));
    }

    [Fact]
    public async Task A_private_directory_in_the_target_stays_private()
    {
        using var stage = new BackupFixture("");
        stage.Write("data/bob/a", "saved");
        await stage.DayAsync();
        stage.Write("homes/bob/new", "private");
        const UnixFileMode Private = UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.UserExecute;
        File.SetUnixFileMode(stage.Place("homes/bob"), Private);

        await stage.TryAsync("restore", "one:bob", "--at", "1", "--to", "./homes");

        Assert.Equal(["bob/a=saved", "bob/new=private"], stage.Tree("homes"));
        Assert.Equal(Private, File.GetUnixFileMode(stage.Place("homes/bob")));
    }

    [Fact]
    public async Task A_backup_is_not_restored_into_itself()
    {
        using var stage = new BackupFixture("");
        stage.Write("data/file", "1");
        await stage.DayAsync();
        stage.Write("data/file", "22");
        await stage.DayAsync();

        await stage.RunAsync(ExitCode.Usage, "restore", "--backup", "one", "--at", "1", "--exact", "--to", "./one");
        Directory.Delete(stage.Place("state"), recursive: true);
        Assert.Contains("--to DIR", await stage.RunAsync(ExitCode.Usage, "restore", "one:."), StringComparison.Ordinal);

        Assert.Equal(["file=22"], stage.Tree("one"));
    }

    [Fact]
    public async Task A_restore_that_was_interrupted_is_finished_with_its_top_directory_and_hard_links()
    {
        using var stage = new BackupFixture("");
        stage.Write("data/a", "1");
        Shell(stage.Place("data"), "ln a b; chmod 750 .");
        Directory.SetLastWriteTimeUtc(stage.Place("data"), Old);
        await stage.DayAsync();
        // What a restore has made when it is killed after its first file.
        Shell(stage.Place(), "mkdir back; mkdir -m 700 back/.holdfast back/.holdfast/restore; cp -p data/a back");
        stage.Write("back/.holdfast/restore/new-directory", "");

        await stage.RunAsync(ExitCode.Done, "restore", "one:.", "--to", "./back");

        Assert.Equal("a\nb\n750\n2\n", Shell(stage.Place("back"), "ls -A; stat -c %a .; stat -c %h a"));
        Assert.Equal(Old, Directory.GetLastWriteTimeUtc(stage.Place("back")));
    }

    [Fact]
    public async Task A_missing_name_is_not_linked_to_a_file_with_another_content()
    {
        using var stage = new BackupFixture("");
        stage.Write("data/a", "1");
        Shell(stage.Place("data"), "ln a b");
        await stage.DayAsync();
        Shell(stage.Place(), "mkdir back; cp -p data/a back; printf 2 > back/a; touch -r data/a back/a");

        await stage.RunAsync(ExitCode.Failed, "restore", "one:.", "--to", "./back");

        Assert.Equal(["a=2", "b=1"], stage.Tree("back"));
    }

    [Fact]
    public async Task An_exact_restore_gives_a_hard_link_another_partner_and_time()
    {
        using var stage = new BackupFixture("");
        stage.Write("data/a", "another file");
        stage.Write("data/b", "1");
        Shell(stage.Place("data"), "ln b c");
        File.SetLastWriteTimeUtc(stage.Place("data/b"), Old);
        await stage.DayAsync();
        Shell(stage.Place(), "mkdir back; cp data/b back; ln back/b back/a");

        await stage.RunAsync(ExitCode.Done, "restore", "one:.", "--at", "1", "--to", "./back", "--exact");

        Assert.Equal(["a=another file", "b=1", "c=1"], stage.Tree("back"));
        Assert.Equal("1\n2\n2\n", Shell(stage.Place("back"), "stat -c %h a b c"));
        Assert.Equal(Old, File.GetLastWriteTimeUtc(stage.Place("back/c")));
    }

    [Fact]
    public async Task A_file_is_refused_as_the_directory_to_restore_into()
    {
        using var stage = new BackupFixture("");
        stage.Write("data/a", "1");
        await stage.DayAsync();
        stage.Write("back", "mine");

        await stage.RunAsync(ExitCode.Usage, "restore", "one:a", "--to", "./back");

        Assert.Equal("mine", stage.Read("back"));
    }

    private static string Shell(string directory, string commands)
    {
        var start = new ProcessStartInfo("sh", ["-ec", commands])
        {
            WorkingDirectory = directory,
            RedirectStandardOutput = true,
        };
        using var process = Process.Start(start)!;
        var output = process.StandardOutput.ReadToEnd();
        process.WaitForExit();
        Assert.Equal(0, process.ExitCode);
        return output;
    }
}
