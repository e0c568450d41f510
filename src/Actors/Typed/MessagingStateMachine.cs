using System.Text;
using Actors.Membership;
using Actors.Replication;
using Actors.Replication.Backlog;
using Actors.Replication.KeyValue;
using Actors.Typed.Messaging;
using Actors.Typed.RoundTrips;

namespace Actors.Typed;

/// <summary>A typed state machine with messages and timers. They are stored with their command, and each is applied exactly once.</summary>
/// <param name="codec">Null for <see cref="JsonCodec.Default"/>. The targets of messages must read what it writes.</param>
public abstract class MessagingStateMachine<TCommand, TReply>(IValueCodec? codec = null) : StateMachine<TCommand, TReply>(codec)
{
    private const int MaxCommandBytes = 32_000;     // a message must fit a batch of steps

    /// <summary>While so many messages wait in the group or shard, a client's command cannot send. A change needs a new level.</summary>
    /// <remarks>Messages, returns and timers may always send, so two full outboxes never wait for each other.</remarks>
    protected virtual int OutboxLimit => 10_000;

    /// <summary>The shard key of the command or query; empty in a group.</summary>
    protected string ShardKey => Encoding.UTF8.GetString(Guarded.State.ShardKey);

    /// <summary>The time of the command by the clocks of a majority. It is the same on every replica, and may go back a little.</summary>
    protected DateTimeOffset WallTime => DateTimeOffset.FromUnixTimeMilliseconds(Stamped.WallTime);

    private protected override Action<ReturnedMessage> ReturnHandler => OnReturned;

    private ApplyContext Stamped => Context.WallTime > 0
        ? Context
        : throw Guarded.Abort(new NotNowException("messages and timers begin when all nodes of the group have been up with this version"));

    /// <summary>Sends a command to a shard key of a keyspace. Messages to the same shard key keep their order.</summary>
    /// <remarks>
    /// The message waits while the sender's nodes do not know the keyspace, while it is above the target's level, or while the target
    /// cannot read it. With a <see cref="JsonCodec"/>, it is also unreadable if it has members and the target knows none of them.
    /// </remarks>
    protected void Send<TMessage>(string keyspace, string shardKey, TMessage message) =>
        Post(keyspace, Checked(shardKey, "shard key"), message);

    /// <summary>Sends a command to a group. Messages to the same group keep their order.</summary>
    protected void Send<TMessage>(string group, TMessage message) => Post(group, null, message);

    /// <summary>Applies a command to this shard key or group after a delay. It replaces the timer with the same name.</summary>
    /// <remarks><see cref="Timeout.InfiniteTimeSpan"/> cancels the timer.</remarks>
    protected void Schedule(string name, TimeSpan delay, TCommand command)
    {
        if (delay == Timeout.InfiniteTimeSpan && Guarded.State.LibraryLevel >= GroupLevel.WholeValues)
            Cancel(Checked(name, "timer name"));
        else
            Schedule(name, WallTime + delay, command);
    }

    /// <summary>Applies a command to this shard key or group at a time. It replaces the timer with the same name.</summary>
    protected void Schedule(string name, DateTimeOffset time, TCommand command)
    {
        using var access = Guarded.Enter();
        if (access.IsLate)
            return;
        var due = Math.Max(Stamped.WallTime, time.AddTicks(TimeSpan.TicksPerMillisecond - 1).ToUnixTimeMilliseconds());
        var row = new WaitingRow(BacklogList.Timers, due, Encode(command, Severity.Unreadable)) { Trace = Context.Trace };
        Context.State.Put(RowKeys.Timer(Checked(name, "timer name")), row.Encode());
    }

    /// <summary>Removes a timer. Returns false when there is none with this name.</summary>
    protected bool Cancel(string name)
    {
        using var access = Guarded.Enter();
        var key = RowKeys.Timer(name);
        if (Context.State.Get(key) is null)
            return false;
        Context.State.Delete(key);
        return true;
    }

    /// <summary>Called as a command when the target has refused a message. Undo the sender's part here.</summary>
    /// <exception cref="CommandRejectedException">Parks the return for an operator. That is the default.</exception>
    protected virtual void OnReturned(ReturnedMessage message) =>
        throw new CommandRejectedException($"the state machine does not override {nameof(OnReturned)}");

    private static string Checked(string? text, string what) =>
        text is not null && Encoding.UTF8.GetByteCount(text) <= KeyValueLimits.MaxKeyBytes
            ? text
            : throw new CommandRejectedException($"a {what} must be a text of at most {KeyValueLimits.MaxKeyBytes} bytes");

    private void Post<TMessage>(string target, string? shardKey, TMessage message)
    {
        using var access = Guarded.Enter();
        if (access.IsLate || Call.IsReplay)
            return;
        if (!Name.IsValid(target) || ReservedGroups.Contains(new GroupId(target)))
            throw new CommandRejectedException($"a message needs the name of one of your groups or keyspaces, not '{target}'");
        if (Call.IsOfClient && Context.WaitingMessages >= OutboxLimit)
        {
            var why = $"{OutboxLimit} messages wait for their targets ({nameof(OutboxLimit)}): try again later";
            throw Guarded.Abort(new NotNowException(why));
        }

        Outbox.Add(target, shardKey, Encode(message, Severity.Loss), Stamped);      // the target may read it as another type
    }

    private byte[] Encode<TMessage>(TMessage message, Severity refused)
    {
        var codec = new StoringCodec(Call, collection: null, refused);
        var bytes = message switch
        {
            null => throw new CommandRejectedException("a message or timer needs a command, not null"),
            TCommand command => codec.Encode(command),
            _ => MessageCodec<TMessage>.Instance.Encode(message, codec),
        };
        return bytes.Length <= MaxCommandBytes
            ? bytes
            : throw new CommandRejectedException($"a message or timer of {bytes.Length} bytes is over the limit of {MaxCommandBytes}");
    }
}

/// <summary>A typed state machine with messages, timers and effects.</summary>
/// <param name="codec">Null for <see cref="JsonCodec.Default"/>.</param>
public abstract class MessagingStateMachine<TCommand, TReply, TEffect>(IValueCodec? codec = null)
    : MessagingStateMachine<TCommand, TReply>(codec)
{
    internal override Type EffectType => typeof(TEffect);

    /// <inheritdoc cref="StateMachine{TCommand, TReply, TEffect}.Emit(TEffect)"/>
    protected void Emit(TEffect effect) => Emit(effect, null);

    /// <inheritdoc cref="StateMachine{TCommand, TReply, TEffect}.Emit(TEffect, string)"/>
    protected void Emit(TEffect effect, string? key) => Guarded.Emit(effect, key);
}
