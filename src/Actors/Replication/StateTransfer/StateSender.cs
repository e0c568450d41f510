using Actors.Membership;
using Actors.Storage;
using Akka.Actor;

namespace Actors.Replication.StateTransfer;

/// <summary>Sender → its replica: the receiver has fetched nothing for a while. <paramref name="Receiver"/> gets a new offer when it asks again.</summary>
internal sealed record ReceiverSilent(MemberId Receiver) : INoSerializationVerificationNeeded;

/// <summary>The sending side of a state transfer. It answers fetches from a snapshot of the store.</summary>
/// <remarks>
/// Its only state is the snapshot. Every fetch names its place, so a lost or repeated message only costs a repetition. The sender is an
/// actor of its own, so that reading the disk delays no heartbeat. It tells its replica when the receiver has been silent for <see cref="Patience"/>.
/// </remarks>
internal sealed class StateSender : UntypedActor, IWithTimers
{
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(10);

    private readonly IStoreSnapshot _snapshot;
    private readonly StateKeys _keys;
    private readonly StateOffer _offer;
    private readonly int _chunkBytes;
    private readonly int _mostChunks;
    private readonly Action<StateChunk> _send;

    /// <param name="memory">The bytes of the chunks that one fetch may get.</param>
    public StateSender(IStoreSnapshot snapshot, StateKeys keys, StateOffer offer, int chunkBytes, long memory, Action<StateChunk> send)
    {
        (_snapshot, _keys, _offer, _chunkBytes, _send) = (snapshot, keys, offer, chunkBytes, send);
        _mostChunks = (int)Math.Clamp(memory / chunkBytes, StateRange.ChunksPerFetch, FetchWindow.MostChunks);
    }

    public ITimerScheduler Timers { get; set; } = null!;

    public static Props Props(
        IStoreSnapshot snapshot, StateKeys keys, StateOffer offer, int chunkBytes, long memory, Action<StateChunk> send)
        => LocalProps.Create(() => new StateSender(snapshot, keys, offer, chunkBytes, memory, send));

    protected override void PreStart() => StartPatience();

    protected override void PostStop() => _snapshot.Dispose();

    protected override void OnReceive(object message)
    {
        switch (message)
        {
            case FetchState m when m.Position == _offer.Position: OnFetch(m); break;
            case FetchState: break;     // the fetch belongs to an earlier offer
            case PatienceTick: Context.Parent.Tell(new ReceiverSilent(_offer.To)); break;
            default: Unhandled(message); break;
        }
    }

    private void OnFetch(FetchState m)
    {
        StartPatience();
        if (m.Held is { } held && IsSame(m.At.Key, held))
        {
            Send(0, m.At, new StateCursor(held.End, 0), sameAs: held.Hash, []);
            return;
        }

        using var pairs = Pairs(m.At.Key, default).GetEnumerator();
        StateCursor? from = m.At;
        if (!pairs.MoveNext())
        {
            Send(0, m.At, null, sameAs: null, []);
            return;
        }

        if (!pairs.Current.Key.AsSpan().SequenceEqual(m.At.Key.Span))
            from = m.At with { Offset = 0 };
        var chunks = Math.Clamp(m.Chunks, StateRange.ChunksPerFetch, _mostChunks);
        for (var left = chunks - 1; left >= 0 && from is { } start; left--)
        {
            var pieces = new List<StatePiece>();
            from = StateRange.Take(pairs, start, _chunkBytes, pieces);
            Send(from is null ? 0 : left, start, from, sameAs: null, pieces, m.ReadsCompressed);
        }
    }

    // The comparison is limited. If many pairs were added to the range since, the hashes differ soon enough.
    private bool IsSame(ReadOnlyMemory<byte> from, HeldRange held)
        => StateRange.Hash(Pairs(from, held.End), 2 * StateRange.ChunksPerFetch * _chunkBytes + RowLimits.MaxValueBytes)?.Hash == held.Hash;

    private IEnumerable<KeyValuePair<byte[], byte[]>> Pairs(ReadOnlyMemory<byte> from, ReadOnlyMemory<byte> to)
    {
        foreach (var (key, value) in _snapshot.Scan(Table.State, _keys.Of(from.Span), to.Length == 0 ? _keys.End : _keys.Of(to.Span)))
            yield return new(_keys.Inner(key), value);
    }

    private void Send(
        int left, StateCursor from, StateCursor? next, UInt128? sameAs, IReadOnlyList<StatePiece> pieces, bool compress = false)
        => _send(new StateChunk(
            _offer.Group, _offer.Epoch, _offer.From, _offer.To, _offer.Position, left, from, next, sameAs, pieces,
            StateRange.Checksum(pieces))
        {
            Compressed = compress ? CompressedPieces.Of(pieces) : null,
        });

    private void StartPatience() => Timers.StartSingleTimer(PatienceTick.Instance, PatienceTick.Instance, Patience);

    private sealed class PatienceTick : INoSerializationVerificationNeeded
    {
        public static readonly PatienceTick Instance = new();
    }
}
