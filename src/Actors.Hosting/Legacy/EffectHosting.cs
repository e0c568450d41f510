using Actors.Replication;
using Actors.Typed;
using Akka.Configuration;
using Akka.Hosting;

namespace Actors.Hosting;

/// <summary>Handlers of effects, in an application that is assembled with Akka.Hosting.</summary>
public static class EffectHosting
{
    /// <summary>Lets a handler carry out the effects of a group or keyspace. Call it on every node that has a disk.</summary>
    /// <typeparam name="THandler">
    /// An <see cref="IEffectHandler{TEffect}"/> or <see cref="IEffectHandler{TEffect, TCommand}"/>. Each call has its own scope of the
    /// services. The handler comes from that scope, or is made for the call if it is not registered.
    /// </typeparam>
    /// <param name="builder">The builder, after <c>WithReplication</c>.</param>
    /// <param name="name">The name of the group, keyspace or projection.</param>
    /// <param name="settings">Null for the defaults.</param>
    /// <exception cref="ConfigurationException">A setting is not valid. A wrong name or type fails the start.</exception>
    public static AkkaConfigurationBuilder WithEffectHandler<THandler>(
        this AkkaConfigurationBuilder builder, string name, EffectSettings? settings = null) where THandler : class
    {
        ArgumentNullException.ThrowIfNull(builder);
        return builder.WithFeatures(new EffectFeature(typeof(THandler), name, settings));
    }
}
