using System.Text;
using Actors.Membership;
using Actors.Replication;
using Actors.Replication.KeyValue;

namespace Actors.Swarms;

/// <summary>Checks the reads that links before the tail answer. It finds a wrong answer even when no client happens to see the newer value first.</summary>
internal sealed class LinkReads(Simulation simulation)
{
    public const string Clean = "a link answered a clean read", Dirty = "a link answered a dirty read";

    private readonly Dictionary<(MemberId Link, string Key), long> _forwarded = [];     // the last entry for each key
    private readonly Dictionary<NodeId, Requests> _handling = [];
    private readonly Dictionary<(NodeId Link, long Sequence), (Epoch Epoch, long Commit)> _arrivals = [];   // of the first read with each number
    private (Epoch Epoch, long Commit) _committed;

    public void OnAppend(Append m)
    {
        foreach (var entry in m.Entries.Where(entry => entry.Kind is EntryKind.Command))
        {
            var key = (m.From, Encoding.UTF8.GetString(KeyValueCodec.ReadCommand(entry.Payload.Span).Key));
            _forwarded[key] = Math.Max(_forwarded.GetValueOrDefault(key), entry.Index);
        }
    }

    public void OnAppended(Appended m)
    {
        if ((m.Epoch, m.Commit).CompareTo(_committed) > 0)
            _committed = (m.Epoch, m.Commit);
    }

    public void OnRequests(NodeId at, Requests m)
    {
        _handling[at] = m;
        foreach (var read in m.Items.Where(request => request.Kind is RequestKind.Read))
            _arrivals.TryAdd((at, read.Sequence), _committed);
    }

    public void OnReplies(Replies m, MemberId link, Epoch epoch)
    {
        foreach (var reply in m.Items.Where(reply => reply is { Kind: RequestKind.Read, Result.Outcome: Outcome.Ok }))
        {
            simulation.Reached(m.Number == 0 ? Dirty : Clean);
            if (m.Number == 0)
            {
                var arrival = _arrivals[(m.From, reply.Sequence)];
                simulation.World.Require(arrival.Epoch != epoch || reply.Result.Index >= arrival.Commit, "Dirty Reads Ask The Tail", $"{link} answers as of {reply.Result.Index}, but {arrival.Commit} was committed before the read came");
            }
            else if (_handling[m.From] is var asked && asked.Number == m.Number)
            {
                var key = Encoding.UTF8.GetString(KeyValueCodec.ReadQuery(asked.Items.First(read => read.Sequence == reply.Sequence).Payload.Span).Key);
                var forwarded = _forwarded.GetValueOrDefault((link, key));
                simulation.World.Require(reply.Result.Index >= forwarded, "Clean Reads Are Clean", $"{link} reads {key} by itself as of {reply.Result.Index}, but has forwarded entry {forwarded} for that key");
            }
        }
    }
}
