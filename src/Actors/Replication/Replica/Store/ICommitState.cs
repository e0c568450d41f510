namespace Actors.Replication;

/// <summary>What <see cref="ReplicaStore"/> reads of the protocol.</summary>
internal interface ICommitState
{
    /// <summary>The highest index that is known to be committed.</summary>
    long CommitIndex { get; }

    /// <summary>The accepted losses that this replica's log includes.</summary>
    IReadOnlyList<Loss> LossesInLog { get; }
}
