using Holdfast.Adapters.Files;
using Holdfast.Daemon;
using Holdfast.Daemon.Configuration;
using Holdfast.Daemon.Configuration.Loading;
using Holdfast.Daemon.Jobs.Logging;
using Holdfast.Engine.Model;
using Holdfast.TestKit;
using Holdfast.TestKit.Files;
using Holdfast.TestKit.Trees;

namespace Holdfast.Integration.Orphans;

/// <summary>Directories of users who are gone, and a job that backs them up and removes them.</summary>
/// <param name="place">A directory for everything.</param>
/// <param name="socket">Socket of a container runtime that is asked too; null for none.</param>
internal sealed class OrphanFixture(string place, string? socket = null)
{
    private const string Home = """
        notes mode=640 = remember
        work/one random=900K:5
        work/two random=70K:6
        work/empty/
        work/link -> one
        work/twin => work/one
        """;

    private readonly HoldfastConfig _config = ConfigLoader.Load(new ConfigSources
    {
        File = "/etc/holdfast/holdfast.yaml",
        Text = $$"""
            stores:
              users: { kind: local, path: {{place}}/users, watch: false }
              attic: { kind: local, path: {{place}}/attic, watch: false }
            environments:
              list: { kind: file, path: {{place}}/list }
              {{(socket is null ? "" : $"docker: {{ kind: docker, socket: {socket} }}")}}
            jobs: { orphans: { kind: orphans, store: users, alive: {{(socket is null ? "list" : "[list, docker]")}}, to: attic, auto-clean: on } }
            """,
        StateDirectory = $"{place}/state",
        Paths = new SystemPathResolver(),
    }).Required;

    /// <summary>The directory in its place; null when it is not there.</summary>
    public string? InPlace => Directory.Exists($"{place}/users/ada") ? $"{place}/users/ada" : null;

    /// <summary>The directories that are in their place, without that of the listed user.</summary>
    public string[] Names => [.. Directory.GetDirectories($"{place}/users").Select(directory => Path.GetFileName(directory)!).Where(name => name[0] != '.' && name != "bob").Order(StringComparer.Ordinal)];

    /// <summary>Whether a directory is about to be moved to the trash.</summary>
    public bool IsRemoving => InPlace is not null && Directory.Exists($"{place}/users/.holdfast/removed") && Directory.GetFiles($"{place}/users/.holdfast/removed").Length > 0;

    /// <summary>The directories of that name in the trash.</summary>
    public string[] Trashed => [.. Runs.Select(run => $"{run}/ada").Where(Directory.Exists)];

    /// <summary>The copies in the backup.</summary>
    public string[] Copies => [.. Directory.GetDirectories($"{place}/attic", "orphaned_*").Select(copy => $"{copy}/ada").Where(Directory.Exists)];

    private string[] Runs => Directory.Exists($"{place}/users/.holdfast/trash") ? Directory.GetDirectories($"{place}/users/.holdfast/trash") : [];

    /// <summary>Makes everything.</summary>
    /// <param name="names">The directories.</param>
    public void Build(params string[] names)
    {
        Directory.CreateDirectory($"{place}/attic");
        File.WriteAllText($"{place}/list", "bob\n");
        Directory.CreateDirectory($"{place}/users/bob");
        foreach (var name in names) TreeBuilder.Build(Directory.CreateDirectory($"{place}/users/{name}").FullName, Home);
    }

    /// <summary>Runs the job once, as a process of its own would.</summary>
    public async Task<RunRecord> RunAsync(DateTimeOffset now, Action<int>? each = null)
    {
        await using var process = HoldfastProcess.Open(_config, writes: true, null, Log.Silent, new TestTime(now), new Random(0), adjust: each is null ? null : settings => settings with { Calls = new FaultySystemCalls { Each = each } });
        return Assert.Single(await process.Services.Runner.RunAsync("orphans", RunTrigger.Schedule, Scope.All, planOnly: false, null, default));
    }
}
