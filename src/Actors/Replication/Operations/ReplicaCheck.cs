using System.Runtime.Serialization;
using Actors.Membership;

namespace Actors.Replication.Operations;

/// <summary>The result of a replica's check of its log and state at one index. Replicas that agree have the same hashes there.</summary>
/// <param name="Index">The index of the check.</param>
/// <param name="LogHash">The hash of the entry there. It covers every entry before it.</param>
/// <param name="StateHash">The hash of all keys and values at that index, including sessions and tokens.</param>
/// <param name="Entries">The number of log entries that were read from the store and followed each other by their hashes. Entries that were cut are not counted.</param>
/// <param name="Keys">The number of keys of the state, including sessions and tokens.</param>
/// <param name="Bytes">The size of keys and values.</param>
public sealed record ReplicaCheck(long Index, UInt128 LogHash, UInt128 StateHash, long Entries, long Keys, long Bytes);

/// <summary>The results of all replicas of a group at one index.</summary>
/// <param name="Index">The index.</param>
/// <param name="Replicas">The replicas that answered, each with its latest <see cref="ReplicaStatus.Check"/>. That is the check at this index, if the replica has made it.</param>
public sealed record GroupCheck(long Index, IReadOnlyList<ReplicaStatus> Replicas)
{
    /// <summary>True when all replicas that have made the check at <see cref="Index"/> got the same result.</summary>
    public bool Agree => Replicas.Select(r => r.Check).Where(c => c?.Index == Index).Select(c => (c!.LogHash, c.StateHash)).Distinct().Count() <= 1;

    /// <summary>The first ten keys of the state machine that differ. Only <c>IClusterAdmin.VerifyAsync</c> looks for them.</summary>
    public IReadOnlyList<KeyDifference> Differences { get; init; } = [];

    /// <summary>Says why it has found no key although the replicas differ; otherwise empty.</summary>
    public string Remark { get; init; } = "";
}

/// <summary>A key that has different values on the replicas.</summary>
/// <param name="Key">The key as a text for people. Bytes that cannot be printed are written as <c>\xNN</c>.</param>
/// <param name="Hashes">A hash of the value on each node; null where the key is missing.</param>
public sealed record KeyDifference(string Key, IReadOnlyDictionary<NodeId, ulong?> Hashes);

/// <summary>An operation on a group was refused or failed, or its result is not known.</summary>
public sealed class OperationFailedException : Exception
{
    /// <summary>Creates the exception with one line for the operator.</summary>
    public OperationFailedException(Outcome outcome, string message) : base(message) => Outcome = outcome;

    // Akka.Remote needs this constructor and GetObjectData, so that an entity can pass the exception on to its caller.
#pragma warning disable SYSLIB0051, CS0672
    private OperationFailedException(SerializationInfo info, StreamingContext context) : base(info, context) =>
        Outcome = (Outcome)info.GetInt32(nameof(Outcome));

    /// <inheritdoc/>
    public override void GetObjectData(SerializationInfo info, StreamingContext context)
    {
        base.GetObjectData(info, context);
        info.AddValue(nameof(Outcome), (int)Outcome);
    }
#pragma warning restore SYSLIB0051, CS0672

    /// <summary>Failed: refused, and a retry is refused as well. Unknown: perhaps done. Unavailable, Overloaded: not done, try again later.</summary>
    public Outcome Outcome { get; }

    /// <summary>True when the request that failed is known to have changed nothing.</summary>
    public bool NotApplied => Outcome.IsNotApplied() && !this.Has(FailureMark.MayBeApplied);

    /// <summary>See <see cref="GroupReply.IsDiskFull"/>.</summary>
    public bool IsDiskFull => SpaceRule.IsRefusal(Outcome, Message);

    /// <summary>See <see cref="GroupReply.MayBeUndone"/>.</summary>
    public bool MayBeUndone => Tokens.IsInDoubt(Outcome, Message);

    /// <summary>True when the request has run before, and its entity has erased the reply. It does not run again.</summary>
    public bool IsErased { get; internal init; }

    /// <summary>The name of the unique index in which another entity has the key, if that is why a request was refused.</summary>
    public string? TakenIndex { get; internal init; }

    /// <summary>True when the caller must ask for something else. No group has refused the request.</summary>
    internal bool IsMisuse { get; init; }

    internal static OperationFailedException OfRequest(Outcome outcome, string reason) =>
        new(outcome, $"the request {(outcome.IsNotApplied() ? "failed" : "may have been applied")} ({outcome}): {reason}");
}
