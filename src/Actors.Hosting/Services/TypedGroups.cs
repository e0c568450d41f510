using Actors.Replication;
using Actors.Typed;
using Akka.Configuration;
using Microsoft.Extensions.DependencyInjection;
using static Actors.Hosting.KeyedGroup;

namespace Actors.Hosting;

/// <summary>Finds the group or keyspace that a service asks for by its types.</summary>
internal sealed class TypedGroups(IHostedNode host, List<FeatureGroup> features)
{
    public IReplication Replication => host.Node.Replication;

    /// <param name="method">The method of the options that adds such a key.</param>
    public KeyedGroup Find<TKey>(string method) => host.GroupKeys.GetValueOrDefault(typeof(TKey))
        ?? throw new ConfigurationException(
            $"there is no {TextOf(typeof(TKey))}: call {method}<YourMachine>(name) in AddActors or AddReplication, "
            + $"or options.{method}<YourMachine, {ArgumentsOf(typeof(TKey))}>(name)");

    /// <summary>The projection that a request for a typed group means. Null for the group of the options.</summary>
    /// <param name="name">The key of a keyed service, or null.</param>
    /// <exception cref="ConfigurationException">The request is ambiguous, or nothing with these types has the name.</exception>
    public FeatureGroup? FeatureFor(Type key, string? name)
    {
        var added = host.GroupKeys.GetValueOrDefault(key)?.Name;
        if (added is not null && (name ?? added) == added)
            return null;
        var machine = typeof(StateMachine<,>).MakeGenericType(key.GenericTypeArguments);
        var fitting = features.FindAll(group => group.Machine.IsAssignableTo(machine));
        var names = string.Join(", ", fitting.Select(group => group.Name).Union(added is null ? [] : [added]).DefaultIfEmpty("none"));
        if (name is not null)
        {
            return fitting.Find(group => group.Name == name)
                ?? throw new ConfigurationException($"no {TextOf(key)} has the name '{name}'; with these types there are: {names}");
        }

        return fitting.Count <= 1 ? fitting.SingleOrDefault() : throw new ConfigurationException(
            $"several projections fit {TextOf(key)} ({names}): name one, as in [FromKeyedServices(\"{fitting[^1].Name}\")]");
    }
}

// The services are registered before the options are known, and an open generic service cannot have a factory.
internal class HostedGroup<TCommand, TReply> : TypedGroup<TCommand, TReply>
{
    private static readonly Type Key = typeof(TypedGroup<TCommand, TReply>);

    public HostedGroup(TypedGroups groups) : this(groups, name: null)
    {
    }

    protected HostedGroup(TypedGroups groups, string? name) : this(Find(groups, name))
    {
    }

    private HostedGroup((IReplicatedGroup Group, IValueCodec? Codec) found) : base(found.Group, found.Codec)
    {
    }

    private static (IReplicatedGroup, IValueCodec?) Find(TypedGroups groups, string? name)
    {
        if (groups.FeatureFor(Key, name) is { } feature)
            return (feature.Connect(), ((StateMachine<TCommand, TReply>)feature.Create()).ClientCodec);
        var keyed = groups.Find<TypedGroup<TCommand, TReply>>("AddGroup");
        return (groups.Replication.Group(keyed.Name), keyed.Codec());
    }
}

internal sealed class NamedGroup<TCommand, TReply>(TypedGroups groups, [ServiceKey] object name)
    : HostedGroup<TCommand, TReply>(groups, $"{name}");

internal sealed class HostedKeyspace<TCommand, TReply>(TypedGroups groups)
    : TypedKeyspace<TCommand, TReply>(groups.Replication.Keyspace(Find(groups).Name), Find(groups).Codec())
{
    private static KeyedGroup Find(TypedGroups groups) => groups.Find<TypedKeyspace<TCommand, TReply>>("AddKeyspace");
}
