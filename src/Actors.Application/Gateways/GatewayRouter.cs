using System.Diagnostics;
using Actors.Calls;
using Actors.Clustering;
using Actors.Durable;
using Actors.Persistence;
using Akka.Actor;

namespace Actors.Gateways;

/// <summary>Sends the calls of a client through the nodes that serve. The README says how they keep their order.</summary>
internal sealed class GatewayRouter(ExtendedActorSystem system) : IExtension
{
    /// <summary>In an election, all nodes lack their lease for a moment.</summary>
    private static readonly TimeSpan UnhealthyAfter = TimeSpan.FromSeconds(5);

    private readonly Lock _lock = new();
    private readonly CallTable _table = CallTable.Of(system);
    private readonly List<GatewayLink> _links = [];
    private readonly Dictionary<(GatewayTarget, string), Lane> _lanes = [];
    private readonly Dictionary<long, Attempt> _attempts = [];
    private string? _otherApplication;
    private long? _servedAt;
    private int _turn;

    public CallPayloads Payloads { get; } = new(system);

    public CallTable Table => _table;

    /// <summary>Null before the start.</summary>
    public ClientNode? Client { get; set; }

    /// <summary>Null until the client has found its cluster.</summary>
    public string? ClusterId => field ??= Client is { View.Up.Count: > 0 } client ? ClusterIdentity.TextOf(client.ClusterId) : null;

    private string WhyNoGateway => (_otherApplication, Client?.View) switch
    {
        ({ } other, _) => $"the nodes run the application '{other}', and not '{system.Name}': change the name or the seeds",
        (_, { Up: [] } view) => view.Trouble,
        _ => "no node serves this client: it needs one of 0.4.0 or later that has entities or topics, and a quorum",
    };

    public static GatewayRouter Of(ActorSystem system) => system.WithExtension<GatewayRouter, Id>();

    /// <summary>Why this client cannot call, or cannot hear one of its topics; usually null.</summary>
    public string? TroubleWith(IEnumerable<string> topics)
    {
        lock (_lock)
        {
            NoteServing();
            var isServed = _servedAt is { } last && Stopwatch.GetElapsedTime(last) < UnhealthyAfter;
            var missing = topics.Select(name => new GatewayTarget(name, IsTopic: true)).Where(IsMissing);
            return isServed ? missing.Select(WhyNoGatewayFor).FirstOrDefault() : WhyNoGateway;
        }
    }

    /// <summary>A node that serves: the one before if it may stay, and otherwise the next. Null for none.</summary>
    public GatewayLink? Choose(GatewayTarget target, GatewayLink? before, bool stays)
    {
        lock (_lock)
        {
            var first = before is null ? Random.Shared.Next(_links.Count) : _links.IndexOf(before) + 1;
            return stays && before?.Serves(target) is true ? before : FirstServing(target, first);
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
                earlier.Count++;
                return;
            }

            // A repetition has no order, and its gateway may be the cause of the silence.
            if (earlier is not null)
            {
                by = Choose(target, earlier.Link, stays: false);
                End(earlier);
            }

            var attempt = new Attempt(target, call, frame);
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
                End(attempt);
        }

        _table.Find(frame.Call, frame.IsForwarded)?.Tell(Payloads.ReadAnswer(frame), ActorRefs.NoSender);
    }

    public void OnOffer(GatewayLink link, GatewayOffer offer)
    {
        lock (_lock)
        {
            _otherApplication = offer.Application == system.Name ? null : offer.Application;
            if (link.IsClosed || _otherApplication is not null)
                return;
            if (!_links.Contains(link))
                _links.Add(link);
            else if (offer.Removals != link.Offer.Removals)
                AskRepeater.Of(system).NoteRemoval();
            NoteServing();
            link.Offer = offer;
            _lanes.Values.ToList().ForEach(Release);
        }
    }

    public void OnClosed(GatewayLink link)
    {
        lock (_lock)
        {
            NoteServing();
            link.IsClosed = true;
            _links.Remove(link);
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
                    End(attempt);
                else if (attempt is { Link: null, Lane.Open: 0 } && attempt.Call.Left < 2 * interval)
                    Answer(attempt, new CallRefusal(WhyNoGatewayFor(attempt.Target), IsOverload: true));
            }
        }
    }

    private bool IsMissing(GatewayTarget target) => _links.Count > 0 && !_links.Exists(link => link.Has(target));

    private string WhyNoGatewayFor(GatewayTarget target) => IsMissing(target)
        ? $"no node has '{target.Name}': use the name from {(target.IsTopic ? "AddTopic" : "AddEntity")}"
        : WhyNoGateway;

    private bool HasEnded(Attempt attempt) => _table.Find(attempt.Call.Number, isForwarded: false) is null;

    private void NoteServing()
    {
        if (_links.Exists(link => link.IsServing))
            _servedAt = Stopwatch.GetTimestamp();
    }

    private GatewayLink? FirstServing(GatewayTarget target, int from)
    {
        for (var step = 0; step < _links.Count; step++)
        {
            var link = _links[(from + step) % _links.Count];
            if (link.Serves(target))
                return link;
        }

        return null;
    }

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
                End(next);
        }

        lane.IsReleasing = false;
        if (lane is { Open: 0, Held.Count: 0 })
            _lanes.Remove(lane.Key);
    }

    // A topic keeps the order of each node, so its lane does not take turns.
    private bool TryFindGateway(Lane lane)
    {
        var target = lane.Key.Target;
        _turn = (_turn + 1) % ushort.MaxValue;
        if (lane.Open == 0)
            lane.Link = FirstServing(target, from: target.IsTopic ? 0 : _turn);
        return lane.Link?.Serves(target) is true;
    }

    private void Write(Attempt attempt, GatewayLink link)
    {
        attempt.Link = link;
        attempt.Lane?.Open += 1;
        attempt.Frame.Timeout = (long)attempt.Call.Left.TotalMilliseconds;
        if (attempt.Frame.Serializer == EntitySerializer.Id && !link.Offer.Regions[attempt.Target.Name])
        {
            for (var count = attempt.Count; count > 0; count--)
                Answer(attempt, EntityAnswer.Of(AnswerKind.NotAnEntity));
        }
        else if (link.Write(attempt.Frame) is { } refusal)
        {
            Answer(attempt, refusal);
        }
    }

    private void Answer(Attempt attempt, object message)
    {
        End(attempt);
        attempt.Call.Tell(message, ActorRefs.NoSender);
    }

    private void End(Attempt attempt)
    {
        if (_attempts.GetValueOrDefault(attempt.Call.Number) == attempt)
            _attempts.Remove(attempt.Call.Number);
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

        /// <summary>With the repetitions that it has replaced while it was held.</summary>
        public int Count { get; set; } = 1;

        /// <summary>Null while it is held.</summary>
        public GatewayLink? Link { get; set; }

        public Lane? Lane { get; set; }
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
