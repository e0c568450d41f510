using System.Buffers;
using Actors.Wire;

namespace Actors.Replication.KeyValue;

/// <summary>The bytes of a transaction and its reply, by the rules of <see cref="KeyValueCodec"/>.</summary>
internal static class TransactionCodec
{
    /// <summary>What a group answers below <see cref="GroupLevel.Transactions"/>, as the released programs do.</summary>
    private static readonly StoredRefusal Unknown = new("not a key-value command: it begins with 5");

    public static bool IsTransaction(ReadOnlySpan<byte> command) => command is [(byte)KeyValueOp.Transaction, ..];

    // The command: op, number of steps (16 bits), then for each its kind, its key, and
    //   if         condition
    //   if-value   value
    //   put        value, time to live
    //   expire     time to live
    // where a time to live is 0 for none, or 1 and milliseconds (64 bits).

    public static byte[] Write(IReadOnlyList<TransactionStep> steps)
    {
        var bytes = new byte[1 + sizeof(ushort) + steps.Sum(LengthOf)];
        var writer = new KeyValueWriter(bytes);
        writer.Byte((byte)KeyValueOp.Transaction);
        writer.UInt16(steps.Count);
        foreach (var step in steps)
        {
            writer.Byte((byte)step.Kind);
            writer.Key(step.Key.Span);
            if (step.Kind is StepOp.If)
                writer.Condition(step.Condition);
            if (HasValue(step.Kind))
                writer.Value(step.Value.Span);
            if (HasTime(step.Kind))
                writer.Byte(step.TimeToLiveMs is null ? (byte)0 : (byte)1);
            if (step.TimeToLiveMs is { } time)
                writer.Int64(time);
        }

        return bytes;
    }

    public static List<TransactionStep> Read(ReadOnlyMemory<byte> bytes)
    {
        var reader = new KeyValueReader(bytes.Span, "transaction");
        reader.Byte();
        var steps = new List<TransactionStep>();
        for (var count = reader.UInt16(); steps.Count < count;)
        {
            var kind = (StepOp)reader.Byte();
            if (kind is < StepOp.If or > StepOp.Expire)
                throw reader.Malformed($"a step begins with {(byte)kind}");
            steps.Add(new TransactionStep(kind, bytes[reader.Range(reader.UInt16())])
            {
                Condition = kind is StepOp.If ? reader.Condition() : default,
                Value = HasValue(kind) ? bytes[reader.Range(reader.Int32())] : default,
                TimeToLiveMs = HasTime(kind) && reader.Flag() ? reader.Int64() : null,
            });
        }

        reader.End();
        return steps;
    }

    // The reply: status, revision (64 bits), and the number of changed keys or of the failed condition (16 bits).
    // It has no key and no value, so a purge finds nothing to remove.

    public static void WriteReply(IBufferWriter<byte> reply, WriteStatus status, long revision, int number)
    {
        Span<byte> more = stackalloc byte[sizeof(ushort)];
        new KeyValueWriter(more).UInt16(number);
        KeyValueCodec.WriteReply(reply, status, revision, more);
    }

    public static TransactionResult ReadReply(GroupReply reply)
    {
        var reader = new KeyValueReader(reply.Payload.Span, "reply to a transaction");
        var (status, revision, number) = ((WriteStatus)reader.Byte(), reader.Revision(), reader.UInt16());
        reader.End();
        return status switch
        {
            WriteStatus.Changed => new TransactionResult(reply) { Committed = true, Revision = revision, Changes = number },
            WriteStatus.ConditionFailed => new TransactionResult(reply) { FailedCondition = number, Revision = revision },
            _ => throw reader.Malformed($"it begins with {(byte)status}"),
        };
    }

    /// <summary>The result for a reply that is not Ok.</summary>
    public static TransactionResult Failure(GroupReply reply) => new(!Unknown.Matches(reply.Error) ? reply : reply with
    {
        Error = $"the request needs level {GroupLevel.Transactions} of the group: "
            + $"all its nodes must run {VersionNames.Own}, and be up together",
    });

    private static bool HasValue(StepOp kind) => kind is StepOp.IfValue or StepOp.Put;

    private static bool HasTime(StepOp kind) => kind is StepOp.Put or StepOp.Expire;

    private static int LengthOf(TransactionStep step) => 1 + sizeof(ushort) + step.Key.Length
        + (step.Kind is StepOp.If ? KeyValueCodec.ConditionLength(step.Condition) : 0)
        + (HasValue(step.Kind) ? sizeof(int) + step.Value.Length : 0)
        + (HasTime(step.Kind) ? 1 : 0)
        + (step.TimeToLiveMs is null ? 0 : sizeof(long));
}
