using System.Diagnostics.Metrics;
using System.Globalization;
using Actors.Membership;
using Actors.Timing;
using Akka.Actor;
using Akka.Event;

namespace Actors.Hosting;

/// <summary>Reports how long this node's certificate is still valid, as a metric. Tells an operator in the log what to do before it expires.</summary>
internal sealed class CertificateWatch : UntypedActor, IWithTimers
{
    public const string Name = "replication-certificates";

    private static readonly TimeSpan Interval = TimeSpan.FromMinutes(1);
    private static readonly WeakSet<CertificateWatch> Living = new();
    private static readonly Meter Meter = new("Actors");

    private readonly NodeId _node;
    private readonly NodeIdentity _identity;
    private readonly IDictionary<string, string>? _labels;
    private readonly ILoggingAdapter _log = Context.GetLogger();

    static CertificateWatch() => Meter.CreateObservableGauge(
        "actors.certificate.remaining", () => Living.Items.Select(watch => watch.Remaining), "s",
        "Time until the first of the node's own certificates expires");

    public CertificateWatch(NodeId node, NodeIdentity identity, IDictionary<string, string>? labels)
    {
        _node = node;
        _identity = identity;
        _labels = labels;
    }

    public ITimerScheduler Timers { get; set; } = null!;

    private Measurement<double> Remaining => new((_identity.Until - TimeProvider.System.GetUtcNow()).TotalSeconds, new KeyValuePair<string, object?>("node", _node.Value));

    public static Props Props(NodeId node, NodeIdentity identity, IDictionary<string, string>? labels = null) =>
        LocalProps.Create(() => new CertificateWatch(node, identity, labels));

    protected override void PreStart()
    {
        Living.Add(this);
        Timers.StartPeriodicTimer(nameof(Look), Look.Instance, TimeSpan.Zero, Interval);
    }

    protected override void PostStop() => Living.Remove(this);

    protected override void OnReceive(object message)
    {
        switch (message)
        {
            case Look: OnLook(); break;
            default: Unhandled(message); break;
        }
    }

    private void OnLook()
    {
        _identity.Report(_log);
        _labels?["certificate-until"] = _identity.Until.UtcDateTime.ToString("O", CultureInfo.InvariantCulture);
    }

    private sealed class Look
    {
        public static readonly Look Instance = new();
    }
}
