using Actors.Hosting;
using Actors.Membership;
using Actors.Replication;
using Akka.Actor;
using Akka.Actor.Setup;
using Akka.Configuration;

namespace Actors.Persistence;

/// <summary>The settings of the group that replicates a <typeparamref name="TMachine"/>, for the actor system that is about to start.</summary>
/// <param name="with">Changes the settings that each group has at first.</param>
internal sealed class GroupSetup<TMachine>(Func<GroupSettings, GroupSettings>? with) : Setup
{
    public Func<GroupSettings, GroupSettings> With { get; } = with ?? (settings => settings);
}

/// <summary>The replicated groups that hold the journal and the leases. A group starts when it is first needed.</summary>
internal sealed class PersistenceGroups : IExtension
{
    private readonly ActorSystem _system;
    private readonly Lazy<IReplicatedGroup[]> _journal;
    private readonly Lazy<IReplicatedGroup> _leases;
    private readonly Lazy<JournalNews[]> _news;

    private PersistenceGroups(ActorSystem system)
    {
        _system = system;
        _journal = new Lazy<IReplicatedGroup[]>(() => [.. JournalGroups.Names(system.Settings.Config).Select(name => Start<JournalMachine>(name, nameof(PersistenceHosting.WithReplicatedPersistence)))]);
        _leases = new Lazy<IReplicatedGroup>(() => Start<LeaseMachine>("leases", nameof(PersistenceHosting.WithReplicatedLease)));
        _news = new Lazy<JournalNews[]>(() => [.. Clients(TimeSpan.FromSeconds(10)).Select(client => new JournalNews(client, ReplicationExtension.EndOf(system)))]);
    }

    public IReplicatedGroup Leases => _leases.Value;

    /// <summary>Wakes the live queries of this node, for each group of the journal.</summary>
    public IReadOnlyList<JournalNews> News => _news.Value;

    public static PersistenceGroups Of(ActorSystem system) => system.WithExtension<PersistenceGroups, Id>();

    /// <summary>The clients of a plugin, with the plugin's time limit.</summary>
    public JournalGroups JournalFor(Config plugin) => new([.. Clients(plugin.GetTimeSpan("timeout"))]);

    private IEnumerable<JournalClient> Clients(TimeSpan patience) => _journal.Value.Select(group => new JournalClient(group, TimeProvider.System, patience));

    private IReplicatedGroup Start<TMachine>(string name, string call) where TMachine : IStateMachine, new()
    {
        if (_system.Settings.Setup.Get<GroupSetup<TMachine>>() is not { HasValue: true } setup)
            throw new ConfigurationException($"actor system '{_system.Name}' has no group '{name}': call {call}() in AddAkka(...)");
        return ReplicationExtension.Of(_system).AddGroup(new GroupId(name), () => new TMachine(), setup.Value.With);
    }

    private sealed class Id : ExtensionIdProvider<PersistenceGroups>
    {
        public override PersistenceGroups CreateExtension(ExtendedActorSystem system) => new(system);
    }
}
