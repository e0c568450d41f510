using System.Buffers;
using System.Buffers.Binary;

namespace Actors.Replication.KeyValue;

/// <summary>The byte layouts of the key-value machine: commands, queries, replies, and the record that is both state and event.</summary>
/// <remarks>
/// Integers are little-endian. A length comes before its bytes (16 bits for keys, 32 for values). <c>…</c> means all remaining bytes. The
/// layouts are in <c>README.md</c> in this folder.
/// Every length is checked before it is used. Nothing is allocated for a length that was only read, and remaining bytes are an error. Bytes that do not
/// fit a layout always cause a <see cref="CommandRejectedException"/>.
/// </remarks>
internal static class KeyValueCodec
{
    public const byte NoCondition = 0;
    public const byte IfRevision = 1;
    public const byte IfPresent = 2;

    private const byte Absent = 0;
    private const byte Present = 1;
    private const byte Deleted = 2;
    private const byte Expiring = 3;
    private const byte ExpiryPaused = 4;
    private const int RecordHeader = 1 + sizeof(long);
    private const int PageHeader = 1 + sizeof(ushort);

    [Flags]
    private enum PageFlags : byte
    {
        None = 0,
        More = 1,
        KeysOnly = 2,
    }

    // Commands: op, key, then
    //   put               condition, value…
    //   delete            condition
    //   compare-and-set   expected, value…
    //   increment         delta (64 bits)
    // where a condition is 0 for none, 1 and a revision (64 bits), or 2 for a key that exists.

    public static byte[] WriteCommand(in KeyValueCommand command)
    {
        var bytes = new byte[1 + sizeof(ushort) + command.Key.Length + command.Op switch
        {
            KeyValueOp.Put => ConditionLength(command.Condition) + command.Value.Length,
            KeyValueOp.Delete => ConditionLength(command.Condition),
            KeyValueOp.CompareAndSet => sizeof(int) + command.Expected.Length + command.Value.Length,
            _ => sizeof(long),
        }];
        var writer = new KeyValueWriter(bytes);
        writer.Byte((byte)command.Op);
        writer.Key(command.Key);
        if (command.Op is KeyValueOp.Put or KeyValueOp.Delete)
            writer.Condition(command.Condition);
        if (command.Op is KeyValueOp.CompareAndSet)
            writer.Value(command.Expected);
        if (command.Op is KeyValueOp.Increment)
            writer.Int64(command.Delta);
        writer.Raw(command.Value);
        return bytes;
    }

    public static KeyValueCommand ReadCommand(ReadOnlySpan<byte> bytes)
    {
        var reader = new KeyValueReader(bytes, "command");
        var op = (KeyValueOp)reader.Byte();
        if (op is not (KeyValueOp.Put or KeyValueOp.Delete or KeyValueOp.CompareAndSet or KeyValueOp.Increment))
            throw reader.Malformed($"it begins with {(byte)op}");
        var key = reader.Key();
        var condition = op is KeyValueOp.Put or KeyValueOp.Delete ? reader.Condition() : default;
        var expected = op is KeyValueOp.CompareAndSet ? reader.Value() : default;
        var delta = op is KeyValueOp.Increment ? reader.Int64() : 0;
        var value = op is KeyValueOp.Put or KeyValueOp.CompareAndSet ? reader.Rest() : default;
        reader.End();
        return new KeyValueCommand { Op = op, Key = key, Condition = condition, Expected = expected, Delta = delta, Value = value };
    }

    // Queries: op, then
    //   get    key
    //   scan   keys-only (0 or 1), limit (16 bits), prefix, after

    public static byte[] WriteQuery(in KeyValueQuery query)
    {
        var bytes = new byte[1 + (query.Op is not KeyValueOp.Scan
            ? sizeof(ushort) + query.Key.Length
            : 1 + sizeof(ushort) + sizeof(ushort) + query.Prefix.Length + sizeof(ushort) + query.After.Length)];
        var writer = new KeyValueWriter(bytes);
        writer.Byte((byte)query.Op);
        if (query.Op is not KeyValueOp.Scan)
        {
            writer.Key(query.Key);
            return bytes;
        }

        writer.Byte(query.KeysOnly ? (byte)1 : (byte)0);
        writer.UInt16(query.Limit);
        writer.Key(query.Prefix);
        writer.Key(query.After);
        return bytes;
    }

    public static KeyValueQuery ReadQuery(ReadOnlySpan<byte> bytes)
    {
        var reader = new KeyValueReader(bytes, "query");
        var op = (KeyValueOp)reader.Byte();
        KeyValueQuery query;
        switch (op)
        {
            case KeyValueOp.Get or KeyValueOp.GetWithExpiry:
                query = new KeyValueQuery { Op = op, Key = reader.Key() };
                break;
            case KeyValueOp.Scan:
                query = new KeyValueQuery { Op = op, KeysOnly = reader.Flag(), Limit = reader.UInt16(), Prefix = reader.Key(), After = reader.Key() };
                break;
            default:
                throw reader.Malformed($"it begins with {(byte)op}");
        }

        reader.End();
        return query;
    }

    // The record: 1, revision (64 bits), value…. The same bytes are stored under the key, sent to its watchers and returned to its readers.
    //   For a deleted key, watchers get 2 and the revision. For a missing key, readers get only 0.
    //   A key that expires is stored as 3 (4 while paused), revision, due time (64 bits), value…. Clients never see that form.

    public static byte[] WriteRecord(long revision, ReadOnlySpan<byte> value) => WriteRecord(Present, revision, value);

    public static byte[] WriteTombstone(long revision) => WriteRecord(Deleted, revision, default);

    public static void WriteAbsent(IBufferWriter<byte> reply)
    {
        reply.GetSpan(1)[0] = Absent;
        reply.Advance(1);
    }

    /// <summary>The value in a stored record and its revision.</summary>
    public static ReadOnlySpan<byte> ReadRecord(ReadOnlySpan<byte> record, out long revision)
    {
        var reader = new KeyValueReader(record, "record");
        if (reader.Byte() is not (Present or Expiring or ExpiryPaused))
            throw reader.Malformed($"it begins with {record[0]}");
        revision = reader.Revision();
        if (record[0] is not Present && reader.Int64() is var due and (< 0 or > KeyExpiry.Latest))
            throw reader.Malformed($"its due time is {due}");
        return reader.Rest();
    }

    /// <summary>The expiry in a stored record; null for none.</summary>
    public static KeyExpiry? ExpiryOf(ReadOnlySpan<byte> record) =>
        record is [Expiring or ExpiryPaused, ..] && record.Length >= RecordHeader + sizeof(long)
            ? new KeyExpiry(BinaryPrimitives.ReadInt64LittleEndian(record[RecordHeader..]), record[0] is ExpiryPaused)
            : null;

    /// <summary>The record with another expiry, or with none.</summary>
    public static byte[] WithExpiry(byte[] record, KeyExpiry? expiry)
    {
        if (expiry is null && ExpiryOf(record) is null)
            return record;
        var value = ReadRecord(record, out var revision);
        if (expiry is not var (due, isPaused))
            return WriteRecord(revision, value);
        var bytes = new byte[RecordHeader + sizeof(long) + value.Length];
        var writer = new KeyValueWriter(bytes);
        writer.Byte(isPaused ? ExpiryPaused : Expiring);
        writer.Int64(revision);
        writer.Int64(due);
        writer.Raw(value);
        return bytes;
    }

    public static GetResult ReadGetReply(GroupReply reply)
    {
        var bytes = reply.Payload;
        var reader = new KeyValueReader(bytes.Span, "reply to get");
        if (reader.Byte() is Absent)
        {
            reader.End();
            return new GetResult(reply);
        }

        var length = ReadRecord(bytes.Span, out var revision).Length;
        return new GetResult(reply) { Found = true, Revision = revision, Value = bytes[^length..], ExpiresAt = ExpiryOf(bytes.Span)?.Time };
    }

    /// <summary>What a get answers right after <paramref name="change"/>.</summary>
    public static ReadOnlyMemory<byte> ReplyOf(GroupEvent change) => ReadChange(change).Deleted ? (byte[])[Absent] : change.Payload;

    public static KeyValueChange ReadChange(GroupEvent change)
    {
        var reader = new KeyValueReader(change.Payload.Span, "event");
        var kind = reader.Byte();
        if (kind is not (Present or Deleted))
            throw reader.Malformed($"it begins with {kind}");
        var revision = reader.Revision();
        if (kind is Deleted)
            reader.End();
        return new KeyValueChange(change.Key, kind is Deleted, revision, change.Payload[RecordHeader..]) { More = change.More };
    }

    // Replies to writes: status, revision (64 bits), then for an increment its new number (64 bits), for a failed comparison the present value….

    public static void WriteReply(IBufferWriter<byte> reply, WriteStatus status, long revision, ReadOnlySpan<byte> more = default)
    {
        var length = RecordHeader + more.Length;
        var writer = new KeyValueWriter(reply.GetSpan(length));
        writer.Byte((byte)status);
        writer.Int64(revision);
        writer.Raw(more);
        reply.Advance(length);
    }

    public static void WriteIncrementReply(IBufferWriter<byte> reply, long revision, long number)
    {
        Span<byte> more = stackalloc byte[sizeof(long)];
        BinaryPrimitives.WriteInt64LittleEndian(more, number);
        WriteReply(reply, WriteStatus.Changed, revision, more);
    }

    public static WriteResult ReadWriteReply(GroupReply reply)
    {
        var reader = new KeyValueReader(reply.Payload.Span, "reply to a write");
        var status = (WriteStatus)reader.Byte();
        if (status > WriteStatus.ConditionFailedWithValue)
            throw reader.Malformed($"it begins with {(byte)status}");
        var revision = reader.Revision();
        var hasValue = status is WriteStatus.ConditionFailedWithValue;
        if (!hasValue)
            reader.End();
        return new WriteResult(reply)
        {
            Changed = status is WriteStatus.Changed,
            ConditionFailed = status is WriteStatus.ConditionFailed or WriteStatus.ConditionFailedWithValue,
            Revision = revision,
            PresentValue = hasValue ? reply.Payload[RecordHeader..] : default(ReadOnlyMemory<byte>?),
        };
    }

    public static IncrementResult ReadIncrementReply(GroupReply reply)
    {
        var reader = new KeyValueReader(reply.Payload.Span, "reply to an increment");
        if (reader.Byte() is not (byte)WriteStatus.Changed)
            throw reader.Malformed($"it begins with {reply.Payload.Span[0]}");
        var result = new IncrementResult(reply) { Revision = reader.Revision(), Number = reader.Int64() };
        reader.End();
        return result;
    }

    // A page: flags (1 more follow, 2 keys only), number of entries (16 bits), then for each: key, revision (64 bits), and unless keys only: value length (32 bits), value.

    /// <summary>The bytes that an entry takes in a page.</summary>
    public static int EntryLength(byte[] key, byte[] record, bool keysOnly) =>
        sizeof(ushort) + key.Length + sizeof(long) + (keysOnly ? 0 : sizeof(int) + ReadRecord(record, out _).Length);

    public static void WritePage(IBufferWriter<byte> reply, List<KeyValuePair<byte[], byte[]>> records, bool more, bool keysOnly)
    {
        var header = new KeyValueWriter(reply.GetSpan(PageHeader));
        header.Byte((byte)((more ? PageFlags.More : PageFlags.None) | (keysOnly ? PageFlags.KeysOnly : PageFlags.None)));
        header.UInt16(records.Count);
        reply.Advance(PageHeader);
        foreach (var (key, record) in records)
        {
            var length = EntryLength(key, record, keysOnly);
            var writer = new KeyValueWriter(reply.GetSpan(length));
            var value = ReadRecord(record, out var revision);
            writer.Key(key);
            writer.Int64(revision);
            if (!keysOnly)
                writer.Value(value);
            reply.Advance(length);
        }
    }

    public static ScanPage ReadPage(GroupReply reply)
    {
        var bytes = reply.Payload;
        var reader = new KeyValueReader(bytes.Span, "page");
        var flags = (PageFlags)reader.Byte();
        if ((flags & ~(PageFlags.More | PageFlags.KeysOnly)) != 0)
            throw reader.Malformed($"it begins with {(byte)flags}");
        var count = reader.UInt16();
        if (count > KeyValueLimits.MaxPageEntries || (count == 0 && flags.HasFlag(PageFlags.More)))
            throw reader.Malformed($"it announces {count} entries{(flags.HasFlag(PageFlags.More) ? " and more" : "")}");
        var entries = new List<KeyValueEntry>(count);
        while (entries.Count < count)
        {
            var key = bytes[reader.Range(reader.UInt16())];
            var revision = reader.Revision();
            var value = flags.HasFlag(PageFlags.KeysOnly) ? default : bytes[reader.Range(reader.Int32())];
            entries.Add(new KeyValueEntry(key, revision, value));
        }

        reader.End();
        return new ScanPage(reply) { Entries = entries, More = flags.HasFlag(PageFlags.More) };
    }

    /// <summary>True for a page without entries.</summary>
    public static bool IsEmptyPage(ReadOnlySpan<byte> page) => BinaryPrimitives.ReadUInt16LittleEndian(page[1..]) == 0;

    /// <summary>The same page, with the mark that more keys follow.</summary>
    public static byte[] WithMore(ReadOnlyMemory<byte> page)
    {
        var bytes = page.ToArray();
        bytes[0] |= (byte)PageFlags.More;
        return bytes;
    }

    private static byte[] WriteRecord(byte kind, long revision, ReadOnlySpan<byte> value)
    {
        // Every byte is written below, so the array need not be cleared.
        var record = GC.AllocateUninitializedArray<byte>(RecordHeader + value.Length);
        var writer = new KeyValueWriter(record);
        writer.Byte(kind);
        writer.Int64(revision);
        writer.Raw(value);
        return record;
    }

    public static int ConditionLength(Precondition condition) => condition.Revision is null ? 1 : 1 + sizeof(long);
}
