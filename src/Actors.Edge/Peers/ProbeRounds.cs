using System.IO.Hashing;
using System.Text;
using Actors.Edge.Settings;

namespace Actors.Edge.Peers;

/// <summary>Chooses whom a node asks in each round, so that the messages of an edge do not grow with the network.</summary>
/// <remarks>
/// The edges take turns. A rumour that an edge has fallen silent or returned only brings its turn forward.
/// So a node believes nothing but its own questions, and an edge with a broken link misleads nobody.
/// </remarks>
internal sealed class ProbeRounds(NetworkSettings network)
{
    /// <summary>The questions in one round. A network with no more edges needs no turns.</summary>
    public const int Size = 16;

    /// <summary>The live edges of the own region are the owners, so they get this many turns for one of another edge.</summary>
    private const int RegionWeight = 4;

    private const int RumourRounds = 5;
    private const int RecentRounds = 2;

    private readonly Lock _gate = new();
    private Dictionary<string, Turn> _turns = [];
    private long _round;

    /// <summary>Begins a round. A new edge has its turn at once, because it may be an owner or a shield.</summary>
    /// <param name="asksAll">Each edge has a turn, unless its last one has not ended.</param>
    public List<WatchedEdge> Next(IReadOnlyList<WatchedEdge> edges, bool asksAll)
    {
        lock (_gate)
        {
            _round++;
            _turns = edges.ToDictionary(edge => edge.Name, edge => TurnOf(edge) ?? new Turn(edge, LotOf(edge)));
            var waiting = _turns.Values.Where(turn => !turn.IsOpen).OrderByDescending(Urgency).ThenBy(turn => turn.Lot).ToList();
            var due = waiting.Where(turn => turn.IsDoubted).Take(Size / 2).Union(waiting).Take(Size);

            // An edge becomes an owner when it has its settings. Edges that learn this at different times would choose different owners.
            var joining = waiting.Where(turn => turn.Edge is { IsLive: true, Report.IsJoining: true });
            var chosen = asksAll ? waiting : [.. waiting.Where(turn => turn.AskedIn == 0).Union(due).Union(joining)];
            foreach (var turn in chosen)
                (turn.AskedIn, turn.IsOpen) = (_round, true);
            return chosen.ConvertAll(turn => turn.Edge);
        }
    }

    /// <summary>Ends the turn of an edge, after its answer or its silence.</summary>
    public void End(WatchedEdge edge)
    {
        lock (_gate)
        {
            if (TurnOf(edge) is not { } turn)
                return;     // the edge has left
            if (turn.WasLive == !edge.IsLive)
                turn.ChangedIn = _round;
            (turn.WasLive, turn.IsOpen, turn.IsDoubted) = (edge.IsLive, false, false);
            if (!edge.IsLive)
                return;
            foreach (var (name, isLive) in edge.Report!.Rumours)
            {
                if (_turns.TryGetValue(name, out var other) && other.Edge.IsLive != isLive)
                    other.IsDoubted = true;
            }
        }
    }

    /// <inheritdoc cref="EdgeReport.Rumours"/>
    public Dictionary<string, bool> Rumours()
    {
        lock (_gate)
        {
            return _turns.Values.Where(turn => turn.ChangedIn > _round - RumourRounds).OrderByDescending(turn => turn.ChangedIn)
                .Take(Size).ToDictionary(turn => turn.Edge.Name, turn => turn.Edge.IsLive);
        }
    }

    /// <summary>The edge had no turn lately, so its report may be outdated.</summary>
    public bool IsWaiting(WatchedEdge edge)
    {
        lock (_gate)
            return !(TurnOf(edge)?.AskedIn > _round - RecentRounds);
    }

    private Turn? TurnOf(WatchedEdge edge) => _turns.TryGetValue(edge.Name, out var turn) && turn.Edge == edge ? turn : null;

    private ulong LotOf(WatchedEdge edge) => XxHash3.HashToUInt64(Encoding.UTF8.GetBytes($"{network.Node} {edge.Name}"));

    private long Urgency(Turn turn) =>
        (_round - turn.AskedIn) * (turn.Edge.IsLive && turn.Edge.Address.Region == network.Region ? RegionWeight : 1);

    /// <param name="Lot">Differs from node to node, so that they do not all ask the same edges at once.</param>
    private sealed record Turn(WatchedEdge Edge, ulong Lot)
    {
        public long AskedIn { get; set; }
        public long? ChangedIn { get; set; }
        public bool? WasLive { get; set; }
        public bool IsOpen { get; set; }
        public bool IsDoubted { get; set; }
    }
}
