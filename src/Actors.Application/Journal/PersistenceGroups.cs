using Actors.Hosting;
using Actors.Membership;
using Actors.Persistence.Import;
using Actors.Persistence.Moves;
using Actors.Replication;
using Akka.Actor;
using Akka.Configuration;
using Akka.Event;

namespace Actors.Persistence;

/// <summary>The replicated groups that hold the journal and the leases. A group starts when it is first needed.</summary>
internal sealed class PersistenceGroups(
    ExtendedActorSystem system, IHostedNode host, NodePlan plan, List<ImportPlan> imports, UnfinishedImports unfinished)
{
    private static readonly TimeSpan NewsPatience = TimeSpan.FromSeconds(10);

    private readonly Lock _lock = new();
    private readonly Dictionary<string, (IReplicatedGroup Group, string First)> _journals = [];       // First names its journal
    private readonly Dictionary<string, PluginData> _plugins = [];
    private readonly Dictionary<GroupId, JournalNews> _news = [];
    private int _warnings;

    /// <summary>About once a minute for each group: its name, and its <see cref="JournalUpkeep.OldestErasure"/>.</summary>
    public event Action<string, long?>? ErasuresSeen;

    public IReplicatedGroup Leases
    {
        get
        {
            lock (_lock)
                return field ??= Start<LeaseMachine>("leases", $"{nameof(PersistenceHosting.WithReplicatedLease)}()");
        }
    }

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

    /// <summary>The data of the actors that name no plugin; null when their journal is not replicated.</summary>
    public PluginData? DefaultData => DefaultPlugin is { } plugin ? DataOf(plugin) : null;

    public Jobs Jobs => host.Node.Jobs;

    private PluginSettings Settings => field ??= new PluginSettings(system.Settings.Config);

    private string? DefaultPlugin =>
        system.Settings.Config.GetString("akka.persistence.journal.plugin") is var plugin && Settings.Ids.Contains(plugin) ? plugin : null;

    /// <summary>Starts the groups of all plugins that have settings.</summary>
    public void StartPlugins()
    {
        foreach (var id in Settings.Ids)
            _ = DataOf(id);
        host.Node.Root?.Absences.IsStillNeededAsync = HasDefaultDataAsync;
    }

    /// <summary>The data of a journal or snapshot store, by the path of its settings.</summary>
    public PluginData DataOf(string id)
    {
        lock (_lock)
        {
            if (_plugins.TryGetValue(id, out var data))
                return data;
            var source = Settings.SourceOf(id);
            if (Settings.IsFixed(id) && source is null)
                return _plugins[id] = new PluginData(Own());
            ExpectGroupsOf(id);
            var first = Settings.IsFixed(id) ? Own() : JournalOf(PluginSettings.FirstGroup, id);
            Func<JournalGroups, Task>? guard = source is null ? null : own => MoveGuard.CloseIfEmptyAsync(own, DataOf(source));
            _plugins[id] = data = new PluginData(first, Own, guard, AwaitsRestore, Jobs.Stopping);
            Jobs.Start($"find the groups of {id}", _ => ReportAsync(id, data));
            return data;
        }

        JournalGroups Own() => JournalOf(Settings.GroupOf(id), id);

        bool AwaitsRestore() => host.Node.Root?.Local.MayAwaitRestore is true;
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
        var import = imports.Find(each => each.Options.Group == first);
        return new JournalGroups([.. clients], Settings.NumberSettingOf(first), () => import?.ClosesJournal is true);
    }

    /// <summary>A client of a journal's first group; null when this node has not started it.</summary>
    public JournalClient? FindJournal(string first)
    {
        lock (_lock)
            return _journals.TryGetValue(first, out var known) ? new JournalClient(known.Group, TimeProvider.System, NewsPatience) : null;
    }

    /// <summary>True when the actors that name no plugin use this journal.</summary>
    public bool IsDefault(string first) => DefaultPlugin is { } plugin && Settings.GroupOf(plugin) == first;

    private IReplicatedGroup GroupOf(string name, string first, TimeSpan keepsFor)
    {
        lock (_lock)
        {
            if (!_journals.TryGetValue(name, out var known))
            {
                _journals[name] = known = (Start<JournalMachine>(name, "AddActors or AddReplication"), first);
                var client = new JournalClient(known.Group, TimeProvider.System, NewsPatience);
                var interval = ErasureBound.In(system.Settings.Config).Interval;
                var pause = keepsFor > TimeSpan.Zero && keepsFor < interval ? keepsFor : interval;
                KeptEventExpiry.Start(client, pause, Jobs, TimeProvider.System, oldest => ErasuresSeen?.Invoke(name, oldest));
                if (name == first)
                    unfinished.Watch(client, Jobs);
            }

            return known.First == first
                ? known.Group
                : throw new ConfigurationException(
                    $"the journals '{first}' and '{known.First}' both need group '{name}': change the setting 'group' of one");
        }
    }

    private async Task<bool> HasDefaultDataAsync(string group) =>
        DefaultData is { } data && await MoveTraces.HasMovedToAsync(data, group).ConfigureAwait(false);

    // The groups start only when the first journal has answered. They must not look retired until then.
    private void ExpectGroupsOf(string id)
    {
        try
        {
            foreach (var group in Settings.NamesOf(Settings.GroupOf(id)))
                host.Node.Root?.Absences.Expect(group);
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
            system.Log.Error("the plugin {0} cannot start: {1}", id, failure.Message);
        if (data.IsShared && Interlocked.Increment(ref _warnings) == 1)
        {
            system.Log.Warning(
                "the plugins {0} share the events and snapshots of group '{1}', because that journal was founded before all nodes could "
                + "keep plugins apart. Set 'group' in a plugin to give it its own data, or 'group = {1}' to keep sharing",
                string.Join(", ", Settings.Ids.Append(id).Distinct().Where(other => !Settings.IsFixed(other))),
                PluginSettings.FirstGroup);
        }
    }

    private IReplicatedGroup Start<TMachine>(string name, string call) where TMachine : IStateMachine, new()
    {
        var isLease = typeof(TMachine) == typeof(LeaseMachine);
        var with = (isLease ? plan.Find<LeaseFeature>()?.Group : plan.Find<JournalFeature>()?.Group)
            ?? throw new ConfigurationException($"actor system '{system.Name}' has no group '{name}': call {call}");
        var machine = isLease ? PersistenceMachines.Leases : PersistenceMachines.Journal;
        return host.AddGroup(new GroupId(name), machine, () => new TMachine(), with);
    }
}
