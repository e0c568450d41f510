using Actors.Hosting;
using Actors.Persistence;
using Actors.Persistence.EntityStore;
using Akka.Configuration;
using Akka.Hosting;

namespace Actors.EntityRuntime;

/// <summary>Checks a class that derives from <see cref="Entity{TState}"/>, and wakes its entities for their messages and timers.</summary>
internal sealed class DurableFeature(HostedClass entity) : NodeFeature
{
    // A handler may send to a class whose region starts later.
    public override IEnumerable<StartStep> Steps =>
        [StartStep.In(NodeStage.Persistence, Register), StartStep.In(NodeStage.Serving, StartFeed)];

    public override void RequireServices(IServiceProvider services, Config hocon) => entity.Class.RequireValid();

    public override void Configure(AkkaConfigurationBuilder akka) => NodeRole.Add(akka, DueFeed.RoleOf(DueKind.Inbox, entity.Name));

    private void Register(HostParts parts)
    {
        var plugin = parts.System.Settings.Config.GetString(EntityHost.JournalSetting);
        if (!new PluginSettings(parts.System.Settings.Config).Ids.Contains(plugin))
        {
            throw new ConfigurationException($"the entity '{entity.Name}' needs receipts, messages and timers, which {plugin} lacks: "
                + $"set {EntityHost.JournalSetting} = {JournalPlugins.Replicated.Journal}");
        }

        var host = parts.Entities;
        var check = parts.MessageCheck;
        Type?[] types = [entity.Class.State.Type, entity.Class.EffectType, .. entity.Class.Messages];
        var events = entity.Class.EventType is { } declared ? check.UnnamedIn(declared).Where(type => !host.Adapts(type)) : [];
        if (types.OfType<Type>().SelectMany(check.UnnamedIn).Union(events).ToList() is [_, ..] unnamed)
            throw new ConfigurationException($"the entity '{entity.Name}': {string.Join("; ", unnamed.Select(StoredOnlyJson.Unnamed))}");
        host.Add(entity);
    }

    private void StartFeed(HostParts parts)
    {
        ActorRegistry.For(parts.System).TryGet(entity.Class.Type, out var region);
        var host = parts.Entities;
        var waker = new EntityWaker(parts.Calls, region);
        host.Wakers[entity.Name] = waker;
        DueFeed.Start(host, DueKind.Inbox, entity.Name, (_, id, stop) => waker.WakeAsync(id, stop));
    }
}
