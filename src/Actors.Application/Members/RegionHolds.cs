using System.Collections;
using System.Collections.Concurrent;
using Akka.Actor;
using Akka.Cluster.Sharding;
using static Actors.Wire.AkkaInternals;

namespace Actors.Persistence.Members;

/// <summary>Suspends chosen shard regions before their first message. Such a region knows no member, so it registers nowhere.</summary>
internal sealed class RegionHolds : ActorProducerPluginBase
{
    /// <summary>By the names of the regions that have not started yet.</summary>
    private readonly ConcurrentDictionary<string, RegionHold> _awaited = [];

    // Other threads read Akka's list of plugins, so it is replaced and not changed. Akka keeps a copy for each type of actor.
    public RegionHolds(ActorProducerPipelineResolver resolver)
    {
        if (!IsPossible)
            return;
        var plugins = (List<IActorProducerPlugin>)RegionPlugins.Plugins!.GetValue(resolver)!;
        RegionPlugins.Plugins.SetValue(resolver, plugins.Append(this).ToList());
        var copies = (IDictionary)RegionPlugins.Pipelines!.GetValue(resolver)!;
        copies.Remove(typeof(ShardRegion));
    }

    /// <summary>False when this version of Akka lacks a field. Nothing is held then.</summary>
    public static bool IsPossible => RegionPlugins.Use.IsComplete;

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
}
