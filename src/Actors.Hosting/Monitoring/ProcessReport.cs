namespace Actors.Hosting.Monitoring;

/// <summary>What a process says about itself. Processes of other versions read it as JSON, so a new field must be optional.</summary>
/// <param name="IsClient">True for a client node.</param>
/// <param name="Member">Null without a journal, or without Akka.Cluster.</param>
internal sealed record ProcessReport(ProcessUsage Usage, bool IsClient, MemberReport? Member)
{
    /// <summary>Null without a journal.</summary>
    public SqlReport? Sql { get; init; }

    /// <summary>False when a list has a null, which JSON allows.</summary>
    public bool IsComplete()
    {
        var hasWholeMember = Member is null || !Items(Member).Contains(null);
        var hasWholeSql = Sql is null || !Items(Sql).Contains(null);
        return hasWholeMember && hasWholeSql;
    }

    private static IEnumerable<object?> Items(SqlReport sql) =>
        [.. sql.Plugins, .. sql.Imports, .. sql.Imports.SelectMany(import => import?.Lines ?? [])];

    private static IEnumerable<object?> Items(MemberReport member) =>
    [
        .. member.Regions, .. member.Failover?.Leases ?? [], .. member.Failover?.Evictions ?? [],
        .. member.Program?.TypeNames ?? [], .. member.Program?.Entities ?? [],
    ];
}

/// <param name="ProcessorSeconds">The processor time of all threads since the start.</param>
/// <param name="MemoryBytes">The working set.</param>
internal sealed record ProcessUsage(double ProcessorSeconds, double UptimeSeconds, long MemoryBytes);

/// <param name="Run">See <see cref="MemberNames.RunOf"/>.</param>
/// <param name="Failover">Null without fast failover.</param>
internal sealed record MemberReport(string Run, IReadOnlyList<RegionCount> Regions, FailoverReport? Failover)
{
    public ProgramReport? Program { get; init; }
}

/// <summary>The shards of one shard region on one member, and the entities that live in them.</summary>
internal sealed record RegionCount(string Name, int Shards, int Entities);

/// <param name="HoldsLease">False while the entities of this member pause.</param>
/// <param name="Trouble">The line of its health check; empty when it is healthy.</param>
/// <param name="Leases">Those of all members. Empty while this member cannot read the roster.</param>
/// <param name="Evictions">The latest ones that this member has seen, oldest first.</param>
internal sealed record FailoverReport(
    bool HoldsLease, string Trouble, IReadOnlyList<MemberLease> Leases, IReadOnlyList<Eviction> Evictions);

/// <summary>The lease of a member, as the roster has it.</summary>
/// <param name="State">A word of <see cref="LeaseStates"/>.</param>
/// <param name="Seconds">The length of the lease; 0 without one.</param>
/// <param name="TimeoutSeconds">How long the member may be silent; 0 without a lease.</param>
internal sealed record MemberLease(string Run, string State, double Seconds = 0, double TimeoutSeconds = 0);

/// <param name="Member">The name that the member had then.</param>
/// <param name="Reason">A word of <see cref="EvictionReasons"/>.</param>
/// <param name="At">The time of the verdict.</param>
/// <param name="Seconds">From the member's last sign of life until its shards could start elsewhere, or until now.</param>
/// <param name="IsOver">False while its shards cannot start elsewhere yet.</param>
internal sealed record Eviction(string Run, string Member, string Reason, DateTimeOffset At, double Seconds, bool IsOver);

internal static class LeaseStates
{
    public const string Held = "held";

    /// <summary>The member gets no renewal, until it answers the suspicion.</summary>
    public const string Suspected = "suspected";

    /// <summary>The member never gets a lease again.</summary>
    public const string Revoked = "revoked";

    /// <summary>The member has no lease yet, or cannot renew it.</summary>
    public const string Missing = "missing";

    /// <summary>The member runs without fast failover.</summary>
    public const string Unused = "unused";

    /// <summary>The member does not answer, and the roster has no suspicion or cannot be read.</summary>
    public const string Unknown = "unknown";
}

internal static class EvictionReasons
{
    public const string Silent = "silent";
    public const string Ended = "ended";
    public const string BrokenLink = "broken-link";
    public const string BlockedPool = "blocked-pool";
    public const string Downed = "downed";

    /// <summary>The member that reports has not watched the evicted one.</summary>
    public const string Unknown = "unknown";

    public static readonly string[] All = [Silent, Ended, BrokenLink, BlockedPool, Downed, Unknown];
}
