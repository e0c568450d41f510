using Actors.Membership;

namespace Actors.Replication.Client;

/// <summary>Chooses the link for the next reads, when all links of a chain answer reads.</summary>
/// <remarks>A dirty read costs a second round trip. After one, the client reads at the tail for so long that such delays take at most a hundredth of its time.</remarks>
internal sealed class ReadSpread
{
    private const int Penalty = 100;
    private static readonly TimeSpan LongestPenalty = TimeSpan.FromSeconds(5);

    /// <summary>A link gets the reads for this long. A link that stays awake needs less processor time for a read than a link that each message wakes.</summary>
    private static readonly TimeSpan Turn = TimeSpan.FromMilliseconds(10);

    private TimeSpan _tailUntil;
    private TimeSpan _turnEnds;
    private int _turn;

    /// <summary>The links, with the tail last. Empty in other groups.</summary>
    public IReadOnlyList<NodeId> Links { get; set; } = [];

    /// <summary>The link on the client's own node if there is one, otherwise each link in turn.</summary>
    public NodeId Next(NodeId home, TimeSpan now)
    {
        if (now >= _turnEnds)
            (_turn, _turnEnds) = ((_turn + 1) % Links.Count, now + Turn);
        return now < _tailUntil ? Links[^1] : Links.Contains(home) ? home : Links[_turn % Links.Count];
    }

    /// <summary>A read was dirty, redirected or lost, and has taken so long.</summary>
    public void Delayed(TimeSpan took, TimeSpan now) => _tailUntil = new TimeSpan(Math.Max(_tailUntil.Ticks, now.Ticks + Math.Min(Penalty * took.Ticks, LongestPenalty.Ticks)));
}
