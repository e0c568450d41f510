using Actors.Membership;
using Akka.Actor;

namespace Actors.Replication.Client;

/// <summary>A watch without a replica on the same node. It asks a replica elsewhere, which then sends each change as it comes.</summary>
/// <remarks>A replica without news says so now and then. So this actor notices a dead replica, and asks the next node for the changes after those that it has seen.</remarks>
internal sealed class RemoteWatch : UntypedActor, IWithTimers
{
    private static readonly TimeSpan Silence = 3 * Questions.LongestWait;
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(100);

    private readonly GroupId _group;
    private IReadOnlyList<NodeId> _nodes;
    private readonly Subscribe _watch;
    private readonly IPeers _peers;
    private readonly string _address;
    private EventCursor _seen;
    private long _number;
    private int _node;
    private bool _hasBegun;

    public RemoteWatch(GroupId group, IReadOnlyList<NodeId> nodes, Subscribe watch, IPeers peers)
    {
        (_group, _nodes, _watch, _peers) = (group, nodes, watch, peers);
        _seen = watch.After is { } after ? new EventCursor(after, 0) : EventCursor.Present;
        _address = peers.AddressOf(Self);
    }

    public ITimerScheduler Timers { get; set; } = null!;

    public static Props Props(GroupId group, IReadOnlyList<NodeId> nodes, Subscribe watch, IPeers peers)
        => LocalProps.Create(() => new RemoteWatch(group, nodes, watch, peers)).WithDispatcher(ActorsConfig.RelayDispatcher);

    protected override void PreStart() => Ask();

    protected override void PostStop() => _watch.Writer.TryComplete();

    protected override void OnReceive(object message)
    {
        switch (message)
        {
            case Changes m when m.Number == _number: OnChanges(m); break;
            case Changes: break;        // late
            case AskNext: AskNextNode(); break;
            case NodesChanged m: OnNodesChanged(m.Asked); break;
            case Unsubscribe m when m.Writer == _watch.Writer: Context.Stop(Self); break;
            case Unsubscribe: break;
            default: Unhandled(message); break;
        }
    }

    private void OnNodesChanged(IReadOnlyList<NodeId> nodes)
    {
        var asked = _nodes[_node];
        (_nodes, _node) = (nodes, Math.Max(0, nodes.ToList().IndexOf(asked)));
        if (asked.IsNone)
            Ask();      // a client node has found its cluster
    }

    private void Ask()
    {
        _peers.Replica(_nodes[_node], _group).Tell(new AskChanges(_group, _address, ++_number, _watch.Prefix, _seen), ActorRefs.NoSender);
        AwaitAnswer();
    }

    private void AwaitAnswer() => Timers.StartSingleTimer(AskNext.Instance, AskNext.Instance, Silence);

    private void AskNextNode()
    {
        _node = (_node + 1) % _nodes.Count;
        Ask();
    }

    private void OnChanges(Changes m)
    {
        var isOfOldLeader = _watch.IsConfirmed && !_hasBegun && m.Seen.After < _seen.After;
        if (m.IsElsewhere || isOfOldLeader)
            Timers.StartSingleTimer(AskNext.Instance, AskNext.Instance, Pause);
        else if (m.From != _seen)
            OnGap(m);
        else if (_seen != EventCursor.Present && _seen.After < m.CompleteAfter)
            End(new CompactedException(m.CompleteAfter));
        else if (m.Seen.After < _seen.After)
            End(CompactedException.Ahead(_seen.After, m.Seen.After));
        else if (Marked(m).FirstOrDefault(change => !_watch.Writer.TryWrite(change)) is { Index: > 0 } tooMany)
            End(new CompactedException(tooMany.Index - 1));
        else
            GoOnAfter(m);
    }

    // The mark is not on the wire. The cursor says whether the next answer continues the last command.
    private static IEnumerable<GroupEvent> Marked(Changes m) => m.Items.Select(
        (change, i) => change with { More = i + 1 < m.Items.Count ? m.Items[i + 1].Index == change.Index : m.Seen.Taken > 0 });

    private void GoOnAfter(Changes m)
    {
        if (_watch.WithPositions && m.Seen.After > (m.Items.Count > 0 ? m.Items[^1].Index : _seen.After))
            _watch.Writer.TryWrite(new GroupEvent(m.Seen.After, default, default) { IsPosition = true });
        (_seen, _hasBegun) = (m.Seen, true);
        if (m.IsLast)
            Ask();
        else
            AwaitAnswer();
    }

    private void OnGap(Changes m)
    {
        var isCopy = (m.From.After, m.From.Taken).CompareTo((_seen.After, _seen.Taken)) < 0;
        if (!isCopy)
            Ask();      // an answer was lost, or comes later
    }

    private void End(CompactedException why)
    {
        _watch.Writer.TryComplete(why);
        Context.Stop(Self);
    }

    private sealed class AskNext : INoSerializationVerificationNeeded
    {
        public static readonly AskNext Instance = new();
    }
}
