using System.Globalization;
using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Model;

namespace Holdfast.Adapters.Environments;

/// <summary>User ids in a file, one per line.</summary>
/// <param name="name">Name of the source.</param>
/// <param name="path">The file.</param>
/// <param name="read">Reads the text of a file.</param>
public sealed class UserListSource(string name, string path, Func<string, string> read) : IEnvironmentSource
{
    /// <inheritdoc/>
    public string Name => name;

    /// <inheritdoc/>
    public Task<EnvironmentListing> ListAsync(CancellationToken cancellation) => Task.FromResult(List());

    /// <inheritdoc/>
    public void Dispose()
    {
    }

    private EnvironmentListing List()
    {
        try
        {
            var users = new HashSet<string>(StringComparer.Ordinal);
            var lines = read(path).Split('\n');
            foreach (var (index, raw) in lines.Index())
            {
                var line = raw.Trim();
                if (line.Length == 0 || line[0] == '#') continue;
                // Users that are missing from the list count as gone, and their directories can be removed: nothing is guessed.
                if (HasColumns(line)) return Failed(string.Create(CultureInfo.InvariantCulture, $"{path}:{index + 1}: '{line}' is not one user id; write one per line, without quotes, comments or further columns"));
                users.Add(line);
            }
            return users.Count > 0 ? new EnvironmentListing { Source = name, Users = [.. users], Unended = users.Contains(lines[^1]) ? lines[^1] : null } : Failed($"{path} names no user: a list that is still being written looks like this; write at least one user id");
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException) { return Failed($"{path} cannot be read: {e.Message}"); }
    }

    // An id can have spaces, and a colon after the name of its provider. A line of /etc/passwd or /etc/group has more.
    private static bool HasColumns(string line) =>
        line.Any(c => c is ',' or ';' or '"' || char.IsControl(c)) || line.Contains(" #", StringComparison.Ordinal) || line.Count(c => c == ':') >= 3;

    private EnvironmentListing Failed(string problem) => new() { Source = name, Problem = problem };
}
