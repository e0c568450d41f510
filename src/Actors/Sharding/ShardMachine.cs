using System.Buffers;
using Actors.Replication;
using Actors.Replication.KeyValue;
using Actors.Wire;

namespace Actors.Sharding;

/// <summary>The state machine of a shard. It passes each request to the user's state machine, which sees only the data of one shard key.</summary>
/// <remarks>
/// So no state machine can depend on data that may later be in another shard. The data of a shard key is stored under its place, so every range of places is one piece of the state.
/// </remarks>
/// <param name="create">Creates the user's state machine.</param>
/// <param name="founding">The range with which the group began; null for none.</param>
/// <param name="order">Where the keys are.</param>
/// <param name="noteBytes">The most memory that the <see cref="ChangeNotes"/> of a hand-over take.</param>
internal sealed partial class ShardMachine(
    Func<IStateMachine> create, PlaceRange? founding, PlaceOrder order, long noteBytes = ChangeNotes.MostBytes)
    : IStateMachine, IShardMachine, IDividedMachine, ILossAware, IQuotesData, IMayRunOnce, INeedsNoGuard, INamesRows, IPrefetches
{
    private const int MaxScanned = 2_000;       // a scan stops after this many keys, so that other requests need not wait long

    /// <summary>The condition that the status shows until a <see cref="RangeMover"/> has confirmed the range.</summary>
    public const string InDoubt = "the shard may have lost a decision about its range, and serves nothing until the map of the keyspace has confirmed it";

    private readonly MachineInstances _instances = new(create);
    private readonly StateGuard _guard = new();
    private readonly RangeKeeper _range = new(founding, noteBytes);
    private readonly WriteSample _writes = new(order);

    public byte HighestLevel => Inner.HighestLevel;

    public IStateMachine Inner => _instances.First;

    public bool RunsOnce => Inner is IMayRunOnce { RunsOnce: true };

    public bool IsSingleCall(ReadOnlySpan<byte> command) =>
        Inner is IMayRunOnce inner && TrySplit(command, out _, out var request) && inner.IsSingleCall(request);

    public bool AddsData(ReadOnlySpan<byte> command) => TrySplit(command, out _, out var request)
        ? Inner.AddsData(request)
        : command is [(byte)RangeStepKind.Take or (byte)RangeStepKind.Add, ..];

    public string RangeIn(IStateReader state) =>
        $"{_range.OwnerIn(state).Own?.ToString() ?? "no places"}, shard key of {order.Parts} parts"
        + $"{(order.IsSorted ? ", sorted" : "")}{(order.HasHomes ? ", with homes" : "")}";

    public void Apply(ReadOnlySpan<byte> command, ApplyContext context, IBufferWriter<byte> reply)
    {
        if (KindOf(command) is not ShardRequest.InSpace)
        {
            _range.Apply(RangeStep.Decode(command.ToArray()), context, reply);
            return;
        }

        var request = Split(command, out var space);
        RequirePlace(space);
        _range.RequireServed(space, context.State);
        var isMoving = _range.OwnerIn(context.State).Move is { IsIncoming: false } move && move.Range.Contains(space);
        var inSpace = new SpaceContext(context, space, order, _range.NotesOf(context)) { IsMoving = isMoving };
        var regionless = RegionlessKeys.Before(request, space, order, Inner, context.State);
        _guard.Apply(_instances.For(context), request, inSpace, reply);
        regionless?.RequireNoneAdded(context.State);
        _writes.Add(space);
    }

    public void Query(ReadOnlySpan<byte> query, IStateReader state, IBufferWriter<byte> reply)
    {
        switch (KindOf(query))
        {
            case ShardRequest.InSpace:
                var request = Split(query, out var space);
                RequirePlace(space);
                _range.RequireServed(space, state);
                _guard.Query(_instances.For(state), request, new SpaceReader(state, space, order), reply);
                break;
            case ShardRequest.Scan when Inner is KeyValueMachine:
                var scan = ScanShard.Decode(query);
                _range.RequireServed(scan.From.Span, state);
                Scan(scan, _range.OwnerIn(state).Served!, state, reply);
                break;
            case ShardRequest.ShardKeys when Inner is KeyValueMachine:
                throw new CommandRejectedException("the keyspace holds keys and values: scan IKeyspace.Keys for them");
            case ShardRequest.ShardKeys:
                var keys = ShardKeyScan.Decode(query);
                _range.RequireServed(keys.From, state);
                reply.Write(keys.Answer(state, order, _range.OwnerIn(state).Served!));
                break;
            case ShardRequest.Middle:
                reply.Write(_range.OwnerIn(state).Served is { } range ? DataMiddle.Find(range, order, (StateSpace)state) : null);
                break;
            case ShardRequest.MiddleOfWrites:
                reply.Write(_range.OwnerIn(state).Served is { } written ? _writes.MiddleIn(written) : null);
                break;
            case >= (byte)RangeReadKind.All and <= (byte)RangeReadKind.Levels:
                _range.Read(RangeRead.Decode(query.ToArray()), state, reply);
                break;
            default:
                throw ShardRequest.Unknown(query[0]);
        }
    }

    public QueryReads ReadsOf(ReadOnlySpan<byte> query) => query switch
    {
        [ShardRequest.Scan or ShardRequest.ShardKeys or ShardRequest.Middle, ..] => QueryReads.Scan,
        [(byte)RangeReadKind.All, ..] when _range.NextScan(query) is not null => QueryReads.Scan,
        _ when Inner is IPrefetches inner && TrySplit(query, out _, out var request) => inner.ReadsOf(request),
        _ => QueryReads.InPlace,
    };

    public Prefetch PrefetchOf(ReadOnlyMemory<byte> query, IStateReader state)
    {
        if (TrySplit(query.Span, out var found, out var request))
        {
            var (space, inSpace) = (found.ToArray(), ((IPrefetches)Inner).PrefetchOf(request.ToArray(), state));
            return stored => inSpace(new SpaceReader(stored, space, order));
        }

        var owner = _range.OwnerIn(state);
        return (query.Span[0], owner.Served) switch
        {
            ((byte)RangeReadKind.All, _) when _range.NextScan(query.Span) is { } from && owner.Move is { } move =>
                stored => ReadAhead.Scan(from, move.Range.To, stored),
            (ShardRequest.Scan, { } served) => stored => Scan(ScanShard.Decode(query.Span), served, stored, new ArrayBufferWriter<byte>()),
            (ShardRequest.ShardKeys, { } served) => stored => ShardKeyScan.Decode(query.Span).Answer(stored, order, served),
            (ShardRequest.Middle, { } served) => stored => DataMiddle.Prefetch(served, stored),
            _ => Nothing,
        };

        static void Nothing(IStateReader stored)
        {
        }
    }

    public string OwnerOf(ReadOnlySpan<byte> key)
    {
        var length = order.SpaceLengthIn(key);
        if (length < 0)
            return "the shard";
        var shardKey = $"shard key {KeyValueText.Describe(order.ShardKeyIn(key[..length]))}";
        return Inner is INamesRows names ? $"{names.OwnerOf(key[length..])} of {shardKey}" : shardKey;
    }

    public Applied WithoutData(Applied reply) => Inner is IQuotesData machine ? machine.WithoutData(reply) : reply;

    public byte[]? PartOf(ReadOnlySpan<byte> command, IStateReader state)
        => TrySplit(command, out var space, out _) && _range.OwnerIn(state).Served is { } served && served.Contains(space)
            ? space.ToArray()
            : null;

    public void OnAcceptedLoss(ApplyContext context) => _range.OnLoss(context);

    public void OnRestored(ApplyContext context) => _range.OnLoss(context);

    public string? RangeDoubtIn(IStateReader state) => _range.OwnerIn(state).IsInDoubt ? InDoubt : null;

    // Keys and values are stored under their places, so that a scan finds them.
    private void RequirePlace(byte[] space)
    {
        var length = order.LengthIn(space);
        if (length < 0)
            throw new CommandRejectedException("the request to the shard has no place");
        if (Inner is KeyValueMachine && space.Length != length)
            throw new CommandRejectedException("the keyspace holds keys and values: use IKeyspace.Keys for them");
    }

    private static byte KindOf(ReadOnlySpan<byte> request) => request.Length > 0 ? request[0] : throw new CommandRejectedException("the request to the shard is empty");

    private static ReadOnlySpan<byte> Split(ReadOnlySpan<byte> request, out byte[] space)
    {
        space = TrySplit(request, out var found, out var content)
            ? found.ToArray()
            : throw new CommandRejectedException("the request to the shard is cut");
        return content;
    }

    private static bool TrySplit(ReadOnlySpan<byte> request, out ReadOnlySpan<byte> space, out ReadOnlySpan<byte> content)
    {
        var length = request.Length >= 5 && request[0] == ShardRequest.InSpace ? BitConverter.ToInt32(request[1..]) : -1;
        var isWhole = length >= 0 && length <= request.Length - 5;
        space = isWhole ? request.Slice(5, length) : [];
        content = isWhole ? request[(5 + length)..] : default;
        return isWhole;
    }

    /// <summary>The reply is the place where the next page begins, perhaps in the next shard, or an empty block at the end of the keyspace, and a page as in a group of keys and values.</summary>
    private void Scan(ScanShard scan, PlaceRange served, IStateReader state, IBufferWriter<byte> reply)
    {
        var records = new List<KeyValuePair<byte[], byte[]>>();
        var isLast = scan.To is not null && (served.To is null || scan.To.AsSpan().SequenceCompareTo(served.To) <= 0);
        var end = isLast ? scan.To : served.To;
        var (next, scanned, scannedBytes, bytes) = (isLast ? null : end, 0, 0, 0);
        foreach (var (place, record) in state.Scan(scan.From.ToArray(), end))
        {
            var key = place[order.LengthIn(place)..];
            var isWanted = key.AsSpan().StartsWith(scan.Prefix.Span);
            var size = isWanted ? KeyValueCodec.EntryLength(key, record, scan.KeysOnly) : 0;
            var hasWorkedEnough = ++scanned > MaxScanned || scannedBytes >= KeyValueLimits.MaxScannedBytes;
            var isFull = records.Count == scan.Limit || (records.Count > 0 && bytes + size > KeyValueLimits.MaxPageBytes);
            if (hasWorkedEnough || (isWanted && isFull))
            {
                next = place;
                break;
            }

            if (isWanted)
                records.Add(new(key, record));
            bytes += size;
            scannedBytes += record.Length;
        }

        var head = new ByteWriter();
        head.Block(next);
        reply.Write(head.Written);
        KeyValueCodec.WritePage(reply, records, more: false, scan.KeysOnly);
    }

    /// <summary>The part of the state under one space. The state machine sees its keys without the space.</summary>
    private class SpaceReader(IStateReader state, byte[] space, PlaceOrder order) : IStateReader
    {
        public int Level => state.Level;

        public int LibraryLevel => state.LibraryLevel;

        public CallMonitor? Calls => state.Calls;

        public ReadOnlySpan<byte> ShardKey => order.ShardKeyIn(space);

        public bool IsOfShardKey => true;

        public byte[]? Get(ReadOnlySpan<byte> key) => state.Get(Full(key));

        public IEnumerable<KeyValuePair<byte[], byte[]>> Scan(byte[] from, byte[]? to)
            => state.Scan(Full(from), to is null ? PlaceRange.Under(space).To : Full(to)).Select(pair => new KeyValuePair<byte[], byte[]>(pair.Key[space.Length..], pair.Value));

        protected byte[] Full(ReadOnlySpan<byte> key) => [.. space, .. key];
    }

    private sealed class Space(ApplyContext outer, byte[] space, PlaceOrder order, ChangeNotes? notes)
        : SpaceReader(outer.State, space, order), IStateSpace
    {
        public void Put(byte[] key, byte[] value) => outer.State.Put(Noted(key), value);

        public void Delete(byte[] key) => outer.State.Delete(Noted(key));

        public void Add(byte[] key, byte[] value) => outer.State.Add(Noted(key), value);

        public void DeleteRange(byte[] from, byte[] to)
        {
            notes?.AddRange(Full(from), Full(to), outer.State, outer.Index);
            outer.State.DeleteRange(Full(from), Full(to));
        }

        private byte[] Noted(byte[] key)
        {
            var full = Full(key);
            notes?.Add(full, outer.Index);
            return full;
        }
    }

    private sealed class SpaceContext(ApplyContext outer, byte[] space, PlaceOrder order, ChangeNotes? notes) : ApplyContext
    {
        public override IStateSpace State { get; } = new Space(outer, space, order, notes);

        /// <summary>True while another shard copies this shard key.</summary>
        public bool IsMoving { get; init; }

        public override long Index => outer.Index;

        public override DateTimeOffset Timestamp => outer.Timestamp;

        internal override long WallTime => outer.WallTime;

        internal override CallRecord? Record => outer.Record;

        internal override bool RunsEverywhere => outer.RunsEverywhere;

        internal override long WaitingMessages => outer.WaitingMessages;

        internal override UInt128 UniqueId => outer.UniqueId;

        internal override StoredTrace Trace
        {
            get => outer.Trace;
            set => outer.Trace = value;
        }

        internal override Replication.Backlog.BacklogIndex? Backlog => outer.Backlog;

        internal override byte[]? ForgetTokens(byte[] from, byte[]? to, int limit) => IsMoving
            ? throw new Replication.Backlog.NotNowException("another shard is copying the shard key: try again when that has ended")
            : outer.ForgetTokens([.. space, .. from], to is null ? PlaceRange.Under(space).To : [.. space, .. to], limit)?[space.Length..];

        public override void Publish(byte[] key, byte[] payload) => outer.Publish([.. space, .. key], payload);
    }
}
