using System.Text;
using Holdfast.Adapters.Environments;
using Holdfast.Adapters.Files;
using Holdfast.Daemon.Configuration;
using Holdfast.Daemon.Configuration.Compose;

namespace Holdfast.Daemon.Environments.Platform;

/// <summary>Reads what a platform's files and containers say of its data.</summary>
/// <param name="config">The configuration.</param>
/// <param name="open">Opens the API of the platform's container runtime; null when none is configured.</param>
/// <param name="paths">Follows paths to directories.</param>
internal sealed class PlatformReader(HoldfastConfig config, Func<ContainerApi?> open, IPathResolver paths)
{
    private readonly List<PlatformProblem> _problems = [];

    /// <summary>Compares the places that name the directory of the data.</summary>
    public async Task<(PlatformFacts Facts, DataPathTable Table)> CompareAsync(CancellationToken cancellation)
    {
        var facts = await ReadAsync(cancellation);
        return (facts, new DataPaths(facts, path => Identity(paths, path)).Compare());
    }

    /// <summary>The same text for all paths to one directory.</summary>
    public static string Identity(IPathResolver paths, string path) => paths.Resolve(path) is { End: { } end } ? $"{end.Device}:{end.Inode}" : Path.GetFullPath(path).TrimEnd('/');

    private async Task<PlatformFacts> ReadAsync(CancellationToken cancellation)
    {
        var platform = config.Platform;
        var environment = platform.EnvFile is { } file && Text(file) is { } text ? new EnvironmentFile(text, StringComparer.Ordinal) : null;
        var facts = new PlatformFacts { Config = platform, Environment = environment, Compose = Compose(platform, environment) };
        if (open() is { } api)
        {
            using (api)
            {
                try
                {
                    facts = facts with { Containers = await api.ListAsync(cancellation), Volumes = await api.ListVolumesAsync(cancellation) };
                    if (facts.Backend is { } backend) facts = facts with { Passed = await api.FindVariableAsync(backend.Name, DataPaths.Variable, cancellation) ?? "" };
                }
                catch (EnvironmentException e) { _problems.Add(new PlatformProblem("containers", e.Message)); }
            }
        }
        return facts with { Problems = [.. _problems] };
    }

    private ComposeProject? Compose(PlatformConfig platform, EnvironmentFile? environment)
    {
        var files = platform.Compose.Select(path => (Path: path, Text: Text(path))).ToArray();
        if (files.Length == 0 || files.Any(file => file.Text is null)) return null;
        try { return new ComposeReader(name => environment?.Find(name)).Read([.. files.Select(file => (file.Path, file.Text!))]); }
        catch (ConfigException e)
        {
            _problems.AddRange(e.Errors.Select(error => new PlatformProblem(Path.GetFileName(error.Place.Name), error.ToString())));
            return null;
        }
    }

    private string? Text(string path)
    {
        try
        {
            var content = ExternalFile.Read(path).Content;
            // Docker Compose does not read such a file: its settings have no effect until it is saved again.
            if (TextDecoder.UnusualForm(content.Span) is { } form) throw new IOException($"{path} is saved {form}, which Docker cannot read: save it as UTF-8 with the line ends of Linux");
            return Encoding.UTF8.GetString(content.Span);
        }
        catch (IOException e)
        {
            _problems.Add(new PlatformProblem(Path.GetFileName(path), $"cannot be read: {e.Message}"));
            return null;
        }
    }
}
