using System.Collections.Concurrent;
using System.Text.Json;
using System.Web;

namespace Holdfast.Adapters.Stores.GoogleDrive;

/// <summary>
/// The keys of files and folders that are shared by a link from before 2021. Without its key, Drive answers that such a
/// file does not exist, and lists such a folder as empty.
/// </summary>
internal sealed class ResourceKeys
{
    private const string Header = "X-Goog-Drive-Resource-Keys";

    /// <summary>The keys by the ids of their files.</summary>
    public ConcurrentDictionary<string, string> Known { get; } = new(StringComparer.Ordinal);

    /// <summary>Notes the key in the end of a link, <c>ID?resourcekey=KEY</c>.</summary>
    /// <returns>The id.</returns>
    public string LearnFromLink(string link)
    {
        var parts = link.Split('?', 2);
        if (parts is [var id, var query] && HttpUtility.ParseQueryString(query)["resourcekey"] is { } key)
            Known[id] = key;
        return parts[0];
    }

    /// <summary>Notes the keys in an answer: of a file, of a page of files, or of a page of changes.</summary>
    public void Learn(JsonElement answer)
    {
        if (answer.ValueKind != JsonValueKind.Object)
            return;
        if (!answer.TryGetProperty("ownedByMe"u8, out var mine) || mine.ValueKind != JsonValueKind.True)
            Note(answer, "id"u8, "resourceKey"u8);
        if (answer.TryGetProperty("shortcutDetails"u8, out var shortcut))
            Note(shortcut, "targetId"u8, "targetResourceKey"u8);
        if (answer.TryGetProperty("file"u8, out var changed))
            Learn(changed);
        if (!answer.TryGetProperty("files"u8, out var page) && !answer.TryGetProperty("changes"u8, out page))
            return;
        foreach (var one in page.EnumerateArray())
            Learn(one);
    }

    /// <summary>Adds the keys of the files whose ids are in the address of a request.</summary>
    public void AddTo(HttpRequestMessage request)
    {
        if (Known.IsEmpty)
            return;
        var words = Uri.UnescapeDataString(request.RequestUri!.PathAndQuery).Split(['/', '?', '&', '=', '\'']);
        var keys = string.Join(',', words.Distinct().Where(Known.ContainsKey).Select(id => $"{id}/{Known[id]}"));
        if (keys.Length > 0)
            request.Headers.Add(Header, keys);
    }

    private void Note(JsonElement file, ReadOnlySpan<byte> id, ReadOnlySpan<byte> key)
    {
        if (file.TryGetProperty(key, out var value) && value.GetString() is { } text)
            Known[file.GetProperty(id).GetString()!] = text;
    }
}
