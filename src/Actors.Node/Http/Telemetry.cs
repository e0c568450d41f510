using Actors.Membership;
using Actors.Timing;
using Microsoft.AspNetCore.Builder;
using OpenTelemetry;
using OpenTelemetry.Exporter;
using OpenTelemetry.Metrics;
using OpenTelemetry.Resources;
using OpenTelemetry.Trace;

namespace Actors.Node.Http;

/// <summary><c>GET /metrics</c>: the metrics of this project, the server and the runtime, for Prometheus. Also sends traces, if a collector is configured.</summary>
internal static class Telemetry
{
    public static MeterProvider CreateProvider(NodeInfo node) => Sdk.CreateMeterProviderBuilder()
        .ConfigureResource(resource => resource.AddService("actors", serviceInstanceId: node.Name.Value))
        .AddMeter("Actors", "Actors.HttpCache", "Microsoft.AspNetCore.Server.Kestrel", "System.Runtime")
        .AddView(instrument => instrument.Unit == "s" ? new ExplicitBucketHistogramConfiguration { Boundaries = DurationHistogram.Buckets } : null)
        .AddPrometheusExporter()
        .Build();

    /// <summary>Sends traces to a collector: all that a client started and records, and a <paramref name="share"/> of the others.</summary>
    public static TracerProvider CreateTracer(NodeId node, Uri collector, double share) => Sdk.CreateTracerProviderBuilder()
        .ConfigureResource(resource => resource.AddService("actors", serviceInstanceId: node.Value))
        .AddSource("Actors", "Microsoft.AspNetCore")
        .SetSampler(new ParentBasedSampler(new TraceIdRatioBasedSampler(share)))
        .AddOtlpExporter(otlp =>
        {
            otlp.Protocol = OtlpExportProtocol.HttpProtobuf;
            otlp.Endpoint = TracesOf(collector);
        })
        .Build();

    /// <summary>The URL for traces: the collector's URL, with <c>/v1/traces</c> added unless it already ends with that.</summary>
    internal static Uri TracesOf(Uri collector)
    {
        const string Traces = "/v1/traces";
        var url = collector.GetLeftPart(UriPartial.Path).TrimEnd('/');
        return new Uri((url.EndsWith(Traces, StringComparison.Ordinal) ? url : url + Traces) + collector.Query);
    }

    public static void MapMetrics(this WebApplication app, MeterProvider provider)
    {
        Problem.BeginCounts();      // the provider exists by now and records them
        app.MapPrometheusScrapingEndpoint("/metrics", provider, configureBranchedPipeline: null, optionsName: null);
    }
}
