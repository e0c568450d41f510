using Actors.Hosting;
using Actors.Membership;
using Actors.Persistence.Import;
using Actors.Replication;
using Akka.Actor;
using Akka.Configuration;
using Akka.Event;

namespace Actors.Persistence;

/// <summary>The replicated groups that hold the journal and the leases. A group starts when it is first needed.</summary>
internal sealed class PersistenceGroups : IExtension
{
    private static readonly TimeSpan NewsPatience = TimeSpan.FromSeconds(10);

    private readonly ExtendedActorSystem _system;
    private readonly Lazy<IReplicatedGroup> _leases;
    private readonly Lazy<PluginSettings> _settings;
    private readonly Lock _lock = new();
    private readonly Dictionary<string, (IReplicatedGroup Group, string First)> _journals = [];       // First names its journal
    private readonly Dictionary<string, PluginData> _plugins = [];
    private readonly Dictionary<GroupId, JournalNews> _news = [];
    private int _warnings;

    private PersistenceGroups(ExtendedActorSystem system)
    {
        _system = system;
        _leases = new Lazy<IReplicatedGroup>(() => Start<LeaseMachine>("leases", $"{nameof(PersistenceHosting.WithReplicatedLease)}()"));
        _settings = new Lazy<PluginSettings>(() => new PluginSettings(system.Settings.Config));
    }

    public IReplicatedGroup Leases => _leases.Value;

    /// <summary>The data of the plugins that have started, by their ids.</summary>
    public IReadOnlyList<KeyValuePair<string, PluginData>> Plugins
    {
        get
        {
            lock (_lock)
                return [.. _plugins];
        }
    }

    /// <summary>The first group of the plugin <c>replicated</c>.</summary>
    public GroupId DefaultJournal => new(Settings.GroupOf(PluginSettings.DefaultJournal));

    public Jobs Jobs => IHostedNode.Of(_system).Node.Jobs;

    private PluginSettings Settings => _settings.Value;

    public static PersistenceGroups Of(ActorSystem system) => system.WithExtension<PersistenceGroups, Id>();

    /// <summary>Starts the groups of all plugins that have settings.</summary>
    public void StartPlugins()
    {
        foreach (var id in Settings.Ids)
            _ = DataOf(id);
    }

    /// <summary>What the actor of a plugin needs. Akka names that actor by the plugin's id.</summary>
    public (PluginData Data, PayloadCodec Codec) Open(IActorRef plugin, Config config)
        => (DataOf(plugin.Path.Name), new PayloadCodec(_system, Settings.SerializerOf(plugin.Path.Name, config)));

    /// <summary>The data of a journal or snapshot store, by the path of its settings.</summary>
    public PluginData DataOf(string id)
    {
        lock (_lock)
        {
            if (_plugins.TryGetValue(id, out var data))
                return data;
            if (Settings.IsFixed(id))
                return _plugins[id] = new PluginData(Own());
            ExpectGroupsOf(id);
            _plugins[id] = data = new PluginData(JournalOf(PluginSettings.FirstGroup, id), Own, AwaitsRestore, Jobs.Stopping);
            Jobs.Start($"find the groups of {id}", _ => ReportAsync(id, data));
            return data;
        }

        JournalGroups Own() => JournalOf(Settings.GroupOf(id), id);

        bool AwaitsRestore() => IHostedNode.Of(_system).Node.Root?.Local.MayAwaitRestore is true;
    }

    /// <summary>Wakes the live queries of this node that read <paramref name="group"/>.</summary>
    public JournalNews NewsOf(IReplicatedGroup group)
    {
        lock (_lock)
        {
            return _news.GetValueOrDefault(group.Id)
                ?? (_news[group.Id] = new JournalNews(new JournalClient(group, TimeProvider.System, NewsPatience), Jobs));
        }
    }

    /// <summary>The clients of the groups that begin with <paramref name="first"/>, with the time limit of a plugin.</summary>
    public JournalGroups JournalOf(string first, string plugin)
    {
        var patience = Settings.TimeoutOf(plugin);
        var keepsFor = Settings.KeepsDeletedEventsFor(plugin);
        var groups = Settings.NamesOf(first).Select(name => GroupOf(name, first, keepsFor));
        var clients = groups.Select(group => new JournalClient(group, TimeProvider.System, patience));
        var import = ImportFeature.PlansOf(_system).FirstOrDefault(plan => plan.Options.Group == first);
        return new JournalGroups([.. clients], Settings.NumberSettingOf(first), () => import?.ClosesJournal is true);
    }

    /// <summary>A client of a journal's first group; null when this node has not started it.</summary>
    public JournalClient? FindJournal(string first)
    {
        lock (_lock)
            return _journals.TryGetValue(first, out var known) ? new JournalClient(known.Group, TimeProvider.System, NewsPatience) : null;
    }

    /// <summary>True when the actors that name no plugin use this journal.</summary>
    public bool IsDefault(string first)
    {
        var plugin = _system.Settings.Config.GetString("akka.persistence.journal.plugin");
        return Settings.Ids.Contains(plugin) && Settings.GroupOf(plugin) == first;
    }

    private IReplicatedGroup GroupOf(string name, string first, TimeSpan keepsFor)
    {
        lock (_lock)
        {
            if (!_journals.TryGetValue(name, out var known))
            {
                _journals[name] = known = (Start<JournalMachine>(name, "AddActors or AddReplication"), first);
                var client = new JournalClient(known.Group, TimeProvider.System, NewsPatience);
                KeptEventExpiry.Start(client, keepsFor, Jobs, TimeProvider.System);
                if (name == first)
                    SqlImports.Of(_system).Watch(client, Jobs);
            }

            return known.First == first
                ? known.Group
                : throw new ConfigurationException(
                    $"the journals '{first}' and '{known.First}' both need group '{name}': change the setting 'group' of one");
        }
    }

    // The groups start only when the first journal has answered. They must not look retired until then.
    private void ExpectGroupsOf(string id)
    {
        try
        {
            foreach (var group in Settings.NamesOf(Settings.GroupOf(id)))
                IHostedNode.Of(_system).Node.Root?.Absences.Expect(group);
        }
        catch (ConfigurationException)
        {
            // A plugin that shares the first journal needs no number of groups. For any other, ReportAsync logs the error.
        }
    }

    private async Task ReportAsync(string id, PluginData data)
    {
        await ((Task)data.Settled).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (data.Settled.Exception?.InnerException is { } failure)
            _system.Log.Error("the plugin {0} cannot start: {1}", id, failure.Message);
        if (data.IsShared && Interlocked.Increment(ref _warnings) == 1)
        {
            _system.Log.Warning(
                "the plugins {0} share the events and snapshots of group '{1}', because that journal was founded before all nodes could "
                + "keep plugins apart. Set 'group' in a plugin to give it its own data, or 'group = {1}' to keep sharing",
                string.Join(", ", Settings.Ids.Append(id).Distinct().Where(other => !Settings.IsFixed(other))),
                PluginSettings.FirstGroup);
        }
    }

    private IReplicatedGroup Start<TMachine>(string name, string call) where TMachine : IStateMachine, new()
    {
        var plan = NodePlan.Of(_system);
        var isLease = typeof(TMachine) == typeof(LeaseMachine);
        var with = (isLease ? plan.Find<LeaseFeature>()?.Group : plan.Find<JournalFeature>()?.Group)
            ?? throw new ConfigurationException($"actor system '{_system.Name}' has no group '{name}': call {call}");
        var machine = isLease ? PersistenceMachines.Leases : PersistenceMachines.Journal;
        return IHostedNode.Of(_system).AddGroup(new GroupId(name), machine, () => new TMachine(), with);
    }

    private sealed class Id : ExtensionIdProvider<PersistenceGroups>
    {
        public override PersistenceGroups CreateExtension(ExtendedActorSystem system) => new(system);
    }
}
