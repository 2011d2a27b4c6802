using System.Globalization;
using Holdfast.Adapters.Files;
using Holdfast.Adapters.Stores.Incremental;
using Holdfast.Adapters.Stores.Memory;
using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Model;
using Holdfast.TestKit;
using Holdfast.TestKit.Stores;

namespace Holdfast.Tests.Adapters.Stores.Incremental;

/// <summary>Random work on files that are saved as changes, beside a model of what must be there. The process is killed again and again, and other programs change files.</summary>
[Trait("row", "N7")]
public sealed class IncrementalSequenceTests : IDisposable
{
    private const int Rounds = 10;
    private const int Steps = 60;
    private readonly TempDirectory _directory = new();

    public void Dispose() => _directory.Dispose();

    [Fact]
    [Trait("lane", "slow")]
    public async Task Every_content_that_was_saved_can_be_read_whatever_happens()
    {
        var first = Environment.GetEnvironmentVariable("HOLDFAST_SEED") is { Length: > 0 } text ? int.Parse(text, CultureInfo.InvariantCulture) : 20_260_101;
        var (changes, kills) = (0, 0);
        for (var seed = first; seed < first + Rounds; seed++)
        {
            var lab = new Lab($"{_directory.Path}/{seed}", seed);
            try { await lab.RunAsync(Steps); }
            catch (Exception e) { throw new InvalidOperationException($"HOLDFAST_SEED={seed}: {e.Message}\n{string.Join('\n', lab.Log)}", e); }
            (changes, kills) = (changes + lab.Changes, kills + lab.Kills);
        }
        Assert.InRange(changes, 15 * Rounds, int.MaxValue);
        Assert.InRange(kills, 10 * Rounds, int.MaxValue);
    }

    private sealed class Lab
    {
        private static readonly string[] Names = ["a", "b", "d/a"];
        private readonly Random _random;
        private readonly MemoryDisk _disk = new("test", new TestTime(), capacity: 1 << 30) { HasChanges = true };
        private readonly TestTime _time = new();
        private readonly BlockLists _lists;
        private readonly Dictionary<string, byte[]> _files = [];
        private readonly Dictionary<TreePath, (string Run, byte[] Content)> _kept = [];
        private Faults _faults = new();
        private IncrementalStore _store;
        private IAsyncDisposable? _held;
        private int _runs;
        private long _mtime = 1_700_000_000_000_000_000;

        public Lab(string directory, int seed)
        {
            Directory.CreateDirectory(directory);
            (_random, _lists) = (new Random(seed), new BlockLists(LinuxSystemCalls.Instance, $"{directory}/blocks", null));
            _store = Open();
        }

        public List<string> Log { get; } = [];

        public int Changes { get; private set; }

        public int Kills { get; private set; }

        private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

        public async Task RunAsync(int steps)
        {
            await ReopenAsync();
            await _store.GetCapability<IDirectoryStore>()!.MakeDirectoryAsync(new Entry { Path = TreePath.From("d"), Kind = EntryKind.Directory, Mode = Modes.O755 }, Cancellation);
            for (var i = 0; i < steps; i++)
            {
                var isKilled = _random.Next(4) == 0;
                if (isKilled) _faults.HangAfter(_random.Next(8), _faults.Break);
                var (path, was) = (Names[_random.Next(Names.Length)], default((byte[]?, byte[]?)));
                try { was = await StepAsync(path); }
                catch (Interrupted e) { was = (e.Before, e.After); }
                if (isKilled)
                {
                    Kills++;
                    await ReopenAsync();
                    await SettleAsync(path, was.Item1, was.Item2);
                }
                else if (_random.Next(6) == 0) await ReopenAsync();
                await CheckAsync();
            }
            await EmptyAsync();
        }

        private IncrementalStore Open()
        {
            _faults = new Faults();
            return new IncrementalStore(new FaultyStore(new MemoryStore("test", _disk), _faults), _lists, _time, new IncrementalOptions { WholeEvery = TimeSpan.FromHours(1), MinSize = 8, SmallestBlock = 4, MaxChanges = 12 });
        }

        private async Task ReopenAsync()
        {
            if (_held is not null) await _held.DisposeAsync();
            _store = Open();
            _held = await _store.TryLockAsync(Cancellation);
        }

        // What the file was, and what it is now.
        private async Task<(byte[]? Before, byte[]? After)> StepAsync(string name)
        {
            var (path, before) = (TreePath.From(name), _files.GetValueOrDefault(name));
            var run = $"20260101-{_runs++:d6}-aaaa";
            var what = _random.Next(before is null ? 1 : 15);
            _time.Advance(TimeSpan.FromMinutes(3));
            byte[]? after = null;
            try
            {
                var there = await _store.StatAsync(path, Cancellation);
                switch (what)
                {
                    case 0 when before is null:
                        Note($"create {name}");
                        after = NewContent();
                        await _store.WriteAsync(Request(path, after, null, run), Cancellation);
                        _files[name] = after;
                        return (before, after);
                    case 9:
                        Note($"discard {name}");
                        Keep(await _store.DiscardAsync(there!, run, Cancellation), run, before!);
                        _files.Remove(name);
                        return (before, null);
                    case 10:
                        Note($"touch {name}");
                        after = before;
                        await _store.SetMetadataAsync(there!, new Metadata { Parts = MetadataParts.Mtime, Mtime = _mtime += 1000 }, AclRule.Skip, Cancellation);
                        return (before, before);
                    case 11 when _kept.Count > 0:
                        var place = _kept.Keys.ElementAt(_random.Next(_kept.Count));
                        Note($"drop {place}");
                        after = before;
                        var dropped = _kept[place];
                        _kept.Remove(place);
                        await _store.DropKeptAsync(place, Cancellation);
                        Assert.NotNull(dropped.Content);
                        return (before, before);
                    case 12 when _kept.Count > 0:
                        var emptied = _kept.Values.ElementAt(_random.Next(_kept.Count)).Run;
                        Note($"empty {emptied}");
                        after = before;
                        foreach (var one in _kept.Where(one => one.Value.Run == emptied).ToArray()) _kept.Remove(one.Key);
                        await _store.EmptyTrashAsync(emptied, Cancellation);
                        return (before, before);
                    case 13 when Names.FirstOrDefault(other => !_files.ContainsKey(other)) is { } free:
                        Note($"move {name} to {free}");
                        await MoveAsync(name, free, there!, before!);
                        return (_files.GetValueOrDefault(name), _files.GetValueOrDefault(name));
                    case 14:
                        Note($"rewrite {name}");
                        after = before;
                        if ((await _store.ListChangedAsync(Cancellation)).All(file => file.Entry.Path != path)) return (before, before);
                        await _store.RewriteAsync(there!, _random.Next(2) == 0 ? null : new BytesReader(before!), Cancellation);
                        Assert.Equal(there!.Inode, (await _store.StatAsync(path, Cancellation))!.Inode);
                        return (before, before);
                    default:
                        after = Edited(before!);
                        Note($"write {name}: {before!.Length} -> {after.Length} bytes");
                        var written = await _store.WriteAsync(Request(path, after, there, run), Cancellation);
                        _files[name] = after;
                        Keep(written.TrashPath!.Value, run, before);
                        if (FileChain.Parse(written.TrashPath.Value) is not null) Changes++;
                        return (before, after);
                }
            }
            catch (StoreException e) when (e.Fault == StoreFault.Unavailable)
            {
                Note($"killed: {e.Message}");
                throw new Interrupted(before, after);
            }
        }

        private async Task MoveAsync(string from, string to, Entry there, byte[] content)
        {
            try { await _store.MoveAsync(there, TreePath.From(to), Cancellation); }
            catch (StoreException e) when (e.Fault == StoreFault.Unavailable)
            {
                Note($"killed: {e.Message}");
                await ReopenAsync();
                if (await _store.StatAsync(TreePath.From(to), Cancellation) is null) return;
            }
            _files.Remove(from);
            _files[to] = content;
        }

        // After a kill the file is as it was before or after, and nothing else.
        private async Task SettleAsync(string name, byte[]? before, byte[]? after)
        {
            var content = await _store.StatAsync(TreePath.From(name), Cancellation) is { } there ? await ReadAsync(await _store.OpenReadAsync(there, Cancellation)) : null;
            var isBefore = content is null ? before is null : before is not null && content.AsSpan().SequenceEqual(before);
            var isAfter = content is null ? after is null : after is not null && content.AsSpan().SequenceEqual(after);
            Assert.True(isBefore || isAfter, $"{name} has {content?.Length.ToString(CultureInfo.InvariantCulture) ?? "no"} bytes that nobody wrote");
            if (content is null) _files.Remove(name);
            else _files[name] = content;
        }

        private async Task CheckAsync()
        {
            var listed = (await _store.ListAsync(ListRequest.Everything, Cancellation).ToListAsync(Cancellation)).Where(entry => entry.IsFile).ToDictionary(entry => entry.Path.ToString(), StringComparer.Ordinal);
            Assert.Equal(_files.Keys.Order(StringComparer.Ordinal), listed.Keys.Order(StringComparer.Ordinal));
            foreach (var (name, content) in _files)
            {
                Assert.Equal(content.Length, listed[name].Size);
                Assert.Equal(content, await ReadAsync(await _store.OpenReadAsync(listed[name], Cancellation)));
            }
            foreach (var (place, kept) in _kept) Assert.Equal(kept.Content, await ReadAsync(await _store.OpenKeptAsync(place, Cancellation)));
        }

        // Nothing is left in the store when nothing is kept.
        private async Task EmptyAsync()
        {
            await ReopenAsync();
            foreach (var name in _files.Keys) await _store.DeleteAsync((await _store.StatAsync(TreePath.From(name), Cancellation))!, Cancellation);
            foreach (var run in await _store.ListTrashAsync(Cancellation)) await _store.EmptyTrashAsync(run.Run, Cancellation);
            Assert.Empty(await _store.ListTrashAsync(Cancellation));
            Assert.Empty(_disk.Trash.List());
            Assert.DoesNotContain(_disk.SystemFiles.Keys, file => file.Folder == "chains");
        }

        private void Keep(TreePath place, string run, byte[] content) => _kept[place] = (run, content);

        private void Note(string text) => Log.Add($"{Log.Count}: {text}");

        private WriteRequest Request(TreePath path, byte[] content, Entry? replaces, string run) => new()
        {
            Wanted = new Entry { Path = path, Kind = EntryKind.File, Mode = Modes.O644, Mtime = _mtime += 1000 },
            Content = new BytesReader(content),
            Replaces = replaces,
            TrashRun = run,
        };

        private byte[] NewContent()
        {
            var content = new byte[_random.Next(8, 200)];
            _random.NextBytes(content);
            return content;
        }

        private byte[] Edited(byte[] content)
        {
            var edited = _random.Next(8) switch
            {
                0 => [.. content, .. NewContent()],
                1 => content[..Math.Max(1, _random.Next(content.Length))],
                2 => NewContent(),
                _ => content.ToArray(),
            };
            for (var i = _random.Next(3); i >= 0; i--) edited[_random.Next(edited.Length)] ^= 1;
            return edited;
        }

        private static async Task<byte[]> ReadAsync(IContentReader reader)
        {
            await using (reader)
            {
                using var content = new MemoryStream();
                var buffer = new byte[33];
                while (await reader.ReadAsync(buffer, Cancellation) is { IsEnd: false } block)
                {
                    content.Write(buffer, 0, block.Length);
                    content.Write(new byte[block.Hole]);
                }
                return content.ToArray();
            }
        }
    }

    private sealed class Interrupted(byte[]? before, byte[]? after) : Exception
    {
        public byte[]? Before => before;

        public byte[]? After => after;
    }
}
