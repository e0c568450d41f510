using Actors.Replication.Operations;

namespace Actors.Replication.KeyValue;

/// <summary>The common part of the answers of a <see cref="KeyValueClient"/>. A failed request has no answer.</summary>
public abstract record KeyValueAnswer
{
    /// <exception cref="OperationFailedException">The request has failed.</exception>
    private protected KeyValueAnswer(KeyValueResult result)
    {
        if (result.Outcome is not Outcome.Ok)
            throw OperationFailedException.OfRequest(result.Outcome, result.Error);
        Index = result.Index;
        Age = result.Age;
        IsLossy = result.IsLossy;
    }

    /// <summary>The index at which the request was applied or read.</summary>
    public long Index { get; }

    /// <summary>See <see cref="GroupReply.Age"/>.</summary>
    public TimeSpan Age { get; }

    /// <summary>See <see cref="GroupReply.IsLossy"/>.</summary>
    public bool IsLossy { get; }
}

/// <summary>The answer to put, delete and compare-and-set.</summary>
public sealed record KeyWrite : KeyValueAnswer
{
    internal KeyWrite(WriteResult result) : base(result)
    {
        Changed = result.Changed;
        ConditionFailed = result.ConditionFailed;
        Revision = result.Revision;
        PresentValue = result.PresentValue;
    }

    /// <inheritdoc cref="WriteResult.Changed"/>
    public bool Changed { get; }

    /// <inheritdoc cref="WriteResult.ConditionFailed"/>
    public bool ConditionFailed { get; }

    /// <inheritdoc cref="WriteResult.Revision"/>
    public long Revision { get; }

    /// <inheritdoc cref="WriteResult.PresentValue"/>
    public ReadOnlyMemory<byte>? PresentValue { get; }
}

/// <summary>The answer to a transaction.</summary>
public sealed record TransactionCommit : KeyValueAnswer
{
    internal TransactionCommit(TransactionResult result) : base(result)
    {
        Committed = result.Committed;
        FailedCondition = result.FailedCondition;
        Revision = result.Revision;
        Changes = result.Changes;
    }

    /// <inheritdoc cref="TransactionResult.Committed"/>
    public bool Committed { get; }

    /// <inheritdoc cref="TransactionResult.FailedCondition"/>
    public int? FailedCondition { get; }

    /// <inheritdoc cref="TransactionResult.Revision"/>
    public long Revision { get; }

    /// <inheritdoc cref="TransactionResult.Changes"/>
    public int Changes { get; }
}

/// <summary>The answer to an increment.</summary>
public sealed record KeyIncrement : KeyValueAnswer
{
    internal KeyIncrement(IncrementResult result) : base(result)
    {
        Number = result.Number;
        Revision = result.Revision;
    }

    /// <inheritdoc cref="IncrementResult.Number"/>
    public long Number { get; }

    /// <inheritdoc cref="IncrementResult.Revision"/>
    public long Revision { get; }
}

/// <summary>The answer to get.</summary>
public sealed record KeyRead : KeyValueAnswer
{
    internal KeyRead(GetResult result) : base(result)
    {
        Found = result.Found;
        Revision = result.Revision;
        Value = result.Value;
        ExpiresAt = result.ExpiresAt;
    }

    /// <inheritdoc cref="GetResult.Found"/>
    public bool Found { get; }

    /// <inheritdoc cref="GetResult.Revision"/>
    public long Revision { get; }

    /// <inheritdoc cref="GetResult.Value"/>
    public ReadOnlyMemory<byte> Value { get; }

    /// <summary>When the key expires; null for never. Only <see cref="KeyValueClient.GetWithExpiryAsync"/> sets it.</summary>
    public DateTimeOffset? ExpiresAt { get; }
}

/// <summary>One page of a scan. It shows all its keys at <see cref="KeyValueAnswer.Index"/>.</summary>
public sealed record KeyPage : KeyValueAnswer
{
    internal KeyPage(ScanPage result) : base(result)
    {
        Entries = result.Entries;
        More = result.More;
    }

    /// <inheritdoc cref="ScanPage.Entries"/>
    public IReadOnlyList<KeyValueEntry> Entries { get; }

    /// <inheritdoc cref="ScanPage.More"/>
    public bool More { get; }
}
