namespace Actors.Replication;

/// <summary>What <see cref="LogRetention"/> reads of the protocol. Without such followers, an index is the highest one.</summary>
internal interface IFollowerProgress
{
    /// <summary>The highest index that every follower holds.</summary>
    long HeldByFollowers { get; }

    /// <summary>The same for the followers that are heard, and that can catch up from this log.</summary>
    long HeldByLiveFollowers { get; }

    /// <summary>The log after this index is kept, because a follower with the state up to this index needs it.</summary>
    long KeptFrom { get; }

    /// <summary>The committed index that every node of the group holds; 0 when this replica cannot tell by itself.</summary>
    long HeldByAllNodes { get; }
}
