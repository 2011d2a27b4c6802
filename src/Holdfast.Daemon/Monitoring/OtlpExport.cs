using System.Diagnostics.Metrics;
using Holdfast.Contracts.Api;
using Holdfast.Daemon.Configuration;
using Holdfast.Daemon.Jobs.Running;
using Holdfast.Engine.Model;
using OpenTelemetry;
using OpenTelemetry.Exporter;
using OpenTelemetry.Metrics;
using OpenTelemetry.Resources;
using OpenTelemetry.Trace;

namespace Holdfast.Daemon.Monitoring;

/// <summary>Sends traces of runs and metrics of the status to a collector with OTLP over HTTP. Loaded only when one is configured.</summary>
internal sealed class OtlpExport : IDisposable
{
    private const string Name = "Holdfast";
    private static readonly TimeSpan Every = TimeSpan.FromSeconds(30);
    private readonly Func<CancellationToken, ValueTask<Overview>> _read;
    private readonly TimeProvider _time;
    private readonly Meter _meter = new(Name);
    private readonly TracerProvider _traces;
    private readonly MeterProvider _metrics;
    private volatile Overview? _overview;

    /// <summary>Begins to send.</summary>
    /// <param name="collector">Address of the collector, without the path of a signal.</param>
    /// <param name="read">Reads the status.</param>
    /// <param name="time">The clock.</param>
    public OtlpExport(Uri collector, Func<CancellationToken, ValueTask<Overview>> read, TimeProvider time)
    {
        (_read, _time) = (read, time);
        AddInstruments();
        var resource = ResourceBuilder.CreateEmpty().AddService("holdfast", serviceVersion: ProgramVersion.Text);
        _traces = Sdk.CreateTracerProviderBuilder().SetResourceBuilder(resource).AddSource(LiveRuns.TraceName)
            .AddOtlpExporter(options => Set(options, collector, "v1/traces")).Build();
        _metrics = Sdk.CreateMeterProviderBuilder().SetResourceBuilder(resource).AddMeter(Name)
            .AddOtlpExporter(options => Set(options, collector, "v1/metrics")).Build();
    }

    /// <summary>Keeps the numbers fresh until cancelled.</summary>
    public Task RunAsync(CancellationToken cancellation) =>
        PeriodicTask.RunAsync(Every, _time, async () => _overview = await _read(cancellation), cancellation);

    /// <summary>Sends what is left.</summary>
    public void Dispose()
    {
        _traces.Dispose();
        _metrics.Dispose();
        _meter.Dispose();
    }

    private static void Set(OtlpExporterOptions options, Uri collector, string signal)
    {
        options.Protocol = OtlpExportProtocol.HttpProtobuf;
        options.Endpoint = new Uri(collector.AbsoluteUri.EndsWith('/') ? collector : new Uri(collector.AbsoluteUri + "/"), signal);
    }

    private void AddInstruments()
    {
        foreach (var metric in Metrics.All.Where(metric => metric.OtlpName is not null))
        {
            var unit = metric.Name.Contains("_bytes", StringComparison.Ordinal) ? "By" : null;
            if (metric.IsCounter) _meter.CreateObservableCounter(metric.OtlpName!, () => Measure(metric), unit, metric.Help);
            else _meter.CreateObservableGauge(metric.OtlpName!, () => Measure(metric), unit, metric.Help);
        }
    }

    private IEnumerable<Measurement<long>> Measure(Metric metric) =>
        from sample in _overview is { } status ? metric.SamplesOf(new(status, 0, _time.GetUtcNow())) : []
        let tags = sample.Labels.Select(label => KeyValuePair.Create(label.Name, (object?)label.Value))
        select new Measurement<long>((long)sample.Value!, tags);
}
