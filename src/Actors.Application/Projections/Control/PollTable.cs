using Actors.Typed;

namespace Actors.Hosting.Projections;

/// <summary>A query that takes the place of a beat that would change nothing. It needs a barrier, so that all ask one replica.</summary>
/// <param name="Beat">Null when an operator asks.</param>
internal sealed record Poll(string Name, ControlRequest.Beat? Beat) : IQuery<PollAnswer>;

/// <param name="Turns">Null when the node must submit its beat.</param>
/// <param name="Silent">The nodes that have stopped polling. A <see cref="ControlRequest.Leave"/> takes their slices away.</param>
internal sealed record PollAnswer(Turn[]? Turns, string[] Silent);

/// <summary>When the nodes of one projection have polled this replica. It is not replicated, and decides only when a slice moves.</summary>
internal sealed class PollTable(TimeProvider time)
{
    /// <summary>Each living node polls within this time.</summary>
    public static readonly TimeSpan Round = ProjectionControl.Silence / 2;

    private readonly Dictionary<string, (long Since, long Last)> _polls = [];

    /// <summary>Notes a poll. True when the node has polled for a whole round, so that the others have had time to poll here too.</summary>
    public bool Note(string node)
    {
        var now = time.GetTimestamp();
        var isSteady = _polls.TryGetValue(node, out var known) && time.GetElapsedTime(known.Last, now) <= Round;
        _polls[node] = (isSteady ? known.Since : now, now);
        return isSteady && time.GetElapsedTime(known.Since, now) > Round;
    }

    /// <summary>The silence of a node that has never polled here begins with the first question about it.</summary>
    public string[] SilentAmong(List<string> nodes)
    {
        var now = time.GetTimestamp();
        foreach (var gone in _polls.Keys.Except(nodes).ToList())
            _polls.Remove(gone);
        foreach (var node in nodes)
            _polls.TryAdd(node, (now, now));
        return [.. nodes.Where(node => time.GetElapsedTime(_polls[node].Last, now) > ProjectionControl.Silence)];
    }
}
