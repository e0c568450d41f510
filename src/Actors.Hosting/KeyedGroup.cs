using Actors.Replication;
using Actors.Typed;
using Akka.Actor;
using Akka.Configuration;

namespace Actors.Hosting;

/// <summary>A group or keyspace that the services find by a type.</summary>
/// <param name="Codec">Gives the codec of a typed state machine.</param>
internal sealed record KeyedGroup(string Name, Func<IValueCodec>? Codec = null)
{
    public static string TextOf(Type key) => key.IsGenericType ? $"{key.Name.Split('`')[0]}<{ArgumentsOf(key)}>" : key.Name;

    /// <param name="method">The method of the options that adds such a key.</param>
    public static KeyedGroup Of<TKey>(ActorSystem system, string method) => IHostedNode.Of(system).GroupKeys.GetValueOrDefault(typeof(TKey))
        ?? throw new ConfigurationException(
            $"there is no {TextOf(typeof(TKey))}: call options.{method}<YourMachine, {ArgumentsOf(typeof(TKey))}>(name)");

    private static string ArgumentsOf(Type key) => string.Join(", ", key.GenericTypeArguments.Select(TextOf));
}

// The services are registered before the options are known, and an open generic service cannot have a factory.
internal sealed class HostedGroup<TCommand, TReply> : TypedGroup<TCommand, TReply>
{
    public HostedGroup(ActorSystem system) : this(Find(system))
    {
    }

    private HostedGroup((IReplicatedGroup Group, IValueCodec? Codec) found) : base(found.Group, found.Codec)
    {
    }

    private static (IReplicatedGroup, IValueCodec?) Find(ActorSystem system)
    {
        var key = typeof(TypedGroup<TCommand, TReply>);
        var features = FeatureGroup.AllOf(system).FindAll(group => group.Machine.IsAssignableTo(typeof(StateMachine<TCommand, TReply>)));
        if (features.Count == 0 || IHostedNode.Of(system).GroupKeys.ContainsKey(key))
        {
            var keyed = KeyedGroup.Of<TypedGroup<TCommand, TReply>>(system, "AddGroup");
            return (system.GetReplication().Group(keyed.Name), keyed.Codec?.Invoke());
        }

        return features is [var only]
            ? (only.Connect(system), ((StateMachine<TCommand, TReply>)only.Create(system)).ClientCodec)
            : throw new ConfigurationException($"several projections fit {KeyedGroup.TextOf(key)}: create it from the group of one");
    }
}

internal sealed class HostedKeyspace<TCommand, TReply>(ActorSystem system)
    : TypedKeyspace<TCommand, TReply>(system.GetReplication().Keyspace(Find(system).Name), Find(system).Codec?.Invoke())
{
    private static KeyedGroup Find(ActorSystem system) => KeyedGroup.Of<TypedKeyspace<TCommand, TReply>>(system, "AddKeyspace");
}
