using Actors.Calls;
using Actors.Clustering;
using Actors.Contracts;
using Actors.Durable;
using Actors.Hosting;
using Actors.Persistence;
using Akka.Actor;

namespace Actors.Gateways;

/// <summary>Sends the calls of a client through the nodes that serve. The README says how they keep their order.</summary>
internal sealed class GatewayRouter(ExtendedActorSystem system) : IExtension
{
    private readonly Lock _lock = new();
    private readonly CallTable _table = CallTable.Of(system);
    private readonly GatewayPool _pool = new(system.Name, NodePlan.Of(system).Find<ContractFeature>()!.MayCall);
    private readonly Dictionary<(GatewayTarget, string), Lane> _lanes = [];
    private readonly Dictionary<long, Attempt> _attempts = [];

    public CallPayloads Payloads { get; } = new(system);

    public CallTable Table => _table;

    public static GatewayRouter Of(ActorSystem system) => system.WithExtension<GatewayRouter, Id>();

    public void Start(ClientNode client) => _pool.Client = client;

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
        lock (_lock)
        {
            if (_attempts.TryGetValue(frame.Call, out var attempt) && attempt.Link == link)
            {
                _pool.HomesOf(attempt.Target)?.Note(attempt.Frame.Entity, link, frame.ShardCount);
                End(attempt, frame.Kind is FrameKind.Reply ? AttemptOutcome.Answered : AttemptOutcome.Refused);
            }
        }

        _table.Find(frame.Call, frame.IsForwarded)?.Tell(Payloads.ReadAnswer(frame), ActorRefs.NoSender);
    }

    public void OnOffer(GatewayLink link, GatewayOffer offer)
    {
        lock (_lock)
        {
            if (_pool.Take(link, offer))
                AskRepeater.Of(system).NoteRemoval();
            _lanes.Values.ToList().ForEach(Release);
        }
    }

    public void OnClosed(GatewayLink link)
    {
        lock (_lock)
        {
            _pool.Remove(link);
            foreach (var attempt in _attempts.Values.Where(attempt => attempt.Link == link).ToList())
                Answer(attempt, new Status.Failure(new EntityFailedException("the connection to a node has ended", isTransient: true)));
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

    private bool HasEnded(Attempt attempt) => _table.Find(attempt.Call.Number, isForwarded: false) is null;

    private void Enter(Attempt attempt)
    {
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
        attempt.Frame.Timeout = (long)attempt.Call.Left.TotalMilliseconds;
        if (attempt.Frame.Serializer == EntitySerializer.Id && !link.Offer.Regions[attempt.Target.Name])
            Answer(attempt, EntityAnswer.Of(AnswerKind.NotAnEntity));
        else if (link.Write(attempt.Frame) is { } refusal)
            Answer(attempt, refusal);
    }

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

        /// <summary>Null while it is held.</summary>
        public GatewayLink? Link { get; set; }

        public Lane? Lane { get; set; }

        /// <summary>The gateways of the earlier attempts. Their late replies count, so they keep the call until it ends.</summary>
        public required GatewayLink[] Earlier { get; init; }

        /// <summary>Null for a fetch, which waits on purpose.</summary>
        public AttemptMeter? Meter { get; } = frame.Kind is FrameKind.Fetch ? null : new AttemptMeter(target.Name);

        /// <summary>Frees the places that the call still has at its gateways.</summary>
        public void OnEnd(AttemptOutcome outcome)
        {
            if (Link is null)
                Meter?.EndWait();
            Meter?.End(outcome);
            var holders = outcome switch
            {
                AttemptOutcome.Repeated => [],
                AttemptOutcome.Abandoned when Link is not null => [.. Earlier.Union([Link])],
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

    private sealed class Id : ExtensionIdProvider<GatewayRouter>
    {
        public override GatewayRouter CreateExtension(ExtendedActorSystem system) => new(system);
    }
}
