using Actors.Replication;
using Akka.Actor;
using Akka.Configuration;

namespace Actors.Hosting;

/// <summary>Gives a constructor the group that was added with <see cref="ReplicationOptions.AddGroup{TKey}"/>. <see cref="ReplicationHosting.AddReplication"/> registers this service.</summary>
/// <typeparam name="TKey">Any type that stands for the group, such as its state machine.</typeparam>
public interface IRequiredGroup<TKey>
{
    /// <summary>The client of the group.</summary>
    IReplicatedGroup Group { get; }
}

internal sealed class RequiredGroup<TKey>(ActorSystem system) : IRequiredGroup<TKey>
{
    public IReplicatedGroup Group { get; } = IHostedNode.Of(system).GroupKeys.TryGetValue(typeof(TKey), out var keyed)
        ? system.GetReplication().Group(keyed.Name)
        : FeatureGroup.AllOf(system).FindLast(group => group.Machine == typeof(TKey)) is { } feature ? feature.Connect(system)
        : throw new ConfigurationException($"no group has the key {typeof(TKey).Name}: call options.AddGroup<{typeof(TKey).Name}>(...) in WithReplication(...)");
}
