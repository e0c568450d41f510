using System.Buffers.Binary;
using System.IO.Hashing;
using System.Text;
using Actors.Replication;
using Actors.Replication.Backlog;
using Actors.Replication.KeyValue;
using Actors.Typed.Messaging;
using Actors.Wire;

namespace Actors.Typed;

/// <summary>The effects that have not been carried out, as a queue in the replicated state. Only the first effect can be claimed.</summary>
/// <remarks>
/// Handlers claim through <see cref="EffectSteps"/>. Below <see cref="GroupLevel.OnlyHandlers"/>, a log also has the claims of actors,
/// which name the effect and the number of its earlier attempts. There, the first claim decides which of the two kinds gets an effect.
/// </remarks>
internal sealed class EffectOutbox(MachineCall call)
{
    public const int MaxEffectBytes = 8_000;       // an effect must fit the reply to a claim

    private readonly Cells _waiting = new(call, CellKind.Effects, "waiting");
    private readonly Cells _done = new(call, CellKind.Effects, "done");
    private readonly Cells _attempts = new(call, CellKind.Effects, "attempts");
    private readonly Cells _erased = new(call, CellKind.Effects, "erased");     // the last position before the deletion of the shard key
    private readonly EffectNumbers _numbers = new(call);

    public long Count => _waiting.Count;

    /// <summary>The number of effects without a note. They come first.</summary>
    public long LegacyCount => Count - RowKeys.Scan(call.State, RowKind.EffectNote).LongCount();

    /// <summary>How often actors have claimed the first effect.</summary>
    public long ActorAttempts { get => _attempts.Count; set => _attempts.Count = value; }

    /// <summary>True while no handler may claim the first effect.</summary>
    public bool IsHeldByActor => HasActors && ActorAttempts > 0;

    public long FirstNumber => _numbers.NumberAt(FirstPosition);

    public byte[] FirstValue => _waiting.Get(Cells.BytesOf(FirstPosition))!;

    public EffectNote? FirstNote => NoteAt(FirstPosition);

    /// <summary>Each effect in its order, with the application's own key.</summary>
    public IEnumerable<(byte[] Value, string? Key)> Waiting =>
        _waiting.From(Cells.BytesOf(FirstPosition)).Select(item => (item.Value, NoteAt(Cells.NumberIn(item.Key))?.Key));

    public bool IsFirstErased => FirstPosition <= _erased.Count;

    /// <summary>In milliseconds since 1970.</summary>
    public long Now => call.Context.WallTime > 0 ? call.Context.WallTime : call.Context.Timestamp.ToUnixTimeMilliseconds();

    private bool IsInBacklog => call.State.LibraryLevel >= GroupLevel.EffectHandlers;

    private bool HasActors => call.State.LibraryLevel < GroupLevel.OnlyHandlers;

    private bool IsOpenToActors => !IsPaused && EffectHead.In(call.State) is not { IsOfHandler: true };

    private long FirstPosition => _done.Count + 1;

    private EffectAttempt First => new(FirstNumber, _attempts.Count);

    private bool IsPaused => call.State.Get(RowKeys.PausedEffects) is not null;

    public static long CountIn(ReadOnlySpan<byte> value) => BinaryPrimitives.ReadInt64BigEndian(value);

    /// <summary>True for the row with the number of waiting effects.</summary>
    public bool IsCount(byte[] key) => _waiting.IsCount(key);

    /// <summary>Gives up the first effects.</summary>
    public void Drop(long count)
    {
        for (; count > 0 && _waiting.Remove(Cells.BytesOf(FirstPosition)); count--)
        {
            if (IsInBacklog)
                call.Context.State.Delete(RowKeys.EffectNote(FirstPosition));
            (_done.Count, _attempts.Count) = (FirstPosition, 0);
        }

        if (IsInBacklog && EffectHead.In(call.State) is { } head)
            Announce(head.List is BacklogList.Paused && FirstNote is null ? BacklogList.Paused : BacklogList.Effects);
        else
            Adopt();
        if (IsInBacklog && Count == 0 && _erased.Count > 0)
            Erase();
    }

    /// <summary>Shows the first effect to the backlog, as one that nobody has tried.</summary>
    public void Announce(BacklogList list)
    {
        if (!IsInBacklog || IsPaused)
            return;
        if (Count > 0)
            new EffectHead(list, Now).SaveTo(call.Context.State);
        else
            call.Context.State.Delete(RowKeys.EffectHead);
    }

    /// <summary>Announces the effects of an earlier level. In a keyspace they may be stale, so they wait for an operator.</summary>
    public void Adopt()
    {
        if (IsInBacklog && Count > 0 && call.State.Get(RowKeys.EffectHead) is null)
            Announce(call.State.IsOfShardKey && FirstNote is null ? BacklogList.Paused : BacklogList.Effects);
    }

    /// <summary>For a deleted shard key: the waiting effects lose their results, and the counters go with the last one.</summary>
    public void Erase()
    {
        if (Count > 0)
        {
            _erased.Count = _done.Count + Count;
            return;
        }

        (_erased.Count, _done.Count) = (0, 0);
        _numbers.Clear();
    }

    /// <param name="key">The application's own key; null for none.</param>
    public void Add(byte[] effect, string? key = null)
    {
        if (call.IsReplay)
            return;
        if (effect.Length > MaxEffectBytes)
            throw new CommandRejectedException($"an effect of {effect.Length} bytes is over the limit of {MaxEffectBytes}");
        if (key is not null && Encoding.UTF8.GetByteCount(key) > KeyValueLimits.MaxKeyBytes)
            throw new CommandRejectedException($"the key of an effect must be a text of at most {KeyValueLimits.MaxKeyBytes} bytes");
        if (key is not null && !IsInBacklog)
            throw call.Abort(new NotNowException("effects with a key begin when all nodes of the group have been up with this version"));
        var first = FirstPosition;
        var position = first + _waiting.Count;
        _numbers.Assign(position, first);
        _waiting.Put(Cells.BytesOf(position), effect);
        if (!IsInBacklog)
            return;
        var id = XxHash128.HashToUInt128(BitConverter.GetBytes(call.Context.UniqueId), position);
        var note = new EffectNote(id, key, call.Context.Trace) { CallerContext = call.CallerContext };
        call.Context.State.Put(RowKeys.EffectNote(position), note.Encode());
        Adopt();
    }

    /// <summary>The first effect and its attempts; nothing when no effect waits.</summary>
    public byte[] Peek() => _waiting.Count > 0 && IsOpenToActors ? First.Encode() : [];

    /// <summary>Returns the byte 1 and the effect when the claim succeeds, and otherwise nothing.</summary>
    public byte[] Claim(byte[] command)
    {
        var seen = EffectAttempt.Decode(command);
        if (!HasActors || !IsOpenToActors)
            return [];
        if (seen.Number == First.Number + 1)
            Drop(1);
        if (seen != First || _waiting.Get(Cells.BytesOf(FirstPosition)) is not { } effect)
            return [];
        _attempts.Count++;
        return [1, .. effect];
    }

    private EffectNote? NoteAt(long position) => call.State.Get(RowKeys.EffectNote(position)) is { } note ? EffectNote.Decode(note) : null;
}

/// <summary>The number of an effect, and how often it has been claimed.</summary>
internal readonly record struct EffectAttempt(long Number, long Attempts)
{
    public static EffectAttempt Decode(ReadOnlyMemory<byte> bytes)
    {
        var reader = new ByteReader(bytes);
        return new EffectAttempt(reader.Int64(), reader.Int64());
    }

    public byte[] Encode()
    {
        var writer = new ByteWriter(16);
        writer.Int64(Number);
        writer.Int64(Attempts);
        return writer.ToArray();
    }
}
