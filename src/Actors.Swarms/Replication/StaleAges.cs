using Actors.Replication;

namespace Actors.Swarms;

/// <summary>Checks that a stale read has every write that was acknowledged more than its age before the read began.</summary>
internal sealed class StaleAges(Simulation simulation)
{
    private readonly Dictionary<string, List<(TimeSpan At, long Index)>> _acknowledged = [];        // both grow in each list
    private readonly HashSet<string> _lost = [];

    // Like a lease, an age trusts that no clock stands still.
    private bool HasClockStopped => simulation.Nodes.Any(node => node.Clock.HasStopped);

    /// <param name="scope">Names the keys whose indexes can be compared.</param>
    /// <param name="index">The index of the write.</param>
    public void OnAcknowledged(string scope, long index)
    {
        var writes = _acknowledged.GetValueOrDefault(scope) ?? (_acknowledged[scope] = []);
        if (writes is [] || writes[^1].Index < index)
            writes.Add((simulation.Now, index));
    }

    /// <summary>An operator has given up writes. The replicas that have them may still answer, and their indexes are used again.</summary>
    public void OnLoss(IEnumerable<string> scopes) => _lost.UnionWith(scopes);

    public void OnRead(string scope, TimeSpan askedAt, in GroupReply reply)
    {
        if (_lost.Contains(scope) || HasClockStopped || !_acknowledged.TryGetValue(scope, out var writes))
            return;
        var index = reply.Index;
        var missed = writes.FindIndex(write => write.Index > index);
        if (missed < 0)
            return;
        var trueAge = askedAt - writes[missed].At;
        simulation.World.Require(
            reply.Age >= trueAge, "Stale Reads Know Their Age",
            $"an answer as of {index} claims an age of {reply.Age.TotalMilliseconds} ms, but write {writes[missed].Index} "
            + $"was acknowledged {trueAge.TotalMilliseconds} ms before the read began");
    }
}
