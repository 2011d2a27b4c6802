using System.Text.Json;
using Holdfast.State.Sqlite;

namespace Holdfast.State;

/// <summary>A folder or file that was chosen in an earlier backup program.</summary>
/// <param name="Id">Its id in Drive.</param>
/// <param name="Name">Its bare name: where it lies is not recorded.</param>
/// <param name="IsFolder">Whether it is a folder.</param>
public sealed record SelectedItem(string Id, string Name, bool IsFolder);

/// <summary>Where the files of a folder go, unless a folder below it has a policy of its own.</summary>
/// <param name="Id">Its id in Drive.</param>
/// <param name="Name">Its bare name.</param>
/// <param name="Destinations">The destinations, as the earlier program called them.</param>
/// <param name="IsRecursive">Whether folders below it are included.</param>
/// <param name="IsEnabled">Whether the policy applies.</param>
public sealed record FolderPolicy(string Id, string Name, IReadOnlyList<string> Destinations, bool IsRecursive, bool IsEnabled);

/// <summary>A file in a bucket.</summary>
/// <param name="Destination">The destination; null where it is not recorded.</param>
/// <param name="Path">Its path in Drive.</param>
/// <param name="IsBelowMyDrive">Whether its key has the folder <c>My Drive</c>, as all but the oldest have.</param>
public sealed record UploadedFile(string? Destination, string Path, bool IsBelowMyDrive);

/// <summary>Which files an earlier backup program copied, and where to, as its <c>sync_state.db</c> records it.</summary>
/// <param name="Selected">What was read at all; null if everything was.</param>
/// <param name="Policies">Which folder went where; null if everything went everywhere.</param>
/// <param name="Uploads">The files in the buckets.</param>
public sealed record OldSelection(IReadOnlyList<SelectedItem>? Selected, IReadOnlyList<FolderPolicy>? Policies, IReadOnlyList<UploadedFile> Uploads)
{
    private const string Top = "google-drive/";
    private const string MyDrive = "My Drive/";

    /// <summary>Reads a <c>sync_state.db</c>.</summary>
    /// <exception cref="StateException">It cannot be read.</exception>
    public static OldSelection Read(string file)
    {
        if (!File.Exists(file)) throw new StateException($"{file}: file not found");
        using var connection = Connection.Open(file, readOnly: true);
        return new OldSelection(
            Rows(connection, "sync_config", "item_id, item_name, is_folder", row => new SelectedItem(row.Text(0), row.Text(1), row.Int64(2) != 0)),
            Rows(connection, "sync_folders", "folder_id, folder_name, destinations, recursive, enabled", row => new FolderPolicy(row.Text(0), row.Text(1), Names(file, row.Text(1), row.TextOrNull(2)), row.Int64(3) != 0, row.Int64(4) != 0)),
            [.. (Rows(connection, "file_destinations", "destination, remote_path", row => Upload(row.Text(0), row.TextOrNull(1))) ?? [])
                .Concat(Rows(connection, "files", "path", row => Upload(null, row.TextOrNull(0))) ?? []).OfType<UploadedFile>()]);
    }

    /// <summary>The file of a key, which may begin with the remote and the bucket; null if the key names no file of Drive.</summary>
    internal static UploadedFile? Upload(string? destination, string? key)
    {
        if (key is null) return null;
        var from = key.StartsWith(Top, StringComparison.Ordinal) ? 0 : key.IndexOf("/" + Top, StringComparison.Ordinal) + 1;
        if (from == 0 && !key.StartsWith(Top, StringComparison.Ordinal)) return null;
        var path = key[(from + Top.Length)..];
        var isBelow = path.StartsWith(MyDrive, StringComparison.Ordinal);
        if (isBelow) path = path[MyDrive.Length..];
        // The earlier program wrote this name for every file.
        return path is "" or "Unknown" ? null : new UploadedFile(destination, path, isBelow);
    }

    private static List<T>? Rows<T>(Connection connection, string table, string columns, Func<Statement, T> read)
    {
        if (!connection.Column($"SELECT name FROM pragma_table_info('{table}')").ToHashSet().IsSupersetOf(columns.Split(", "))) return null;
        return connection.Prepare($"SELECT {columns} FROM {table}")
            .All(read);
    }

    private static IReadOnlyList<string> Names(string file, string folder, string? text)
    {
        try
        {
            using var json = JsonDocument.Parse(string.IsNullOrWhiteSpace(text) ? "[]" : text);
            return [.. json.RootElement.EnumerateArray().Select(name => name.GetString() ?? "")];
        }
        catch (Exception problem) when (problem is JsonException or InvalidOperationException)
        {
            throw new StateException($"{file}: the destinations of the folder '{folder}' in sync_folders are not a list; correct them in the old program", problem);
        }
    }
}
