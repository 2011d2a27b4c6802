using System.Text;
using Holdfast.Adapters.Stores.S3;
using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Model;
using Holdfast.TestKit.Clouds;
using Holdfast.TestKit.Stores;

namespace Holdfast.Tests.Adapters.Stores.S3;

/// <summary>What another program writes while a store is at work at the same name is never written over.</summary>
[Trait("row", "C5")]
public sealed class S3RaceTests
{
    private readonly S3Fixture _bench = new();
    private readonly Intrusion _intrusion = new();

    public S3RaceTests() => _bench.Between = server => new Intruder(server, _bench.Server, _intrusion);

    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    [Theory]
    [InlineData("move")]
    [InlineData("restore")]
    [InlineData("mode")]
    public async Task A_copy_inside_the_server_replaces_nothing_that_came_in_between(string what)
    {
        await using var store = await _bench.OpenAsync();
        var old = (await Write(store, "old", "ours")).Entry;
        var kept = what == "restore" ? await store.DiscardAsync(old, "run", Cancellation) : default;
        var target = what == "mode" ? "lab/old" : "lab/new";
        _intrusion.Plan(request => request.Headers.Contains("x-amz-copy-source") && request.RequestUri!.AbsolutePath.EndsWith(target, StringComparison.Ordinal), target);
        await Assert.ThrowsAsync<PreconditionFailedException>(async () => _ = what switch
        {
            "move" => await store.MoveAsync(old, TreePath.From("new"), Cancellation),
            "restore" => await store.RecoverAsync(kept, TreePath.From("new"), Cancellation),
            _ => await store.SetMetadataAsync(old, new Metadata { Parts = MetadataParts.Mode, Mode = Modes.O600 }, AclRule.Skip, Cancellation),
        });
        Assert.Equal("theirs", Encoding.ASCII.GetString(_bench.Server.Contents[target]));
        if (what == "move") Assert.Equal("ours", Encoding.ASCII.GetString(_bench.Server.Contents["lab/old"]));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_large_file_replaces_nothing_that_came_while_it_was_sent(bool honoursConditions)
    {
        await using var store = await _bench.OpenAsync();
        store.Service.HonoursConditions = honoursConditions;
        _intrusion.Plan(request => request.RequestUri!.Query.Contains("partNumber=3", StringComparison.Ordinal), "lab/f");
        await Assert.ThrowsAsync<PreconditionFailedException>(() => Write(store, "f", new string('x', 300_000)));
        Assert.Equal("theirs", Encoding.ASCII.GetString(_bench.Server.Contents["lab/f"]));
        Assert.Equal(0, _bench.Server.Uploads);
    }

    [Fact]
    public async Task A_server_that_knows_no_condition_of_a_copy_is_asked_without()
    {
        _bench.Between = server => new Unknowing(server);
        await using var store = await _bench.OpenAsync();
        await store.MoveAsync((await Write(store, "old", "ours")).Entry, TreePath.From("new"), Cancellation);
        Assert.Equal("ours", Encoding.ASCII.GetString(_bench.Server.Contents["lab/new"]));
    }

    [Fact]
    public async Task A_copy_whose_answer_was_lost_is_not_taken_for_somebody_elses()
    {
        var lost = new LosingCopies();
        _bench.Between = server => lost.Around(server);
        await using var store = await _bench.OpenAsync();
        await store.MoveAsync((await Write(store, "old", "ours")).Entry, TreePath.From("new"), Cancellation);
        Assert.Equal(1, lost.Lost);
        Assert.Equal("ours", Encoding.ASCII.GetString(_bench.Server.Contents["lab/new"]));
        Assert.False(_bench.Server.Contents.ContainsKey("lab/old"));
    }

    // A killed run can set the time without recording it. Listings then show the recorded one, as the ETag is the same.
    [Fact]
    public async Task An_object_with_the_listed_content_and_another_time_can_be_changed()
    {
        await using var store = await _bench.OpenAsync();
        var listed = (await Write(store, "f", "ours")).Entry;
        var time = new Metadata { Parts = MetadataParts.Mtime, Mtime = 7 };
        await store.SetMetadataAsync(listed, time, AclRule.Skip, Cancellation);

        await store.SetMetadataAsync(listed, time with { Mtime = 9 }, AclRule.Skip, Cancellation);

        Assert.Equal(9, (await store.StatAsync(listed.Path, Cancellation))!.Mtime);
    }

    private static async Task<Written> Write(S3Store store, string name, string content) => await store.WriteAsync(new WriteRequest
    {
        Wanted = new Entry { Path = TreePath.From(name), Kind = EntryKind.File, Mode = Modes.O644, Mtime = 5 },
        Content = new BytesReader(Encoding.ASCII.GetBytes(content)),
    }, Cancellation);

    private sealed class Intrusion
    {
        public Func<HttpRequestMessage, bool>? When { get; set; }

        public string Key { get; private set; } = "";

        public void Plan(Func<HttpRequestMessage, bool> when, string key) => (When, Key) = (when, key);
    }

    /// <summary>Writes an object of another program right before a request reaches the server.</summary>
    private sealed class Intruder(HttpMessageHandler inner, FakeS3 server, Intrusion intrusion) : DelegatingHandler(inner)
    {
        protected override Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken cancellationToken)
        {
            if (intrusion.When?.Invoke(request) == true)
            {
                server.Plant(intrusion.Key, "theirs"u8.ToArray());
                intrusion.When = null;
            }
            return base.SendAsync(request, cancellationToken);
        }
    }

    /// <summary>Answers a copy under a condition as a server does that never heard of it.</summary>
    private sealed class Unknowing(HttpMessageHandler inner) : DelegatingHandler(inner)
    {
        protected override Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken cancellationToken) =>
            request.Headers.Contains("x-amz-copy-source") && request.Headers.Contains("if-none-match") ? Task.FromResult(FakeS3.Fault(System.Net.HttpStatusCode.NotImplemented, "NotImplemented")) : base.SendAsync(request, cancellationToken);
    }

    private sealed class LosingCopies
    {
        public int Lost { get; private set; }

        public HttpMessageHandler Around(HttpMessageHandler inner) => new Losing(inner, this);

        private sealed class Losing(HttpMessageHandler inner, LosingCopies test) : DelegatingHandler(inner)
        {
            protected override async Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken cancellationToken)
            {
                var response = await base.SendAsync(request, cancellationToken);
                if (test.Lost > 0 || !request.Headers.Contains("x-amz-copy-source")) return response;
                test.Lost++;
                response.Dispose();
                throw new HttpRequestException("the answer is lost");
            }
        }
    }
}
