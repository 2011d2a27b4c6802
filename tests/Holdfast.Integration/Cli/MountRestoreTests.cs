using Holdfast.Integration.Hostile;
using Holdfast.TestKit;

namespace Holdfast.Integration.Cli;

/// <summary>Restores to a place below which another file system is mounted, by the built program.</summary>
[Trait("row", "N2")]
[Trait("lane", "slow")]
public sealed class MountRestoreTests : IDisposable
{
    private readonly CliFixture _lab = new();

    private string Mail => _lab.Source("var/mail");

    public void Dispose()
    {
        if (Posix.IsRoot)
            Shell.Run("for m; do while umount -l \"$m\" 2>/dev/null; do :; done; done", Mail, _lab.Source(""));
        _lab.Dispose();
    }

    [Fact]
    public async Task Files_return_to_a_mount_that_is_larger_than_the_file_system_around_it()
    {
        await BeginAsync();
        var before = Directory.GetLastWriteTimeUtc(Mail);
        Shell.Run("rm -r \"$1\"/*", Mail);

        (await _lab.RunAsync("restore", "--backup", _lab.Copy(""), "--to", _lab.Source(""), "--force")).Ended(0);

        Assert.Equal(
            ["box", "large", "link", "new"],
            Directory.GetFileSystemEntries(Mail).Select(Path.GetFileName).Order()
        );
        Assert.Equal("mail", File.ReadAllText(Path.Combine(Mail, "new/1")));
        Assert.Equal(2, Posix.Lstat(Posix.Join(Mail, "link"u8))!.Links);
        Assert.Equal(before, Directory.GetLastWriteTimeUtc(Mail));
    }

    [Fact]
    public async Task What_a_restore_replaces_in_a_mount_is_in_no_backup_and_comes_back_by_undoing_it()
    {
        await BeginAsync();
        _lab.Write("var/mail/new/1", "changed");

        var restored = (await _lab.RunAsync("restore", "lab:var/mail/new/1", "--force", "--json")).Ended(0);

        Assert.Equal("mail", File.ReadAllText(Path.Combine(Mail, "new/1")));
        (await _lab.RunAsync("run")).Ended(0);
        Assert.False(Directory.Exists(_lab.Copy("var/mail/.holdfast")));
        (
            await _lab.RunAsync("undo", Assert.Single(restored.Rows("run")).GetProperty("id").GetString()!, "--force")
        ).Ended(0);
        Assert.Equal("changed", File.ReadAllText(Path.Combine(Mail, "new/1")));
    }

    [Fact]
    public async Task A_hard_link_into_a_mount_that_is_new_becomes_a_copy()
    {
        Assert.SkipUnless(Posix.IsRoot, "needs root, to mount");
        _lab.Write("first", "linked");
        Directory.CreateDirectory(Mail);
        Shell.Run("ln \"$1\" \"$2/second\"", _lab.Source("first"), Mail);
        (await _lab.RunAsync("run", "mirror")).Ended(0);
        File.Delete(_lab.Source("first"));
        Shell.Run("mount -t tmpfs -o mode=755 mail \"$1\"", Mail);

        var restored = (await _lab.RunAsync("restore", "--backup", _lab.Copy(""), "--to", _lab.Source(""))).Ended(1);

        Assert.Equal("linked", File.ReadAllText(Path.Combine(Mail, "second")));
        Assert.Contains("it is a copy of first, and no hard link", restored.Output, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_mount_of_which_the_backup_has_nothing_is_not_entered()
    {
        await BeginAsync(isMailSaved: false);

        await _lab.RunAsync("restore", "--backup", _lab.Copy(""), "--to", _lab.Source(""), "--exact");

        Assert.Equal(
            ["box", "large", "link", "new"],
            Directory.GetFileSystemEntries(Mail).Select(Path.GetFileName).Order()
        );
    }

    private async Task BeginAsync(bool isMailSaved = true)
    {
        Assert.SkipUnless(Posix.IsRoot, "needs root, to mount");
        File.WriteAllText(
            _lab.ConfigFile,
            $$"""
            stores:
              lab:  { kind: local, path: {{_lab.Source("")}}, mounts: include }
              copy: { kind: local, path: {{_lab.Copy("")}} }
            jobs:
              job: { kind: backup, from: lab, to: copy }
            """
        );
        Shell.Run("mount -t tmpfs -o size=4m,mode=755 none \"$1\"", _lab.Source(""));
        Directory.CreateDirectory(Mail);
        Shell.Run("mount -t tmpfs -o size=200m,mode=755 none \"$1\"", Mail);
        _lab.Write("etc/hosts", "hosts");
        if (!isMailSaved)
            (await _lab.RunAsync("run")).Ended(0);
        _lab.Write("var/mail/new/1", "mail");
        _lab.Write("var/mail/box", "box");
        _lab.Write("var/mail/large", new string('x', 6 << 20));
        Shell.Run("ln \"$1/box\" \"$1/link\"", Mail);
        if (isMailSaved)
            (await _lab.RunAsync("run")).Ended(0);
    }
}
