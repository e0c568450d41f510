namespace Actors.Persistence.Failover;

internal enum EvictionReason
{
    /// <summary>The member has not renewed its lease for a whole timeout: it was frozen or cut off, or it lost its machine.</summary>
    Silent,

    /// <summary>The member's port refused connections, or another process had taken its address.</summary>
    Ended,

    /// <summary>The member reached the journal, but not all other members.</summary>
    BrokenLink,

    /// <summary>The member's thread pool ran no work.</summary>
    BlockedPool,

    /// <summary>An operator or a resolver has downed the member.</summary>
    Downed,
}

/// <summary>Why a run was evicted, as one other member has seen it.</summary>
/// <param name="Since">When the trouble began, by that member's clock.</param>
internal sealed record EvictionCause(EvictionReason Reason, TimeSpan Since);
