using Holdfast.Daemon.Configuration;

namespace Holdfast.Daemon.Monitoring.Health;

/// <summary>May the service write where the configuration now says? Its writable paths were generated when it was installed.</summary>
internal static class ServiceUnit
{
    private const string Unit = "/etc/systemd/system/holdfast.service";
    private static readonly string[] StateWords =
    [
        "StateDirectory",
        "LogsDirectory",
        "CacheDirectory",
        "RuntimeDirectory",
    ];
    private static readonly string[] StateRoots = ["/var/lib", "/var/log", "/var/cache", "/run"];

    /// <summary>What <c>ProtectHome=</c> of systemd is about.</summary>
    internal static IReadOnlyList<string> Homes { get; } = ["/home", "/root", "/run/user"];

    public static void Check(HealthContext context, CheckReport report)
    {
        var unit = context.ReadMachine(Unit);
        if (
            unit is null
            || ConfigOf(unit) is { } file
                && context.Paths.Resolve(file).Path != context.Paths.Resolve(context.Config.File).Path
        )
        {
            report.Ok(null, unit is null ? "not installed" : "installed with another configuration file");
            return;
        }
        var writable = WritablePaths(unit);
        foreach (
            var path in Needed(context.Config)
                .Where(path =>
                    !writable.Any(root =>
                        IsAtOrBelow(path, root) || IsAtOrBelow(context.Paths.Resolve(path).Path, root)
                    )
                )
        )
            report.Error(
                path,
                $"the service cannot write to it: {Unit} was created for another configuration",
                "holdfast service install"
            );
        if (report.IsEmpty)
            report.Ok(null, "can write to all configured paths");
    }

    private static string? ConfigOf(string unit) =>
        unit.Split('\n')
            .Where(line => line.StartsWith("ExecStart=", StringComparison.Ordinal))
            .SelectMany(Split)
            .SkipWhile(word => word != "--config")
            .ElementAtOrDefault(1);

    private static List<string> WritablePaths(string unit)
    {
        var paths = new List<string>();
        var (isProtected, hidesHomes) = (false, false);
        foreach (var line in unit.Split('\n', StringSplitOptions.TrimEntries))
        {
            var equals = line.IndexOf('=', StringComparison.Ordinal);
            if (equals <= 0 || line[0] is '#' or ';')
                continue;
            var (word, value) = (line[..equals].TrimEnd(), line[(equals + 1)..].Trim());
            if (word == "ProtectSystem")
                isProtected = value is "strict";
            else if (word == "ProtectHome")
                hidesHomes = value is not ("no" or "false" or "off" or "0" or "");
            else if (word == "ReadWritePaths" && value.Length == 0)
                paths.Clear();
            else if (word == "ReadWritePaths")
                paths.AddRange(Split(value).Select(path => path.TrimStart('-', '+')));
            else if (Array.IndexOf(StateWords, word) is >= 0 and var index)
                paths.AddRange(Split(value).Select(name => $"{StateRoots[index]}/{name}"));
        }
        // It wins over a writable path of the same name, but not over one below.
        if (hidesHomes)
            paths.RemoveAll(path => Homes.Contains(path.TrimEnd('/')));
        return isProtected ? paths : ["/"];
    }

    private static IEnumerable<string> Needed(HoldfastConfig config)
    {
        foreach (var store in config.Stores.Where(store => store.Path is not null))
        {
            if (config.Jobs.Any(job => job.Needs(store.Name)))
                yield return store.Path!;
        }
        yield return config.StateDirectory;
        yield return config.Reports.Directory;
        // The service has a /tmp of its own.
        if (
            config.TempDirectory is { } temporary
            && !IsAtOrBelow(temporary, "/tmp")
            && !IsAtOrBelow(temporary, "/var/tmp")
        )
            yield return temporary;
    }

    // Paths with blanks are written in quotation marks, with \x20, or with a backslash before the blank.
    private static IEnumerable<string> Split(string value)
    {
        var (word, quote) = (new System.Text.StringBuilder(), '\0');
        for (var i = 0; i < value.Length; i++)
        {
            var c = value[i];
            if (c == '\\' && value.AsSpan(i).StartsWith(@"\x20"))
                (c, i) = ('\u0001', i + 3);
            else if (c == '\\' && i + 1 < value.Length)
                c = value[++i] == ' ' ? '\u0001' : value[i];
            else if (quote == '\0' && c is '"' or '\'')
            {
                quote = c;
                continue;
            }
            else if (c == quote)
            {
                quote = '\0';
                continue;
            }
            else if (quote != '\0' && c == ' ')
                c = '\u0001';
            if (c != ' ')
                word.Append(c == '\u0001' ? ' ' : c);
            else if (word.Length > 0)
            {
                yield return word.ToString();
                word.Clear();
            }
        }
        if (word.Length > 0)
            yield return word.ToString();
    }

    private static bool IsAtOrBelow(string path, string root)
    {
        var trimmed = root.TrimEnd('/');
        return path == trimmed || path.StartsWith(trimmed + "/", StringComparison.Ordinal);
    }
}
