using System.Text.Json;
using System.Text.RegularExpressions;
using Holdfast.Contracts.Api;
using Holdfast.Contracts.Commands;
using Holdfast.Contracts.Status;
using Holdfast.Daemon.Monitoring;
using Holdfast.Tests.Architecture;
using YamlDotNet.RepresentationModel;

namespace Holdfast.Tests.Daemon.Api;

/// <summary>Holds the dashboard and the alert rules in docs/monitoring to the metrics of the daemon.</summary>
public sealed partial class MonitoringTests
{
    /// <summary>Words of expressions that are no metrics of the daemon: functions, operators, labels, and what Prometheus adds.</summary>
    private static readonly string[] Words = ["sum", "min", "rate", "increase", "and", "on", "instance", "label_values", "up"];

    private static readonly string Exported = Metrics.ToText(new(
        new Overview
        {
            Version = "1", ConfigFile = "", StateDirectory = "", Health = "healthy", State = "running", Reasons = [], UptimeSeconds = 1, JobsInOrder = 1,
            Totals = new RunTotals { Runs = 1, RunsFailed = 0, FilesSynced = 1, FilesFailed = 0, Bytes = 1 },
            Jobs = [new JobStatus { Name = "mirror", State = "idle", LastEnd = DateTimeOffset.UnixEpoch, LastResult = "succeeded", NextDue = DateTimeOffset.UnixEpoch }],
            Stores = [new StoreRow { Name = "lab", Kind = "local", State = "present", FreeBytes = 1, SizeBytes = 2 }],
        }, 0, DateTimeOffset.UnixEpoch));

    [Fact]
    [Trait("row", "D6")]
    public void Alert_rules_use_metrics_that_the_daemon_exports()
    {
        var yaml = new YamlStream();
        yaml.Load(new StringReader(SourceModel.Read("docs/monitoring/alerts.yaml")));
        Check([.. yaml.Documents[0].AllNodes.OfType<YamlMappingNode>().Where(node => node.Children.ContainsKey("expr")).Select(node => node["expr"].ToString())]);
    }

    [Fact]
    [Trait("row", "D6")]
    public void The_dashboard_for_Grafana_uses_metrics_that_the_daemon_exports()
    {
        using var dashboard = JsonDocument.Parse(SourceModel.Read("docs/monitoring/grafana.json"));
        var panels = dashboard.RootElement.GetProperty("panels").EnumerateArray().SelectMany(panel => panel.GetProperty("targets").EnumerateArray()).Select(target => target.GetProperty("expr").GetString()!);
        var variables = dashboard.RootElement.GetProperty("templating").GetProperty("list").EnumerateArray().Select(variable => variable.GetProperty("query"))
            .Where(query => query.ValueKind is JsonValueKind.Object).Select(query => query.GetProperty("query").GetString()!);
        Check([.. panels, .. variables]);
    }

    [Fact]
    public void Metrics_that_do_not_exist_are_found() =>
        Assert.Equal(["holdfast_job_stat{state=\"lost\"}: holdfast_job_stat", "holdfast_job_stat{state=\"lost\"}: state=\"lost\""], Unknown("holdfast_job_stat{state=\"lost\"}"));

    private static void Check(string[] expressions)
    {
        Assert.NotEmpty(expressions);
        SourceModel.Holds("Expressions in docs/monitoring use metrics and states of Metrics.cs.", expressions.SelectMany(Unknown));
    }

    private static IEnumerable<string> Unknown(string expression) =>
        Name().Matches(Braces().Replace(expression, "")).Select(match => match.Value).Where(name => !Words.Contains(name) && !Exported.Contains($"# TYPE {name} ", StringComparison.Ordinal))
            .Concat(Value().Matches(expression).Select(match => match.Value).Where(value => !Exported.Contains(value, StringComparison.Ordinal)))
            .Select(problem => $"{expression}: {problem}");

    [GeneratedRegex(@"\{[^}]*\}|\[[^\]]*\]")]
    private static partial Regex Braces();

    [GeneratedRegex(@"\b[a-z_][a-z0-9_]*\b")]
    private static partial Regex Name();

    [GeneratedRegex("(state|severity)=\"[^\"]*\"")]
    private static partial Regex Value();
}
