using static Actors.Replication.KeyValue.KeyValueText;

namespace Actors.Replication.KeyValue;

/// <summary>Conditions and changes for <see cref="KeyValueClient.CommitAsync"/>. Each method adds one, and returns this object.</summary>
/// <remarks>All conditions see the keys as they were before the transaction. A transaction may change each key only once.</remarks>
public sealed class KeyValueTransaction
{
    internal List<TransactionStep> Steps { get; } = [];

    /// <summary>Requires that a key has a revision, exists, or is missing.</summary>
    public KeyValueTransaction If(ReadOnlyMemory<byte> key, Precondition condition) => Add(new(StepOp.If, key) { Condition = condition });

    /// <summary>Requires that a key has a revision, exists, or is missing.</summary>
    public KeyValueTransaction If(string key, Precondition condition) => If(Bytes(key), condition);

    /// <summary>Requires that a key exists with this value.</summary>
    public KeyValueTransaction IfValue(ReadOnlyMemory<byte> key, ReadOnlyMemory<byte> value) => Add(new(StepOp.IfValue, key, value));

    /// <summary>Requires that a key exists with this value.</summary>
    public KeyValueTransaction IfValue(string key, string value) => IfValue(Bytes(key), Bytes(value));

    /// <summary>Sets a key. It expires after <paramref name="timeToLive"/>, or never for null.</summary>
    public KeyValueTransaction Put(ReadOnlyMemory<byte> key, ReadOnlyMemory<byte> value, TimeSpan? timeToLive = null) =>
        Add(new(StepOp.Put, key, value, Milliseconds(timeToLive)));

    /// <summary>Sets a key. It expires after <paramref name="timeToLive"/>, or never for null.</summary>
    public KeyValueTransaction Put(string key, string value, TimeSpan? timeToLive = null) => Put(Bytes(key), Bytes(value), timeToLive);

    /// <summary>Removes a key, if it exists.</summary>
    public KeyValueTransaction Delete(ReadOnlyMemory<byte> key) => Add(new(StepOp.Delete, key));

    /// <summary>Removes a key, if it exists.</summary>
    public KeyValueTransaction Delete(string key) => Delete(Bytes(key));

    /// <summary>Lets an existing key expire after <paramref name="timeToLive"/>, or never for null. Its revision stays.</summary>
    public KeyValueTransaction Expire(ReadOnlyMemory<byte> key, TimeSpan? timeToLive) =>
        Add(new(StepOp.Expire, key, default, Milliseconds(timeToLive)));

    /// <summary>Lets an existing key expire after <paramref name="timeToLive"/>, or never for null. Its revision stays.</summary>
    public KeyValueTransaction Expire(string key, TimeSpan? timeToLive) => Expire(Bytes(key), timeToLive);

    private static long? Milliseconds(TimeSpan? time) => time is { } span ? (long)Math.Ceiling(span.TotalMilliseconds) : null;

    private KeyValueTransaction Add(TransactionStep step)
    {
        Steps.Add(step with { Key = step.Key.ToArray(), Value = step.Value.ToArray() });      // the caller may reuse its buffers
        return this;
    }
}

/// <summary>The numbers are in logs, so they stay.</summary>
internal enum StepOp : byte
{
    If = 1,
    IfValue = 2,
    Put = 3,
    Delete = 4,
    Expire = 5,
}

/// <summary>A condition or a change. A field that its kind does not use is empty.</summary>
internal readonly record struct TransactionStep(
    StepOp Kind, ReadOnlyMemory<byte> Key, ReadOnlyMemory<byte> Value = default, long? TimeToLiveMs = null)
{
    public Precondition Condition { get; init; }

    public bool IsCondition => Kind is StepOp.If or StepOp.IfValue;
}
