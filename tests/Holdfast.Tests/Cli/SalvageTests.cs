using Holdfast.Adapters.Encryption;
using Holdfast.Contracts;

namespace Holdfast.Tests.Cli;

/// <summary>What is left of a file without an intact copy can be restored, but never passes for the file.</summary>
public sealed class SalvageTests : IDisposable
{
    private const int Chunk = EncryptionFormat.ChunkSize;
    private const int Header = EncryptionFormat.HeaderSize;
    private const int Stored = Chunk + EncryptionFormat.TagSize;
    private static readonly string Mailbox = string.Join('\n', Enumerable.Range(0, 40_000));
    private readonly BackupFixture _stage = new("keep: { days: 10 }");

    public void Dispose() => _stage.Dispose();

    [Fact]
    public async Task Each_encrypted_copy_gives_all_but_its_damaged_chunks_and_an_ordinary_restore_says_how()
    {
        await BackUpAsync(isEncrypted: true);
        Change("one", bytes => Flip(bytes, Header + Stored + 5));
        Change("two", bytes => Flip(Flip(bytes, Header), bytes.Length - 1));

        var refused = await _stage.RunAsync(ExitCode.Failed, "restore", "data:d");
        Assert.Contains("add --salvage", refused, StringComparison.Ordinal);
        Assert.Equal(["d/other=intact"], _stage.Tree("data"));
        var told = await _stage.RunAsync(ExitCode.Failed, "restore", "data:d", "--salvage");

        string[] expected = [Without(Mailbox, Chunk, 2 * Chunk), Without(Without(Mailbox, 0, Chunk), 3 * Chunk)];
        string[] salvaged = [_stage.Read("data/d/mbox.damaged"), _stage.Read("data/d/mbox.damaged-2")];
        Assert.Equal(expected.Order(StringComparer.Ordinal), salvaged.Order(StringComparer.Ordinal));
        Assert.False(File.Exists(_stage.Place("data/d/mbox")));
        Assert.Contains(": bytes 65536 to 131071 are lost", told, StringComparison.Ordinal);
        Assert.Contains($"bytes 0 to 65535, 196608 to {Mailbox.Length - 1} are lost", told, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(0)]
    [InlineData(7)]
    [InlineData(9)]
    [InlineData(Header - 1)]
    public async Task One_wrong_byte_in_the_header_costs_nothing(int position)
    {
        await BackUpAsync(isEncrypted: true);
        Change("one", bytes => Flip(bytes, position));

        var told = await SalvageFromBackupAsync("--key", _stage.Place("key"));

        Assert.Equal([$"d/mbox.damaged={Mailbox}", "d/other=intact"], _stage.Tree("back"));
        Assert.Contains("d/mbox.damaged: only its encryption header was damaged", told, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(true, Header + (2 * Stored), 2 * Chunk)]
    [InlineData(true, Header + (2 * Stored) + 100, 2 * Chunk)]
    [InlineData(false, 1000, 1000)]
    public async Task A_copy_that_was_cut_short_gives_its_beginning(bool isEncrypted, int length, int intact)
    {
        await BackUpAsync(isEncrypted);
        Change("one", bytes => bytes[..length]);

        var told = await SalvageFromBackupAsync(isEncrypted ? ["--key", _stage.Place("key")] : []);

        Assert.Equal(Without(Mailbox, intact), _stage.Read("back/d/mbox.damaged"));
        Assert.Contains($"bytes {intact} to {Mailbox.Length - 1} are lost", told, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_plain_copy_that_verification_found_damaged_comes_as_it_is_and_replaces_nothing_even_by_force()
    {
        await BackUpAsync(isEncrypted: false, isLost: false);
        foreach (var store in new[] { "one", "two" })
            Change(store, bytes => Flip(bytes, 0));
        await _stage.RunAsync(ExitCode.Failed, "verify", "--read");
        _stage.Write("data/d/mbox", "newer work");
        _stage.Write("data/d/mbox.damaged", "somebody's file");

        string[] restore = ["restore", "data:d/mbox", "--from", "one", "--force", "--salvage"];
        var told = await _stage.RunAsync(ExitCode.Failed, restore);

        Assert.Equal(
            [
                "d/mbox=newer work",
                "d/mbox.damaged=somebody's file",
                $"d/mbox.damaged-2=1{Mailbox[1..]}",
                "d/other=intact",
            ],
            _stage.Tree("data")
        );
        Assert.Contains("Salvaged: d/mbox.damaged-2: it is the copy as it is now", told, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Nothing_is_salvaged_if_another_copy_is_intact_or_no_part_is()
    {
        await BackUpAsync(isEncrypted: true);
        Change("one", bytes => [.. bytes[..Header], .. new byte[bytes.Length - Header]]);

        await _stage.RunAsync(ExitCode.Done, "restore", "one:d", "--to", "./whole", "--salvage");
        var told = await SalvageFromBackupAsync("--key", _stage.Place("key"));

        Assert.Equal([$"d/mbox={Mailbox}", "d/other=intact"], _stage.Tree("whole"));
        Assert.Equal(["d/other=intact"], _stage.Tree("back"));
        Assert.Contains("no part of it is intact", told, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_salvaged_program_has_no_set_id_bits_and_a_long_name_is_shortened()
    {
        var name = new string('ä', 127);
        _stage.Write($"data/{name}", Mailbox);
        File.SetUnixFileMode(_stage.Place("data", name), UnixFileMode.SetUser | UnixFileMode.UserRead);
        await _stage.DayAsync();
        File.SetUnixFileMode(_stage.Place("one", name), UnixFileMode.UserRead | UnixFileMode.UserWrite);
        Change("one", bytes => Flip(bytes, 0));

        await SalvageFromBackupAsync();

        Assert.Equal(UnixFileMode.UserRead, File.GetUnixFileMode(_stage.Place("back", $"{name[..120]}.damaged")));
    }

    private static byte[] Flip(byte[] bytes, int position)
    {
        bytes[position] ^= 1;
        return bytes;
    }

    private static string Without(string text, int start, int? end = null) =>
        text[..start].PadRight(end ?? text.Length, '\0') + text[(end ?? text.Length)..];

    private Task<string> SalvageFromBackupAsync(params string[] more) =>
        _stage.RunAsync(ExitCode.Failed, ["restore", "--backup", "one", "--to", "./back", "--salvage", .. more]);

    private async Task BackUpAsync(bool isEncrypted, bool isLost = true)
    {
        if (isEncrypted)
        {
            await _stage.RunAsync(ExitCode.Done, "key", "create", _stage.Place("key"));
            _stage.Configure("keep: { days: 10 }", store: "encrypt: { key: \"file:key\" }");
        }
        _stage.Write("data/d/mbox", Mailbox);
        _stage.Write("data/d/other", "intact");
        await _stage.DayAsync();
        if (isLost)
            Directory.Delete(_stage.Place("data/d"), recursive: true);
    }

    private void Change(string store, Func<byte[], byte[]> change)
    {
        var copy = Directory
            .GetFiles(_stage.Place(store), "*", SearchOption.AllDirectories)
            .Single(file =>
                new FileInfo(file).Length >= Mailbox.Length && !file.Contains("/.holdfast/", StringComparison.Ordinal)
            );
        var time = File.GetLastWriteTimeUtc(copy);
        File.WriteAllBytes(copy, change(File.ReadAllBytes(copy)));
        File.SetLastWriteTimeUtc(copy, time);
    }
}
