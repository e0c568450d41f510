namespace Actors.Replication.KeyValue;

/// <summary>The common part of the results of the <c>Try</c> calls of a <see cref="KeyValueClient"/>.</summary>
/// <remarks>The other fields are valid only when <see cref="Outcome"/> is <see cref="Outcome.Ok"/>.</remarks>
public abstract record KeyValueResult
{
    private protected KeyValueResult(GroupReply reply)
    {
        Outcome = reply.Outcome;
        Error = reply.Error;
        Index = reply.Index;
        Age = reply.Age;
        IsLossy = reply.IsLossy;
        RetryAfter = reply.RetryAfter;
    }

    /// <summary>How the request ended. A failed condition is <see cref="Outcome.Ok"/>, because the machine has answered.</summary>
    public Outcome Outcome { get; }

    /// <summary>The reason for a person to read, in one line; empty when the request succeeded.</summary>
    public string Error { get; }

    /// <summary>The index at which the request was applied or read; 0 when it was not.</summary>
    public long Index { get; }

    /// <summary>See <see cref="GroupReply.Age"/>.</summary>
    public TimeSpan Age { get; }

    /// <summary>See <see cref="GroupReply.IsLossy"/>.</summary>
    public bool IsLossy { get; }

    /// <summary>See <see cref="GroupReply.IsDiskFull"/>.</summary>
    public bool IsDiskFull => SpaceRule.IsRefusal(Outcome, Error);

    /// <summary>See <see cref="GroupReply.MayBeUndone"/>.</summary>
    public bool MayBeUndone => Tokens.IsInDoubt(Outcome, Error);

    /// <summary>See <see cref="GroupReply.RetryAfter"/>.</summary>
    public TimeSpan RetryAfter { get; }

    /// <summary>Decodes a successful reply. If the key-value machine did not write the reply, the outcome is <paramref name="garbled"/>, because the effect of a command is then unknown.</summary>
    internal static T From<T>(GroupReply reply, Outcome garbled, Func<GroupReply, T> empty, Func<GroupReply, T> decode)
    {
        if (reply.Outcome is not Outcome.Ok)
            return empty(reply);
        try
        {
            return decode(reply);
        }
        catch (CommandRejectedException e)
        {
            return empty(reply with { Outcome = garbled, Payload = default, Error = e.Message });
        }
    }
}

/// <summary>The answer to put, delete and compare-and-set.</summary>
public sealed record WriteResult : KeyValueResult
{
    internal WriteResult(GroupReply reply) : base(reply)
    {
    }

    internal WriteResult(TransactionResult put) : base(put) =>
        (Changed, ConditionFailed, Revision) = (put.Committed, put.FailedCondition is not null, put.Revision);

    /// <summary>True when the write took effect. False for a failed condition, and for the delete of a missing key.</summary>
    public bool Changed { get; init; }

    /// <summary>True when the condition did not hold, so nothing changed.</summary>
    public bool ConditionFailed { get; init; }

    /// <summary>The key's revision after the request; 0 when it does not exist.</summary>
    public long Revision { get; init; }

    /// <summary>For a failed compare-and-set: the present value, if the key exists and the value has at most <see cref="KeyValueLimits.MaxReturnedValueBytes"/>. Otherwise null.</summary>
    public ReadOnlyMemory<byte>? PresentValue { get; init; }
}

/// <summary>The answer to a transaction.</summary>
public sealed record TransactionResult : KeyValueResult
{
    internal TransactionResult(GroupReply reply) : base(reply)
    {
    }

    /// <summary>True when all conditions held, and all changes were applied.</summary>
    public bool Committed { get; init; }

    /// <summary>The first condition that did not hold, counted from 0 among the conditions; null when none failed.</summary>
    public int? FailedCondition { get; init; }

    /// <summary>The revision of all puts and deletes. After a failed condition, that of its key, or 0 for a missing key.</summary>
    public long Revision { get; init; }

    /// <summary>The number of changed keys. A missing key that stays missing does not count.</summary>
    public int Changes { get; init; }
}

/// <summary>The answer to the deletion of a prefix. Its outcome is that of the last step.</summary>
public sealed record DeletePrefixResult : KeyValueResult
{
    internal DeletePrefixResult(KeyValueResult last) : base(last)
    {
    }

    /// <summary>The number of keys that are known to be deleted, also after a failure.</summary>
    public long Deleted { get; init; }
}

/// <summary>The answer to an increment.</summary>
public sealed record IncrementResult : KeyValueResult
{
    internal IncrementResult(GroupReply reply) : base(reply)
    {
    }

    /// <summary>The number after the increment.</summary>
    public long Number { get; init; }

    /// <summary>The key's revision after the increment.</summary>
    public long Revision { get; init; }
}

/// <summary>The answer to get.</summary>
public sealed record GetResult : KeyValueResult
{
    internal GetResult(GroupReply reply) : base(reply)
    {
    }

    /// <summary>True when the key exists.</summary>
    public bool Found { get; init; }

    /// <summary>The index of the command that wrote the key last; 0 when it does not exist.</summary>
    public long Revision { get; init; }

    /// <summary>The value; empty when the key does not exist.</summary>
    public ReadOnlyMemory<byte> Value { get; init; }

    /// <summary>When the key expires; null for never. Only <see cref="KeyValueClient.TryGetWithExpiryAsync"/> sets it.</summary>
    public DateTimeOffset? ExpiresAt { get; init; }
}

/// <summary>One page of a scan. It shows all its keys at <see cref="KeyValueResult.Index"/>. The next page is read at another index.</summary>
public sealed record ScanPage : KeyValueResult
{
    internal ScanPage(GroupReply reply) : base(reply)
    {
    }

    /// <summary>The entries in ascending order of their keys.</summary>
    public IReadOnlyList<KeyValueEntry> Entries { get; init; } = [];

    /// <summary>True when there are more keys. Continue with the last key of <see cref="Entries"/>.</summary>
    public bool More { get; init; }
}

/// <summary>One key of a page.</summary>
/// <param name="Key">The key.</param>
/// <param name="Revision">The index of the command that wrote the key last.</param>
/// <param name="Value">The value; empty when only keys were requested.</param>
public readonly record struct KeyValueEntry(ReadOnlyMemory<byte> Key, long Revision, ReadOnlyMemory<byte> Value);

/// <summary>One change of one key.</summary>
/// <param name="Key">The key.</param>
/// <param name="Deleted">True when the key was deleted, false when it was written.</param>
/// <param name="Revision">The index of the command that changed the key.</param>
/// <param name="Value">The new value; empty when the key was deleted.</param>
public readonly record struct KeyValueChange(ReadOnlyMemory<byte> Key, bool Deleted, long Revision, ReadOnlyMemory<byte> Value)
{
    /// <summary>True when this is no change. The watch has then seen all changes up to <see cref="Revision"/>, and can be resumed from there.</summary>
    public bool IsPosition { get; init; }

    /// <summary>True when the next change of this watch belongs to the same transaction.</summary>
    public bool More { get; init; }

    /// <summary>A watch after this revision misses nothing. In the middle of a transaction, it gets that whole transaction again.</summary>
    public long ResumeAfter => More ? Revision - 1 : Revision;
}
