using Actors.Replication;
using Actors.Typed.Messaging;

namespace Actors.Typed;

/// <summary>A message that its target has refused. It has changed nothing there.</summary>
public sealed class ReturnedMessage
{
    private readonly IValueCodec? _codec;
    private readonly Func<Type, object>? _readAs;

    internal ReturnedMessage((string Name, string? ShardKey) target, string reason, ReadOnlyMemory<byte> message, IValueCodec codec)
        : this(target.Name, target.ShardKey, reason, readAs: null)
    {
        Bytes = message;
        _codec = codec;
    }

    // The message of an entity may have upgrades, so its value depends on the type that the sender reads.
    internal ReturnedMessage(string target, string? shardKey, string reason, Func<Type, object>? readAs)
    {
        Target = target;
        ShardKey = shardKey;
        Reason = reason;
        _readAs = readAs;
    }

    /// <summary>The name of the keyspace, group or type of entity.</summary>
    public string Target { get; }

    /// <summary>The shard key in that keyspace, or the entity's id; null for a group.</summary>
    public string? ShardKey { get; }

    /// <summary>The target's reason, as a client would get it.</summary>
    public string Reason { get; }

    internal ReadOnlyMemory<byte> Bytes { get; }

    /// <summary>The message, as its own type or as the target's type of commands.</summary>
    /// <exception cref="CommandRejectedException">It has another type.</exception>
    public TMessage Read<TMessage>()
    {
        var read = _readAs?.Invoke(typeof(TMessage)) ?? MessageCodec<TMessage>.Instance.Decode(Bytes.Span, _codec!);
        return UnionType.TryWrap<TMessage>(read, out var message)
            ? message
            : throw new CommandRejectedException($"the returned message is no {typeof(TMessage).Name}: read it as its base type");
    }
}
