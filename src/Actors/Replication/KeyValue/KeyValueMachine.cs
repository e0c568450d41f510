using System.Buffers;
using System.Globalization;
using Actors.Storage;

namespace Actors.Replication.KeyValue;

/// <summary>The default state machine: a map from keys to values. Each key has a revision. Keys are ordered and compared as unsigned bytes.</summary>
/// <remarks>
/// The revision of a key is the index of the command that wrote it last, so a put without condition reads nothing. The revisions of a key always
/// grow, even when it is deleted and written again. Each change of a value publishes one event. See <c>docs/develop/key-value.md</c>.
/// </remarks>
[StateMachineName(MachineNames.KeyValue)]
public sealed partial class KeyValueMachine : IStateMachine, IQuotesData, INeedsNoGuard, IPrefetches
{
    private const int MaxNumberBytes = 20;    // the length of -9223372036854775808

    /// <inheritdoc/>
    public void Apply(ReadOnlySpan<byte> command, ApplyContext context, IBufferWriter<byte> reply)
    {
        ArgumentNullException.ThrowIfNull(context);
        ArgumentNullException.ThrowIfNull(reply);
        if (TransactionCodec.IsTransaction(command) && context.State.LibraryLevel >= GroupLevel.Transactions)
        {
            Commit(TransactionCodec.Read(command.ToArray()), context, reply);
            return;
        }

        var parsed = KeyValueCodec.ReadCommand(command);
        Accept(KeyValueLimits.Refusal(parsed));
        switch (parsed.Op)
        {
            case KeyValueOp.Put: Put(parsed, context, reply); break;
            case KeyValueOp.Delete: Delete(parsed, context, reply); break;
            case KeyValueOp.CompareAndSet: CompareAndSet(parsed, context, reply); break;
            case KeyValueOp.Increment: Increment(parsed, context, reply); break;
        }
    }

    /// <inheritdoc/>
    public void Query(ReadOnlySpan<byte> query, IStateReader state, IBufferWriter<byte> reply)
    {
        ArgumentNullException.ThrowIfNull(state);
        ArgumentNullException.ThrowIfNull(reply);
        var parsed = KeyValueCodec.ReadQuery(query);
        Accept(KeyValueLimits.Refusal(parsed));
        switch (parsed.Op)
        {
            case KeyValueOp.Get or KeyValueOp.GetWithExpiry: Get(parsed, state, reply); break;
            case KeyValueOp.Scan: Scan(parsed, state, reply); break;
        }
    }

    /// <inheritdoc/>
    public IReadOnlyList<byte[]>? KeysOf(ReadOnlySpan<byte> command) => TransactionCodec.IsTransaction(command)
        ? [.. TransactionCodec.Read(command.ToArray()).Where(step => !step.IsCondition).Select(step => step.Key.ToArray())]
        : [KeyValueCodec.ReadCommand(command).Key.ToArray()];

    /// <inheritdoc/>
    public bool AddsData(ReadOnlySpan<byte> command) => TransactionCodec.IsTransaction(command)
        ? TransactionCodec.Read(command.ToArray()).Exists(step => step.Kind is StepOp.Put)
        : command is not [(byte)KeyValueOp.Delete, ..];

    QueryReads IPrefetches.ReadsOf(ReadOnlySpan<byte> query) => query is [(byte)KeyValueOp.Scan, ..] ? QueryReads.Scan : QueryReads.Lookup;

    Prefetch IPrefetches.PrefetchOf(ReadOnlyMemory<byte> query, IStateReader state) =>
        stored => Query(query.Span, stored, new ArrayBufferWriter<byte>());

    // A failed compare-and-set returns the present value, and the text of a refusal names the key.
    // Sessions also keep the replies of a restore, which may begin with the same byte but are shorter.
    Applied IQuotesData.WithoutData(Applied reply) => reply switch
    {
        { Outcome: Outcome.Failed } => reply with { Error = "the command was refused, and a purge has removed the reason" },
        { Outcome: Outcome.Ok, Payload.Span: [(byte)WriteStatus.ConditionFailedWithValue, .. { Length: >= sizeof(long) } rest] } =>
            reply with { Payload = (byte[])[(byte)WriteStatus.ConditionFailed, .. rest[..sizeof(long)]] },
        _ => reply,
    };

    private static void Put(in KeyValueCommand put, ApplyContext context, IBufferWriter<byte> reply)
    {
        if (put.Condition != Precondition.None && !Holds(put.Condition, PresentRevision(context.State.Get(put.Key)), reply))
            return;
        Write(put.Key, put.Value, context);
        KeyValueCodec.WriteReply(reply, WriteStatus.Changed, context.Index);
    }

    private static void Delete(in KeyValueCommand delete, ApplyContext context, IBufferWriter<byte> reply)
    {
        var present = PresentRevision(context.State.Get(delete.Key));
        if (!Holds(delete.Condition, present, reply))
            return;
        if (present > 0)
            Remove(delete.Key.ToArray(), context);
        KeyValueCodec.WriteReply(reply, present > 0 ? WriteStatus.Changed : WriteStatus.Unchanged, 0);
    }

    private static void CompareAndSet(in KeyValueCommand cas, ApplyContext context, IBufferWriter<byte> reply)
    {
        if (context.State.Get(cas.Key) is not { } record)
        {
            KeyValueCodec.WriteReply(reply, WriteStatus.ConditionFailed, 0);
            return;
        }

        var present = KeyValueCodec.ReadRecord(record, out var revision);
        if (present.SequenceEqual(cas.Expected))
        {
            Write(cas.Key, cas.Value, context, KeyValueCodec.ExpiryOf(record));
            KeyValueCodec.WriteReply(reply, WriteStatus.Changed, context.Index);
        }
        else if (present.Length <= KeyValueLimits.MaxReturnedValueBytes)
            KeyValueCodec.WriteReply(reply, WriteStatus.ConditionFailedWithValue, revision, present);
        else
            KeyValueCodec.WriteReply(reply, WriteStatus.ConditionFailed, revision);
    }

    private static void Increment(in KeyValueCommand increment, ApplyContext context, IBufferWriter<byte> reply)
    {
        var record = context.State.Get(increment.Key);
        var present = record is not null ? Number(increment.Key, KeyValueCodec.ReadRecord(record, out _)) : 0;
        var sum = (Int128)present + increment.Delta;
        if (sum < long.MinValue || sum > long.MaxValue)
            throw new CommandRejectedException($"key {KeyValueText.Describe(increment.Key)} holds {present}: adding {increment.Delta} leaves the range of a signed 64-bit number");
        var number = (long)sum;
        Span<byte> text = stackalloc byte[MaxNumberBytes];
        Write(increment.Key, Format(number, text), context, KeyValueCodec.ExpiryOf(record));
        KeyValueCodec.WriteIncrementReply(reply, context.Index, number);
    }

    private static void Get(in KeyValueQuery get, IStateReader state, IBufferWriter<byte> reply)
    {
        if (state.Get(get.Key) is { } record)
            reply.Write(get.Op is KeyValueOp.Get ? KeyValueCodec.WithExpiry(record, null) : record);
        else
            KeyValueCodec.WriteAbsent(reply);
    }

    private static void Scan(in KeyValueQuery scan, IStateReader state, IBufferWriter<byte> reply)
    {
        var records = new List<KeyValuePair<byte[], byte[]>>();
        var (bytes, scannedBytes) = (0, 0);
        var more = false;
        foreach (var pair in Range(scan, state))
        {
            bytes += KeyValueCodec.EntryLength(pair.Key, pair.Value, scan.KeysOnly);
            var isLarge = bytes > KeyValueLimits.MaxPageBytes || scannedBytes >= KeyValueLimits.MaxScannedBytes;
            more = records.Count == scan.Limit || (records.Count > 0 && isLarge);
            if (more)
                break;
            scannedBytes += pair.Value.Length;
            records.Add(pair);
        }

        KeyValueCodec.WritePage(reply, records, more, scan.KeysOnly);
    }

    /// <summary>The pairs with keys that begin with the prefix and come after the cursor.</summary>
    private static IEnumerable<KeyValuePair<byte[], byte[]>> Range(in KeyValueQuery scan, IStateReader state)
    {
        var to = BytesComparer.EndOfPrefix(scan.Prefix);
        if (scan.After.SequenceCompareTo(scan.Prefix) < 0)
            return state.Scan(scan.Prefix.ToArray(), to);
        var from = new byte[scan.After.Length + 1];    // the first key after the cursor is the same key with a zero byte at its end
        scan.After.CopyTo(from);
        return to is null || from.AsSpan().SequenceCompareTo(to) < 0 ? state.Scan(from, to) : [];
    }

    /// <summary>Stores the value under the key and publishes the change. Both use the same record, unless the key expires.</summary>
    private static void Write(ReadOnlySpan<byte> key, ReadOnlySpan<byte> value, ApplyContext context, KeyExpiry? expiry = null)
    {
        var stored = key.ToArray();
        var record = KeyValueCodec.WriteRecord(context.Index, value);
        context.State.Put(stored, expiry is null ? record : KeyValueCodec.WithExpiry(record, expiry));
        context.Publish(stored, record);
    }

    private static void Remove(byte[] key, ApplyContext context)
    {
        context.State.Delete(key);
        context.Publish(key, KeyValueCodec.WriteTombstone(context.Index));
    }

    private static long PresentRevision(byte[]? record)
    {
        if (record is null)
            return 0;
        KeyValueCodec.ReadRecord(record, out var revision);
        return revision;
    }

    private static bool Holds(Precondition condition, long present, IBufferWriter<byte> reply)
    {
        if (condition.Holds(present))
            return true;
        KeyValueCodec.WriteReply(reply, WriteStatus.ConditionFailed, present);
        return false;
    }

    /// <summary>Reads a value as a number. Like Redis it accepts only the usual notation, without plus sign, leading zeros or blanks.</summary>
    private static long Number(ReadOnlySpan<byte> key, ReadOnlySpan<byte> value)
    {
        Span<byte> text = stackalloc byte[MaxNumberBytes];
        if (value.Length <= MaxNumberBytes
            && long.TryParse(value, NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture, out var number)
            && value.SequenceEqual(Format(number, text)))
            return number;
        throw new CommandRejectedException($"key {KeyValueText.Describe(key)} does not hold a signed 64-bit decimal number");
    }

    private static ReadOnlySpan<byte> Format(long number, Span<byte> text)
    {
        number.TryFormat(text, out var length, default, CultureInfo.InvariantCulture);
        return text[..length];
    }

    private static void Accept(GroupReply? refusal)
    {
        if (refusal is { } refused)
            throw new CommandRejectedException(refused.Error);
    }
}
