using Actors.Membership;
using OpenTelemetry;
using OpenTelemetry.Exporter;
using OpenTelemetry.Resources;
using OpenTelemetry.Trace;

namespace Actors.Node;

/// <summary>Sends traces, if a collector is configured.</summary>
internal static class Telemetry
{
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
}
