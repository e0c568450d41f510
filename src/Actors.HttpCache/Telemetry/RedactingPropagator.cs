using System.Diagnostics;

namespace Actors.HttpCache.Telemetry;

/// <summary>Takes the viewer's URL out of the span that <see cref="SocketsHttpHandler"/> makes for a request.</summary>
/// <remarks>The handler shows that span only to its propagator.</remarks>
internal sealed class RedactingPropagator(DistributedContextPropagator inner) : DistributedContextPropagator
{
    public override IReadOnlyCollection<string> Fields => inner.Fields;

    public override void Inject(Activity? activity, object? carrier, PropagatorSetterCallback? setter)
    {
        activity?.SetTag("url.full", null);
        inner.Inject(activity, carrier, setter);
    }

    public override void ExtractTraceIdAndState(
        object? carrier, PropagatorGetterCallback? getter, out string? traceId, out string? traceState) =>
        inner.ExtractTraceIdAndState(carrier, getter, out traceId, out traceState);

    public override IEnumerable<KeyValuePair<string, string?>>? ExtractBaggage(object? carrier, PropagatorGetterCallback? getter) =>
        inner.ExtractBaggage(carrier, getter);
}
