using Holdfast.Contracts;
using Holdfast.TestKit;

namespace Holdfast.Tests.Cli;

/// <summary>Directories are made, renamed, exchanged and removed at random. Each file has the number of its directory.</summary>
[Trait("row", "L13")]
[Trait("lane", "slow")]
public sealed class RandomRenameTests : IDisposable
{
    private const int Days = 6;
    private static readonly string[] Names = ["a", "b", "c", "d"];
    private static readonly string[] Files = ["f", "g", "sub/f"];
    private readonly BackupFixture _stage = new("keep: { days: 30 }");
    private readonly Dictionary<string, int> _directories = [];
    private readonly List<(Dictionary<string, int> Directories, string[] Tree)> _snapshots = [];
    private int _made;

    public static TheoryData<int> Seeds => [.. Enumerable.Range(1, Lanes.IsLong ? 200 : 6)];

    public void Dispose() => _stage.Dispose();

    [Theory]
    [MemberData(nameof(Seeds))]
    public async Task Each_directory_has_its_own_history(int seed)
    {
        var random = new Random(seed);
        await LiveAsync(random);

        foreach (var (name, id) in _directories)
        {
            foreach (var (i, (then, tree)) in _snapshots.Index())
            {
                if (then.ContainsKey(name) || then.FirstOrDefault(one => one.Value == id).Key is not { } former)
                    continue;
                await _stage.RunAsync(
                    ExitCode.Done,
                    "restore",
                    $"one:{name}",
                    "--at",
                    $"{i + 1}",
                    "--to",
                    $"./{name}{i}"
                );
                Assert.Equal(
                    tree.Where(file => file.StartsWith($"{former}/", StringComparison.Ordinal))
                        .Select(file => name + file[1..]),
                    _stage.Tree($"{name}{i}")
                );
            }
        }

        var purged = _snapshots.SelectMany(one => one.Directories.Keys).Last();
        var plan = BackupFixture.Rows(await _stage.RunAsync(ExitCode.Refused, "purge", $"one:{purged}", "--json"))[0];
        await _stage.RunAsync(ExitCode.Done, "approve", plan.GetProperty("id").GetString()!);
        foreach (var (i, (then, tree)) in _snapshots.Index())
        {
            // A directory goes up to the last snapshot in which it has that name.
            var gone = _snapshots.Skip(i).Select(one => one.Directories.GetValueOrDefault(purged)).ToHashSet();
            await _stage.RunAsync(ExitCode.Done, "restore", "one:", "--at", $"{i + 1}", "--to", $"./left{i}");
            Assert.Equal(
                tree.Where(file => !gone.Contains(then.GetValueOrDefault(file[..1], -1))),
                _stage.Tree($"left{i}")
            );
        }
    }

    private async Task LiveAsync(Random random)
    {
        for (var day = 0; day < Days; day++)
        {
            _stage.Write("data/today", $"{day}");
            for (var step = 0; step < 4; step++)
                Change(random, Names[random.Next(Names.Length)], Names[random.Next(Names.Length)]);
            await _stage.DayAsync();
            _snapshots.Add((new(_directories), _stage.Tree("data")));
        }
    }

    private void Change(Random random, string name, string other)
    {
        var (file, action) = (Files[random.Next(Files.Length)], random.Next(8));
        if (!_directories.TryGetValue(name, out var id))
            _directories[name] = id = ++_made;
        else if (action == 0)
        {
            Directory.Delete(_stage.Place("data", name), recursive: true);
            _directories.Remove(name);
            return;
        }
        else if (action <= 4 && other != name)
        {
            Move(name, "moving");
            if (_directories.ContainsKey(other))
                Move(other, name);
            Move("moving", other);
            return;
        }
        else if (action == 5 && File.Exists(_stage.Place("data", name, file)))
        {
            File.Delete(_stage.Place("data", name, file));
            return;
        }
        _stage.Write($"data/{name}/{file}", $"of directory {id}: {random.Next()}");
    }

    private void Move(string from, string to)
    {
        Directory.Move(_stage.Place("data", from), _stage.Place("data", to));
        _directories.Remove(from, out var id);
        _directories[to] = id;
    }
}
