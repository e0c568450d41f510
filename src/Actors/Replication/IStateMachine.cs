using System.Buffers;

namespace Actors.Replication;

/// <summary>The user's code that a group replicates: commands that change state, and queries that read it.</summary>
/// <remarks>
/// All replicated state is in the <see cref="IStateSpace"/> that comes with each call. So every machine is durable, may be larger than memory, applies each command once and can be
/// transferred, without code of its own. An implementation must be deterministic. It uses no clock, no random source and no I/O, and keeps no state in fields between calls.
/// A field may cache data that is also in the space. One instance serves one replica, and is called from one thread at a time.
/// In a keyspace, a class that changes its fields gets a new instance for each call. The state can be used only until its call returns.
/// A class with mutable tables of more than about 50 entries also gets an instance for each call there. No instance is disposed.
/// </remarks>
public interface IStateMachine
{
    /// <summary>The highest level that this version of the state machine knows, from 1 to 255. Raise it with each version that applies a command differently.</summary>
    /// <remarks>The state machine must behave as <see cref="IStateReader.Level"/> says, because other replicas may still run an earlier version.</remarks>
    byte HighestLevel => 1;

    /// <summary>Applies one committed command. It is called once for each entry, in the same order on every replica.</summary>
    /// <remarks>
    /// An exception is a deterministic result: all changes of the call are undone, and the client gets a failed reply. The reply has the
    /// message of a <see cref="CommandRejectedException"/>, and only the type of any other exception.
    /// </remarks>
    /// <param name="command">The bytes that the client submitted.</param>
    /// <param name="context">State, position and log time of the command.</param>
    /// <param name="reply">The buffer for the reply. The reply is kept for repeated requests, so it should be small.</param>
    void Apply(ReadOnlySpan<byte> command, ApplyContext context, IBufferWriter<byte> reply);

    /// <summary>Answers a query from the present state, and must not change the state.</summary>
    /// <exception cref="CommandRejectedException">The query cannot be answered. The client gets the message.</exception>
    void Query(ReadOnlySpan<byte> query, IStateReader state, IBufferWriter<byte> reply);

    /// <summary>All keys of the state that a command may put or delete, in any state. Null, the default, when the command may change any key.</summary>
    /// <remarks>
    /// With <see cref="ReadGuard.Any"/>, a query of other keys need not ask the tail while the command is in flight. A machine that names keys must answer
    /// queries only from the state that it is given, and not from a cache in a field.
    /// </remarks>
    IReadOnlyList<byte[]>? KeysOf(ReadOnlySpan<byte> command) => null;

    /// <summary>False for a command that only deletes data. A group takes such commands even when its disks are full.</summary>
    /// <remarks>It is called only while a disk is full, and changes no result. An exception counts as true.</remarks>
    bool AddsData(ReadOnlySpan<byte> command) => true;
}

/// <summary>A state machine of the library. Its groups do not wait for a level that every peer knows.</summary>
internal interface IHasBaseLevel
{
    /// <summary>Its highest level in <see cref="Wire.ReleaseVersions.OldestPeer"/>.</summary>
    byte BaseLevel { get; }
}

/// <summary>A state machine that must act when an operator has accepted the loss of a part of its group's log.</summary>
internal interface ILossAware
{
    /// <summary>True when the first release has this machine too, and ignores losses. The machine then learns of a loss only in a group above the first level.</summary>
    bool NeedsTerms => false;

    /// <summary>Called instead of a command, for the entry with which the group goes on.</summary>
    void OnAcceptedLoss(ApplyContext context);

    /// <summary>Called when the data of a backup has replaced the state.</summary>
    void OnRestored(ApplyContext context)
    {
    }

    /// <summary>Follows <see cref="OnRestored"/> when other groups of the cluster have not gone back to the same moment.</summary>
    void OnRestoredAlone(ApplyContext context)
    {
    }

    /// <summary>The line for <see cref="ReplicaCondition.RangeInDoubt"/>; usually null.</summary>
    string? RangeDoubtIn(IStateReader state) => null;
}

/// <summary>A state machine with replies that may repeat stored data. Sessions and tokens keep replies, so a purge shortens them.</summary>
internal interface IQuotesData
{
    /// <summary>A reply with the same meaning and without such data.</summary>
    Applied WithoutData(Applied reply);
}

/// <summary>The state machine of a shard.</summary>
internal interface IShardMachine
{
    /// <summary>The state machine of the keyspace.</summary>
    IStateMachine Inner { get; }

    /// <summary>Describes the keys that the shard owns. A backup file fits only a shard with the same text.</summary>
    string RangeIn(IStateReader state);
}

/// <summary>A state machine whose data may later be in several groups. Its idempotency tokens count within a part of the state, so that they can move with it.</summary>
internal interface IDividedMachine
{
    /// <summary>The part of the state that <paramref name="command"/> concerns; null when the group refuses the command, so that no token may stand for the refusal.</summary>
    byte[]? PartOf(ReadOnlySpan<byte> command, IStateReader state);
}

/// <summary>An ordered map from bytes to bytes, which a state machine reads. Keys are compared as unsigned bytes.</summary>
public interface IStateReader
{
    /// <summary>The level of the state machine in this group. It begins at 1, and rises at one log entry when every node has a higher <see cref="IStateMachine.HighestLevel"/>.</summary>
    int Level => 1;

    /// <summary>See <see cref="GroupLevel"/>.</summary>
    internal int LibraryLevel => GroupLevel.First;

    /// <summary>The way to the node's log; null outside a replica.</summary>
    internal CallMonitor? Calls => null;

    /// <summary>Empty in a group that is no shard.</summary>
    internal ReadOnlySpan<byte> ShardKey => default;

    /// <summary>True for the part of a shard that belongs to one shard key.</summary>
    internal bool IsOfShardKey => false;

    /// <summary>True in a query that follows its prefetch. See <see cref="IPrefetches"/>.</summary>
    internal bool IsPrefetched => false;

    /// <summary>One value beside the keys. It is replicated, but backups and restores pass it by. Read it only behind a barrier.</summary>
    internal byte[]? Annex => throw new NotSupportedException();

    /// <summary>The value under <paramref name="key"/>, or null. The array belongs to the space: do not change it.</summary>
    byte[]? Get(ReadOnlySpan<byte> key);

    /// <summary>The pairs with <paramref name="from"/> ≤ key &lt; <paramref name="to"/> in ascending order. Without <paramref name="to"/> they go to the end. Do not write while enumerating.</summary>
    IEnumerable<KeyValuePair<byte[], byte[]>> Scan(byte[] from, byte[]? to);
}

/// <summary>The replicated state of one group, as its state machine sees and changes it.</summary>
public interface IStateSpace : IStateReader
{
    /// <summary>Sets <paramref name="key"/> to <paramref name="value"/>. The space keeps the array, so do not change it.</summary>
    void Put(byte[] key, byte[] value);

    /// <summary>Removes <paramref name="key"/>, if it exists.</summary>
    void Delete(byte[] key);

    /// <summary>As <see cref="Put"/>, for a key that does not exist. The store never sees it if it is deleted soon.</summary>
    internal void Add(byte[] key, byte[] value) => Put(key, value);

    /// <summary>Replaces <see cref="IStateReader.Annex"/>.</summary>
    internal void SetAnnex(byte[] value) => throw new NotSupportedException();

    /// <summary>Removes the keys that <see cref="IStateReader.Scan"/> finds. None of them may be a row of the backlog.</summary>
    internal void DeleteRange(byte[] from, byte[] to) => Scan(from, to).Select(pair => pair.Key).ToList().ForEach(Delete);
}

/// <summary>The data that a command may use while it is applied. It is the same on every replica.</summary>
public abstract class ApplyContext
{
    /// <summary>The group's state.</summary>
    public abstract IStateSpace State { get; }

    /// <summary>A revision number that only grows: the index of the command's log entry, plus the distance by which a restored backup was ahead.</summary>
    public abstract long Index { get; }

    /// <summary>Log time. The primary assigns it, so it is the same on every replica, and it never goes back.</summary>
    /// <remarks>It runs at 0.9 to 1.1 times the real speed. So after a long stop of the group, it lags the wall clock for days.</remarks>
    public abstract DateTimeOffset Timestamp { get; }

    /// <summary>Tells the watchers of <paramref name="key"/> about a change. Its number is <see cref="Index"/>, so a command can publish at most one event for each key.</summary>
    public abstract void Publish(byte[] key, byte[] payload);

    /// <summary>The entry's <see cref="Replication.Backlog.GroupTime.Stamp"/>, or 0. Unlike log time, it may go back.</summary>
    internal virtual long WallTime => 0;

    /// <summary>Null while every replica runs the application.</summary>
    internal virtual CallRecord? Record => null;

    /// <summary>True when the group's own state machine has not opted in to running once.</summary>
    internal virtual bool RunsEverywhere => false;

    /// <summary>The number of messages in the group's backlog.</summary>
    internal virtual long WaitingMessages => 0;

    /// <summary>The group's <c>token-retention</c>.</summary>
    internal virtual long TokenRetentionMs => throw new NotSupportedException();

    /// <summary>The trace that new messages, timers and effects continue.</summary>
    internal virtual StoredTrace Trace
    {
        get => default;
        set { }
    }

    /// <summary>The backlog of the whole group; null when its state machine has none.</summary>
    internal virtual Backlog.BacklogIndex? Backlog => null;

    /// <summary>A number that no other command gets, in any group or cluster.</summary>
    internal virtual UInt128 UniqueId => throw new NotSupportedException();

    /// <summary>Makes all later revisions higher than <paramref name="revision"/>.</summary>
    internal virtual void ContinueFrom(long revision) => throw new NotSupportedException();

    /// <summary>Remembers the reply to a command that another group has applied under an idempotency token.</summary>
    internal virtual void KeepToken(KeptToken token) => throw new NotSupportedException();

    /// <summary>Forgets the idempotency tokens in a range. It is not undone, so nothing may fail after it.</summary>
    /// <returns>Where to continue when it has read as many as the limit; otherwise null.</returns>
    internal virtual byte[]? ForgetTokens(byte[] from, byte[]? to, int limit) => throw new NotSupportedException();
}

/// <summary>The state machine does not hold the data of the command or query now.</summary>
internal sealed class ElsewhereException(string message) : Exception(message);

/// <summary>The state machine refused the command or query, and nothing changed.</summary>
public sealed class CommandRejectedException : Exception
{
    /// <summary>Creates the exception with one line for the client.</summary>
    public CommandRejectedException(string message) : base(message)
    {
    }

    /// <summary>A refusal that carries its cause for the log.</summary>
    internal CommandRejectedException(string message, Exception? cause) : base(message, cause)
    {
    }
}
