using System.Buffers;
using Actors.Replication;
using Actors.Replication.StateTransfer;
using Actors.Storage;

namespace Actors.Sharding;

/// <summary>The part of a shard's state machine that knows which places the group owns, and hands ranges over. The record of that is replicated state, but not part of a backup.</summary>
/// <param name="founding">The range with which the group began; null for none.</param>
/// <param name="noteBytes">The most memory that the <see cref="ChangeNotes"/> take.</param>
internal sealed class RangeKeeper(PlaceRange? founding, long noteBytes)
{
    private const int KeysPerEntry = 1_000;     // no entry removes more, so that none takes long
    private const int MaxCursorBytes = Applier.MaxReplyBytes - 1;
    private const int TokensPerPage = 2_000;    // those of other ranges included

    private static readonly byte[] Key = [StateSpace.OwnerSpace];
    private static readonly byte[] TokenCursorKey = [StateSpace.OwnerSpace, 1];

    private RangeOwner? _owner;         // the stored record
    private ChangeNotes? _notes;        // only while the group gives a range away
    private ReadAhead _ahead = new(0);
    private long _timestamp;            // the log time of the last command while the group gives a range away

    public RangeOwner OwnerIn(IStateReader state)
        => _owner ??= SpaceOf(state).GetFull(Key) is { } bytes ? RangeOwner.Decode(bytes) : new RangeOwner(0, founding, null);

    /// <exception cref="ElsewhereException">The group does not serve the place.</exception>
    public void RequireServed(ReadOnlySpan<byte> place, IStateReader state)
    {
        if (OwnerIn(state).Served is not { } served || !served.Contains(place))
            throw new ElsewhereException("the shard does not serve this key now: its place was handed to another shard, or is being handed over");
    }

    /// <summary>Called for each command. Returns the notes of its changes; null when no other group needs them.</summary>
    public ChangeNotes? NotesOf(ApplyContext context)
    {
        if (OwnerIn(context.State).Move is not { IsIncoming: false } move || SpaceOf(context.State).IsOverlay)
            return null;
        _timestamp = context.Timestamp.ToUnixTimeMilliseconds();
        return _notes ??= new ChangeNotes(move.Range, context.Index - 1, noteBytes);
    }

    // ---- Steps of a hand-over ----

    public void Apply(RangeStep step, ApplyContext context, IBufferWriter<byte> reply)
    {
        var (owner, isDone, next) = (OwnerIn(context.State), true, (byte[]?)null);
        switch (step.Kind)
        {
            case RangeStepKind.Give:
                owner = owner.Give(step.Number, step.Range!);
                break;
            case RangeStepKind.Take:
                owner = owner.Take(step.Number, step.Range!, context.Index);
                break;
            case RangeStepKind.Add:
                owner = owner.Add(step.Number, step.Copy, step.Chunk);
                RangeChunk.Decode(step.Content).AddTo(context);
                break;
            case RangeStepKind.Seal:
                owner = owner.Seal(step.Number);
                context.Publish([], BitConverter.GetBytes(step.Number));        // watches wait here for the decision, and may continue at the target
                break;
            case RangeStepKind.Complete:
                owner = owner.Complete(step.Number, step.Copy, step.Chunk, step.Revision, Math.Max(step.Revision, context.Index));
                context.ContinueFrom(step.Revision);
                context.Backlog?.Sweep.Restart();
                break;
            case RangeStepKind.Decide:
                owner = owner.Decide(step.Number, step.Revision, step.Range);
                break;
            case RangeStepKind.Clean:
                next = Clean(step, owner, context);
                isDone = next is null;
                break;
            default:
                throw ShardRequest.Unknown((byte)step.Kind);
        }

        Keep(owner, context);
        NotesOf(context);
        reply.Write([isDone ? (byte)1 : (byte)0, .. next ?? []]);
    }

    /// <summary>The group may have lost entries, or has got the data of a backup.</summary>
    public void OnLoss(ApplyContext context) => Keep(OwnerIn(context.State).Lose(context.Index), context);

    /// <summary>Removes some of the data that the group does not own, in the order of the keys. Returns the key after which the next step continues; null at the end.</summary>
    private static byte[]? Clean(RangeStep step, RangeOwner owner, ApplyContext context)
    {
        if (owner.IsInDoubt)
            throw new CommandRejectedException("the group has lost a part of its log, and its range is not confirmed yet");
        // The copy that the group takes stays, unless the copy has only begun, and earlier ones must go.
        var copy = owner.Move is { IsIncoming: true } move && (move.Copy != step.Copy || move.Next > 0) ? move.Range : null;
        var (from, left) = ((byte[]?)step.Content.ToArray(), KeysPerEntry);
        var ranges = new[] { owner.Own, copy }.OfType<PlaceRange>().OrderBy(range => range.From, BytesComparer.Instance).ToList();
        foreach (var kept in ranges)
        {
            if (Remove(ref from, kept.From, context, ref left))
                return from;
            from = from is null || kept.To is null ? null : BytesComparer.Instance.Compare(from, kept.To) < 0 ? kept.To : from;
        }

        if (Remove(ref from, null, context, ref left))
            return from;
        var hasShardKeys = context.State.LibraryLevel >= GroupLevel.ShardKeyDeletions && context.Backlog is { Rows.MayHaveEffects: true };
        return hasShardKeys && !ForgetTokensOutside(ranges, context) ? step.Content.ToArray() : null;
    }

    /// <summary>A token names its shard key, and the deletion of that key reaches only its present shard. True when none is left.</summary>
    private static bool ForgetTokensOutside(List<PlaceRange> ranges, ApplyContext context)
    {
        var space = SpaceOf(context.State);
        var from = space.GetFull(TokenCursorKey) ?? [];
        foreach (var kept in ranges.Append(null))
        {
            var isBefore = kept is null || BytesComparer.Instance.Compare(from, kept.From) < 0;
            if (isBefore && context.ForgetTokens(from, kept?.From, KeysPerEntry) is { } next)
            {
                space.Set(TokenCursorKey, next);
                return false;
            }

            if (kept?.To is null)
                break;
            from = BytesComparer.Instance.Compare(from, kept.To) < 0 ? kept.To : from;
        }

        space.Set(TokenCursorKey, null);
        return true;
    }

    /// <summary>Removes keys between two places. True when it has removed as many as an entry may.</summary>
    private static bool Remove(ref byte[]? from, byte[]? to, ApplyContext context, ref int left)
    {
        if (from is null || (to is not null && BytesComparer.Instance.Compare(from, to) >= 0))
            return false;
        var keys = context.State.Scan(from, to).Take(left).Select(pair => pair.Key).ToList();
        keys.ForEach(context.State.Delete);
        left -= keys.Count;
        from = keys.Count > 0 ? keys[^1] : from;
        if (from.Length > MaxCursorBytes && context.State.LibraryLevel >= GroupLevel.RowLimits)
            from = from[..MaxCursorBytes];      // the keys between the two are removed already
        return left == 0;
    }

    // Nothing may fail after this: the changes of a failed command are undone in the state only.
    private void Keep(RangeOwner owner, ApplyContext context)
    {
        if (owner == _owner)
            return;
        SpaceOf(context.State).Set(Key, owner.Encode());
        if (context.State.LibraryLevel >= GroupLevel.ShardKeyDeletions)
            SpaceOf(context.State).Set(TokenCursorKey, null);
        _owner = owner;
        if (owner.Move is not { IsIncoming: false })
            (_notes, _ahead) = (null, new ReadAhead(0));
    }

    // ---- What the copy reads ----

    public void Read(RangeRead read, IStateReader state, IBufferWriter<byte> reply) => reply.Write(read.Kind switch
    {
        RangeReadKind.Owner => OwnerIn(state).Encode(),
        RangeReadKind.Levels => ShardLevels.Of(state).Encode(),
        RangeReadKind.Tokens => ReadTokens(read, GivenRange(read, state), state),
        _ => ReadKeys(read, GivenRange(read, state), state),
    });

    /// <summary>The key from which a read of all keys would scan the state. Null when it needs no scan, or will be refused.</summary>
    public byte[]? NextScan(ReadOnlySpan<byte> query)
    {
        try
        {
            var read = RangeRead.Decode(query.ToArray());
            var from = read.From.Key.Length > 0 ? read.From.Key.ToArray() : _owner?.Move?.Range.From;
            return from is not null && _ahead.Copy == read.After ? _ahead.NextScan(from, read.MaxBytes) : from;
        }
        catch (Wire.MalformedException)
        {
            return null;
        }
    }

    private PlaceRange GivenRange(RangeRead read, IStateReader state)
    {
        if (OwnerIn(state).Move is not { IsIncoming: false } move || move.Number != read.Number)
            throw new CommandRejectedException("the hand-over has ended");

        // Each page is checked, because the level may rise during the copy.
        if (read.Target.IsBelow(ShardLevels.Of(state)))
            throw new CommandRejectedException("the target may be at a lower level than the data: finish the upgrade of all nodes");
        return move.Range;
    }

    private byte[] ReadKeys(RangeRead read, PlaceRange range, IStateReader state)
    {
        if (read.Kind is RangeReadKind.All && _ahead.Copy != read.After)
            _ahead = new ReadAhead(read.After);     // the notes of this copy do not have the changes since an earlier one
        var isKnown = read.Kind is RangeReadKind.All || (_notes is not null && _notes.CompleteAfter <= read.After);
        var chunk = RangeChunk.Take(isKnown ? Items(read, range, state) : [], read.From, read.MaxBytes, out var next);
        var tooLarge = chunk.Pieces.Select(piece => RowLimits.WhyTooLarge(piece.Key.Span, piece.Total, SpaceOf(state).Names))
            .Append(next is { } cursor ? RowLimits.WhyTooLarge(cursor.Key.Span, 0, SpaceOf(state).Names) : null);
        if (tooLarge.FirstOrDefault(why => why is not null) is { } refusal)
            throw new CommandRejectedException($"{refusal}; shorten or remove it");
        return RangePage.Encode(isKnown, next is null, next ?? StateCursor.Start, chunk);
    }

    private IEnumerable<(byte[] Key, byte[]? Value)> Items(RangeRead read, PlaceRange range, IStateReader state)
    {
        var from = read.From.Key.Length > 0 ? read.From.Key.ToArray() : range.From;
        return read.Kind is RangeReadKind.All
            ? _ahead.Read(from, range.To, state).Select(pair => (pair.Key, (byte[]?)pair.Value))
            : _notes!.After(read.After, from).Select(key => (key, state.Get(key)));
    }

    private byte[] ReadTokens(RangeRead read, PlaceRange range, IStateReader state)
    {
        var (tokens, after, bytes, seen, isLast) = (new List<KeptToken>(), read.From.Key.ToArray(), 0, 0, true);
        foreach (var (key, token) in Tokens.After(SpaceOf(state), after, _timestamp))
        {
            if (bytes > read.MaxBytes / 2 || ++seen > TokensPerPage)
            {
                isLast = false;
                break;
            }

            after = key;
            if (!range.Contains(token.Token.Span))
                continue;
            tokens.Add(token);
            bytes += token.Token.Length + token.Record.Length + 16;
        }

        var chunk = new RangeChunk([], [], tokens) { ChannelFloor = SpaceOf(state).Backlog?.ChannelFloor ?? 0 };
        return RangePage.Encode(true, isLast, new StateCursor(after, 0), chunk);
    }

    private static StateSpace SpaceOf(IStateReader state) => (StateSpace)state;
}
