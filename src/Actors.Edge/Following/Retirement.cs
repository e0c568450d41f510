using Actors.Edge.Peers;
using Microsoft.Extensions.Logging;

namespace Actors.Edge.Following;

/// <summary>Takes an edge out of service during its decommission, and back into service when that is cancelled.</summary>
/// <param name="drain">Asks the viewers' connections to end. Returns true when the edge has no work left.</param>
internal sealed class Retirement(NetworkNode node, Follower follower, Func<bool> drain)
{
    private long? _began;
    private bool _hasStopped;

    private Roster Roster => node.Roster;

    public async Task StepAsync()
    {
        if (_hasStopped)
            ReturnIfCancelled();
        else if (Roster.MustStop || IsDrained())
            await StopAsync();
    }

    private bool IsDrained()
    {
        _began = Roster.IsLeaving ? _began ?? node.Time.GetTimestamp() : null;
        var draining = _began is { } began ? node.Time.GetElapsedTime(began) - node.Settings.DnsTime : TimeSpan.MinValue;
        return draining >= TimeSpan.Zero && (drain() || draining >= node.Settings.DrainTime);
    }

    /// <summary>The settings go first, because an edge without addresses is not asked to confirm invalidations.</summary>
    private async Task StopAsync()
    {
        await follower.ForgetAsync();
        Roster.Offer(serves: false);
        (_hasStopped, _began) = (true, null);
        node.Log.LogInformation("{Edge} has stopped serving viewers", node.Settings.Node);
    }

    /// <summary>The root must have recorded the withdrawal. Otherwise it could do so after the edge has begun to serve again.</summary>
    private void ReturnIfCancelled()
    {
        if (Roster.IsLeaving || Roster.HasOwnAddresses || Roster.MustStop)
            return;
        _hasStopped = false;
        Roster.Offer(serves: true);
        follower.Resume();
    }
}
