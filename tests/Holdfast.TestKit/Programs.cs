using System.Diagnostics;

namespace Holdfast.TestKit;

/// <summary>Finds the programs of other makers that tests run. A test whose program is missing is skipped.</summary>
public static class Programs
{
    private const int NotAvailable = 77;

    /// <summary>The path of a program from a Debian package.</summary>
    public static string Debian(string name)
    {
        var path = Array.Find([$"/usr/bin/{name}", $"/usr/sbin/{name}"], File.Exists);
        Assert.SkipWhen(path is null, $"{name} is not installed");
        return path;
    }

    /// <summary>The path of a current release from conda-forge, which is fetched on first use.</summary>
    /// <param name="name">One of the names in <c>tests/servers/conda-forge.sh</c>.</param>
    public static async Task<string> CurrentAsync(string name)
    {
        var cancellation = TestContext.Current.CancellationToken;
        var start = new ProcessStartInfo("bash", [Script("conda-forge.sh"), name])
        {
            RedirectStandardOutput = true,
            RedirectStandardError = true,
        };
        using var process = Process.Start(start)!;
        var errors = await process.StandardError.ReadToEndAsync(cancellation);
        var path = await process.StandardOutput.ReadToEndAsync(cancellation);
        await process.WaitForExitAsync(cancellation);
        Assert.SkipWhen(process.ExitCode == NotAvailable, errors);
        Assert.True(process.ExitCode == 0, errors);
        return path.Trim();
    }

    /// <summary>The path of a script in <c>tests/servers</c>.</summary>
    public static string Script(string name)
    {
        var root = new DirectoryInfo(AppContext.BaseDirectory);
        while (!File.Exists(Path.Combine(root.FullName, "Holdfast.slnx")))
            root = root.Parent ?? throw new InvalidOperationException($"no solution above {AppContext.BaseDirectory}");
        return Path.Combine(root.FullName, "tests", "servers", name);
    }
}
