using Holdfast.Adapters.Networking;
using Holdfast.Adapters.Stores.Sftp;
using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Model;
using Holdfast.TestKit;
using Holdfast.TestKit.Clouds.Sftp;

namespace Holdfast.Tests.Adapters.Stores.Sftp;

/// <summary>When a connection is used again, and when somebody logs in.</summary>
[Trait("row", "C2")]
public sealed class SshConnectionsTests : IAsyncDisposable
{
    private readonly SftpFixture _sftp = new();
    private readonly Eventually _changed = new();
    private readonly SshConnections _kept;
    private int _logins;

    public SshConnectionsTests() => _kept = new SshConnections(_sftp.Time);

    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    public ValueTask DisposeAsync() => _kept.DisposeAsync();

    [Fact]
    public async Task Stores_that_are_opened_one_after_the_other_log_in_once()
    {
        for (var i = 0; i < 5; i++)
        {
            await using var store = await OpenAsync();
            await using var held = await store.TryLockAsync(Cancellation);
            await WriteAsync(store, $"file-{i}");
        }
        Assert.Equal(1, _sftp.Server.Connections);

        _sftp.Server.CutPower();
        await using var later = await OpenAsync();
        Assert.NotNull(await later.StatAsync(TreePath.From("file-4"), Cancellation));
        Assert.Equal(2, _sftp.Server.Connections);
    }

    [Fact]
    public async Task A_connection_with_an_open_file_is_closed_with_its_store()
    {
        var large = new SftpNode(SftpNode.File) { Mode = Modes.O644 };
        large.Write(0, new byte[1 << 20]);
        _sftp.Server.Disk.Add("/lab/large", large);
        var store = await OpenAsync();
        await using var reader = await store.OpenReadAsync((await store.StatAsync(TreePath.From("large"), Cancellation))!, Cancellation);
        await store.DisposeAsync();

        await using var next = await OpenAsync();
        Assert.Equal(2, _sftp.Server.Connections);
    }

    [Fact]
    public async Task A_connection_has_one_user_and_one_account()
    {
        var first = await TakeAsync("a");
        Assert.NotSame(first, await TakeAsync("a"));
        await _kept.ReturnAsync("a", first);
        Assert.NotSame(first, await TakeAsync("b"));
        Assert.Same(first, await TakeAsync("a"));
    }

    [Fact]
    public async Task Connections_that_are_surplus_or_unused_are_closed()
    {
        var lines = await KeepAsync(SshConnections.MaxIdle + 1);
        Assert.Equal([lines[^1]], lines.Where(line => line.IsClosed));

        _sftp.Time.Advance(SshConnections.IdleLimit / 2);
        var used = await TakeAsync("a");
        await _kept.ReturnAsync("a", used);
        _sftp.Time.Advance(SshConnections.IdleLimit / 2);
        await _changed.UntilAsync(() => lines.All(line => line.IsClosed == (line != used)), "the unused ones to be closed");

        await _kept.DisposeAsync();
        Assert.True(used.IsClosed);
    }

    [Fact]
    public async Task A_connection_in_steady_use_is_replaced_after_a_while()
    {
        var pause = TimeSpan.FromMinutes(1);
        for (var passed = TimeSpan.Zero; passed <= SshConnections.AgeLimit; passed += pause)
        {
            await KeepAsync(1);
            _sftp.Time.Advance(pause);
        }
        Assert.Equal(2, _logins);
    }

    [Fact]
    public async Task One_connection_that_does_not_answer_ends_all_of_its_account()
    {
        var lines = await KeepAsync(3);
        foreach (var line in lines) line.Answer = new TaskCompletionSource().Task;

        var taking = TakeAsync("a");
        _sftp.Time.Advance(SshConnections.PingLimit);

        await Eventually.SoonAsync(taking, "a new connection");
        Assert.Equal(4, _logins);
        Assert.All(lines, line => Assert.True(line.IsClosed));
    }

    [Fact]
    public async Task Kept_connections_make_way_on_a_server_that_allows_no_more()
    {
        var lines = await KeepAsync(2);
        Task<SftpConnection> LogInAsync(CancellationToken cancellation) => lines.TrueForAll(line => line.IsClosed)
            ? SftpConnection.OpenAsync(_sftp.Server.Connect(), _sftp.Time, cancellation)
            : Task.FromException<SftpConnection>(new SftpConnectionException("too many logins"));

        await using var connection = await _kept.TakeAsync("a", LogInAsync, Cancellation);

        Assert.True(connection.IsAlive);
    }

    [Fact]
    public async Task Who_waits_for_a_login_takes_a_connection_that_is_returned()
    {
        var used = await TakeAsync("a");
        var slow = TakeAsync("a", new TaskCompletionSource().Task);
        var waiting = TakeAsync("a");
        Assert.False(waiting.IsCompleted);

        await _kept.ReturnAsync("a", used);

        await Eventually.SoonAsync(waiting, "the returned connection");
        Assert.Same(used, await waiting);
        Assert.False(slow.IsCompleted);
    }

    [Fact]
    public async Task Few_log_in_at_once_and_servers_that_are_away_delay_others_only_briefly()
    {
        var away = Enumerable.Range(0, SshConnections.MaxLogins).Select(i => TakeAsync($"away-{i}", new TaskCompletionSource().Task)).ToArray();
        var waiting = TakeAsync("there");
        Assert.Equal(SshConnections.MaxLogins, _logins);

        _sftp.Time.Advance(SshConnections.LoginTurn);

        await Eventually.SoonAsync(waiting, "the login");
        Assert.DoesNotContain(away, login => login.IsCompleted);
    }

    private ValueTask<SftpStore> OpenAsync() => _sftp.OpenAsync(_sftp.Options with { Account = new SshAccount(_kept, "nas") });

    private static ValueTask<Written> WriteAsync(SftpStore store, string name) =>
        store.WriteAsync(new WriteRequest { Wanted = new Entry { Path = TreePath.From(name), Kind = EntryKind.File, Mode = Modes.O644 } }, Cancellation);

    private Task<Line> TakeAsync(string account, Task? login = null) => _kept.TakeAsync(account, async _ =>
    {
        Interlocked.Increment(ref _logins);
        await (login ?? Task.CompletedTask);
        return new Line(_changed);
    }, Cancellation);

    private async Task<List<Line>> KeepAsync(int count)
    {
        var lines = new List<Line>();
        while (lines.Count < count) lines.Add(await TakeAsync("a"));
        foreach (var line in lines) await _kept.ReturnAsync("a", line);
        return lines;
    }

    private sealed class Line(Eventually changed) : ReusableConnection
    {
        public bool IsClosed { get; private set; }

        public Task Answer { get; set; } = Task.CompletedTask;

        public override bool IsReusable => !IsClosed;

        public override Task PingAsync(CancellationToken cancellation) => Answer;

        public override ValueTask DisposeAsync()
        {
            IsClosed = true;
            changed.Notify();
            return ValueTask.CompletedTask;
        }
    }
}
