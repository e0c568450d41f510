using Actors.Storage;

namespace Actors.Replication.KeyValue;

/// <summary>The limits of the key-value machine. The client refuses larger requests before it sends them, and the machine refuses them as well.</summary>
/// <remarks>With these limits the largest command and the largest page are below the 72 kB of a group's <c>max-command-bytes</c>, and so below a default frame of Akka.Remote.</remarks>
internal static class KeyValueLimits
{
    /// <summary>The length of the longest key in bytes. The shortest key has 1 byte.</summary>
    public const int MaxKeyBytes = 1024;

    /// <summary>The size of the largest value in bytes. The two values of a compare-and-set together have the same limit. A value may be empty.</summary>
    public const int MaxValueBytes = 65_536;

    /// <summary>The size in bytes of the largest value that the reply to a failed compare-and-set contains. Replies are kept for repeated requests, so they must be small.</summary>
    public const int MaxReturnedValueBytes = 1024;

    /// <summary>The largest number of entries in one page of a scan. The smallest is 1.</summary>
    public const int MaxPageEntries = 1000;

    /// <summary>The largest size of the entries of one page in bytes, including lengths and revisions. A larger entry is a page of its own.</summary>
    public const int MaxPageBytes = 65_536;

    /// <summary>A page also ends when it has read so many bytes, most of which it may have left out.</summary>
    internal const int MaxScannedBytes = 4 << 20;

    /// <summary>The largest number of conditions and changes in one transaction.</summary>
    public const int MaxTransactionSteps = 128;

    /// <summary>The largest size of all keys and values of one transaction in bytes. Any put with one condition on its key fits.</summary>
    public const int MaxTransactionBytes = MaxValueBytes + (2 * MaxKeyBytes);

    /// <summary>The longest time to live in milliseconds: 3,650 days. The shortest is 1.</summary>
    public const long MaxTimeToLiveMs = 3650 * TimeSpan.MillisecondsPerDay;

    internal static GroupReply EmptyPrefix => Refused(Outcome.Failed, $"prefix is empty: 1 to {MaxKeyBytes} bytes");

    /// <summary>The refusal of a transaction that exceeds a limit or changes a key twice; null for any other.</summary>
    internal static GroupReply? Refusal(List<TransactionStep> steps)
    {
        if (steps.Count is 0 or > MaxTransactionSteps)
        {
            var outcome = steps.Count == 0 ? Outcome.Failed : Outcome.TooLarge;
            return Refused(outcome, $"transaction has {steps.Count} conditions and changes: 1 to {MaxTransactionSteps}");
        }

        var (changed, bytes) = (new HashSet<byte[]>(BytesComparer.Instance), 0);
        foreach (var step in steps)
        {
            if (Refusal(new KeyValueCommand { Op = KeyValueOp.Put, Key = step.Key.Span, Value = step.Value.Span }) is { } refused)
                return refused;
            if (step.TimeToLiveMs is < 1 or > MaxTimeToLiveMs)
                return Refused(Outcome.Failed, $"time to live is out of range: 1 to {MaxTimeToLiveMs} ms");
            if (!step.IsCondition && !changed.Add(step.Key.ToArray()))
                return Refused(Outcome.Failed, $"transaction changes key {KeyValueText.Describe(step.Key.Span)} twice: at most once");
            bytes += step.Key.Length + step.Value.Length;
        }

        return bytes > MaxTransactionBytes ? TooLarge($"transaction with keys and values of {bytes} bytes", MaxTransactionBytes) : null;
    }

    /// <summary>The refusal of a command that exceeds a limit; null when it exceeds none.</summary>
    internal static GroupReply? Refusal(in KeyValueCommand command)
    {
        if (KeyRefusal(command.Key) is { } refused)
            return refused;
        if (command.Value.Length > MaxValueBytes)
            return TooLarge($"value of {command.Value.Length} bytes for key {KeyValueText.Describe(command.Key)}", MaxValueBytes);
        if (command.Expected.Length + command.Value.Length > MaxValueBytes)
            return TooLarge($"expected and new value of {command.Expected.Length + command.Value.Length} bytes for key {KeyValueText.Describe(command.Key)}", MaxValueBytes);
        return null;
    }

    /// <summary>The refusal of a query that exceeds a limit; null when it exceeds none.</summary>
    internal static GroupReply? Refusal(in KeyValueQuery query)
    {
        if (query.Op is not KeyValueOp.Scan)
            return KeyRefusal(query.Key);
        if (query.Prefix.Length > MaxKeyBytes)
            return TooLarge($"prefix of {query.Prefix.Length} bytes", MaxKeyBytes);
        if (query.After.Length > MaxKeyBytes)
            return TooLarge($"start key of {query.After.Length} bytes", MaxKeyBytes);
        if (query.Limit is < 1 or > MaxPageEntries)
            return Refused(Outcome.Failed, $"limit of {query.Limit} entries is out of range: 1 to {MaxPageEntries}");
        return null;
    }

    private static GroupReply? KeyRefusal(ReadOnlySpan<byte> key) => key.Length switch
    {
        0 => Refused(Outcome.Failed, $"key is empty: 1 to {MaxKeyBytes} bytes"),
        > MaxKeyBytes => TooLarge($"key of {key.Length} bytes", MaxKeyBytes),
        _ => null,
    };

    private static GroupReply TooLarge(string what, int limit) => Refused(Outcome.TooLarge, $"{what} is over the limit of {limit} bytes");

    private static GroupReply Refused(Outcome outcome, string error) => new(outcome, default, 0, TimeSpan.Zero, error);
}
