using System.Text.Json.Nodes;
using Holdfast.Adapters.Environments;
using Holdfast.Daemon.Configuration;
using Holdfast.Daemon.Monitoring.Health;
using Holdfast.TestKit.Environments;

namespace Holdfast.Tests.Daemon.Monitoring.Health;

[Trait("row", "L15")]
public sealed class DatasetsCheckTests : IAsyncDisposable
{
    private readonly DaemonFixture _lab = new();
    private readonly FakeAiLab _platform = new();

    public async ValueTask DisposeAsync()
    {
        _platform.Dispose();
        await _lab.DisposeAsync();
    }

    [Theory]
    [InlineData("weather:3", "ok", "1 dataset, the same as the platform lists")]
    [InlineData("weather:3 old:5", "warning", "the platform lists the dataset old, which the store does not have")]
    [InlineData("", "warning", "the platform does not list the dataset weather")]
    [InlineData("weather:9", "warning", "the dataset weather has 3 B, and 9 B in the platform's list")]
    public async Task The_store_is_compared_with_the_list_of_the_platform(string listed, string result, string message)
    {
        _platform.Datasets = [.. listed.Split(' ', StringSplitOptions.RemoveEmptyEntries).Select(one => one.Split(':')).Select(one => (JsonNode)new JsonObject { ["name"] = one[0], ["path"] = $"datasets/{one[0]}", ["size_bytes"] = long.Parse(one[1], System.Globalization.CultureInfo.InvariantCulture) })];
        Assert.Equal((result, message), await LookAsync());
    }

    [Fact]
    public async Task A_platform_that_does_not_answer_is_a_warning_and_not_an_empty_list()
    {
        _platform.Fault = ServerFault.Down;
        var (result, message) = await LookAsync();
        Assert.Equal("warning", result);
        Assert.StartsWith("not compared with the platform: ", message, StringComparison.Ordinal);
    }

    private async Task<(string Result, string Message)> LookAsync()
    {
        await _lab.WriteAsync(_lab.Source, "datasets/weather/may.csv", "1,2");
        var config = new LabConfig(_lab);
        config.Config = config.Config with { Datasets = new DatasetsConfig("lab", "datasets", false) };
        var context = config.Health() with
        {
            OpenPlatform = () => new AiLabApi(new WebApiOptions { Url = new Uri("https://lab.example.org"), Timeout = TimeSpan.FromSeconds(10), Handler = _platform.Open, Read = File.ReadAllBytes }, _lab.Time),
        };
        var row = Assert.Single(await Doctor.LookAsync(Doctor.Checks.Where(check => check.Name == "datasets"), context, DaemonFixture.None));
        return (row.Result, row.Message);
    }
}
