using Holdfast.Contracts;
using Holdfast.TestKit;
using Holdfast.Tests.Cli;

namespace Holdfast.Tests.Adapters.Restic;

/// <summary>
/// Files are written, deleted, renamed and replaced by other kinds at random, while sources join and leave the job and
/// snapshots expire. The last version under each name must stay, and no restore may pass another one off as it.
/// </summary>
[Trait("lane", "slow")]
public sealed class LastVersionModelTests : IDisposable
{
    // Some are those of the sources, which the directories of a list have too.
    private static readonly string[] Names = ["a", "b", "two", "data"];
    private static readonly string[] Lists = ["[data, two]", "[data]"];
    private readonly RepositoryFixture _repository = new();
    private readonly Dictionary<string, string> _last = [];
    private readonly Dictionary<string, int> _kinds = [];

    // The names that have had entries of several kinds.
    private readonly HashSet<string> _taken = [];
    private readonly List<string> _story = [];
    private Random _chance = new(0);
    private string _sources = "";

    public static TheoryData<int> Seeds => [.. Enumerable.Range(1, Lanes.IsLong ? 60 : 3)];

    private BackupFixture Stage => _repository.Stage;

    private string[] Saved => _sources.Contains("two", StringComparison.Ordinal) ? ["data", "two"] : ["data"];

    public void Dispose() => _repository.Dispose();

    [Theory]
    [MemberData(nameof(Seeds))]
    public async Task The_last_version_under_each_name_stays(int seed)
    {
        _chance = new Random(seed);
        Configure(seed % 2 == 0 ? "data" : Lists[0]);
        Stage.Write("two/index", "0");
        for (var day = 0; day < 16; day++)
        {
            if (day > 0 && _chance.Next(6) == 0)
                Configure(Pick(Lists));
            if (day > 0 && _chance.Next(12) == 0)
                Tell("lose the state", _repository.LoseState);
            for (var change = _chance.Next(4); day < 12 && change >= 0; change--)
                Change($"{Pick(Saved)}/{PickPath()}", $"day {day}.{change}");
            Stage.Write("data/index", $"{day}");
            await SaveAsync();
        }

        await _repository.ResticAsync("check");
        foreach (var snapshot in await _repository.ListByResticAsync())
        {
            var id = snapshot.GetProperty("id").GetString()!;
            await _repository.ResticAsync("restore", id, "--target", $"judged/{id}");
        }
        var kept = FilesOf("judged").Select(Stage.Read).ToHashSet();
        var wrong = _last.Where(one => !kept.Contains(one.Value)).Select(one => $"lost: {one}").ToList();
        foreach (var (path, content) in _last)
        {
            wrong.AddRange(await RestoreAsync(path, content));
            wrong.AddRange(
                await RestoreAsync(path, content, "--backup", "./one", "--password-file", "password", "--everything")
            );
        }
        Assert.True(wrong is [], string.Join('\n', [.. wrong, .. _story]));
    }

    private async Task<string[]> RestoreAsync(string path, string content, params string[] options)
    {
        // Its name, or that of a directory above it, may be that of another kind of entry.
        if (
            _taken.Any(name => path == name || path.StartsWith($"{name}/", StringComparison.Ordinal))
            && !(IsFile(path) && Saved.Contains(path.Split('/')[0]))
        )
            return [];
        var target = $"back/{Guid.NewGuid():N}";
        var (code, told) = await Stage.TryAsync(["restore", Stage.Place(path), "--to", $"./{target}", .. options]);
        var found = FilesOf(target).Select(Stage.Read).ToList();
        return code == ExitCode.Done && found.SequenceEqual([content])
            ? []
            : [$"{path}={content} {options.Length}: {(int)code} [{string.Join(", ", found)}] {told}"];
    }

    private void Change(string path, string content)
    {
        var other = $"{path.Split('/')[0]}/{PickPath()}";
        switch (_chance.Next(8))
        {
            case < 4:
                Tell($"write {path}={content}", () =>
                {
                    MakeWay(path);
                    Stage.Write(path, content);
                });
                break;
            case 4 or 5 when PickPresent(path) is { } present:
                Tell($"delete {present}", () => Delete(present));
                break;
            case 6
                when PickPresent(path) is { } present
                    && !Exists(other)
                    && !$"{other}/".StartsWith($"{present}/", StringComparison.Ordinal)
                    && !present.StartsWith($"{other}/", StringComparison.Ordinal):
                Tell($"move {present} to {other}", () => Move(present, other));
                break;
            case 7 when PickPresent(path) is { } present:
                Tell($"link {present}", () =>
                {
                    Delete(present);
                    File.CreateSymbolicLink(Stage.Place(present), "nowhere");
                });
                break;
        }
    }

    private void Move(string from, string to)
    {
        MakeWay(to);
        Directory.Move(Stage.Place(from), Stage.Place(to));
    }

    private void MakeWay(string path)
    {
        for (var above = Path.GetDirectoryName(path)!; above.Length > 0; above = Path.GetDirectoryName(above)!)
        {
            if (!Directory.Exists(Stage.Place(above)) && Exists(above))
                Delete(above);
        }
        if (!IsFile(path) && Exists(path))
            Delete(path);
        Directory.CreateDirectory(Path.GetDirectoryName(Stage.Place(path))!);
    }

    private void Delete(string path)
    {
        if (Directory.Exists(Stage.Place(path)))
            Directory.Delete(Stage.Place(path), recursive: true);
        else
            File.Delete(Stage.Place(path));
    }

    private async Task SaveAsync()
    {
        for (var attempt = 0; attempt < 3; attempt++)
        {
            var (code, told) = await Stage.TryAsync("run", "--json");
            if (code == ExitCode.Done)
                break;
            Assert.True(attempt < 2, string.Join('\n', [told, .. _story]));
            await Stage.TryAsync("approve", BackupFixture.Rows(told)[0].GetProperty("id").GetString()!);
        }
        var now = Saved.SelectMany(FilesOf).ToDictionary(path => path, Stage.Read);
        // Each content is written once, so one that is elsewhere now was renamed.
        foreach (var (path, _) in _last.Where(one => now.ContainsValue(one.Value)).ToList())
            _last.Remove(path);
        foreach (var (path, content) in now.Where(one => Path.GetFileName(one.Key) != "index"))
            _last[path] = content;
        foreach (var entry in Saved.SelectMany(EntriesOf))
        {
            _kinds.TryAdd(entry, KindOf(entry));
            if (_kinds[entry] != KindOf(entry))
                _taken.Add(entry);
        }
        Tell("run", () => Stage.Time.Advance(TimeSpan.FromDays(1)));
    }

    private int KindOf(string path) =>
        IsFile(path) ? 0
        : Directory.Exists(Stage.Place(path)) ? 1
        : 2;

    private void Configure(string sources)
    {
        _story.Add($"from: {_sources = sources}");
        _repository.Configure("keep: { last: 1 }, max-overwrite: none, max-delete: none");
        Stage.Write(
            "holdfast.yaml",
            Stage.Read("holdfast.yaml").Replace("from: data", $"from: {sources}", StringComparison.Ordinal)
        );
    }

    private void Tell(string what, Action act)
    {
        _story.Add(what);
        act();
    }

    private string Pick(string[] choices) => choices[_chance.Next(choices.Length)];

    private string PickPath() => _chance.Next(2) == 0 ? Pick(Names) : $"{Pick(Names)}/{Pick(Names)}";

    private string? PickPresent(string near) =>
        EntriesOf(near.Split('/')[0]).Where(path => Path.GetFileName(path) != "index").ToArray() is [_, ..] all
            ? Pick(all)
            : null;

    private bool Exists(string path) =>
        Path.Exists(Stage.Place(path)) || new FileInfo(Stage.Place(path)).LinkTarget is not null;

    private bool IsFile(string path) => new FileInfo(Stage.Place(path)) is { Exists: true, LinkTarget: null };

    private IEnumerable<string> FilesOf(string top) => EntriesOf(top).Where(IsFile);

    private IEnumerable<string> EntriesOf(string top) =>
        !Directory.Exists(Stage.Place(top))
            ? []
            : Directory
                .EnumerateFileSystemEntries(Stage.Place(top), "*", SearchOption.AllDirectories)
                .Select(entry => Path.GetRelativePath(Stage.Place(""), entry))
                .Where(entry => !entry.Contains(".holdfast", StringComparison.Ordinal))
                .Order(StringComparer.Ordinal);
}
