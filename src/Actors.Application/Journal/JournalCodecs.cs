using Actors.Hosting;
using Actors.Hosting.NamedTypes;
using Actors.Persistence.Import;
using Akka.Actor;
using Akka.Configuration;
using Akka.Persistence.Journal;

namespace Actors.Persistence;

/// <summary>Makes the codecs for the events and snapshots of each plugin.</summary>
internal sealed class JournalCodecs(
    ExtendedActorSystem system, Declarations declarations, Upgrades upgrades, IComparesContracts? contracts, List<ImportPlan> imports)
{
    /// <summary>It writes with the serializers that the bindings name, and reads each stored value.</summary>
    public PayloadCodec Default { get; } = new(system, declarations, contracts, serializer: null);

    private PluginSettings Settings => field ??= new PluginSettings(system.Settings.Config);

    /// <inheritdoc cref="PluginSettings.SerializerOf" path="/param"/>
    public PayloadCodec OfPlugin(string id, Config withFallback) =>
        new(system, declarations, contracts, Settings.SerializerOf(id, withFallback));

    public EventDecoder DecoderOf(string plugin) => new(Default, AdaptersOf(plugin), upgrades);

    public EventAdapters AdaptersOf(string plugin) =>
        Akka.Persistence.Persistence.Instance.Apply(system).AdaptersFor(OwnerOfAdapters(plugin));

    // After the switch from SQL, a journal without adapters of its own takes those of the SQL plugin.
    private string OwnerOfAdapters(string plugin)
    {
        var bindings = system.Settings.Config.GetConfig($"{plugin}.event-adapter-bindings");
        var hasAdapters = bindings is { IsEmpty: false } && bindings.AsEnumerable().Any();
        if (hasAdapters || imports.Count == 0)
            return plugin;
        var group = Settings.GroupOf(plugin);
        return imports.Find(plan => plan.Options.Switch && plan.Options.Group == group)?.Options.Source.Journal ?? plugin;
    }
}
