using Actors.Membership;

namespace Actors.Delivery;

/// <summary>A complete message that is the next in order.</summary>
/// <param name="First">The sequence number of its first chunk.</param>
/// <param name="Last">The sequence number of its last chunk. It identifies the message.</param>
/// <param name="Payload">The bytes of the message.</param>
internal readonly record struct Complete(long First, long Last, ReadOnlyMemory<byte> Payload);

/// <summary>What a receiver knows about one incarnation of one sender: which messages have arrived, which ones the consumer has, and their results.</summary>
internal sealed class InboundStream
{
    private readonly ReceiveWindow _window;
    private readonly SequenceRing<Slot> _slots;
    private readonly int _capacity;
    private readonly Queue<long> _unsent = new();       // results that no ack has carried yet
    private long _scanned;                              // every message that ends up to here has been given to the consumer
    private List<ReadOnlyMemory<byte>> _loose = [];     // at most once: chunks of an incomplete message
    private int _looseBytes;
    private bool _isFresh = true;                       // no message has come under this session yet

    public InboundStream(NodeId origin, Incarnation incarnation, long session, Guarantee guarantee, AckLevel level, long lowest, int capacity)
    {
        (Origin, Incarnation, Session, Guarantee, Level, _capacity) = (origin, incarnation, session, guarantee, level, capacity);
        _window = new ReceiveWindow(lowest - 1, capacity);
        _slots = new SequenceRing<Slot>(lowest);
        Handed = _scanned = lowest - 1;
    }

    private enum State : byte
    {
        Missing,
        Waiting,
        AtConsumer,
        Storing,
        Done,
    }

    public NodeId Origin { get; }

    public Incarnation Incarnation { get; }

    public long Session { get; }

    public Guarantee Guarantee { get; }

    public AckLevel Level { get; }

    /// <summary>The address for acks.</summary>
    public string ReplyTo { get; set; } = "";

    /// <summary>When the sender's last message came.</summary>
    public TimeSpan HeardAt { get; set; }

    /// <summary>The message that the next ack answers. 0 for none.</summary>
    public long Echo { get; set; }

    public byte EchoAttempt { get; set; }

    public TimeSpan EchoAt { get; set; }

    /// <summary>True when an ack must be sent.</summary>
    public bool OwesAck { get; set; }

    /// <summary>All messages up to this number have arrived.</summary>
    public long Received => _window.Cumulative;

    /// <summary>All messages up to this number were given to the consumer.</summary>
    public long Handed { get; private set; }

    /// <summary>The first number whose result is kept. The sender has the earlier ones.</summary>
    public long Lowest => _slots.First;

    /// <summary>How many messages the consumer has and has not confirmed.</summary>
    public int AtConsumer { get; private set; }

    /// <summary>How many bytes this stream holds.</summary>
    public long Bytes { get; private set; }

    /// <summary>True when the stream holds only chunks of the next message. Its other chunks must be taken even if there is no room, or it could never be completed.</summary>
    public bool IsStarved => AtConsumer == 0 && _scanned == Received;

    public ulong[] Bitmap() => _window.Bitmap();

    /// <summary>The sender has settled all messages below <paramref name="lowest"/>: drops their results. False when that cannot be true.</summary>
    public bool Forget(long lowest)
    {
        // Only the sender knows what was settled before this session. An Open that was delayed may have named a lower number.
        if (_isFresh)
            Skip(lowest);
        _isFresh = false;
        if (lowest > Handed + 1)
            return false;
        for (var sequence = Lowest; Level is AckLevel.Processed && sequence < lowest; sequence++)
        {
            if (_slots[sequence].State is not State.Done)
                return false;
            Bytes -= _slots[sequence].Reply.Length;
            _slots.DropBelow(sequence + 1);
        }

        return true;
    }

    private void Skip(long lowest)
    {
        if (lowest <= Handed + 1)
            return;
        for (var sequence = Lowest; sequence < Math.Min(lowest, _slots.End); sequence++)
            Bytes -= _slots[sequence].Payload.Length + _slots[sequence].Reply.Length;
        _slots.DropBelow(lowest);
        _window.Skip(lowest - 1);
        Handed = _scanned = lowest - 1;
    }

    /// <summary>Takes one item.</summary>
    public Arrival Accept(in DataItem item)
    {
        if (item.Sequence >= Lowest + _capacity)
            return Arrival.TooFar;
        var arrival = _window.Accept(item.Sequence);
        if (arrival is not Arrival.New)
            return arrival;
        _slots.Extend(item.Sequence + 1);
        _slots[item.Sequence] = new Slot { State = State.Waiting, Payload = item.Payload, More = item.More };
        Bytes += item.Payload.Length;
        if (item.IsSettled)
            Finish(new Complete(item.Sequence, item.Sequence, default), ResultKind.Confirmed, default);
        return arrival;
    }

    /// <summary>Returns the next message in order, if it is complete. The caller must give it to the consumer.</summary>
    public bool TryTake(out Complete message)
    {
        message = default;
        while (_scanned < Received)
        {
            ref var slot = ref _slots[++_scanned];
            if (slot.State is State.Done)
                Handed = _scanned;      // the inbox has its result from before a restart
            else if (!slot.More)
            {
                message = new Complete(Handed + 1, _scanned, Join(Handed + 1, _scanned));
                Handed = _scanned;
                return true;
            }
        }

        return false;
    }

    /// <summary>The consumer has the message. No result will follow (levels received and delivered).</summary>
    public void Release(in Complete message)
    {
        for (var sequence = message.First; sequence <= message.Last; sequence++)
            Bytes -= _slots[sequence].Payload.Length;
        _slots.DropBelow(message.Last + 1);
    }

    /// <summary>The consumer has the message and must confirm it.</summary>
    public void Await(in Complete message)
    {
        ref var slot = ref _slots[message.Last];
        slot.State = State.AtConsumer;
        slot.First = message.First;
        AtConsumer++;
    }

    /// <summary>True while the consumer has not confirmed <paramref name="sequence"/>.</summary>
    public bool Awaits(long sequence) => sequence >= Lowest && sequence < _slots.End && _slots[sequence].State is State.AtConsumer;

    /// <summary>The consumer has confirmed the message. The result counts when it is stored.</summary>
    public void Store(long sequence) => _slots[sequence].State = State.Storing;

    /// <summary>Records the result of a message.</summary>
    public void Finish(in Complete message, ResultKind kind, ReadOnlyMemory<byte> reply)
    {
        if (message.Last < Lowest)
            return;
        ref var slot = ref _slots[message.Last];
        if (slot.State is State.AtConsumer or State.Storing)
            AtConsumer--;
        for (var sequence = Math.Max(message.First, Lowest); sequence <= message.Last; sequence++)
        {
            Bytes -= _slots[sequence].Payload.Length;
            _slots[sequence] = new Slot { State = State.Done };
        }

        (slot.Kind, slot.Reply, slot.First) = (kind, reply, message.First);
        Bytes += reply.Length;
        _unsent.Enqueue(message.Last);
    }

    /// <summary>The sequence number of the first chunk of a message that the consumer has.</summary>
    public long FirstOf(long sequence) => _slots[sequence].First;

    /// <summary>Takes a result that the inbox has stored before a restart.</summary>
    public void Recall(long first, long last, ResultKind kind, ReadOnlyMemory<byte> reply)
    {
        for (var sequence = Math.Max(first, Lowest); sequence <= last; sequence++)
            Accept(new DataItem(sequence, 1, sequence < last ? ItemFlags.More : ItemFlags.Whole, default));
        Finish(new Complete(first, last, default), kind, reply);
    }

    /// <summary>True when some results have not been sent yet.</summary>
    public bool HasResults => _unsent.Count > 0;

    /// <summary>The results that no ack has carried yet, as many as fit into one ack. Consecutive confirmations without a reply are joined into one result.</summary>
    public List<Result> TakeResults(int maxBytes)
    {
        var results = new List<Result>();
        for (var bytes = 0; bytes < maxBytes && _unsent.TryDequeue(out var sequence);)
        {
            if (sequence < Lowest)
                continue;
            ref var slot = ref _slots[sequence];
            if (slot.Kind is ResultKind.Confirmed && results is [.., { Kind: ResultKind.Confirmed } run] && run.Last + 1 == slot.First)
            {
                results[^1] = run with { Last = sequence };
                continue;
            }

            results.Add(new Result(slot.First, sequence, slot.Kind, slot.Reply));
            bytes += 24 + slot.Reply.Length;
        }

        return results;
    }

    /// <summary>Sends all results that the sender has not settled once more, because acks with them may be lost.</summary>
    public void RepeatResults()
    {
        _unsent.Clear();
        for (var sequence = Lowest; sequence <= Handed && sequence < _slots.End; sequence++)
        {
            if (_slots[sequence] is { State: State.Done, Kind: not 0 })
                _unsent.Enqueue(sequence);
        }
    }

    /// <summary>At most once: drops an item that comes too late, and a message that lacks a chunk.</summary>
    /// <returns>The message that <paramref name="item"/> completes; null when it completes none.</returns>
    public ReadOnlyMemory<byte>? Take(in DataItem item, int maxBytes, out bool isLate)
    {
        isLate = item.Sequence <= Handed;
        if (isLate)
            return null;
        if (!item.Continues || item.Sequence != Handed + 1)
            (_loose, _looseBytes) = ([], 0);
        var isWhole = !item.Continues || _loose.Count > 0;
        Handed = item.Sequence;
        if (!isWhole || (_looseBytes += item.Payload.Length) > maxBytes)
        {
            _loose = [];
            return null;
        }

        _loose.Add(item.Payload);
        if (item.More)
            return null;
        var whole = Join(_loose);
        _loose = [];
        return whole;
    }

    private ReadOnlyMemory<byte> Join(long first, long last) =>
        first == last ? _slots[first].Payload : Join([.. Sequences(first, last).Select(sequence => _slots[sequence].Payload)]);

    private static IEnumerable<long> Sequences(long first, long last)
    {
        for (var sequence = first; sequence <= last; sequence++)
            yield return sequence;
    }

    private static ReadOnlyMemory<byte> Join(List<ReadOnlyMemory<byte>> chunks)
    {
        if (chunks.Count == 1)
            return chunks[0];
        var bytes = new byte[chunks.Sum(chunk => chunk.Length)];
        var at = 0;
        foreach (var chunk in chunks)
        {
            chunk.CopyTo(bytes.AsMemory(at));
            at += chunk.Length;
        }

        return bytes;
    }

    private struct Slot
    {
        public ReadOnlyMemory<byte> Payload;
        public ReadOnlyMemory<byte> Reply;
        public long First;
        public State State;
        public ResultKind Kind;         // 0 for a chunk that is not the last
        public bool More;
    }
}
