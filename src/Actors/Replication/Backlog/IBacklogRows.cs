using Actors.Membership;
using Actors.Replication.Operations;

namespace Actors.Replication.Backlog;

/// <summary>A state machine that may keep messages or timers.</summary>
internal interface IHasBacklog
{
    IBacklogRows? Rows { get; }
}

/// <summary>Tells the library which rows of a state machine are messages or timers, and carries out their steps.</summary>
/// <remarks>They are ordinary rows, so they commit with their command, move with their shard key, and are in each backup.</remarks>
internal interface IBacklogRows
{
    /// <summary>True for each typed state machine, because its next version may emit effects.</summary>
    bool MayHaveEffects => false;

    /// <summary>True when the state needs a <see cref="BacklogSweep"/>.</summary>
    bool MayLackMarks => false;

    /// <summary>False below the level that has given the state machine its backlog. Older replicas refuse each step.</summary>
    bool IsInUse(IStateReader state) => true;

    /// <summary>True when the entry of this command must carry a wall time. It must not throw.</summary>
    bool NeedsWallTime(ReadOnlySpan<byte> command);

    /// <summary>True for a timer whose command adds data. See <see cref="IStateMachine.AddsData"/>.</summary>
    bool TimerAddsData(byte[] key, IStateReader state) => false;

    /// <summary>False when no value gives this key a mark. That saves a read of the old value.</summary>
    bool MayHaveMark(ReadOnlySpan<byte> key);

    /// <summary>Null for a row outside the backlog. It must not throw, although a copy may pass only the beginning of a value.</summary>
    BacklogMark? MarkOf(ReadOnlySpan<byte> key, ReadOnlySpan<byte> value);

    /// <summary>Called for each restored row, unless the whole cluster is restored.</summary>
    void Pause(byte[] key, byte[] value, RestorePlan? plan, ApplyContext context);

    /// <summary>Carries out a step, which may be a late copy. Returns null, or the stored refusal of a delivered message.</summary>
    /// <exception cref="NotNowException">The step must be repeated later.</exception>
    string? Take(BacklogStep step, ApplyContext context);

    /// <summary>Called when <see cref="Take"/> has failed for good, after its changes were undone.</summary>
    void OnRefused(BacklogStep step, string reason, ApplyContext context)
    {
    }

    /// <summary>Called when <see cref="Take"/> must wait, after its changes were undone. True when a row waits in its place now.</summary>
    bool TryPostpone(BacklogStep step, string reason, ApplyContext context) => false;

    /// <summary>See <see cref="BacklogItem.Text"/>.</summary>
    string Describe(byte[] key, byte[] value, IStateReader state);

    /// <summary>Tells apart the items that follow each other in one row; usually empty.</summary>
    byte[] IdentityOf(byte[] key, IStateReader state) => [];

    /// <summary>The group or keyspace for which a message waits. Null for each other row, also for a parked return.</summary>
    string? TargetOf(byte[] key, IStateReader state) => null;

    /// <summary>True when an operator's <see cref="BacklogReview.Target"/> chooses this row.</summary>
    bool IsChosenBy(string target, byte[] key, IStateReader state) => target == TargetOf(key, state);

    /// <summary>Null when no message waits under this key any more, and no channel is idle.</summary>
    Envelope? EnvelopeOf(byte[] key, IStateReader state) => null;

    /// <summary>Null when no handler may claim an effect under this key.</summary>
    EffectOffer? EffectOf(byte[] key, IStateReader state) => null;

    /// <summary>The trace of a message or timer.</summary>
    StoredTrace TraceOf(byte[] key, IStateReader state) => default;

    /// <summary>Marks rows from a key on, while the budget lasts. Returns the key for the next call; null at the end.</summary>
    byte[]? Sweep(byte[] from, ref int budget, ApplyContext context) => null;

    /// <summary>False for a row that belongs to another shard at the moment.</summary>
    bool Serves(ReadOnlySpan<byte> key, IStateReader state) => true;
}

/// <summary>Where a row stands in the backlog.</summary>
/// <param name="Time">In milliseconds since 1970, and not negative.</param>
internal readonly record struct BacklogMark(BacklogList List, long Time);

/// <summary>A message on its way.</summary>
/// <param name="Target">The name of a keyspace or group.</param>
/// <param name="ShardKey">Null for a group.</param>
/// <param name="Content">The content of its <see cref="StepKind.Deliver"/> or <see cref="StepKind.Forget"/>.</param>
internal sealed record Envelope(string Target, string? ShardKey, byte[] Content)
{
    /// <summary>For a group with many recipients: see <see cref="Destination.Space"/>.</summary>
    public byte[] Space { get; init; } = [];
}

/// <summary>The group that takes a message, or the reason why none does.</summary>
/// <param name="Space">The part of that group's state that belongs to the shard key.</param>
/// <param name="Trouble">Null when there is a group.</param>
/// <param name="IsLasting">True when waiting does not help.</param>
internal readonly record struct Destination(GroupId Group, byte[] Space, string? Trouble = null, bool IsLasting = false)
{
    public static Destination Unknown(string trouble) => new(default, [], trouble);

    public static Destination None(string trouble) => new(default, [], trouble, IsLasting: true);
}

/// <summary>The command or step changes nothing, and may succeed later. A client gets <see cref="Outcome.Overloaded"/>.</summary>
internal sealed class NotNowException(string message, Exception? cause = null) : Exception(message, cause)
{
    /// <inheritdoc cref="Applied.AwaitsUpgrade"/>
    public bool AwaitsUpgrade { get; init; }

    /// <inheritdoc cref="Applied.AwaitsCatchUp"/>
    public bool AwaitsCatchUp { get; init; }

    /// <summary>Given for <see cref="StepResult.Stale"/>.</summary>
    public long? ChannelFloor { get; init; }
}
