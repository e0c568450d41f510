using Actors.Membership;
using Akka.Event;

namespace Actors.Replication;

/// <summary>Metrics and traces of a replica. Without a listener nothing is kept or sent.</summary>
internal abstract partial class Replica
{
    protected readonly ReplicaMeter _meter;
    protected readonly WriteTraces _traces;
    private readonly DivergenceDetector _divergences;

    /// <summary>Measures how far each follower is behind.</summary>
    protected void MeasureLag(IReadOnlyCollection<Progress> others)
    {
        var lags = new (NodeId, long)[others.Count];
        var i = 0;
        foreach (var other in others)
            lags[i++] = (other.Id.Node, _log.Last.Index - other.Match);
        _meter.Lag(lags);
    }

    private void CompareHashes()
    {
        _divergences.OnApplied(_applier.AppliedHash);
        if (_divergences.Present.Count > 0 && View is { } view)
            _divergences.KeepOnly(view.Nodes);
    }

    private void OnDivergence(Divergence divergence)
    {
        _logger.Error(
            "[{0}] the replicas on {1}: {2} is not deterministic, or has changed without a new level; {3}",
            _settings.Id, divergence.Line, _applier.Identity.Name.Machine, Divergence.AdviceFor(_settings.Id.Name));
        Context.System.EventStream.Publish(divergence);
    }
}
