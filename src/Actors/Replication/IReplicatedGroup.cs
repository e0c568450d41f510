using Actors.Membership;
using Actors.Replication.Operations;

namespace Actors.Replication;

/// <summary>How fresh the answer to a query must be.</summary>
public enum ReadMode : byte
{
    /// <summary>Linearizable: the primary confirms its epoch with a quorum before it answers. No clock is trusted.</summary>
    Barrier = 0,

    /// <summary>The nearest replica answers from its present state. The answer carries its index and age.</summary>
    Stale = 1,

    /// <summary>
    /// Linearizable, as the group's setting <c>reads</c> says: by the primary's lease, or like <see cref="Barrier"/>. This is the default. In a lossy group nothing is linearizable, and
    /// this is like <see cref="Stale"/>.
    /// </summary>
    Linearizable = 2,

    /// <summary>
    /// For a key of a keyspace whose shards are in another region: a copy on this node, which the first read fetches. The answer carries its age, which is at most 5 s while the shards can be reached.
    /// Everywhere else, and for all other queries, this is like <see cref="Stale"/>.
    /// </summary>
    Near = 3,
}

/// <summary>How a request ended.</summary>
public enum Outcome : byte
{
    /// <summary>Committed and applied (or read); <see cref="GroupReply.Payload"/> is the state machine's reply.</summary>
    Ok = 0,

    /// <summary>The state machine refused the request with an exception, and nothing changed. <see cref="GroupReply.Error"/> has the reason. Every retry gets the same answer.</summary>
    Failed = 1,

    /// <summary>Not applied: a queue or a disk is full. Try again later.</summary>
    Overloaded = 2,

    /// <summary>Not applied: no primary with a quorum can be reached from this node.</summary>
    Unavailable = 3,

    /// <summary>The request was sent, and no answer came in time. It may have been applied, or may be applied a little later.</summary>
    /// <remarks>After a restore, see also <see cref="GroupReply.MayBeUndone"/>.</remarks>
    Unknown = 4,

    /// <summary>Not applied: the session has expired. A new request gets a new session.</summary>
    Expired = 5,

    /// <summary>The idempotency token was used before with another command.</summary>
    /// <remarks>That may have been this command in the form of another release. So it may have been applied, and is not again.</remarks>
    TokenReused = 6,

    /// <summary>Not applied: the command, query, token or answer is over its limit of bytes.</summary>
    TooLarge = 7,

    /// <summary>Not applied: the group is a shard, and does not serve the key of the request now. The client of the keyspace sends the request to the right shard.</summary>
    Elsewhere = 8,
}

/// <summary>The answer to a command or a query.</summary>
/// <param name="Outcome">How the request ended. The other fields depend on it.</param>
/// <param name="Payload">The state machine's reply; empty unless <see cref="Outcome.Ok"/>.</param>
/// <param name="Index">The index at which the request was applied or read; 0 when it was not.</param>
/// <param name="Age">
/// For a stale or near read: the answer has every write that was acknowledged more than this time before the read began. It is at least
/// <see cref="UnknownAge"/> when the replica knows no such time. Zero for other requests.
/// </param>
/// <param name="Error">The reason for a person to read, in one line; empty when the request succeeded.</param>
public readonly record struct GroupReply(Outcome Outcome, ReadOnlyMemory<byte> Payload, long Index, TimeSpan Age, string Error)
{
    /// <summary>The age of an answer from a replica that cannot tell when it was last up to date. It is 100 years.</summary>
    public static TimeSpan UnknownAge { get; } = TimeSpan.FromDays(36_500);

    /// <summary>True when the group is lossy, so that answered writes and the data of reads may be lost. It is also false before the first answer.</summary>
    public bool IsLossy { get; init; }

    /// <summary>True when the group's syncs take so long that a write should not wait for others.</summary>
    internal bool SyncsSlowly { get; init; }

    /// <summary>For <see cref="Outcome.Overloaded"/>: the time before which a retry is useless; zero when that is not known.</summary>
    public TimeSpan RetryAfter { get; init; }

    /// <summary>True for <see cref="Outcome.Overloaded"/> when the group has no disk space for more data.</summary>
    public bool IsDiskFull => SpaceRule.IsRefusal(Outcome, Error);

    /// <summary>True for <see cref="Outcome.Unknown"/> when a restore may have undone the first write with this token.</summary>
    /// <remarks>Each repetition gets the same answer. Read the data, and use a new token if the write is missing.</remarks>
    public bool MayBeUndone => Tokens.IsInDoubt(Outcome, Error);

    /// <summary>True when the request is known to have changed nothing.</summary>
    public bool NotApplied => Outcome.IsNotApplied();

    /// <summary>Returns this reply when its outcome is <see cref="Outcome.Ok"/>.</summary>
    /// <exception cref="OperationFailedException">The request had another outcome.</exception>
    public GroupReply EnsureSuccess() => Outcome is Outcome.Ok ? this : throw OperationFailedException.OfRequest(Outcome, Error);
}

/// <summary>The answer to a command or a query that has succeeded.</summary>
/// <param name="Payload">The state machine's reply.</param>
/// <param name="Index">The index at which the request was applied or read.</param>
/// <param name="Age">See <see cref="GroupReply.Age"/>.</param>
/// <param name="IsLossy">See <see cref="GroupReply.IsLossy"/>.</param>
public readonly record struct GroupAnswer(ReadOnlyMemory<byte> Payload, long Index, TimeSpan Age, bool IsLossy);

/// <summary>One change that a state machine published.</summary>
/// <param name="Index">The index of the command that made the change. Several keys that one command changed share it.</param>
/// <param name="Key">The key that changed.</param>
/// <param name="Payload">The bytes that the state machine published.</param>
public readonly record struct GroupEvent(long Index, ReadOnlyMemory<byte> Key, ReadOnlyMemory<byte> Payload)
{
    /// <summary>True when this event is no change. The watch has then seen all changes up to <see cref="Index"/>, and can be resumed from there.</summary>
    public bool IsPosition { get; init; }

    /// <summary>True when the next change of this watch has the same index. A watch after <see cref="Index"/> would miss it.</summary>
    public bool More { get; init; }
}

/// <summary>A client of one replicated group. It finds the primary, keeps a session and retries requests. No command is applied twice.</summary>
/// <remarks>
/// The calls with <c>Try</c> return a failure as their <see cref="Outcome"/>. <see cref="ReplicationExtensions"/> has those that throw.
/// The caller may reuse the memory that it has passed when the call's task or stream has ended, with any result.
/// </remarks>
public interface IReplicatedGroup
{
    /// <summary>The group's name.</summary>
    GroupId Id { get; }

    /// <summary>Submits a command. The task completes when the command is committed and applied, when it is refused, or when the time is up.</summary>
    /// <param name="command">At most <c>max-command-bytes</c>.</param>
    /// <param name="token">
    /// An idempotency token of 1 to 128 bytes, or empty. When any client has used the token before, the command is not applied again for 24 hours of log time, and gets the first reply.
    /// </param>
    /// <param name="timeout">Counted from now; null for the configured request time-out.</param>
    Task<GroupReply> TrySubmitAsync(ReadOnlyMemory<byte> command, ReadOnlyMemory<byte> token = default, TimeSpan? timeout = null);

    /// <summary>Asks a query.</summary>
    Task<GroupReply> TryQueryAsync(ReadOnlyMemory<byte> query, ReadMode mode = ReadMode.Linearizable, TimeSpan? timeout = null);

    /// <summary>Watches the changes to keys that begin with <paramref name="prefix"/>, as this node applies them. It begins after the index <paramref name="after"/>, or with the present when that is null.</summary>
    /// <remarks>
    /// The stream ends only with an exception. When this node's replica starts again or leaves the group, the watch resumes after its last
    /// change. One that began with the present, and has had no change, throws instead.
    /// </remarks>
    /// <exception cref="OperationFailedException">The watch cannot continue, for example because the actor system has ended.</exception>
    /// <exception cref="CompactedException">Changes after <paramref name="after"/> are no longer held. Scan the keys, then watch from the index of the scan.</exception>
    IAsyncEnumerable<GroupEvent> WatchAsync(ReadOnlyMemory<byte> prefix, long? after, CancellationToken cancellation);

    /// <summary>
    /// Like <see cref="WatchAsync"/>, with positions (<see cref="GroupEvent.IsPosition"/>) among the changes. So a watch of keys that seldom change can be resumed, even after many writes to other keys.
    /// </summary>
    /// <exception cref="CompactedException">As in <see cref="WatchAsync"/>.</exception>
    IAsyncEnumerable<GroupEvent> WatchWithPositionsAsync(ReadOnlyMemory<byte> prefix, long? after, CancellationToken cancellation) => WatchAsync(prefix, after, cancellation);
}

/// <summary>The requested changes are no longer held, or the watcher fell too far behind.</summary>
public sealed class CompactedException : Exception
{
    private const string Advice = "scan, then watch from the position of the scan";

    /// <summary>Creates the exception. <paramref name="oldest"/> is the lowest index from which a watch can begin.</summary>
    public CompactedException(long oldest) : base($"changes up to index {oldest} are no longer held; {Advice}") => Oldest = oldest;

    private CompactedException(string message, long oldest) : base(message) => Oldest = oldest;

    /// <summary>The group has not reached <paramref name="after"/>. That index belongs to another history, from before a restore or from another cluster.</summary>
    internal static CompactedException Ahead(long after, long present)
        => new($"the group has reached index {present}, not {after}: that index is of another history; {Advice}", present);

    /// <summary>As <see cref="Ahead"/>, for the version of the map in a position of a keyspace.</summary>
    internal static CompactedException AheadOfMap(string keyspace, long version, long present) => new(
        $"the map of keyspace '{keyspace}' has reached version {present}, not {version}: that position is of another history; {Advice}",
        oldest: 0);

    /// <summary>The lowest value of <c>after</c> that is accepted.</summary>
    public long Oldest { get; }
}
