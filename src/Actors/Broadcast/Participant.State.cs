using System.Runtime.InteropServices;
using Actors.Membership;
using Actors.Wire;
using Akka.Event;

namespace Actors.Broadcast;

/// <summary>This part applies deliveries to the application's state. When messages that led to the state are forgotten, it fetches the state from another member.</summary>
/// <remarks>The taker asks for one part after the other, and asks again when no answer comes. The giver keeps one copy at a time.</remarks>
internal abstract partial class Participant
{
    private const int MaxPartBytes = 48 << 10;
    private const int MaxTries = 8;             // to get one part; the learned time-out doubles after each
    private const int MaxWaits = 20;            // for a giver that is behind, one digest interval each

    private readonly IBroadcastState? _state;
    private readonly SortedDictionary<ParticipantId, long> _covered = [];    // messages that the state includes although they were not delivered here
    private readonly List<Delivered> _whileLacking = [];                     // delivered while this member waits for the state
    private long _bytesWhileLacking;
    private bool _lacksState;                   // true while this member needs another member's state
    private bool _isWhole = true;               // false when no state could be fetched: this member's state then lacks messages, and it gives it to no other
    private int _fruitless;
    private (int Count, TimeSpan Until) _waits;
    private Taking? _taking;
    private Giving? _giving;
    private long _transfers;

    /// <summary>True when this member can take a state in place of forgotten messages.</summary>
    protected bool TakesState => _state is not null && _isWhole;

    /// <summary>True while this member needs another member's state.</summary>
    protected bool LacksState => _lacksState;

    /// <summary>What this member has delivered: the last place in the order, and the messages of each incarnation.</summary>
    protected abstract (LogPosition At, IReadOnlyList<Extent> Delivered) Standing { get; }

    /// <summary>Total order: the delivered places that this member has not forgotten.</summary>
    protected virtual KeptOrder? Kept => null;

    private int MaxOrderBytes => (int)Math.Min(Settings.MaxBufferedBytes, int.MaxValue / 2);

    /// <summary>This member has taken the state of a member that had delivered this much.</summary>
    protected abstract void OnStateTaken(Peer from, IReadOnlyList<Extent> delivered, KeptOrder order);

    /// <summary>The state includes the messages of <paramref name="origin"/> up to this number, although they were not delivered here.</summary>
    protected long CoveredOf(ParticipantId origin) => _covered.GetValueOrDefault(origin);

    /// <summary>Asks <paramref name="from"/> for the state. When that fails, it asks other members.</summary>
    protected void NeedState(Peer? from)
    {
        _lacksState = true;
        if (_taking is not null || !TakesState || Now < _waits.Until)
            return;
        var givers = Peers.Where(peer => peer is { KnowsView: > 0, IsSuspected: false }).ToList();
        if ((from ?? (givers.Count > 0 ? givers[Random.Next(givers.Count)] : null)) is not { } peer)
            return;
        _taking = new Taking(peer, peer.Incarnation, ++_transfers);
        Ask(_taking);
        Timers.StartPeriodicTimer(StateTick.Instance, StateTick.Instance, Settings.MinRetransmit);
    }

    private void ApplyToState(Item item)
    {
        if (_state is null)
            return;
        var delivered = new Delivered(Deliveries.Last + 1, item.Id, item.Payload);
        if (_lacksState && (_bytesWhileLacking += item.Payload.Length) <= Settings.MaxBufferedBytes)
            _whileLacking.Add(delivered);
        if (item.Id.Sequence > CoveredOf(item.Id.Origin))
            _state.Apply(delivered);
    }

    private void Ask(Taking taking)
    {
        (taking.AskedAt, taking.Tries) = (Now, taking.Tries + 1);
        Send(taking.From, new AskState(Settings.Id, Id, taking.Transfer, taking.Bytes.Count, MaxOrderBytes));
    }

    private void OnStateTick()
    {
        // A giver that has left the view sends nothing more. The other members that have the state may leave soon too.
        if (_taking is not null && !Peers.Contains(_taking.From))
        {
            EndTaking(isFruitless: false);
            NeedState(null);
            return;
        }

        if (_taking is not { } taking || Now - taking.AskedAt < taking.From.RoundTrip.Timeout)
            return;
        taking.From.RoundTrip.Expired();
        if (taking.Tries >= MaxTries || taking.From.Incarnation != taking.Incarnation)
            EndTaking(isFruitless: true);
        else
            Ask(taking);
    }

    private void EndTaking(bool isFruitless)
    {
        _taking = null;
        Timers.Cancel(StateTick.Instance);
        _fruitless = isFruitless ? _fruitless + 1 : 0;
        if (_fruitless > 3 * Peers.Count)
            DoWithoutState("no member could send it");
    }

    /// <summary>A state lacks messages that this member has delivered and no longer has. Another state may include them.</summary>
    private void OnStateBehind()
    {
        // The giver may be fetching these messages right now, so a later state of it includes them.
        var isLate = _waits.Count < MaxWaits;
        if (isLate)
            _waits = (_waits.Count + 1, Now + Settings.DigestInterval);
        EndTaking(isFruitless: !isLate);
    }

    private void DoWithoutState(string why)
    {
        _isWhole = false;
        LackNoMore();
        Log.Error("[{0}] the state of the group could not be fetched: {1}. From now on the state on this node lacks the messages that listeners see as missed", Settings.Id, why);
    }

    private void LackNoMore()
    {
        (_lacksState, _bytesWhileLacking, _waits) = (false, 0, default);
        _whileLacking.Clear();
    }

    // ---- giving the state

    private void OnAskState(Peer peer, AskState m)
    {
        if (_giving is null || _giving.To != peer.Node || _giving.Transfer != m.Transfer)
        {
            if (m.Offset > 0 || (_giving is not null && _giving.To != peer.Node && Now - _giving.At < 4 * Settings.MinRetransmit))
                return;     // the member starts again at 0, or asks again when the other one has its copy
            if (!TakesState || _lacksState)
            {
                Send(peer, new StatePart(Settings.Id, Id, m.Transfer, default, [], -1, 0, default));
                return;
            }

            var (at, delivered) = Standing;
            var included = new SortedDictionary<ParticipantId, long>(_covered);
            foreach (var extent in delivered)
                included[extent.Origin] = Math.Max(extent.UpTo, CoveredOf(extent.Origin));
            var order = Kept is { } kept && BroadcastCodec.Encode(kept) is var bytes && bytes.Length <= m.MaxOrderBytes ? bytes : [];
            _giving = new Giving(peer.Node, m.Transfer, at, [.. included.Select(each => new Extent(each.Key, each.Value, each.Value))], [.. _state!.Save().Span, .. order], order.Length);
            peer.IsCutOff = false;      // keep all later messages for it
        }

        _giving.At = Now;
        var offset = Math.Min(m.Offset, _giving.Bytes.Length);
        var part = _giving.Bytes.AsMemory(offset, Math.Min(MaxPartBytes, _giving.Bytes.Length - offset));
        Send(peer, new StatePart(Settings.Id, Id, m.Transfer, _giving.Position, offset == 0 ? _giving.Delivered : [], _giving.Bytes.Length, offset, part, _giving.OrderBytes));
    }

    private void ForgetGiving()
    {
        if (_giving is not null && Now - _giving.At > Settings.StabilityTimeout)
            _giving = null;
    }

    // ---- taking the state

    private void OnStatePart(Peer peer, StatePart m)
    {
        if (_taking is not { } taking || taking.From != peer || taking.Transfer != m.Transfer || m.Offset != taking.Bytes.Count)
            return;     // a part of another copy, or one that came twice
        if (m.Total < 0)
        {
            EndTaking(isFruitless: true);
            return;
        }

        if (m.Total - m.OrderBytes > Settings.MaxBufferedBytes)
        {
            Refuse("a state that is too long", m.Total);
            EndTaking(isFruitless: false);
            DoWithoutState($"it has {m.Total - m.OrderBytes} bytes, more than max-buffered-bytes ({Settings.MaxBufferedBytes})");
            return;
        }

        if (m.Offset + m.Bytes.Length > m.Total || (m.Bytes.Length == 0 && m.Offset < m.Total) || m.OrderBytes > Math.Min(m.Total, MaxOrderBytes))
        {
            Refuse("a part of a state that does not fit", m.Total);
            EndTaking(isFruitless: true);
            return;
        }

        if (m.Offset == 0)
            (taking.Position, taking.Delivered) = (m.At, m.Delivered);
        taking.Bytes.AddRange(m.Bytes.Span);
        taking.Tries = 0;
        if (taking.Bytes.Count < m.Total)
            Ask(taking);
        else if (OrderOf(taking, m.OrderBytes) is { } order)
            Take(taking, taking.Bytes.Count - m.OrderBytes, order);
        else
            EndTaking(isFruitless: true);
    }

    /// <summary>The order at the end of the parts. It has no places when the giver sent none. Null when it is malformed.</summary>
    private KeptOrder? OrderOf(Taking taking, int length)
    {
        try
        {
            return length == 0
                ? new KeptOrder(taking.Position.Epoch, taking.Position, taking.Delivered, [])
                : BroadcastCodec.DecodeOrder(CollectionsMarshal.AsSpan(taking.Bytes)[^length..].ToArray());
        }
        catch (MalformedException e)
        {
            Refuse("a malformed order after a state", e.Message);
            return null;
        }
    }

    private void Take(Taking taking, int stateBytes, KeptOrder order)
    {
        var beyond = new List<Delivered>();
        foreach (var extent in Standing.Delivered)
        {
            var included = taking.Delivered.FirstOrDefault(other => other.Origin == extent.Origin).UpTo;
            var before = beyond.Count;
            beyond.AddRange(Deliveries.Of(extent.Origin, included).UnionBy(_whileLacking.Where(delivered => delivered.Id.Origin == extent.Origin && delivered.Id.Sequence > included), delivered => delivered.Id));
            if (extent.UpTo > included && beyond.Count - before < extent.UpTo - included)
            {
                OnStateBehind();
                return;
            }
        }

        EndTaking(isFruitless: false);
        LackNoMore();
        _state!.Load(CollectionsMarshal.AsSpan(taking.Bytes)[..stateBytes].ToArray());
        _covered.Clear();
        foreach (var extent in taking.Delivered)
            _covered[extent.Origin] = extent.UpTo;
        Log.Info("[{0}] took a state of {1} bytes from {2}", Settings.Id, stateBytes, taking.From.Node);
        foreach (var delivered in beyond.OrderBy(delivered => delivered.Position))
            _state.Apply(delivered);
        OnStateTaken(taking.From, taking.Delivered, order);
    }

    private sealed class Taking(Peer from, long incarnation, long transfer)
    {
        public Peer From { get; } = from;

        public long Incarnation { get; } = incarnation;

        public long Transfer { get; } = transfer;

        public List<byte> Bytes { get; } = [];

        public LogPosition Position { get; set; }

        public IReadOnlyList<Extent> Delivered { get; set; } = [];

        public TimeSpan AskedAt { get; set; }

        public int Tries { get; set; }
    }

    private sealed class Giving(NodeId to, long transfer, LogPosition position, IReadOnlyList<Extent> delivered, byte[] bytes, int orderBytes)
    {
        public NodeId To => to;

        public long Transfer => transfer;

        public LogPosition Position => position;

        public IReadOnlyList<Extent> Delivered => delivered;

        /// <summary>The state, and then the order.</summary>
        public byte[] Bytes => bytes;

        public int OrderBytes => orderBytes;

        /// <summary>When the other member last asked for a part.</summary>
        public TimeSpan At { get; set; }
    }

    private sealed class StateTick : Akka.Actor.INoSerializationVerificationNeeded
    {
        public static readonly StateTick Instance = new();
    }
}
