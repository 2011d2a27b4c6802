using Holdfast.Adapters.Files;
using Holdfast.Daemon.Kinds.Tracking;
using Holdfast.TestKit;

namespace Holdfast.Tests.Daemon.Environments.Platform;

[Trait("row", "L19")]
public sealed class TrackingBackupsTests
{
    private static readonly DateTimeOffset Before = new(2026, 2, 1, 0, 0, 0, TimeSpan.Zero);

    [Fact]
    public void Old_backups_go_by_the_date_in_either_form_of_their_name()
    {
        string[] kept = [.. Enumerable.Range(1, 5).Select(day => $"t.json.backup.2026020{day}_120000")];
        string[] old = ["t.json.backup.20260131_235959", "t.backup.20250611_011856.json"];
        string[] others = ["t.json", "t.json.backup", "t.json.backup.yesterday", "t.backup.20250611.json", "other.json.backup.20250611_011856", "t.json.backup.20250611_011856.gz"];
        Assert.Equal(old, TrackingBackups.Expired("t.json", [.. others, .. old, .. kept], Before));
    }

    [Fact]
    public void The_newest_stay_however_old_they_are()
    {
        var names = Enumerable.Range(1, 7).Select(day => $"t.json.backup.2020010{day}_120000").ToArray();
        Assert.Equal([names[1], names[0]], TrackingBackups.Expired("t.json", names, Before));
    }

    [Fact]
    public void A_new_backup_has_a_name_that_is_known_as_one()
    {
        using var directory = new TempDirectory();
        var file = Path.Combine(directory.Path, "t.json");
        File.WriteAllText(file, "{}");
        var name = Path.GetFileName(ExternalFile.Read(file).Backup(new DateTimeOffset(2020, 1, 2, 3, 4, 5, TimeSpan.Zero)));
        Assert.Equal([name], TrackingBackups.Expired("t.json", [name, .. Enumerable.Range(1, 5).Select(day => $"t.json.backup.2026020{day}_120000")], Before));
    }
}
