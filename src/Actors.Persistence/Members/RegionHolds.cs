using System.Collections;
using System.Collections.Concurrent;
using System.Reflection;
using Akka.Actor;
using Akka.Cluster.Sharding;

namespace Actors.Persistence.Members;

/// <summary>Suspends chosen shard regions before their first message. Such a region knows no member, so it registers nowhere.</summary>
internal sealed class RegionHolds : ActorProducerPluginBase, IExtension
{
    private const BindingFlags Private = BindingFlags.Instance | BindingFlags.NonPublic;

    private static readonly FieldInfo? Plugins = typeof(ActorProducerPipelineResolver).GetField("_plugins", Private);
    private static readonly FieldInfo? Pipelines = typeof(ActorProducerPipelineResolver).GetField("_pipelines", Private);

    /// <summary>By the names of the regions that have not started yet.</summary>
    private readonly ConcurrentDictionary<string, RegionHold> _awaited = [];

    // Other threads read Akka's list of plugins, so it is replaced and not changed. Akka keeps a copy for each type of actor.
    private RegionHolds(ActorProducerPipelineResolver resolver)
    {
        if (Plugins?.GetValue(resolver) is not List<IActorProducerPlugin> plugins)
            return;
        if (Pipelines?.GetValue(resolver) is not IDictionary copies)
            return;
        Plugins.SetValue(resolver, plugins.Append(this).ToList());
        copies.Remove(typeof(ShardRegion));
        IsPossible = true;
    }

    /// <summary>False when this version of Akka lacks a field. Nothing is held then.</summary>
    public bool IsPossible { get; }

    public static RegionHolds Of(ActorSystem system) => system.WithExtension<RegionHolds, Id>();

    /// <summary>Holds the next region or proxy of a type of entity.</summary>
    public RegionHold Hold(string name)
    {
        var hold = new RegionHold();
        if (IsPossible)
            _awaited[name] = hold;
        else
            hold.Resume();
        return hold;
    }

    public override bool CanBeAppliedTo(Type actorType) => actorType == typeof(ShardRegion);

    public override void AfterIncarnated(ActorBase actor, IActorContext context)
    {
        if (context.Props.Arguments is [string name, ..] && _awaited.TryRemove(name, out var hold))
            hold.Suspend(context);
    }

    private sealed class Id : ExtensionIdProvider<RegionHolds>
    {
        public override RegionHolds CreateExtension(ExtendedActorSystem system) => new(system.ActorPipelineResolver);
    }
}
