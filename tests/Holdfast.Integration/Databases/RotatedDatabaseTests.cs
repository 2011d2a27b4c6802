using System.Diagnostics;
using System.Globalization;
using System.Text;
using Holdfast.Adapters.Captures;
using Holdfast.Adapters.Stores.Sftp;
using Holdfast.Engine.Model;
using Holdfast.Integration.Cli;
using Holdfast.Integration.Hostile;
using Holdfast.TestKit;

namespace Holdfast.Integration.Databases;

/// <summary>An application closes a database in WAL mode while it is read, and finds all its commits in the file.</summary>
[Trait("lane", "slow")]
[Trait("row", "C13")]
public sealed class RotatedDatabaseTests : IDisposable
{
    private const string Insert = "INSERT INTO games VALUES (randomblob(50000));";
    private readonly TempDirectory _directory = new();
    private readonly DatabaseCaptures _captures;
    private readonly string _path;

    public RotatedDatabaseTests()
    {
        _path = Path.Combine(_directory.Make("games"), "a.db");
        _captures = new([CliFixture.Executable, "capture-database"], _directory.Make("state"), TimeProvider.System);
        Sql(_path, "PRAGMA journal_mode = WAL; CREATE TABLE games (moves)");
    }

    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    public void Dispose()
    {
        _captures.Dispose();
        _directory.Dispose();
    }

    [Theory]
    [InlineData(Insert)]
    [InlineData(Insert + " PRAGMA wal_checkpoint;")]
    [InlineData(".filectrl persist_wal 1\n" + Insert)]
    [InlineData(".filectrl persist_wal 1\n" + Insert + " PRAGMA wal_checkpoint;")]
    public async Task Closing_completes_the_file_and_ends_the_state_that_is_read(string before)
    {
        using var application = await OpenAsync(before);
        using var captured = await CaptureAsync();

        await CloseAsync(application, Insert);

        File.Copy(_path, $"{_path}.done");
        Assert.Equal("2", Sql($"{_path}.done", "SELECT count(*) FROM games"));
        var failure = await Assert.ThrowsAsync<CaptureException>(() => CountAsync(captured));
        Assert.Equal(CaptureFault.Changed, failure.Fault);
    }

    [Theory]
    [InlineData(Insert)]
    [InlineData(Insert + " PRAGMA wal_checkpoint;")]
    public async Task Commits_and_checkpoints_leave_the_state_that_is_read_as_it_is(string before)
    {
        using var application = await OpenAsync(before);
        using var captured = await CaptureAsync();

        await SendAsync(application, $"{Insert} PRAGMA wal_checkpoint; {Insert} PRAGMA wal_checkpoint;");

        Assert.Equal("1", await CountAsync(captured));
        await CloseAsync(application, "");
    }

    [Fact]
    public async Task One_that_is_closed_again_and_again_is_copied_without_a_lock()
    {
        using (var first = await OpenAsync(Insert))
        using (var interrupted = await CaptureAsync())
        {
            await CloseAsync(first, Insert);
            await Assert.ThrowsAsync<CaptureException>(() => CountAsync(interrupted));
        }
        using var second = await OpenAsync(Insert);
        using var captured = await CaptureAsync();

        await CloseAsync(second, Insert);

        Assert.False(File.Exists($"{_path}-wal"));
        Assert.Equal("3", await CountAsync(captured));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task On_a_server_closing_completes_the_file_too(bool isReopened)
    {
        using var application = await OpenAsync("INSERT INTO games VALUES (zeroblob(20000000));");
        var sender = new DatabaseSender(
            command => ProcessTransport.Start("/bin/sh", ["-c", command], "", TimeProvider.System),
            DatabaseLimits.Default,
            TimeProvider.System
        );
        var (begun, copy) = (
            new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously),
            $"{_path}.copy"
        );
        using var closed = new ManualResetEventSlim();
        await using var file = File.Create(copy, bufferSize: 1);
        void Write(ReadOnlyMemory<byte> piece)
        {
            begun.TrySetResult();
            closed.Wait(Cancellation);
            file.Write(piece.Span);
        }
        var sending = Task.Run(
            () => sender.SendAsync(Encoding.UTF8.GetBytes(_path), Write, Cancellation, isReopened),
            Cancellation
        );
        await await Task.WhenAny(begun.Task, sending);

        await CloseAsync(application, Insert);
        closed.Set();

        Assert.False(File.Exists($"{_path}-wal"));
        if (isReopened)
        {
            Assert.True(await sending);
            await file.DisposeAsync();
            Assert.Equal("1", Sql(copy, "SELECT count(*) FROM games"));
        }
        else
            Assert.Equal(CaptureFault.Changed, (await Assert.ThrowsAsync<CaptureException>(() => sending)).Fault);
    }

    private static string Sql(string path, string sql) => Shell.Run("sqlite3 \"$1\" \"$2\"", path, sql).Trim();

    private static async Task SendAsync(Process application, string sql)
    {
        await application.StandardInput.WriteLineAsync($"{sql}\nSELECT 'sent';");
        await application.StandardInput.FlushAsync(Cancellation);
        string? line;
        do line = await application.StandardOutput.ReadLineAsync(Cancellation);
        while (line is not (null or "sent"));
        Assert.NotNull(line);
    }

    private static async Task CloseAsync(Process application, string sql)
    {
        await SendAsync(application, sql);
        application.StandardInput.Close();
        await application.WaitForExitAsync(Cancellation);
    }

    private async Task<Process> OpenAsync(string sql)
    {
        var application = Process.Start(Shell.Info("sqlite3", [_path]))!;
        await SendAsync(application, sql);
        return application;
    }

    private ValueTask<CapturedDatabase> CaptureAsync()
    {
        var inode = ulong.Parse(Shell.Run("stat -c %i \"$1\"", _path), CultureInfo.InvariantCulture);
        var place = new DatabasePlace(
            Path.GetDirectoryName(_path)!,
            MountRule.Skip,
            TreePath.From("a.db"),
            inode,
            1 << 20
        );
        return _captures.CaptureAsync(place, Cancellation);
    }

    private async Task<string> CountAsync(CapturedDatabase captured)
    {
        var (content, copy) = (new byte[captured.Size], Path.Combine(_directory.Path, "copy.db"));
        Assert.Equal(content.Length, captured.Read(content, 0));
        await captured.CompleteAsync(Cancellation);
        await File.WriteAllBytesAsync(copy, content, Cancellation);
        return Sql(copy, "SELECT count(*) FROM games");
    }
}
