using Actors.Membership;
using Actors.Storage;
using Actors.Timing;
using Akka.Actor;
using Akka.Event;

namespace Actors.Delivery;

/// <summary>The sending side of a link. It numbers the messages of its producers, keeps them until they are acknowledged, and repeats lost ones.</summary>
/// <remarks>
/// Every message that is not one of the link's own types is passed to the consumer. A message counts as lost when later ones have arrived (selective repeat).
/// Lost messages at the end of a burst are found by a learned time-out. Without a durable outbox, a restarted sender is a new incarnation. With one, the link
/// continues where it was.
/// </remarks>
internal sealed partial class DeliverySender : UntypedActor, IWithTimers
{
    /// <summary>When a timer fires a little too early, the sender does not wait for less than this.</summary>
    private static readonly TimeSpan ShortestWait = TimeSpan.FromMilliseconds(1);

    private readonly NodeId _origin;
    private readonly string _receiver;
    private readonly IPayloadCodec _codec;
    private readonly DeliverySettings _settings;
    private readonly DeliveryEnvironment _environment;
    private readonly RttEstimator _network;     // time from a message to its ack
    private readonly RttEstimator _consumer;    // time from the arrival to the consumer's confirmation
    private readonly ILoggingAdapter _log = Context.GetLogger();
    private readonly LinkHealth _health = LinkHealth.Of(Context.System);
    private readonly List<DataItem> _frame = [];
    private readonly List<IActorRef> _slowed = [];      // producers that were told to slow down

    private Incarnation _incarnation;
    private SendWindow _window;
    private Outbox? _outbox;                    // null: unacknowledged messages are lost when this actor stops
    private string _address = "";
    private long _session;                      // 0 while there is none
    private byte _openAttempt;
    private TimeSpan _openSentAt;
    private TimeSpan _lastSentAt;               // of data
    private TimeSpan _askedAt;                  // for results
    private TimeSpan _lossDueAt = TimeSpan.MaxValue;
    private TimeSpan? _timerAt;
    private long _stored;                       // messages up to this one may be sent
    private int _frameBytes;
    private bool _pumping;
    private string? _ended;                     // why the link has ended; null while it works

    public DeliverySender(NodeId origin, string receiver, IPayloadCodec codec, DeliverySettings settings, DeliveryEnvironment environment)
    {
        (_origin, _receiver, _codec, _settings, _environment) = (origin, receiver, codec, settings.Validated(), environment);
        _window = new SendWindow(1, settings.WindowMessages, settings.WindowBytes);
        _network = new RttEstimator(settings.MinRetransmit, settings.InitialRetransmit, settings.MaxRetransmit);
        _consumer = new RttEstimator(settings.MinRetransmit, settings.InitialRetransmit, settings.MaxRetransmit);
    }

    public ITimerScheduler Timers { get; set; } = null!;

    private TimeSpan Now => _environment.Clock.Elapsed;

    private bool AtMostOnce => _settings.Guarantee is Guarantee.AtMostOnce;

    public static Props Props(NodeId origin, string receiver, IPayloadCodec codec, DeliverySettings settings, DeliveryEnvironment environment)
        => LocalProps.Create(() => new DeliverySender(origin, receiver, codec, settings, environment));

    protected override void PreStart()
    {
        _health.Clear(Self);
        _address = _environment.Peers.AddressOf(Self);
        if (_environment.Store is { } store && !AtMostOnce)
        {
            LoadOutbox(store.Store);
        }
        else
        {
            (_incarnation, _stored) = (Incarnation.Draw(_environment.Random), long.MaxValue);
        }

        SendOpen();
    }

    private void LoadOutbox(IStore store)
    {
        try
        {
            _outbox = Outbox.Load(store, _origin, () => Incarnation.Draw(_environment.Random));
            _incarnation = _outbox.Incarnation;
            _window = new SendWindow(_outbox.First, _settings.WindowMessages, _settings.WindowBytes);
            _stored = _outbox.Last;
            foreach (var (payload, flags) in _outbox.Messages(store))
                Append(payload, flags, null);
            _window.AssumeSent();
        }
        catch (StoreFailedException e)
        {
            _health.Report(Self, $"link {_origin} to {_receiver} cannot start: {e.Message}");
            throw;
        }
    }

    protected override void PostStop()
    {
        GiveUp("the sender was stopped");
        if (_ended is not null)
            _health.Clear(Self);
        if (_session != 0 && _outbox is null)
            Peer.Tell(new Close(_origin, _incarnation, _session), ActorRefs.NoSender);
    }

    protected override void OnReceive(object message)
    {
        switch (message)
        {
            case DeliveryMessage or Tick when _ended is not null: break;        // the window is empty now, so the receiver and the outbox would take all its messages for settled
            case DeliveryMessage m when m.Origin != _origin || m.Incarnation != _incarnation: OnStranger(m); break;
            case Opened m: OnOpened(m); break;
            case Ack m when m.Session == _session && _session != 0: OnAck(m); break;
            case Refused m when m.Session == _session: OnRefused(m); break;
            case DeliveryMessage m: DeliveryMetrics.Refused("old session"); _log.Debug("{0} of an old session", m.GetType().Name); break;
            case Pump: OnPump(); break;
            case Tick: OnTick(); break;
            case Stored m: OnStored(m); break;
            case StoreFailed m: End($"the outbox failed: {m.Reason}"); break;
            case Send m: OnSend(m.Message, new Parcel(Sender, m.Tag, IsBare: false)); break;
            default: OnSend(message, new Parcel(Sender, null, IsBare: true)); break;
        }
    }

    private IActorRef Peer => _environment.Peers.Client(_receiver);

    private void OnStranger(DeliveryMessage m)
    {
        DeliveryMetrics.Refused("other incarnation");
        _log.Debug("{0} for {1} of incarnation {2}, this is {3}", m.GetType().Name, m.Origin, m.Incarnation, _incarnation);
    }

    // ---- Producers ----

    private void OnSend(object message, Parcel parcel)
    {
        if (_ended is not null)
        {
            Refuse(parcel, "the link has ended", _ended);
            return;
        }

        ReadOnlyMemory<byte> payload;
        try
        {
            payload = _codec.Encode(message);
        }
        catch (Exception e)
        {
            Refuse(parcel, "the codec does not take it", e.Message);
            return;
        }

        var chunks = _settings.Chunks(payload.Length);
        if (payload.Length > _settings.MaxMessageBytes)
            Refuse(parcel, "too long", $"a message of {payload.Length} bytes is over the limit of {_settings.MaxMessageBytes} (MaxMessageBytes)");
        else if (_window.Count + chunks > _settings.MaxBuffered || _window.Bytes + payload.Length > _settings.MaxBufferedBytes)
            OnOverflow(parcel);
        else
            Accept(payload.ToArray(), chunks, parcel);      // the producer or the codec may use its buffer again
    }

    private void Accept(ReadOnlyMemory<byte> payload, int chunks, Parcel parcel)
    {
        for (var i = 0; i < chunks; i++)
        {
            var from = i * _settings.ChunkBytes;
            var isLast = i == chunks - 1;
            var flags = (i > 0 ? ItemFlags.Continues : 0) | (isLast ? 0 : ItemFlags.More);
            var chunk = payload.Slice(from, Math.Min(_settings.ChunkBytes, payload.Length - from));
            _outbox?.Add(_window.End, flags, chunk);
            Append(chunk, flags, isLast ? parcel : null);
        }

        if (!parcel.IsBare)
            _outbox?.Promise(parcel.Producer, parcel.Tag);
        if (_settings.Overflow is Overflow.Backpressure && IsFilled(0.5) && !parcel.Producer.IsNobody() && !_slowed.Contains(parcel.Producer))
        {
            _slowed.Add(parcel.Producer);
            parcel.Producer.Tell(SlowDown.Instance, Self);
        }

        PumpSoon();
    }

    private void Append(ReadOnlyMemory<byte> payload, ItemFlags flags, Parcel? parcel)
    {
        var before = _window.Bytes;
        _window.Append(payload, flags, parcel);
        DeliveryMetrics.Buffered.Add(_window.Bytes - before);
    }

    private bool IsFilled(double share) => _window.Count > share * _settings.MaxBuffered || _window.Bytes > share * _settings.MaxBufferedBytes;

    private void OnOverflow(Parcel parcel)
    {
        DeliveryMetrics.Overflowed.Add(1);
        var reason = $"this sender's buffer is full: {_window.Count} messages with {_window.Bytes} bytes are waiting (MaxBuffered {_settings.MaxBuffered}, MaxBufferedBytes {_settings.MaxBufferedBytes})";
        if (_settings.Overflow is Overflow.DropNewest)
            Tell(parcel, DeliveryStatus.Dropped, reason: reason);
        else
            Refuse(parcel, "no room", reason);
    }

    private void Refuse(Parcel parcel, string category, string reason)
    {
        DeliveryMetrics.Refused(category);
        if (parcel.IsBare)
            _log.Warning("link {0} to {1}: a message was refused: {2}", _origin, _receiver, reason);
        Tell(parcel, DeliveryStatus.Refused, reason: reason);
    }

    private void Tell(Parcel parcel, DeliveryStatus status, long sequence = 0, object? reply = null, string? reason = null)
    {
        if (!parcel.IsBare)
            parcel.Producer.Tell(new DeliveryOutcome(parcel.Tag, sequence == 0 ? default : new MessageId(_origin, _incarnation, sequence), status, reply, reason), Self);
        else if (reply is not null)
            parcel.Producer.Tell(reply, Self);
    }

    // ---- Sending ----

    // Handles the messages that are already in the mailbox first, so that they travel in the same frames.
    private void PumpSoon()
    {
        if (_pumping)
            return;
        _pumping = true;
        Self.Tell(Pump.Instance, ActorRefs.NoSender);
    }

    private void OnPump()
    {
        _pumping = false;
        _outbox?.Write(_environment.Store!.Writer, Self);
        if (_session != 0 && _ended is null)
            SendWhatFits();
        Arm();
    }

    private void OnStored(Stored m)
    {
        _stored = Math.Max(_stored, m.UpTo);
        foreach (var (producer, tag, sequence) in m.Producers)
            producer.Tell(new DeliveryOutcome(tag, new MessageId(_origin, _incarnation, sequence), DeliveryStatus.Stored), Self);
        OnPump();
    }

    private void SendWhatFits()
    {
        var cursor = _window.Lowest;
        for (var sequence = _window.Choose(ref cursor, _stored); sequence != 0; sequence = _window.Choose(ref cursor, _stored))
        {
            Put(sequence);
            if (AtMostOnce)
                Settle(sequence, sequence, DeliveryStatus.Sent);
            cursor = Math.Max(cursor, _window.Lowest);
        }

        Flush();
    }

    private void Put(long sequence)
    {
        var item = _window.Send(sequence, Now);
        if (_frame.Count == DeliveryCodec.MaxFrameItems || (_frame.Count > 0 && _frameBytes + item.Payload.Length > DeliveryCodec.MaxFrameBytes))
            Flush();
        _frame.Add(item);
        _frameBytes += item.Payload.Length;
        (item.Attempt == 1 ? DeliveryMetrics.Sent : DeliveryMetrics.Resent).Add(1);
    }

    private void Flush()
    {
        if (_frame.Count == 0)
            return;
        SendData([.. _frame]);
        _lastSentAt = Now;
        _frame.Clear();
        _frameBytes = 0;
    }

    private void SendData(IReadOnlyList<DataItem> items) =>
        Peer.Tell(new Data(_origin, _incarnation, _session, _address, _window.Lowest, items), ActorRefs.NoSender);

    /// <summary>The producer that waits for a message to be settled.</summary>
    private sealed record Parcel(IActorRef Producer, object? Tag, bool IsBare);

    private sealed class Pump : INoSerializationVerificationNeeded
    {
        public static readonly Pump Instance = new();
    }

    private sealed class Tick : INoSerializationVerificationNeeded
    {
        public static readonly Tick Instance = new();
    }
}
