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
