using System.Collections.Concurrent;
using System.Diagnostics.Metrics;
using System.Numerics;
using System.Text;
using Actors.Membership;
using Actors.Replication;
using Actors.Timing;
using Microsoft.AspNetCore.Http;

namespace Actors.Hosting.Http;

/// <summary><c>GET /metrics</c>: the metrics of this project, the server and the runtime, in the text format of Prometheus.</summary>
/// <remarks>
/// The names are those of OpenTelemetry's exporter. Its SDK does not fit groups that come and go: it reserves the memory for all series
/// at its start, and never frees a cumulative one.
/// </remarks>
internal sealed class PrometheusMetrics : IDisposable
{
    private readonly Lock _collecting = new();
    private readonly MeterListener _listener = new();
    private readonly ConcurrentDictionary<string, MetricFamily> _families = [];
    private readonly string _target;

    /// <param name="instance">The name of this process in <c>target_info</c>.</param>
    /// <param name="buckets">The bounds of all histograms of seconds. With null, each instrument keeps its own.</param>
    /// <param name="meters">The meters of this project.</param>
    public PrometheusMetrics(string instance, double[]? buckets, params string[] meters)
    {
        _target = "# TYPE target_info gauge\n# HELP target_info Target metadata\n"
            + $"target_info{{service_name=\"actors\",service_instance_id=\"{instance}\"}} 1\n";
        string[] wanted = [.. meters, "Microsoft.AspNetCore.Server.Kestrel", "System.Runtime"];
        _listener.InstrumentPublished = (instrument, listener) =>
        {
            if (!wanted.Contains(instrument.Meter.Name))
                return;
            var family = new MetricFamily(instrument, instrument.Unit == "s" ? buckets : null);
            listener.EnableMeasurementEvents(instrument, _families.GetOrAdd(family.Name, family));
        };
        ListenFor<int>();
        ListenFor<long>();
        ListenFor<double>();
        _listener.Start();
        ReplicaMeter.GroupDeleted += Forget;
    }

    public static PrometheusMetrics Of(NodeId node)
    {
        var metrics = new PrometheusMetrics(node.Value, DurationHistogram.Buckets, "Actors", "Actors.HttpCache");
        Problem.BeginCounts();      // the listener exists by now and records them
        return metrics;
    }

    public async Task GetAsync(HttpContext context)
    {
        context.Response.ContentType = "text/plain; charset=utf-8; version=0.0.4";
        await using var body = new StreamWriter(context.Response.Body, bufferSize: 16 << 10, leaveOpen: true);
        await body.WriteAsync(Collect(), context.RequestAborted);
    }

    public StringBuilder Collect()
    {
        lock (_collecting)
        {
            try
            {
                _listener.RecordObservableInstruments();
            }
            catch (AggregateException)
            {
                // A gauge may fail while its owner stops. All others were read.
            }

            var text = new StringBuilder(_target);
            foreach (var family in _families.Values.OrderBy(family => family.Name, StringComparer.Ordinal))
                family.CollectTo(text);
            return text;
        }
    }

    public void Dispose()
    {
        ReplicaMeter.GroupDeleted -= Forget;
        _listener.Dispose();
    }

    private void ListenFor<T>() where T : struct, INumberBase<T> => _listener.SetMeasurementEventCallback<T>(
        static (_, value, tags, family) => ((MetricFamily)family!).Record(double.CreateSaturating(value), tags));

    private void Forget(KeyValuePair<string, object?>[] tags)
    {
        foreach (var (_, family) in _families)
            family.Forget(tags);
    }
}
