using Actors.Membership;
using Actors.Regions;
using Actors.Replication.Operations;
using Actors.Timing;
using Akka.Actor;

namespace Actors.Replication.Client;

/// <summary>The client of one group. It finds the primary, keeps a session, and sends requests again when no answer comes. No command is applied twice.</summary>
/// <remarks>
/// A command keeps its session and number when it is sent again, so any primary recognises a copy. The caller gets
/// <list type="bullet">
/// the group's answer, if one came;
/// Overloaded, Unavailable or TooLarge, only if no copy of the command can have been ordered;
/// Unknown, if a copy may have been ordered and no answer came in time.
/// </list>
/// When this side of a partition has no quorum, the replica on the client's own node reports that, and calls fail at once.
/// </remarks>
internal sealed partial class GroupClient : UntypedActor, IWithTimers
{
    /// <summary>While a message waits for its answer, new requests of its kind gather for the next message.</summary>
    /// <remarks>When even the fastest answers to its kind take longer than this, a call goes far, and nothing waits for it.</remarks>
    private static readonly TimeSpan ShortRoundTrip = TimeSpan.FromMilliseconds(20);

    private static readonly TimeSpan Tick = TimeSpan.FromMilliseconds(20);

    private readonly GroupId _group;
    private IReadOnlyList<NodeId> _nodes;
    private NodeId _home;                       // the node of this client, while it has a replica of the group; none otherwise
    private readonly IPeers _peers;
    private readonly IClock _clock;
    private readonly ClientSettings _settings;
    private readonly RttEstimator _roundTrip;
    private readonly string _address;
    private readonly RequestBudget.Account? _commandBudget;
    private readonly RequestBudget.Account? _queryBudget;       // separate, so that too many writes leave room for reads

    /// <summary>For each kind of request. A read may be answered nearby while each write needs another region.</summary>
    private readonly ShortestRoundTrip[] _shortest = [.. Enum.GetValues<RequestKind>().Select(_ => new ShortestRoundTrip())];

    private readonly LinkedList<Call> _queue = new();                               // commands that have no number yet
    private readonly NumberedCommands _commands = new();
    private readonly Dictionary<long, Call> _reads = [];
    private readonly List<Call> _toSend = [];

    private readonly Chooser<NodeId> _near = new(new Random(0));                   // for stale reads, when this node has no replica
    private readonly HashSet<NodeId> _outside = [];                                 // nodes without a replica, until the client looks for another primary

    private readonly ReadSpread _spread = new();
    private readonly AnswerDownloads _downloads;

    private NodeId _target;                     // the node that is believed to lead the group
    private NodeId _reader;                     // the node that answers reads at once; none when no node has said so
    private readonly Dictionary<NodeId, long> _runs = [];                          // the run of each node's replica, as it was last reported
    private long _heardUpTo;                    // the last message that was sent before the target was heard
    private TimeSpan _redirectedAt;
    private int _outsiders;                     // how many nodes without a replica have answered, one after the other
    private int _silences;                      // how many targets were silent, one after the other
    private int _holders;                       // see NodesChanged
    private int _nextOther;                     // where the search continues among the nodes that follow the holders
    private LogPosition _session;
    private Call? _registration;
    private string _whyNoSession = "";          // the last refusal to open a session
    private string _whyWaits = "";              // see NodesChanged
    private string _unreached = "";
    private long _nextSequence = 1;
    private long _nextRead = 1;
    private long _number;                       // of the last message
    private bool _pumping;
    private bool _awaitsGate;                   // see ContractGate
    private bool _isLossy;                      // according to the group's last answer

    public GroupClient(GroupId group, IReadOnlyList<NodeId> nodes, NodeId home, IPeers peers, IClock clock, ClientSettings settings)
    {
        _group = group;
        _nodes = _asked = nodes;
        _home = home;
        _peers = peers;
        _clock = clock;
        _settings = settings.Validated();
        _commandBudget = settings.Budget?.Open(group);
        _queryBudget = settings.Budget?.Open(group);
        _roundTrip = new RttEstimator(settings.MinRetransmit, initial: 5 * settings.MinRetransmit);
        _target = home.IsNone ? nodes[0] : home;
        _address = peers.AddressOf(Self);
        _awaitsGate = settings.Gate is { IsOpen: false } && !ReservedGroups.Contains(group);
        if (_awaitsGate)
            settings.Gate!.TellWhenOpen(Self);
        _downloads = new AnswerDownloads(group, _address, peers, read => BeginRead(read.Kind, read.Payload, read.Deadline, read.Complete));
    }

    public ITimerScheduler Timers { get; set; } = null!;

    private TimeSpan Now => _clock.Elapsed;

    private string WhyWaits => _awaitsGate && _whyWaits.Length == 0 ? _settings.Gate!.Refusal ?? _settings.Gate.WhyWaits : _whyWaits;

    private bool IsRefused => _awaitsGate && _settings.Gate!.Refusal is not null;

    private TimeSpan RetransmitAfter =>
        _settings.MaxRetransmit?.Invoke() is { } limit && limit < _roundTrip.Timeout ? limit : _roundTrip.Timeout;

    public static Props Props(GroupId group, IReadOnlyList<NodeId> nodes, NodeId home, IPeers peers, IClock clock, ClientSettings settings)
        => LocalProps.Create(() => new GroupClient(group, nodes, home, peers, clock, settings))
            .WithDispatcher(ActorsConfig.RelayDispatcher);

    protected override void OnReceive(object message)
    {
        switch (message)
        {
            case Submit m: OnSubmit(m); break;
            case Query m: OnQuery(m); break;
            case EndSession m: OnEndSession(m); break;
            case Pump: OnPump(); break;
            case CallersRan: OnCallersRan(); break;
            case Replies m: OnReplies(m); break;
            case AnswerPart m: _downloads.OnPart(m, Now); break;
            case Redirect m: OnRedirect(m); break;
            case ClientTick: OnTick(); break;
            case CollectStatus m: OnCollectStatus(m); break;
            case StatusReply m: OnStatusReply(m); break;
            case Transfer m: AskPrimary(m.Primary, m.Complete, number => new HandOverRequest(_group, _address, number, m.Target)); break;
            case ChangeMembers m: AskPrimary(m.Primary, m.Complete, number => new MembersRequest(_group, _address, number, m.Node, m.Join)); break;
            case ChangeMode m: AskPrimary(m.Leader, m.Complete, number => new ModeRequest(_group, _address, number, m.Change)); break;
            case ContinueFrom m: AskPrimary(m.Node, m.Complete, number => new LossRequest(_group, _address, number, m.Last)); break;
            case OperatorReply m: OnOperatorReply(m); break;
            case HomeChanged m: OnHomeChanged(m); break;
            case NodesChanged m: OnNodesChanged(m); break;
            case ContractGateOpened: _awaitsGate = false; Resume(); break;
            case Subscribe m: Context.ActorOf(RemoteWatch.Props(_group, _asked, m, _peers)); break;
            case Unsubscribe: Forward(message); break;
            case AskRevision m: m.Complete(0); break;
            case Freeze m: m.Refuse(NoReplica); break;
            case AcceptLoss m: m.Complete(NoReplica); break;
            default: Unhandled(message); break;
        }
    }

    private void OnNodesChanged(NodesChanged m)
    {
        var resumes = _whyWaits.Length > 0 && m.WhyWaits.Length == 0;
        (_nodes, _asked, _whyWaits, _holders) = (m.Nodes, m.Asked, m.WhyWaits, m.Holders);
        _unreached = m.Unreached;
        if (resumes || !_nodes.Contains(_target) || (_home.IsNone && _runs.Count == 0))
            _target = _nodes[0];
        _outside.Clear();
        Forward(m);
        if (resumes)
            Resume();
    }

    private void Resume()
    {
        foreach (var call in Outstanding())
            call.RetryAt = Now;
        _heardUpTo = _number;
        PumpSoon();
    }

    private void OnHomeChanged(HomeChanged m)
    {
        if (m.Home.IsNone && _target == _home)
            _target = _nodes[0];
        _home = m.Home;
    }

    private string NoReplica => $"this node has no replica of group '{_group}': ask a node that belongs to the group";

    private static void Forward(object message)
    {
        foreach (var watch in Context.GetChildren())
            watch.Tell(message);
    }

    protected override void PostStop()
    {
        var reads = _reads.Values.Concat(_postponedReads);
        foreach (var call in _queue.Concat(_postponed).Concat(_commands.All).Concat(reads).Concat(_downloads.Calls))
            call.Complete(Undecided(call, "the client was stopped"));
        foreach (var (number, call) in _statusCalls.ToList())
            CompleteStatus(number, call);
    }

    // ---- Calls ----

    private void OnSubmit(Submit m)
    {
        if (m.Token.Length > LogEntry.MaxTokenBytes)
            m.Complete(Nothing(Outcome.TooLarge, $"the idempotency token of {m.Token.Length} bytes is over the limit of {LogEntry.MaxTokenBytes}"));
        else if (IsTooLarge(m.Command, m.IsOperation))
            m.Complete(Nothing(Outcome.TooLarge, $"the command of {m.Command.Length} bytes is over the limit of {GroupSettings.MaxCommandBytesLimit}"));
        else if (_queue.Count >= _settings.MaxQueued)
            m.Complete(Nothing(Outcome.Overloaded, $"{_queue.Count} requests are waiting in this client already"));
        else if (_commandBudget is { HasRoom: false } && !m.IsOperation)
            m.Complete(Nothing(Outcome.Overloaded, RequestBudget.Refusal));
        else
        {
            var kind = m.IsOperation ? RequestKind.Operation : RequestKind.Command;
            var complete = Charge(_commandBudget, m.Command, m.Complete);
            var deadline = Deadline(m.Timeout);
            var sendBy = m.IsOperation ? deadline : deadline - ((m.Timeout ?? _settings.RequestTimeout) / 2);
            _queue.AddLast(new Call(kind, m.Token, m.Command, deadline, complete)
            {
                Trace = m.Trace,
                SendBy = sendBy,
                AwaitsQuorum = m.AwaitsQuorum,
                SubmittedAt = m.IsOperation ? null : deadline - (m.Timeout ?? _settings.RequestTimeout),
            });
            PumpSoon();
        }
    }

    private bool IsTooLarge(ReadOnlyMemory<byte> request, bool isOperation)
    {
        var limit = isOperation ? RowLimits.MaxRequestBytes : GroupSettings.MaxCommandBytesLimit;
        return request.Length > limit && !RowLimits.AllowsRequest(_group, request.Span);
    }

    private void OnEndSession(EndSession m)
    {
        var operation = Operation.EndSession;
        if (_session == LogPosition.Zero || _whyWaits.Length > 0)
            m.Complete();
        else
            OnSubmit(new Submit(operation.Encode(), default, m.Timeout, _ => m.Complete(), IsOperation: true));
    }

    private void OnQuery(Query m)
    {
        if (IsTooLarge(m.Content, isOperation: false))
        {
            m.Complete(Nothing(Outcome.TooLarge, $"the query of {m.Content.Length} bytes is over the limit of {GroupSettings.MaxCommandBytesLimit}"));
            return;
        }

        var waiting = _reads.Count + _postponedReads.Count;
        if (waiting >= _settings.MaxQueued)
        {
            m.Complete(Nothing(Outcome.Overloaded, $"{waiting} reads are waiting in this client already"));
            return;
        }

        if (_queryBudget is { HasRoom: false })
        {
            m.Complete(Nothing(Outcome.Overloaded, RequestBudget.Refusal));
            return;
        }

        var kind = m.Mode switch
        {
            ReadMode.Stale or ReadMode.Near => RequestKind.StaleRead,
            ReadMode.Barrier => RequestKind.BarrierRead,
            _ => RequestKind.Read,
        };
        BeginRead(kind, m.Content, Deadline(m.Timeout), Charge(_queryBudget, m.Content, m.Complete));
    }

    private void BeginRead(
        RequestKind kind, ReadOnlyMemory<byte> query, TimeSpan deadline, Action<GroupReply> complete, string? whyRepeated = null)
    {
        var near = kind is RequestKind.StaleRead ? ChooseNear() : default;
        var call = new Call(kind, Request.TokenOfRead(deadline - Now), query, deadline, complete)
        {
            Sequence = _nextRead++,
            Near = near,
            WhyRepeated = whyRepeated,
        };
        _reads.Add(call.Sequence, call);
        _newReads.Add(call);
        PumpSoon();
    }

    private NodeId ChooseNear() =>
        !_home.IsNone ? _home : _asked.Where(node => !_outside.Contains(node)).ToList() is { Count: > 0 } inside
            ? _near.Choose(inside, Now)
            : _target;

    private TimeSpan Deadline(TimeSpan? timeout) => Now + (timeout ?? _settings.RequestTimeout);

    // ---- Sending ----

    /// <summary>A registration is committed like a command, so it shows the distance before the first one.</summary>
    private ShortestRoundTrip ShortestOf(Call call) =>
        _shortest[call.IsOrdered || call.Kind is RequestKind.Register ? 0 : call.Kind - RequestKind.Command];

    private void PumpSoon()
    {
        if (_pumping || !(MaySendWrites || MaySendReads))
            return;
        _pumping = true;
        Self.Tell(Pump.Instance);
        TickWhileBusy();
    }

    // The timer stops itself when no call is under way.
    private void TickWhileBusy()
    {
        if (!Timers.IsTimerActive(ClientTick.Instance))
            Timers.StartPeriodicTimer(ClientTick.Instance, ClientTick.Instance, Tick);
    }

    private void OnPump()
    {
        _pumping = false;
        if (WhyWaits.Length > 0)
            return;
        if (MaySendReads)
        {
            _toSend.AddRange(_newReads);
            _newReads.Clear();
        }

        if (MaySendWrites && _session == LogPosition.Zero)
            Register();
        else if (MaySendWrites)
            NumberQueued();
        if (!_reader.IsNone && _spread.Links.Count > 0 && _toSend.Exists(call => call.Kind is RequestKind.Read))
            _reader = _spread.Next(_home, Now);
        SendAll();
    }

    private void Register()
    {
        if (_registration is not null)
            return;
        _registration = new Call(RequestKind.Register, default, default, TimeSpan.MaxValue, _ => { }) { Sequence = _nextRead++ };
        _toSend.Add(_registration);
    }

    private void NumberQueued()
    {
        var end = Lowest(_session) + _settings.Window;
        while (_queue.First is { } first && _nextSequence < end && !IsWindowFull)
        {
            _queue.RemoveFirst();
            var call = first.Value;
            (call.Session, call.Sequence) = (_session, _nextSequence++);
            _commands.Add(call);
            _toSend.Add(call);
        }
    }

    private long Lowest(LogPosition session) => _commands.Lowest(session) ?? (session == _session ? _nextSequence : long.MaxValue);

    private void SendAll()
    {
        for (var from = 0; from < _toSend.Count;)
        {
            var (to, bytes, first) = (from, 0, _toSend[from]);
            var node = NodeFor(first);
            while (to < _toSend.Count && (to == from || bytes + _toSend[to].Bytes <= GroupSettings.MaxBatchBytes)
                && _toSend[to].Session == first.Session && NodeFor(_toSend[to]) == node)
            {
                bytes += _toSend[to++].Bytes;
            }

            var items = new Request[to - from];
            List<Traced>? traces = null;
            var (now, timeout) = (Now, RetransmitAfter + TransferTime);
            _number++;
            for (var i = 0; i < items.Length; i++)
            {
                var call = _toSend[from + i];
                items[i] = new Request(call.Kind, call.Sequence, call.Token, call.Payload);
                if (Tracing.IsRecorded(call.Trace) && (traces ??= []).Count < Tracing.MaxPerMessage)
                    traces.Add(new Traced(i, call.Trace));
                Answered(call);     // no answer to an earlier copy is expected any more
                call.Sent(_number, now, now + timeout);
                OpenOf(call).Sent(_number, now, isFar: ShortestOf(call).Value >= ShortRoundTrip);
            }

            var requests = new Requests(_group, _address, _number, first.Session, Lowest(first.Session), items)
            {
                Run = first.Session == LogPosition.Zero ? 0 : _runs.GetValueOrDefault(node),
                Traces = traces ?? [],
            };
            _peers.Replica(node, _group).Tell(requests, ActorRefs.NoSender);
            from = to;
        }

        _toSend.Clear();
    }

    private NodeId NodeFor(Call call) => call.Kind switch
    {
        RequestKind.StaleRead when !call.Near.IsNone => call.Near,
        RequestKind.Read when !_reader.IsNone => _reader,
        _ => _target,
    };

    private sealed class Pump : INoSerializationVerificationNeeded
    {
        public static readonly Pump Instance = new();
    }

    internal sealed class ClientTick : INoSerializationVerificationNeeded
    {
        public static readonly ClientTick Instance = new();
    }
}
