using Holdfast.State;
using Holdfast.State.Sqlite;
using Holdfast.Tests.Cli;

namespace Holdfast.Tests.State;

/// <summary>Damage to <c>sync_state.db</c> is noticed, although people may change it with other programs.</summary>
[Trait("row", "N7")]
public sealed class SyncStateDamageTests : IDisposable
{
    private readonly BackupFixture _stage = new("");

    private SyncStateDb Database => new(_stage.Place("state"));

    public void Dispose() => _stage.Dispose();

    [Fact]
    public async Task A_changed_byte_gives_the_right_rows_or_names_the_file()
    {
        await BackUpAsync();
        var (intact, rows) = (File.ReadAllBytes(Database.Path), Describe());
        var noticed = 0;
        foreach (
            var offset in Enumerable
                .Range(0, 110)
                .Concat(Enumerable.Range(1, intact.Length / 401).Select(i => (i * 401) - 1))
        )
        {
            var bytes = intact.ToArray();
            bytes[offset] ^= 0x10;
            File.WriteAllBytes(Database.Path, bytes);
            try
            {
                Assert.Equal(rows, Describe());
            }
            catch (StateException e)
            {
                Assert.Contains(Database.Path, e.Message, StringComparison.Ordinal);
                noticed++;
            }
        }
        Assert.InRange(noticed, 20, int.MaxValue);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task The_next_run_builds_a_damaged_one_again(bool isOfEarlierRelease)
    {
        await BackUpAsync();
        if (isOfEarlierRelease)
        {
            var dump = await _stage.AskAsync(".dump");
            File.Delete(Database.Path);
            await _stage.AskAsync(dump);
            await _stage.DayAsync();
        }
        var bytes = File.ReadAllBytes(Database.Path);
        for (int at; (at = bytes.AsSpan().IndexOf("report-1"u8)) >= 0; )
            bytes[at + 7]++;
        File.WriteAllBytes(Database.Path, bytes);
        Assert.True(Assert.Throws<StateException>(() => Database.Files()).IsDamage);

        _stage.Write("data/later", "2");
        await _stage.DayAsync();

        Assert.Equal("later\nreport-1", await _stage.AskAsync("SELECT file_path FROM files ORDER BY 1"));
        Assert.True(File.Exists(Database.Path + ".damaged"));
    }

    [Theory]
    [InlineData("")]
    [InlineData("VACUUM")]
    public async Task What_people_change_with_sqlite3_is_no_damage(string then)
    {
        await BackUpAsync();
        await _stage.AskAsync(
            $"UPDATE job_files SET last_error = 'note'; UPDATE sync_logs SET message = 'note'; {then}"
        );

        Assert.Equal("note", Assert.Single(Database.Files()).Error);
        await _stage.AskAsync("DELETE FROM sync_logs WHERE id > 1");
        await _stage.DayAsync();
        Assert.Equal("note", await _stage.AskAsync("SELECT message FROM sync_logs"));
    }

    private string[] Describe() =>
        [.. Database.Files().Select(row => $"{row with { Destinations = [] }} {row.Destinations.Count}")];

    private async Task BackUpAsync()
    {
        _stage.Write("data/report-1", "1");
        await _stage.DayAsync();
    }
}
