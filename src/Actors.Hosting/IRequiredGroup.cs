using Actors.Replication;
using Akka.Actor;
using Akka.Actor.Setup;
using Akka.Configuration;

namespace Actors.Hosting;

/// <summary>Gives a constructor the group that was added with <see cref="ReplicationOptions.AddGroup{TKey}"/>. <see cref="ReplicationHosting.AddReplication"/> registers this service.</summary>
/// <typeparam name="TKey">Any type that stands for the group, such as its state machine.</typeparam>
public interface IRequiredGroup<TKey>
{
    /// <summary>The client of the group.</summary>
    IReplicatedGroup Group { get; }
}

/// <summary>Gives <see cref="IRequiredGroup{TKey}"/> a group that a feature adds after <c>WithReplication</c>.</summary>
internal sealed class FeatureGroup<TKey>(Func<ActorSystem, IReplicatedGroup> find) : Setup
{
    public IReplicatedGroup In(ActorSystem system) => find(system);
}

internal sealed class RequiredGroup<TKey>(ActorSystem system) : IRequiredGroup<TKey>
{
    public IReplicatedGroup Group { get; } = IHostedNode.Of(system).GroupKeys.TryGetValue(typeof(TKey), out var keyed)
        ? system.GetReplication().Group(keyed.Name)
        : system.Settings.Setup.Get<FeatureGroup<TKey>>() is { HasValue: true } feature ? feature.Value.In(system)
        : throw new ConfigurationException($"no group has the key {typeof(TKey).Name}: call options.AddGroup<{typeof(TKey).Name}>(...) in WithReplication(...)");
}
