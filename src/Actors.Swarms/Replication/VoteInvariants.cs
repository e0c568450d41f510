using Actors.Membership;
using Actors.Replication;

namespace Actors.Swarms;

/// <summary>Checks when a replica supports a candidate in a pre-vote: only after its promise to a primary has ended, and only if the candidate has the view that left the replica out.</summary>
/// <remarks>A breach of these rules seldom leads to a second primary or a wrong read. That needs several more coincidences in the same election.</remarks>
internal sealed class VoteInvariants(Simulation simulation, GroupKeys keys)
{
    private readonly Dictionary<(Epoch Epoch, long Number, NodeId To), TimeSpan> _asked = [];      // for each message, the earliest end of the promise that it asks for
    private readonly Dictionary<NodeId, TimeSpan> _promised = [];
    private readonly Dictionary<NodeId, (RequestVote Request, LogPosition LeftOutBy)> _deciding = [];

    /// <summary>A replica begins to handle a request for its vote.</summary>
    public void OnHandled(SimNode voter, RequestVote m) => _deciding[voter.Id] = (m, new LogOnDisk(voter, keys).LeftOutBy);

    /// <summary>A message leaves a node.</summary>
    public void OnMessage(ReplicationMessage message)
    {
        switch (message)
        {
            case Append m when m.Promise > TimeSpan.Zero:
                _asked.TryAdd((m.Epoch, m.Number, m.To.Node), ClockOf(m.To.Node) + m.Promise);
                break;
            case Appended m when _asked.TryGetValue((m.Epoch, m.Number, m.From.Node), out var until) && until > _promised.GetValueOrDefault(m.From.Node):
                _promised[m.From.Node] = until;
                break;
            case Vote { Pre: true, Granted: true } m when !simulation.Node(m.From.Node).Disk.WasDamaged:
                OnSupport(m.From.Node);
                break;
        }
    }

    private void OnSupport(NodeId voter)
    {
        var left = _promised.GetValueOrDefault(voter) - ClockOf(voter);
        simulation.World.Require(left <= TimeSpan.Zero, "Promises Are Kept", $"{voter} supports a candidate {left.TotalMilliseconds} ms before its promise to a primary ends");
        var (request, view) = _deciding[voter];
        simulation.World.Require(request.Last >= view, "Votes Follow The Last View", $"{voter} was left out by the view at {view}, and supports {request.From} with a log up to {request.Last}");
    }

    // A promise counts by the member's own clock, however fast that runs. The wall clock has the same rate, and continues over a restart.
    private TimeSpan ClockOf(NodeId node)
    {
        var clock = simulation.Node(node).Clock;
        return clock.UtcNow - clock.WallOffset - SimClock.Start;
    }
}
