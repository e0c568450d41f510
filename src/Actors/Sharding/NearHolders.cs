using System.IO.Hashing;
using System.Text;
using Actors.Membership;
using Actors.Replication;
using Actors.Replication.Client;
using Akka.Actor;

namespace Actors.Sharding;

/// <summary>Lets the nodes of a region share their <see cref="NearCopies"/>. It passes each near read to the holder of its key, and answers the reads that other nodes pass to this node.</summary>
/// <remarks>
/// Any node can answer any read, so the nodes need not agree on the holder. A holder that waits for the other region sends empty replies meanwhile. So silence means that the holder is down, and
/// the next node takes its place.
/// </remarks>
/// <param name="keyspace">The keyspace on this node.</param>
/// <param name="node">This node.</param>
/// <param name="region">The nodes of its region, with this node.</param>
/// <param name="peers">Reaches the same actor on the other nodes, under the name of the keyspace.</param>
internal sealed class NearHolders(Keyspace keyspace, NodeId node, IReadOnlyList<NodeId> region, IPeers peers) : UntypedActor, IWithTimers
{
    /// <summary>A holder that says nothing about a read for this long counts as down.</summary>
    public static readonly TimeSpan Silence = TimeSpan.FromMilliseconds(250);

    /// <summary>A holder that counts as down gets no reads for this long.</summary>
    public static readonly TimeSpan PassOver = TimeSpan.FromSeconds(10);

    /// <summary>The answer to a read on a node that stops.</summary>
    public static readonly GroupReply Stopped = new(Outcome.Unavailable, default, 0, default, "the node stops");

    private readonly GroupId _name = keyspace.Id;
    private readonly KeyspaceKeys _keys = new(keyspace);
    private readonly string _address = peers.AddressOf(Context.Self);
    private readonly SortedDictionary<long, Call> _calls = [];      // the reads that other nodes should answer, by number
    private readonly List<(Requests Read, Task Answer)> _fetching = [];
    private readonly Dictionary<NodeId, long> _downAt = [];
    private long _number;

    public ITimerScheduler Timers { get; set; } = null!;

    private TimeProvider Time => keyspace.Time;

    public static Props Props(Keyspace keyspace, NodeId node, IReadOnlyList<NodeId> region, IPeers peers)
        => LocalProps.Create(() => new NearHolders(keyspace, node, region, peers)).WithDispatcher(ActorsConfig.RelayDispatcher);

    protected override void OnReceive(object message)
    {
        switch (message)
        {
            case Query m: Pass(m, Time.GetTimestamp()); break;
            case Replies m: OnReplies(m); break;
            case Requests { Items: [{ Kind: RequestKind.StaleRead }] } m: OnRead(m); break;
            case Tick: OnTick(); break;
            default: Unhandled(message); break;
        }

        if (_calls.Count + _fetching.Count > 0 && !Timers.IsTimerActive(Tick.Instance))
            Timers.StartSingleTimer(Tick.Instance, Tick.Instance, Silence / 5);
    }

    protected override void PostStop()
    {
        foreach (var call in _calls.Values)
            call.Query.Complete(Stopped);
    }

    private void Pass(Query query, long begun)
    {
        // Rendezvous hashing: the loss of a node moves only its own keys.
        var hash = (long)XxHash3.HashToUInt64(query.Content.Span);
        var holder = region.Where(other => !_downAt.TryGetValue(other, out var at) || Time.GetElapsedTime(at) > PassOver).MaxBy(other => XxHash3.HashToUInt64(Encoding.UTF8.GetBytes(other.Value), hash));
        if (holder == node)
        {
            _ = _keys.AnswerNearAsync(query.Content, Left(query, begun), query.Complete);
            return;
        }

        _calls.Add(++_number, new Call(query, begun, holder, Time.GetTimestamp()));
        peers.Replica(holder, _name).Tell(new Requests(_name, _address, _number, default, 0, [new Request(RequestKind.StaleRead, _number, default, query.Content)]), ActorRefs.NoSender);
    }

    private void OnReplies(Replies m)
    {
        _downAt.Remove(m.From);
        if (!_calls.Remove(m.Number, out var call))
            return;
        if (m.Items is [{ Result: var result, AgeMs: var age }])
            call.Query.Complete(new GroupReply(result.Outcome, result.Payload, result.Index, TimeSpan.FromMilliseconds(age) + Time.GetElapsedTime(call.Begun), result.Error));
        else
            _calls.Add(m.Number, call with { HeardAt = Time.GetTimestamp() });
    }

    private void OnRead(Requests m)
    {
        var reader = peers.Client(m.ReplyTo);
        var answer = _keys.AnswerNearAsync(m.Items[0].Payload, null, reply =>
        {
            var item = new Reply(RequestKind.StaleRead, m.Items[0].Sequence, default, (long)Math.Ceiling(reply.Age.TotalMilliseconds), new Applied(reply.Outcome, reply.Payload, reply.Index, reply.Error));
            reader.Tell(new Replies(_name, node, m.Number, [item]), ActorRefs.NoSender);
        });
        if (!answer.IsCompleted)
            _fetching.Add((m, answer));
    }

    private void OnTick()
    {
        _fetching.RemoveAll(fetch => fetch.Answer.IsCompleted);
        foreach (var (read, _) in _fetching)
            peers.Client(read.ReplyTo).Tell(new Replies(_name, node, read.Number, []), ActorRefs.NoSender);
        foreach (var (number, call) in _calls.ToList())
        {
            var isLate = Left(call.Query, call.Begun) <= TimeSpan.Zero;
            if (!isLate && Time.GetElapsedTime(call.HeardAt) < Silence)
                continue;
            _calls.Remove(number);
            _downAt[call.Holder] = Time.GetTimestamp();     // the next reply of a living holder undoes this
            if (isLate)
                call.Query.Complete(new GroupReply(Outcome.Unavailable, default, 0, default, $"{call.Holder} holds this region's copy of the key, and has not answered in time"));
            else
                Pass(call.Query, call.Begun);
        }
    }

    private TimeSpan Left(Query query, long begun) => (query.Timeout ?? keyspace.Timeout) - Time.GetElapsedTime(begun);

    private sealed record Call(Query Query, long Begun, NodeId Holder, long HeardAt);

    private sealed class Tick : INoSerializationVerificationNeeded
    {
        public static readonly Tick Instance = new();
    }
}
