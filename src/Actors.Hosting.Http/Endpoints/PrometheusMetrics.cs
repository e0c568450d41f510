using System.Globalization;
using System.Text;
using Actors.Membership;
using Actors.Timing;
using Microsoft.AspNetCore.Http;
using OpenTelemetry;
using OpenTelemetry.Metrics;

namespace Actors.Hosting.Http;

/// <summary><c>GET /metrics</c>: the metrics of this project, the server and the runtime, in the text format of Prometheus.</summary>
/// <remarks>
/// OpenTelemetry collects them, apart from any OpenTelemetry of the application. Its exporter for Prometheus has no stable release, so
/// this class writes the text, with the same names.
/// </remarks>
internal sealed class PrometheusMetrics : IDisposable
{
    private readonly Lock _collecting = new();
    private readonly Exporter _exporter = new();
    private readonly BaseExportingMetricReader _reader;
    private readonly MeterProvider _provider;
    private readonly string _target;

    /// <param name="instance">The name of this process in <c>target_info</c>.</param>
    /// <param name="buckets">The bounds of all histograms of seconds. With null, each instrument keeps its own.</param>
    /// <param name="meters">The meters of this project.</param>
    public PrometheusMetrics(string instance, double[]? buckets, params string[] meters)
    {
        _target = "# TYPE target_info gauge\n# HELP target_info Target metadata\n"
            + $"target_info{{service_name=\"actors\",service_instance_id=\"{instance}\"}} 1\n";
        _reader = new BaseExportingMetricReader(_exporter);
        _provider = Sdk.CreateMeterProviderBuilder()
            .AddMeter([.. meters, "Microsoft.AspNetCore.Server.Kestrel", "System.Runtime"])
            .AddView(instrument => instrument.Unit == "s" && buckets is not null
                ? new ExplicitBucketHistogramConfiguration { Boundaries = buckets }
                : null)
            .AddReader(_reader)
            .Build();
    }

    public static PrometheusMetrics Of(NodeId node)
    {
        var metrics = new PrometheusMetrics(node.Value, DurationHistogram.Buckets, "Actors", "Actors.HttpCache");
        Problem.BeginCounts();      // the provider exists by now and records them
        return metrics;
    }

    public Task GetAsync(HttpContext context)
    {
        string text;
        lock (_collecting)
        {
            _exporter.Text.Clear().Append(_target);
            _reader.Collect();
            text = _exporter.Text.ToString();
        }

        context.Response.ContentType = "text/plain; charset=utf-8; version=0.0.4";
        return context.Response.WriteAsync(text, context.RequestAborted);
    }

    public void Dispose()
    {
        _provider.Dispose();
        _reader.Dispose();
        _exporter.Dispose();
    }

    private sealed class Exporter : BaseExporter<Metric>
    {
        public StringBuilder Text { get; } = new();

        public override ExportResult Export(in Batch<Metric> batch)
        {
            // Several meters may have the same instrument, and a name may have only one header.
            var metrics = new List<Metric>();
            foreach (var metric in batch)
                metrics.Add(metric);
            foreach (var same in metrics.GroupBy(NameOf))
            {
                var type = same.First().MetricType;
                var word = type.IsHistogram() ? "histogram" : IsCounter(type) ? "counter" : "gauge";
                Text.Append("# TYPE ").Append(same.Key).Append(' ').Append(word).Append('\n');
                Text.Append("# HELP ").Append(same.Key).Append(' ').Append(Escaped(same.First().Description)).Append('\n');
                foreach (var metric in same)
                {
                    foreach (ref readonly var point in metric.GetMetricPoints())
                        Write(same.Key, metric, point);
                }
            }

            return ExportResult.Success;
        }

        private static bool IsCounter(MetricType type) => type is MetricType.LongSum or MetricType.DoubleSum;

        private static string NameOf(Metric metric)
        {
            var unit = metric.Unit switch { "s" => "_seconds", "By" => "_bytes", _ => "" };
            var name = Plain(metric.Name);
            return name + (name.EndsWith(unit, StringComparison.Ordinal) ? "" : unit) + (IsCounter(metric.MetricType) ? "_total" : "");
        }

        private static string Plain(string name) => string.Concat(name.Select(c => char.IsAsciiLetterOrDigit(c) ? c : '_'));

        private static string Escaped(string? text) => (text ?? "").Replace(@"\", @"\\").Replace("\n", @"\n");

        private static string Number(double value) =>
            double.IsInfinity(value) ? (value > 0 ? "+Inf" : "-Inf") : value.ToString(CultureInfo.InvariantCulture);

        private static string Label(string name, object? value) =>
            $"{Plain(name)}=\"{Escaped(Convert.ToString(value, CultureInfo.InvariantCulture)).Replace("\"", "\\\"")}\"";

        private void Write(string name, Metric metric, in MetricPoint point)
        {
            var labels = Label("otel_scope_name", metric.MeterName);
            foreach (var (key, value) in point.Tags)
                labels += "," + Label(key, value);
            if (!metric.MetricType.IsHistogram())
            {
                Line(name, labels, (metric.MetricType.IsLong(), metric.MetricType.IsGauge()) switch
                {
                    (true, true) => point.GetGaugeLastValueLong(),
                    (true, false) => point.GetSumLong(),
                    (false, true) => point.GetGaugeLastValueDouble(),
                    _ => point.GetSumDouble(),
                });
                return;
            }

            var count = 0L;
            foreach (var bucket in point.GetHistogramBuckets())
                Line(name + "_bucket", $"{labels},le=\"{Number(bucket.ExplicitBound)}\"", count += bucket.BucketCount);
            Line(name + "_sum", labels, point.GetHistogramSum());
            Line(name + "_count", labels, point.GetHistogramCount());
        }

        private void Line(string name, string labels, double value) =>
            Text.Append(name).Append('{').Append(labels).Append("} ").Append(Number(value)).Append('\n');
    }
}
