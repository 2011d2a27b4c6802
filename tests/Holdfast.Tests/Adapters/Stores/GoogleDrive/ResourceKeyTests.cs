using System.Net;
using System.Text.Json.Nodes;
using Holdfast.TestKit;
using Holdfast.TestKit.Clouds;

namespace Holdfast.Tests.Adapters.Stores.GoogleDrive;

public sealed class ResourceKeyTests
{
    [Fact]
    public async Task Files_behind_an_old_link_are_read_with_their_keys_also_after_a_restart()
    {
        using var place = TempDirectory.InMemory();
        var bench = new DriveFixture { KeepIn = $"{place.Path}/drives" };
        var folder = bench.Server.AddFolder("shared");
        var file = bench.Server.Add("f", "content", folder);
        bench.Between = server => new Front(server, (request, pass) => RequireKeysAsync(request, pass, folder, file));

        for (var start = 0; start < 2; start++)
        {
            await using var store = await bench.ReadAsync(options =>
                options with
                {
                    Root = $"id:{folder}?resourcekey=key-{folder}",
                }
            );
            Assert.Equal(["./", "f"], await DriveFixture.NamesAsync(store));
            Assert.Equal("content", await DriveFixture.ReadAsync(store, "f"));
        }
    }

    private static async Task<HttpResponseMessage> RequireKeysAsync(
        HttpRequestMessage request,
        Func<Task<HttpResponseMessage>> pass,
        params string[] ids
    )
    {
        var sent = request.Headers.TryGetValues("X-Goog-Drive-Resource-Keys", out var values)
            ? values.Single().Split(',')
            : [];
        var address = request.RequestUri!.PathAndQuery;
        if (ids.Any(id => address.Contains(id, StringComparison.Ordinal) && !sent.Contains($"{id}/key-{id}")))
            return new HttpResponseMessage(HttpStatusCode.NotFound);
        var response = await pass();
        if (
            !address.Contains("/files?", StringComparison.Ordinal)
            || !address.Contains("resourceKey", StringComparison.Ordinal)
        )
            return response;
        var page = JsonNode.Parse(await response.Content.ReadAsStringAsync())!;
        foreach (var file in page["files"]!.AsArray())
            (file!["resourceKey"], file["ownedByMe"]) = ($"key-{file["id"]}", false);
        response.Content = new StringContent(page.ToJsonString());
        return response;
    }
}
