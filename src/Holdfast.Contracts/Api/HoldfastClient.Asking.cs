using System.Globalization;
using System.Net.Http.Headers;
using System.Text.Json;
using System.Text.Json.Serialization.Metadata;

namespace Holdfast.Contracts.Api;

/// <summary>A page of a list.</summary>
/// <param name="After"><see cref="Listing{T}.Next"/> of the previous page; null for the first.</param>
/// <param name="Limit">Maximum number of items; null for the default.</param>
public readonly record struct Page(string? After = null, int? Limit = null);

/// <content>Sending requests. Every call throws <see cref="IOException"/> when the daemon cannot be reached or its response is invalid, and <see cref="ApiException"/> when the daemon refuses.</content>
public sealed partial class HoldfastClient
{
    private Task<T> GetAsync<T>(string path, JsonTypeInfo<T> type, CancellationToken cancellation) => AskAsync(HttpMethod.Get, path, null, type, cancellation);

    private Task<T> PostAsync<T>(string path, JsonTypeInfo<T> type, CancellationToken cancellation) => AskAsync(HttpMethod.Post, path, null, type, cancellation);

    private Task<T> PostAsync<TBody, T>(string path, TBody body, JsonTypeInfo<TBody> bodyType, JsonTypeInfo<T> type, CancellationToken cancellation) => AskAsync(HttpMethod.Post, path, Body(body, bodyType), type, cancellation);

    private async Task<T> AskAsync<T>(HttpMethod method, string path, HttpContent? body, JsonTypeInfo<T> type, CancellationToken cancellation)
    {
        using var answer = await AnswerAsync(method, path, body, cancellation);
        try
        {
            return Parse(await answer.Content.ReadAsByteArrayAsync(cancellation), type);
        }
        catch (HttpRequestException e) { throw new IOException($"{_where} closed the connection during its response: {e.Message}", e); }
    }

    private T Parse<T>(ReadOnlyMemory<byte> json, JsonTypeInfo<T> type)
    {
        try { return JsonSerializer.Deserialize(json.Span, type) ?? throw new JsonException("it is empty"); }
        catch (JsonException e) { throw new IOException($"{_where} sent an invalid response: {e.Message}", e); }
    }

    private async Task DeleteAsync(string path, CancellationToken cancellation)
    {
        using var answer = await AnswerAsync(HttpMethod.Delete, path, null, cancellation);
    }

    // An answer that agrees, whose body is still to be read; the caller disposes it.
    private async Task<HttpResponseMessage> AnswerAsync(HttpMethod method, string path, HttpContent? body, CancellationToken cancellation)
    {
        using var message = Message(method, new Uri(path, UriKind.Relative));
        message.Content = body;
        HttpResponseMessage answer;
        try { answer = await _way.SendAsync(message, cancellation); }
        catch (HttpRequestException e) { throw new IOException($"{_where} cannot be reached: {e.InnerException?.Message ?? e.Message}", e); }
        if (answer.IsSuccessStatusCode) return answer;
#pragma warning disable CS0618 // Callers may still catch the earlier name.
        using (answer) throw new TurnedAwayException((int)answer.StatusCode, $"{_where} returned {(int)answer.StatusCode}: {await DetailAsync(answer, cancellation)}");
#pragma warning restore CS0618
    }

    private static ByteArrayContent Body<T>(T body, JsonTypeInfo<T> type) =>
        new(JsonSerializer.SerializeToUtf8Bytes(body, type)) { Headers = { ContentType = new MediaTypeHeaderValue("application/json") } };

    private static string Part(string text) => Uri.EscapeDataString(text);

    private static string Part(long number) => number.ToString(CultureInfo.InvariantCulture);

    private static string Listed(string path, Page page, params ReadOnlySpan<(string Name, string? Value)> filters) =>
        Query(path, [.. filters, ("after", page.After), ("limit", page.Limit?.ToString(CultureInfo.InvariantCulture))]);

    private static string Query(string path, params ReadOnlySpan<(string Name, string? Value)> words)
    {
        var mark = path.Contains('?', StringComparison.Ordinal) ? '&' : '?';
        foreach (var (name, value) in words)
        {
            if (value is null) continue;
            path += $"{mark}{name}={Uri.EscapeDataString(value)}";
            mark = '&';
        }
        return path;
    }
}
