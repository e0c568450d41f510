using Actors.Membership;

namespace Actors.Replication;

/// <summary>The replication protocol of a group.</summary>
public enum Protocol : byte
{
    /// <summary>The primary orders entries and sends them to all backups. The backups acknowledge to the primary, and the primary replies.</summary>
    PrimaryBackup = 0,

    /// <summary>The head orders entries, each member forwards them to the next, and the tail replies. An entry is committed when all members hold it. The views come from the directory.</summary>
    Chain = 1,
}

/// <summary>The authority that decides on a group's views.</summary>
public enum ViewAuthority : byte
{
    /// <summary>The group itself. Its views are entries of its log.</summary>
    Self = 0,

    /// <summary>The group <see cref="GroupSettings.Directory"/> of the same cluster.</summary>
    Directory = 1,
}

/// <summary>The rule by which an entry is committed.</summary>
public enum CommitRule : byte
{
    /// <summary>Every member of the newest view must hold the entry durably. A dead member delays writes until it is kicked.</summary>
    All = 0,

    /// <summary>A majority of the view must hold the entry durably. A dead member delays nothing and is not kicked.</summary>
    Majority = 1,

    /// <summary>
    /// Lossy: the primary answers a write before the others have it. A failover loses the writes that had not reached them. Only with <see cref="Durability.Memory"/>.
    /// </summary>
    One = 2,
}

/// <summary>Where a replica keeps log and state.</summary>
public enum Durability : byte
{
    /// <summary>On disk. A replica syncs its log before it acknowledges anything.</summary>
    Fsync = 0,

    /// <summary>In memory. A replica that ends forgets its data and comes back as a new member. Only its promises in elections are on disk. Only with <see cref="CommitRule.One"/>.</summary>
    Memory = 1,
}

/// <summary>How a primary, or the tail of a chain, makes sure that it may still answer a linearizable read.</summary>
public enum ReadGuard : byte
{
    /// <summary>By a round of messages after the read arrived, to a quorum, or through every member of a chain. No clock is trusted.</summary>
    Barrier = 0,

    /// <summary>
    /// By a lease: promises of a quorum, or in a chain an answer of the directory, that hold for some time. Reads need no round, but clocks must keep
    /// <see cref="GroupSettings.MaxClockDrift"/>. Without a valid lease this is like <see cref="Barrier"/>.
    /// </summary>
    Lease = 1,

    /// <summary>Not at all: any replica answers from its present state. A lossy group must use this, and no other group may.</summary>
    Stale = 2,

    /// <summary>As <see cref="Lease"/>, and every link of a chain holds a lease and answers reads (CRAQ). See <see cref="IStateMachine.KeysOf"/>.</summary>
    Any = 3,
}

/// <summary>The settings of one replicated group. All its nodes should have the same settings. The members and the commit rule must be the same.</summary>
/// <remarks>The defaults suit machines in one network with round trips of a few milliseconds.</remarks>
public sealed record GroupSettings
{
    private readonly ViewAuthority _authority;

    /// <summary>The group's name.</summary>
    public required GroupId Id { get; init; }

    /// <summary>The nodes that found the group, at least one. Later members are in the log, not here.</summary>
    public required IReadOnlyList<NodeId> InitialMembers { get; init; }

    /// <summary>The initial member that founds the group, and usually leads it first. By default the first by name, because the settings of other nodes may name the members in another order.</summary>
    internal NodeId Founder { get => field.IsNone ? InitialMembers.Min() : field; init; }

    /// <summary>For the cluster's own groups: no setting names the members. So <see cref="InitialMembers"/> changes when the cluster grows, and may not be the founders.</summary>
    internal bool HasDefaultMembers { get; init; }

    /// <summary>
    /// The number of nodes that hold the group, from 1 to 32. The cluster chooses them, and replaces those that are lost.
    /// </summary>
    /// <remarks>
    /// With null, the default, the group stays on <see cref="InitialMembers"/>. But in a cluster with <c>initial-nodes</c>, a new
    /// group has three copies, unless its settings name members.
    /// </remarks>
    public int? Copies { get; init; }

    internal const int DefaultCopies = 3;

    /// <summary>True if the shard's log also stays within its part of the <see cref="Storage.LogBudget"/>.</summary>
    internal bool SharesLog { get; init; }

    internal Placing Placing
    {
        get => field is not Placing.Members ? field : HasDefaultMembers ? Placing.System : Copies is null ? field : Placing.Copies;
        init;
    }

    /// <summary>For a shard: true when its keyspace lets this node hold it.</summary>
    internal bool MayBeHere { get; init; }

    /// <summary>True for a shard that came to be while this node ran. So it cannot have begun long ago on other nodes.</summary>
    internal bool IsNew { get; init; }

    /// <summary>The revision before the first entry. For a name that was used before, it is above all earlier revisions.</summary>
    internal long FirstRevision { get; init; }

    /// <summary>Default primary-backup.</summary>
    public Protocol Protocol { get; init; } = Protocol.PrimaryBackup;

    /// <summary>Default all.</summary>
    public CommitRule Commit { get; init; } = CommitRule.All;

    /// <summary>Default fsync.</summary>
    public Durability Durability { get; init; } = Durability.Fsync;

    /// <summary>True when the group is lossy: a write that was answered may be lost, because availability was chosen over consistency.</summary>
    public bool IsLossy => Durability is Durability.Memory;

    /// <summary>
    /// The authority that decides on views. A chain always uses the directory. A primary-backup group decides itself by default. With <see cref="CommitRule.All"/> it may use the directory as well,
    /// and then goes on down to one replica.
    /// </summary>
    public ViewAuthority Authority
    {
        get => Protocol is Protocol.Chain ? ViewAuthority.Directory : _authority;
        init => _authority = value;
    }

    /// <summary>The name of the group that holds the views of other groups.</summary>
    public static readonly GroupId Directory = new(ReservedGroups.Prefix + "directory");

    /// <summary>Default barrier.</summary>
    public ReadGuard Reads { get; init; } = ReadGuard.Barrier;

    /// <summary>
    /// How long a lease lasts, from the sending of the message that a quorum or the directory answered. Only used when <see cref="Reads"/> is lease or any. Default 250 ms; at least twice
    /// <see cref="HeartbeatInterval"/>. With <see cref="MaxClockDrift"/> it is at most <see cref="ElectionTimeout"/>, because elections would otherwise wait for it.
    /// </summary>
    public TimeSpan LeaseDuration { get; init; } = TimeSpan.FromMilliseconds(250);

    /// <summary>
    /// How much faster the clock of one node may run than another's, as a share: 0.01 means 10 ms in a second. Default 0.01, about 20 times the drift of
    /// clocks under NTP; 0 to 0.5. With more drift, or a machine whose clock stands still while it is suspended, reads by lease may be stale.
    /// </summary>
    public double MaxClockDrift { get; init; } = 0.01;

    /// <summary>With fewer members than this, writes stop. Default 2; 1 to the number of initial members.</summary>
    public int MinInView { get; init; } = 2;

    /// <summary>True when <see cref="MinInView"/> is 1 only because the cluster began with one node.</summary>
    internal bool HasMinInViewOfOneNode { get; init; }

    /// <summary>The value that the directory records for a group that begins on so many nodes.</summary>
    internal int MinInViewOn(int founders) => HasMinInViewOfOneNode ? Math.Min(2, founders) : MinInView;

    /// <summary>What a directed group needs now. From its third node on, it writes to a single copy only if the settings say so.</summary>
    /// <param name="first">The value with which the group has begun.</param>
    /// <param name="nodes">How many nodes belong to the group.</param>
    internal int MinInViewAfterGrowth(int first, int nodes) => first == 1 && nodes >= 3 ? Math.Min(2, MinInViewOn(nodes)) : first;

    /// <summary>How often the primary sends a message to its backups. Default 50 ms; 1 ms to a third of <see cref="ElectionTimeout"/>.</summary>
    public TimeSpan HeartbeatInterval { get; init; } = TimeSpan.FromMilliseconds(50);

    /// <summary>
    /// The silence after which a backup asks for votes, drawn between this and twice this. A primary that hears no quorum for this long steps down. While messages come late because a machine is
    /// busy, both wait up to four times as long. Default 300 ms; at least three times <see cref="HeartbeatInterval"/>.
    /// </summary>
    public TimeSpan ElectionTimeout { get; init; } = TimeSpan.FromMilliseconds(300);

    /// <summary>
    /// The silence after which the primary proposes to kick a member. Only with commit rule all, and in a directory of more than three members. The same limit holds for the primary's disk under every
    /// commit rule: a primary whose write takes longer falls silent, so that another member takes over. Default 1 s; at least <see cref="ElectionTimeout"/>.
    /// </summary>
    public TimeSpan KickAfter { get; init; } = TimeSpan.FromSeconds(1);

    /// <summary>
    /// The number of entries by which a member may be behind a majority. When it is further behind for longer than <see cref="ElectionTimeout"/>, the primary proposes to kick it (commit
    /// rule all). Default 5,000; above 0.
    /// </summary>
    public int MaxLagEntries { get; init; } = 5_000;

    /// <summary>As <see cref="MaxLagEntries"/>, in bytes. Default 8 MiB; above 0.</summary>
    public long MaxLagBytes { get; init; } = 8 << 20;

    /// <summary>How long a member may lack entries that a majority holds before the primary proposes to kick it (commit rule all). A slow member can delay writes this long. Default 1 s; above 0.</summary>
    public TimeSpan MaxLagTime { get; init; } = TimeSpan.FromSeconds(1);

    /// <summary>True when writes also wait for a member with a disk that has become slow (commit rule all). Default false.</summary>
    public bool WaitForSlowDisks { get; init; }

    /// <summary>A member that is behind for so long is left out.</summary>
    internal TimeSpan LongestLag => MaxLagTime < KickAfter ? MaxLagTime : KickAfter;

    /// <summary>The number of entries that may wait for their commit. Further requests are answered Overloaded. Default 10,000; above 0.</summary>
    public int MaxPendingEntries { get; init; } = 10_000;

    /// <summary>The bytes of entries that may wait for their commit. Further requests are answered Overloaded. Default 16 MiB; above 0.</summary>
    public long MaxPendingBytes { get; init; } = 16 << 20;

    /// <summary>The largest command or query. Default and maximum 72 kB (73,728 bytes), which fits a default Akka.Remote frame.</summary>
    public int MaxCommandBytes { get; init; } = MaxCommandBytesLimit;

    /// <summary>The bytes of entries that may be on their way to one backup without an acknowledgement. Default 4 MiB; at least <see cref="MaxCommandBytes"/>.</summary>
    public int WindowBytes { get; init; } = 4 << 20;

    /// <summary>The bytes of recent log entries that are kept in memory for backups that are a little behind. Older entries are read from the store. Default 16 MiB; above 0.</summary>
    public long LogCacheBytes { get; init; } = 16 << 20;

    /// <summary>The size of the log above which entries that the stored state covers are cut off, down to about half of it. A member that needs them gets the state instead. Default 256 MiB; above 0.</summary>
    public long LogLimitBytes { get; init; } = 256 << 20;

    /// <summary>The bytes in one message of a state transfer. Four such messages are on their way at a time. Default and maximum 64 KiB; at least 64.</summary>
    public int TransferChunkBytes { get; init; } = 64 << 10;

    /// <summary>The bytes of state that one replica fetches in a second at most. This leaves disks and processors free for writes. Default 24 MiB; at least 64 KiB.</summary>
    public long TransferBytesPerSecond { get; init; } = 24 << 20;

    /// <summary>How long applied changes may wait in memory before they are written to the store in one batch. Default 1 s; above 0.</summary>
    public TimeSpan StateFlushInterval { get; init; } = TimeSpan.FromSeconds(1);

    /// <summary>
    /// The number of sessions that are kept. When all are in use, a new session replaces the least recently used one. A new session is answered Overloaded while all were used in the last
    /// 10 s. Default 10,000; above 0.
    /// </summary>
    public int MaxSessions { get; init; } = 10_000;

    /// <summary>The log time after which an unused session expires. Default 1 h; above 0.</summary>
    public TimeSpan SessionTimeout { get; init; } = TimeSpan.FromHours(1);

    /// <summary>The log time for which an idempotency token is remembered. Default 24 h; above 0.</summary>
    public TimeSpan TokenRetention { get; init; } = TimeSpan.FromHours(24);

    /// <summary>The number of tokens that are remembered. When it is reached, requests with a new token are answered Overloaded. By default only <see cref="MaxTokenBytes"/> limits them; above 0.</summary>
    public int MaxTokens { get; init; } = int.MaxValue;

    /// <summary>
    /// The bytes of the state that remembered tokens may take. When they are used up, requests with a new token are answered Overloaded until the oldest token is forgotten. A token takes about
    /// 100 bytes and twice its own length. The default of 2 GiB is enough for 100 writes a second with tokens of 36 bytes, each remembered for a day. Above 0.
    /// </summary>
    public long MaxTokenBytes { get; init; } = 2L << 30;

    /// <summary>The number of published changes that are kept for watchers that resume. Default 10,000; above 0.</summary>
    public int EventsKept { get; init; } = 10_000;

    /// <summary>Makes the state machine of a replica. It is called once for each run of the replica.</summary>
    public required Func<IStateMachine> StateMachine { get; init; }

    /// <summary>The number of heartbeats without work before a group goes idle, so that work that comes and goes does not start and stop timers. Only simulations use fewer.</summary>
    internal int QuietHeartbeats { get; init; } = 4;

    /// <summary>A group that appends fewer bytes in a <see cref="QuietLogInterval"/> is quiet, and trims its log to this size.</summary>
    internal long QuietLogBytes { get; init; } = 1 << 20;

    /// <summary>Only simulations change it, together with <see cref="QuietLogBytes"/>.</summary>
    internal TimeSpan QuietLogInterval { get; init; } = TimeSpan.FromSeconds(10);

    /// <summary>The region of each node, for a group that must survive the loss of a region; otherwise null.</summary>
    internal Func<NodeId, string>? RegionOf { get; init; }

    internal const int MaxCommandBytesLimit = 72 << 10;

    /// <summary>No lease is longer, so no replica needs to promise more.</summary>
    internal static readonly TimeSpan LongestPromise = TimeSpan.FromHours(1);

    /// <summary>Bytes of applied changes that are written to the store without waiting for <see cref="StateFlushInterval"/>.</summary>
    internal const long StateFlushBytes = 4 << 20;

    /// <summary>The bytes of entries in one message between replicas. Akka.Remote's default frame has 128,000 bytes, so one more entry still fits.</summary>
    internal const int MaxBatchBytes = 48 << 10;

    /// <summary>Checks every value and combination.</summary>
    /// <exception cref="ArgumentException">A value is out of range. The message names the setting as it is written in HOCON, and the range.</exception>
    public GroupSettings Validated()
    {
        Require(InitialMembers.Count is > 0 and <= ViewRecord.MaxMembers, "members", $"must name 1 to {ViewRecord.MaxMembers} nodes, names {InitialMembers.Count}");
        var twice = InitialMembers.CountBy(node => node).FirstOrDefault(node => node.Value > 1).Key;
        Require(twice.IsNone, "members", $"names {twice} twice");
        Require(Protocol is Protocol.PrimaryBackup or Protocol.Chain, "protocol", "must be primary-backup or chain");
        Require(Commit is CommitRule.All or CommitRule.Majority or CommitRule.One, "commit", "must be all, majority or one");
        Require(Authority is ViewAuthority.Self or ViewAuthority.Directory, "authority", "must be self or directory");
        Require(Enum.IsDefined(Reads), "reads", "must be barrier, lease, any or stale");
        if (Conflict is var (setting, rule))
            Require(false, setting, rule);
        Require(MaxClockDrift is >= 0 and <= 0.5, "max-clock-drift", $"must be from 0 to 0.5, is {MaxClockDrift}");
        Require(Copies is null or (> 0 and <= ViewRecord.MaxMembers), "copies", $"must be from 1 to {ViewRecord.MaxMembers}, is {Copies}");
        var (size, counted) = Placing is Placing.Copies ? (Copies ?? DefaultCopies, "copies") : (InitialMembers.Count, "members");
        Require(MinInView >= 1 && MinInView <= size, "min-in-view", $"must be from 1 to the number of {counted} ({size}), is {MinInView}");
        Require(HeartbeatInterval >= TimeSpan.FromMilliseconds(1), "heartbeat-interval", "must be at least 1 ms");
        Require(ElectionTimeout >= 3 * HeartbeatInterval, "election-timeout", $"must be at least three times heartbeat-interval ({HeartbeatInterval.TotalMilliseconds} ms), is {ElectionTimeout.TotalMilliseconds} ms");
        if (HasLeases)
            RequireLeaseFits();
        Require(KickAfter >= ElectionTimeout, "kick-after", $"must be at least election-timeout ({ElectionTimeout.TotalMilliseconds} ms), is {KickAfter.TotalMilliseconds} ms");
        Require(MaxLagEntries > 0, "max-lag-entries", "must be above 0");
        Require(MaxLagBytes > 0, "max-lag-bytes", "must be above 0");
        Require(MaxLagTime > TimeSpan.Zero, "max-lag-time", "must be above 0");
        Require(MaxPendingEntries > 0, "max-pending-entries", "must be above 0");
        Require(MaxPendingBytes > 0, "max-pending-bytes", "must be above 0");
        Require(MaxCommandBytes is > 0 and <= MaxCommandBytesLimit, "max-command-bytes", $"must be from 1 to {MaxCommandBytesLimit}, is {MaxCommandBytes}");
        Require(WindowBytes >= MaxCommandBytes, "window-bytes", $"must be at least max-command-bytes ({MaxCommandBytes}), is {WindowBytes}");
        Require(LogCacheBytes > 0, "log-cache-bytes", "must be above 0");
        Require(LogLimitBytes > 0, "log-limit-bytes", "must be above 0");
        Require(TransferChunkBytes is >= 64 and <= 64 << 10, "transfer-chunk-bytes", $"must be from 64 to {64 << 10}, is {TransferChunkBytes}");
        Require(TransferBytesPerSecond >= 64 << 10, "transfer-bytes-per-second", $"must be at least {64 << 10}, is {TransferBytesPerSecond}");
        Require(StateFlushInterval > TimeSpan.Zero, "state-flush-interval", "must be above 0");
        Require(MaxSessions > 0, "max-sessions", "must be above 0");
        Require(SessionTimeout > TimeSpan.Zero, "session-timeout", "must be above 0");
        Require(TokenRetention > TimeSpan.Zero, "token-retention", "must be above 0");
        Require(MaxTokens > 0, "max-tokens", "must be above 0");
        Require(MaxTokenBytes > 0, "max-token-bytes", "must be above 0");
        Require(EventsKept > 0, "events-kept", "must be above 0");
        return this;
    }

    internal bool HasLeases => Reads is ReadGuard.Lease or ReadGuard.Any;

    /// <summary>The first setting that does not fit the others, and the rule that it breaks; null when all fit.</summary>
    internal (string Setting, string Rule)? Conflict
        => Id == Directory && (Protocol is Protocol.Chain || Authority is ViewAuthority.Directory || IsLossy)
            ? ("protocol", "must be primary-backup, with authority = self and durability = fsync: the group that holds the views of others decides on its own, and may lose nothing")
        : Protocol is Protocol.Chain && Commit is not CommitRule.All
            ? ("commit", "must be all with protocol = chain: a new view of a chain may lack the nodes that hold a write committed by fewer than all")
        : Authority is ViewAuthority.Directory && Commit is not CommitRule.All
            ? ("commit", "must be all with authority = directory: the directory may begin a view without the nodes that hold a write committed by fewer than all")
        : Authority is ViewAuthority.Directory && Protocol is not Protocol.Chain && Reads is ReadGuard.Lease
            ? ("reads", "must be barrier in a primary-backup group with authority = directory: leases are available in chains, and with authority = self")
        : Protocol is not Protocol.Chain && Reads is ReadGuard.Any
            ? ("reads", "= any needs protocol = chain: the backups of a primary answer only stale reads")
        : Commit is CommitRule.One && !IsLossy
            ? ("commit", "must be all or majority with durability = fsync: a failover loses writes that are on one disk only, even if they are synced")
        : Commit is not CommitRule.One && IsLossy
            ? ("commit", "must be one with durability = memory: replicas in memory forget their data when they restart, so a failover loses writes")
        : Reads is ReadGuard.Stale && !IsLossy
            ? ("reads", "must be barrier or lease with durability = fsync: each request can ask for a stale read instead")
        : Reads is not ReadGuard.Stale && IsLossy
            ? ("reads", "must be stale with durability = memory: reads of a lossy group cannot be consistent")
        : null;

    // A promise not to vote must not last longer than the election time-out, because it would delay the election.
    private void RequireLeaseFits()
    {
        var (shortest, longest) = (2 * HeartbeatInterval, ElectionTimeout / (1 + MaxClockDrift));
        Require(
            LeaseDuration >= shortest && LeaseDuration <= longest,
            "lease-duration",
            $"must be from two heartbeat-intervals ({shortest.TotalMilliseconds} ms) to what election-timeout and max-clock-drift allow ({Math.Floor(longest.TotalMilliseconds)} ms), is {LeaseDuration.TotalMilliseconds} ms");
    }

    private void Require(bool condition, string setting, string rule)
    {
        if (!condition)
            throw new ArgumentException($"group '{Id}': {setting} {rule}");
    }
}
