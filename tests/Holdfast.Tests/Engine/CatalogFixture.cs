using System.Buffers;
using System.Globalization;
using System.Text;
using System.Text.Json;
using Holdfast.Adapters.Stores.Memory;
using Holdfast.Engine;
using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Model;
using Holdfast.Engine.Planning;
using Holdfast.Engine.Recording;
using Holdfast.Engine.Running;
using Holdfast.State;
using Holdfast.TestKit;
using Holdfast.TestKit.Stores;

namespace Holdfast.Tests.Engine;

/// <summary>A backup between two stores in memory, whose state can be lost.</summary>
internal sealed class CatalogFixture : IAsyncDisposable
{
    private static int _made;
    private readonly TempDirectory _directory = new();
    private readonly MemoryStore _source;
    private int _runs;
    private int _states;

    public CatalogFixture()
    {
        var number = Interlocked.Increment(ref _made);
        _source = new MemoryStore("source", new MemoryDisk($"catalog-source-{number}", Time));
        Destination = new FaultyStore(new MemoryStore("destination", new MemoryDisk($"catalog-destination-{number}", Time)));
        State = NewState();
    }

    public TestTime Time { get; } = new();

    public FaultyStore Destination { get; }

    public ISystemFileStore Files => Destination.GetCapability<ISystemFileStore>()!;

    public SqliteStateDb State { get; private set; }

    public MirrorRules Rules { get; set; } = new() { IsBackup = true, IsCopy = true };

    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    public RunRequest Request(GuardRules? guards = null) => new()
    {
        Run = new RunRecord { Id = string.Create(CultureInfo.InvariantCulture, $"run-{++_runs:d4}"), Job = "backup", Kind = "backup", Source = "source", Destination = "destination", Started = Time.GetUtcNow() },
        Source = _source,
        Destination = Destination,
        Before = StoresBefore.ReadAsync(State.Stores, default).AsTask().GetAwaiter().GetResult(),
        Planner = new MirrorPlanner(Rules, Fidelity.Full),
        Guards = guards ?? new GuardRules { MaxDelete = new MassLimit(null, null), MaxOverwrite = new MassLimit(null, null) },
        DetectsRenames = true,
        MayStream = true,
        HasCatalog = true,
        KeepsVersions = true,
    };

    public async Task<RunRecord> RunAsync(RunRequest? request = null)
    {
        Time.Advance(TimeSpan.FromHours(1));
        return await new SyncEngine(State, Time).RunAsync(request ?? Request(), Cancellation);
    }

    public SqliteStateDb NewState() => SqliteStateDb.Open(_directory.Make(string.Create(CultureInfo.InvariantCulture, $"state-{++_states}")));

    public async Task LoseStateAsync()
    {
        await State.DisposeAsync();
        State = NewState();
    }

    /// <summary>Copies the state as it is now, and returns what puts the copy in its place.</summary>
    public async Task<Func<Task>> BackUpStateAsync()
    {
        var directory = _directory.Make("backed-up");
        await State.SnapshotAsync(Path.Combine(directory, SqliteStateDb.FileName), Cancellation);
        return async () =>
        {
            await State.DisposeAsync();
            State = SqliteStateDb.Open(directory);
        };
    }

    /// <summary>Writes a file of the source, in the place of what is there.</summary>
    public Task PutAsync(string path, string text) => PutAsync(_source, path, text);

    public async Task PutAsync(IStore store, string path, string text)
    {
        var name = TreePath.From(path);
        var there = await store.StatAsync(name, Cancellation);
        await using var content = new BytesReader(Encoding.UTF8.GetBytes(text));
        var mtime = (Time.GetUtcNow() - DateTimeOffset.UnixEpoch).Ticks * 100 + text.Length;
        await store.WriteAsync(new WriteRequest { Wanted = new Entry { Path = name, Kind = EntryKind.File, Size = text.Length, Mode = Modes.O644, Mtime = mtime }, Content = content, Replaces = there }, Cancellation);
    }

    public async Task RemoveAsync(string path) => await _source.DeleteAsync((await _source.StatAsync(TreePath.From(path), Cancellation))!, Cancellation);

    public async Task RenameAsync(string from, string to) => await _source.GetCapability<IMovingStore>()!.MoveAsync((await _source.StatAsync(TreePath.From(from), Cancellation))!, TreePath.From(to), Cancellation);

    /// <summary>What stands under a name of the destination; null for nothing.</summary>
    public async Task<string?> ReadAsync(string path)
    {
        if (await Destination.StatAsync(TreePath.From(path), Cancellation) is not { } entry) return null;
        await using var content = await Destination.OpenReadAsync(entry, Cancellation);
        return await TextAsync(content);
    }

    /// <summary>What the trash of the destination keeps, by name and the oldest first: until when, and what.</summary>
    public async Task<IReadOnlyList<string>> VersionsAsync()
    {
        var found = new List<string>();
        await foreach (var version in State.Versions.OfStoreAsync(Destination.Facts.Uuid, Cancellation))
        {
            await using var content = await Destination.GetCapability<IVersionStore>()!.OpenKeptAsync(version.Place, Cancellation);
            found.Add($"{version.Path}={await TextAsync(content)}");
        }
        return found;
    }

    /// <summary>What a state knows of the destination's files and versions, as text.</summary>
    public static async Task<string> KnownAsync(IStateDb state, string uuid)
    {
        var text = new StringBuilder();
        var pair = (await state.Baselines.FindPairAsync("backup", uuid, Cancellation))!;
        text.AppendLine(CultureInfo.InvariantCulture, $"{pair.Entries} entries, {pair.SourceFileSystem}, {pair.DestinationFileSystem}");
        await foreach (var row in state.Baselines.ReadAsync(pair, Scope.All, Cancellation))
        {
            var buffer = new ArrayBufferWriter<byte>();
            await using (var writer = new Utf8JsonWriter(buffer)) BaselineJson.Write(writer, row, TreePath.Root);
            text.AppendLine(Encoding.UTF8.GetString(buffer.WrittenSpan));
        }
        await foreach (var one in state.Versions.OfStoreAsync(uuid, Cancellation)) text.AppendLine(CultureInfo.InvariantCulture, $"{one.Run} {one.Seq} {one.Path} {one.Place} {one.Was?.Size} {one.Was?.Mtime} {one.Span}");
        return text.ToString();
    }

    public async ValueTask DisposeAsync()
    {
        await _source.DisposeAsync();
        await Destination.DisposeAsync();
        await State.DisposeAsync();
        _directory.Dispose();
    }

    private static async Task<string> TextAsync(IContentReader content)
    {
        var buffer = new byte[4096];
        return Encoding.UTF8.GetString(buffer, 0, (await content.ReadAsync(buffer, Cancellation)).Length);
    }
}
