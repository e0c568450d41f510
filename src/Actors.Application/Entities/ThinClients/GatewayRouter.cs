using Actors.Calls;
using Actors.Clustering;
using Actors.Contracts;
using Actors.EntityRuntime;
using Actors.Flow;
using Actors.Persistence;
using Akka.Actor;
using Akka.Event;

namespace Actors.ThinClients;

/// <summary>Sends the calls of a client through the nodes that serve. The README says how they keep their order.</summary>
/// <param name="mayCall">See <see cref="ContractFeature.MayCall"/>.</param>
internal sealed class GatewayRouter(ExtendedActorSystem system, CallTable table, AskRepeater repeater, Func<long, bool> mayCall)
{
    private readonly Lock _lock = new();
    private readonly GatewayPool _pool = new(system.Name, mayCall);
    private readonly Dictionary<(GatewayTarget, string), Lane> _lanes = [];
    private readonly Dictionary<long, Attempt> _attempts = [];
    private readonly TellLimit _tells = new(system.Settings.Config, Logging.GetLogger(system, typeof(EntityRef)));
    private long _heldBytes;

    public CallPayloads Payloads { get; } = new(system);

    public CallTable Table => table;

    public void Start(ClientNode client) => _pool.Client = client;

    public FlowControl NewFlow(GatewayLink link) =>
        new(_lock, link, new ReplySizes(Payloads.MaxBytes), TimeProvider.System, GatewayLink.Full.Reason);

    public T Inspect<T>(Func<GatewayPool, T> read)
    {
        lock (_lock)
            return read(_pool);
    }

    /// <summary>A node that serves: the one before if it may stay, and otherwise the next. Null for none.</summary>
    public GatewayLink? Choose(GatewayTarget target, GatewayLink? before, bool stays)
    {
        lock (_lock)
        {
            var stillServes = before is not null && _pool.Serves(before, target);
            return stays && stillServes ? before : _pool.After(before, target);
        }
    }

    public bool Holds(long call)
    {
        lock (_lock)
            return _attempts.GetValueOrDefault(call) is { Link: null };
    }

    /// <summary>The number of <c>Tell</c>s that no node has confirmed yet.</summary>
    public int CountTells()
    {
        lock (_lock)
            return _attempts.Values.Count(attempt => attempt.Frame.Kind is FrameKind.Tell);
    }

    public void Forget(long call)
    {
        lock (_lock)
        {
            if (_attempts.TryGetValue(call, out var attempt))
                End(attempt, AttemptOutcome.Abandoned);
        }
    }

    /// <param name="by">Null leaves the choice to the lane.</param>
    public void Send(GatewayTarget target, CallFrame frame, IOpenCall call, GatewayLink? by = null)
    {
        lock (_lock)
        {
            if (_attempts.TryGetValue(call.Number, out var earlier) && earlier.Link is null)
            {
                earlier.Frame = frame;
                return;
            }

            // A repetition has no order, and its gateway may be the cause of the silence.
            if (earlier is not null)
            {
                by = _pool.After(earlier.Link, target);
                End(earlier, AttemptOutcome.Repeated);
            }

            var attempt = new Attempt(target, call, frame) { Earlier = earlier is null ? [] : [.. earlier.Earlier.Union([earlier.Link!])] };
            _attempts[call.Number] = attempt;
            if (by is null)
                Enter(attempt);
            else
                Write(attempt, by);
        }
    }

    public void OnAnswer(GatewayLink link, CallFrame frame)
    {
        link.Flow.Grant(frame.Credit);
        lock (_lock)
        {
            if (_attempts.TryGetValue(frame.Call, out var attempt) && attempt.Link == link)
            {
                _pool.HomesOf(attempt.Target)?.Note(attempt.Frame.Entity, link, frame.ShardCount);
                attempt.Ticket?.OnAnswer(frame.ReplyBytes);
                End(attempt, frame.Kind is FrameKind.Reply ? AttemptOutcome.Answered : AttemptOutcome.Refused);
            }
        }

        table.Find(frame.Call, frame.IsForwarded)?.Tell(Payloads.ReadAnswer(frame), ActorRefs.NoSender);
    }

    /// <summary>For a call that has waited for credit. The caller has the lock.</summary>
    public void OnRefused(IOpenCall call, CallRefusal refusal)
    {
        if (_attempts.TryGetValue(call.Number, out var attempt))
            Answer(attempt, refusal);
    }

    public void OnOffer(GatewayLink link, GatewayOffer offer)
    {
        lock (_lock)
        {
            if (_pool.Take(link, offer))
                repeater.NoteRemoval();
            _lanes.Values.ToList().ForEach(Release);
        }
    }

    public void OnClosed(GatewayLink link)
    {
        lock (_lock)
        {
            const string Why = "the connection to a node has ended";
            _pool.Remove(link);
            foreach (var attempt in _attempts.Values.Where(attempt => attempt.Link == link).ToList())
                Answer(attempt, attempt.IsWritten ? Unknown() : new CallRefusal(Why));

            static Status.Failure Unknown() => new(new EntityFailedException(Why, isTransient: true));
        }
    }

    /// <summary>Forgets the calls that have ended without a reply, and refuses those that are about to end without a gateway.</summary>
    public void Sweep(TimeSpan interval)
    {
        lock (_lock)
        {
            // The first offer may come before the client knows its cluster.
            _lanes.Values.ToList().ForEach(Release);
            foreach (var attempt in _attempts.Values.ToList())
            {
                if (HasEnded(attempt))
                    End(attempt, AttemptOutcome.Abandoned);
                else if (attempt is { Link: null, Lane.Open: 0 } && attempt.Call.Left < 2 * interval)
                    Answer(attempt, new CallRefusal(_pool.WhyNoGatewayFor(attempt.Target), IsOverload: true));
            }
        }
    }

    private bool HasEnded(Attempt attempt) => table.Find(attempt.Call.Number, isForwarded: false) is null;

    private void Enter(Attempt attempt)
    {
        var isFull = _heldBytes > Backlog.DefaultMaxBytes && attempt.Frame.Kind is not FrameKind.Tell;
        if (isFull && _pool.After(before: null, attempt.Target) is null)
        {
            Answer(attempt, new CallRefusal(_pool.WhyNoGatewayFor(attempt.Target), IsOverload: true));
            return;
        }

        _heldBytes += attempt.Bytes;
        var key = (attempt.Target, attempt.Frame.Entity);
        if (!_lanes.TryGetValue(key, out var lane))
        {
            lane = new Lane(key);
            _lanes[key] = lane;
        }

        attempt.Lane = lane;

        // A call that changes its form while it is released keeps its place.
        if (lane.IsReleasing)
            lane.Held.AddFirst(attempt);
        else
            lane.Held.AddLast(attempt);
        Release(lane);
    }

    private void Release(Lane lane)
    {
        if (lane.IsReleasing)
            return;
        lane.IsReleasing = true;
        while (lane.Held.First?.Value is { } next)
        {
            var isWanted = next.Lane is not null && !HasEnded(next);
            if (isWanted && !TryFindGateway(lane))
                break;
            lane.Held.RemoveFirst();
            _heldBytes -= next.Bytes;
            if (isWanted)
                Write(next, lane.Link!);
            else
                End(next, AttemptOutcome.Abandoned);
        }

        lane.IsReleasing = false;
        if (lane is { Open: 0, Held.Count: 0 })
            _lanes.Remove(lane.Key);
    }

    private bool TryFindGateway(Lane lane)
    {
        if (lane.Open == 0)
            lane.Link = _pool.For(lane.Key.Target, lane.Key.Entity);
        return lane.Link is { } link && _pool.Serves(link, lane.Key.Target);
    }

    private void Write(Attempt attempt, GatewayLink link)
    {
        attempt.Link = link;
        attempt.Meter?.EndWait();
        attempt.Lane?.Open += 1;
        if (AnswerInPlaceOf(link, attempt) is { } answer)
        {
            Answer(attempt, answer);
            return;
        }

        // A client may have thousands of live lists. They must not use up the credit of its calls.
        if (attempt.Frame.Kind is FrameKind.Watch)
        {
            link.Write(attempt.Frame);
            return;
        }

        // A topic has one fetch at a time. If that waited behind an overload, the listeners would get a gap.
        var waiting = attempt.Frame.Kind switch
        {
            FrameKind.Fetch => Waiting.Never,
            FrameKind.Tell => Waiting.Always,
            _ => Waiting.OrIsRefused,
        };
        attempt.Ticket = link.Flow.Send(attempt.Frame, attempt.Call, waiting);
        if (attempt.Ticket is null)
            Answer(attempt, GatewayLink.Full);
    }

    /// <summary>Usually null.</summary>
    private object? AnswerInPlaceOf(GatewayLink link, Attempt attempt) => attempt.Frame switch
    {
        _ when link.IsClosed => new CallRefusal("the connection to a node has closed"),
        { Serializer: EntitySerializer.Id } when !link.Offer.Regions[attempt.Target.Name] => EntityAnswer.Of(AnswerKind.NotAnEntity),

        // The limit logs its drops, so the Tell ends as if it had arrived.
        { Kind: FrameKind.Tell } => _tells.Drops(link.Flow.WaitingTellBytes, attempt.Target.Name) ? Akka.Done.Instance : null,
        _ => link.IsFull ? GatewayLink.Full : null,
    };

    private void Answer(Attempt attempt, object message)
    {
        End(attempt, AttemptOutcome.Refused);
        attempt.Call.Tell(message, ActorRefs.NoSender);
    }

    private void End(Attempt attempt, AttemptOutcome outcome)
    {
        if (_attempts.GetValueOrDefault(attempt.Call.Number) == attempt)
        {
            _attempts.Remove(attempt.Call.Number);
            attempt.OnEnd(outcome);
        }

        if (attempt.Lane is not { } lane)
            return;
        attempt.Lane = null;
        if (attempt.Link is not null)
            lane.Open--;
        Release(lane);
    }

    /// <summary>The latest attempt of a call.</summary>
    private sealed class Attempt(GatewayTarget target, IOpenCall call, CallFrame frame)
    {
        public GatewayTarget Target => target;

        public IOpenCall Call => call;

        public CallFrame Frame { get; set; } = frame;

        public int Bytes { get; } = frame.MaxLength + Backlog.Overhead;

        /// <summary>Null while it is held.</summary>
        public GatewayLink? Link { get; set; }

        public Lane? Lane { get; set; }

        public Ticket? Ticket { get; set; }

        public bool IsWritten => Ticket is { IsWritten: true };

        /// <summary>The gateways of the earlier attempts. Their late replies count, so they keep the call until it ends.</summary>
        public required GatewayLink[] Earlier { get; init; }

        /// <summary>Null for a long poll.</summary>
        public AttemptMeter? Meter { get; } = frame.IsLongPoll ? null : new AttemptMeter(target.Name);

        /// <summary>Frees the places that the call still has at its gateways.</summary>
        public void OnEnd(AttemptOutcome outcome)
        {
            if (Link is null)
                Meter?.EndWait();
            Meter?.End(outcome);
            Ticket?.End();
            var holders = outcome switch
            {
                AttemptOutcome.Repeated or AttemptOutcome.Refused => [],
                AttemptOutcome.Abandoned when IsWritten => [.. Earlier.Union([Link!])],
                _ => Earlier,
            };
            foreach (var holder in holders)
                holder.Write(new CallFrame { Kind = FrameKind.Cancel, Call = call.Number });
        }
    }

    private sealed class Lane((GatewayTarget, string) key)
    {
        public (GatewayTarget Target, string Entity) Key => key;

        public LinkedList<Attempt> Held { get; } = [];

        public GatewayLink? Link { get; set; }

        /// <summary>The number of its calls that the gateway has.</summary>
        public int Open { get; set; }

        public bool IsReleasing { get; set; }
    }
}
