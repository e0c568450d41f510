using Actors.Hosting.Monitoring;
using Akka.Cluster;

namespace Actors.Persistence.Failover;

/// <summary>Whether another member has learned that this one has joined.</summary>
internal enum JoinAck
{
    /// <summary>It has joined later.</summary>
    NotNeeded,

    /// <summary>It may not know this member. Then it ignores this member's gossip, although it answers heartbeats.</summary>
    Missing,

    Given,
}

/// <summary>Finds out which earlier members know this one. Each version of its gossip has this member, and names who has seen it.</summary>
internal sealed class JoinAcks(string self)
{
    private readonly Dictionary<string, JoinAck> _earlier = [];

    /// <summary>True after the first state with members.</summary>
    public bool IsWelcomed { get; private set; }

    public JoinAck Of(string run) => _earlier.GetValueOrDefault(run, JoinAck.NotNeeded);

    public void Note(ClusterEvent.CurrentClusterState state)
    {
        foreach (var member in state.Members)
        {
            var run = MemberNames.RunOf(member.UniqueAddress);
            var isAwaited = IsWelcomed ? Of(run) is JoinAck.Missing : run != self;
            if (isAwaited)
                _earlier[run] = state.SeenBy.Contains(member.Address) ? JoinAck.Given : JoinAck.Missing;
        }

        IsWelcomed |= !state.Members.IsEmpty;
    }
}
