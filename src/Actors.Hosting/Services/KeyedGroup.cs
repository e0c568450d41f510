using Actors.Replication;
using Actors.Typed;
using Akka.Actor;
using Akka.Configuration;
using Microsoft.Extensions.DependencyInjection;

namespace Actors.Hosting;

/// <summary>A group or keyspace that the services find by a type.</summary>
/// <param name="Codec">Gives the codec of a typed state machine.</param>
internal sealed record KeyedGroup(string Name, Func<IValueCodec> Codec)
{
    public static string TextOf(Type key) => key.IsGenericType ? $"{key.Name.Split('`')[0]}<{ArgumentsOf(key)}>" : key.Name;

    /// <param name="method">The method of the options that adds such a key.</param>
    public static KeyedGroup Of<TKey>(ActorSystem system, string method) => IHostedNode.Of(system).GroupKeys.GetValueOrDefault(typeof(TKey))
        ?? throw new ConfigurationException(
            $"there is no {TextOf(typeof(TKey))}: call {method}<YourMachine>(name) in AddActors or AddReplication, "
            + $"or options.{method}<YourMachine, {ArgumentsOf(typeof(TKey))}>(name)");

    /// <summary>The projection that a request for a typed group means. Null for the group of the options.</summary>
    /// <param name="name">The key of a keyed service, or null.</param>
    /// <exception cref="ConfigurationException">The request is ambiguous, or nothing with these types has the name.</exception>
    public static FeatureGroup? FeatureFor(ActorSystem system, Type key, string? name)
    {
        var added = IHostedNode.Of(system).GroupKeys.GetValueOrDefault(key)?.Name;
        if (added is not null && (name ?? added) == added)
            return null;
        var machine = typeof(StateMachine<,>).MakeGenericType(key.GenericTypeArguments);
        var fitting = FeatureGroup.AllOf(system).FindAll(group => group.Machine.IsAssignableTo(machine));
        var names = string.Join(", ", fitting.Select(group => group.Name).Union(added is null ? [] : [added]).DefaultIfEmpty("none"));
        if (name is not null)
        {
            return fitting.Find(group => group.Name == name)
                ?? throw new ConfigurationException($"no {TextOf(key)} has the name '{name}'; with these types there are: {names}");
        }

        return fitting.Count <= 1 ? fitting.SingleOrDefault() : throw new ConfigurationException(
            $"several projections fit {TextOf(key)} ({names}): name one, as in [FromKeyedServices(\"{fitting[^1].Name}\")]");
    }

    private static string ArgumentsOf(Type key) => string.Join(", ", key.GenericTypeArguments.Select(TextOf));
}

// The services are registered before the options are known, and an open generic service cannot have a factory.
internal class HostedGroup<TCommand, TReply> : TypedGroup<TCommand, TReply>
{
    private static readonly Type Key = typeof(TypedGroup<TCommand, TReply>);

    public HostedGroup(ActorSystem system) : this(system, name: null)
    {
    }

    protected HostedGroup(ActorSystem system, string? name) : this(Find(system, name))
    {
    }

    private HostedGroup((IReplicatedGroup Group, IValueCodec? Codec) found) : base(found.Group, found.Codec)
    {
    }

    private static (IReplicatedGroup, IValueCodec?) Find(ActorSystem system, string? name)
    {
        if (KeyedGroup.FeatureFor(system, Key, name) is { } feature)
            return (feature.Connect(system), ((StateMachine<TCommand, TReply>)feature.Create(system)).ClientCodec);
        var keyed = KeyedGroup.Of<TypedGroup<TCommand, TReply>>(system, "AddGroup");
        return (system.GetReplication().Group(keyed.Name), keyed.Codec());
    }
}

internal sealed class NamedGroup<TCommand, TReply>(ActorSystem system, [ServiceKey] object name)
    : HostedGroup<TCommand, TReply>(system, $"{name}");

internal sealed class HostedKeyspace<TCommand, TReply>(ActorSystem system)
    : TypedKeyspace<TCommand, TReply>(system.GetReplication().Keyspace(Find(system).Name), Find(system).Codec())
{
    private static KeyedGroup Find(ActorSystem system) => KeyedGroup.Of<TypedKeyspace<TCommand, TReply>>(system, "AddKeyspace");
}
