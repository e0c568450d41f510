using System.Collections.Concurrent;
using System.Runtime.Serialization;
using Actors.Backups;
using Actors.Flow;
using Actors.Hosting;
using Actors.Hosting.NamedTypes;
using Actors.Persistence;
using Actors.Persistence.EntityStore;
using Actors.Persistence.Import;
using Akka.Actor;
using Akka.Configuration;
using Akka.Event;
using Akka.Persistence;
using Akka.Persistence.Journal;
using Akka.Persistence.Query;

namespace Actors.EntityRuntime;

/// <summary>One class of entities under its name.</summary>
/// <param name="Name">The name of the shard region.</param>
internal sealed record HostedClass(string Name, EntityClass Class)
{
    public string Format { get; } = Class.PersistenceIdFormat ?? $"{Uri.EscapeDataString(Name)}|{PersistenceIdAttribute.Placeholder}";

    public IdFormat Ids => field ??= new IdFormat(
        Name, Format.Split(PersistenceIdAttribute.Placeholder)[0], Format.Split(PersistenceIdAttribute.Placeholder)[^1]);

    public string PersistenceIdOf(string id) => Format.Replace(PersistenceIdAttribute.Placeholder, id, StringComparison.Ordinal);

    /// <summary>Null for a persistence id of another form.</summary>
    public string? IdIn(string persistenceId)
    {
        var hasBothEnds = persistenceId.StartsWith(Ids.Prefix, StringComparison.Ordinal)
            && persistenceId.EndsWith(Ids.Suffix, StringComparison.Ordinal);
        var hasId = persistenceId.Length > Ids.Prefix.Length + Ids.Suffix.Length;
        return hasBothEnds && hasId ? persistenceId[Ids.Prefix.Length..^Ids.Suffix.Length] : null;
    }

    /// <exception cref="ConfigurationException">An entity of another class has stored under this id.</exception>
    public void RequireOwnerOf(string persistenceId, EntityStart start)
    {
        if (start.Head.Version > 0 && start.Head.Type != Name)
            throw new ConfigurationException($"'{persistenceId}' belongs to the entity '{start.Head.Type}': change [PersistenceId]");
    }

    public EntityAddress AddressOf(string id, JournalGroups groups)
    {
        var persistenceId = PersistenceIdOf(id);
        return new EntityAddress(Name, id, persistenceId, groups.Names[groups.IndexOf(persistenceId)]);
    }
}

/// <summary>What all instances of <see cref="Entity{TState}"/> in one actor system share.</summary>
internal sealed class EntityHost : IExtension
{
    public const string JournalSetting = "akka.persistence.journal.plugin";

    private readonly ConcurrentDictionary<Type, HostedClass> _classes = [];
    private readonly ConcurrentDictionary<Type, HostedState> _states = [];
    private readonly Dictionary<Type, NamedTypeOptions> _named;
    private readonly IReadOnlyList<Declaration> _declared;
    private readonly EventAdapters _adapters;
    private readonly EventDecoder _events;

    private EntityHost(ExtendedActorSystem system)
    {
        var config = system.Settings.Config;
        var plugin = config.GetString(JournalSetting);
        var persistence = Akka.Persistence.Persistence.Instance.Apply(system);
        System = system;
        Journal = PersistenceGroups.Of(system).DataOf(plugin);
        IgnoredSnapshots = IgnoredSnapshots.In(system);
        Upgrades = Upgrades.Of(system);
        Messages = new MessageCodec(system);
        Stored = new PayloadCodec(system, new PluginSettings(config).SerializerOf(plugin, config.GetConfig(plugin)));
        _events = new EventDecoder(system, plugin);
        var passivator = Passivator.Of(system);
        var atOnce = system.Settings.Config.GetInt("akka.persistence.max-concurrent-recoveries");
        Recoveries = new Recoveries(atOnce, system.Scheduler, () => passivator.IsBehind);
        NodeCredit.Of(system).HasRecoveryBacklog = () => Recoveries.HasBacklog;
        ChecksStates = new MessageCheck(system).IsOnSingleNode || !NodePlatform.Of(system).HasSockets;
        Log = Logging.GetLogger(system, typeof(EntityRef));
        _adapters = persistence.AdaptersFor(ImportFeature.OwnerOfAdapters(system, plugin));

        _declared = system.Settings.Setup.Get<Declarations>().GetOrElse(new Declarations()).Types;
        _named = _declared.Where(each => !each.Options.ReadOnly).ToDictionary(each => each.Type, each => each.Options);
        Json = new StateJson(_named.GetValueOrDefault);
    }

    public ExtendedActorSystem System { get; }

    public PluginData Journal { get; }

    public Upgrades Upgrades { get; }

    public MessageCodec Messages { get; }

    /// <summary>For events and snapshots.</summary>
    public PayloadCodec Stored { get; }

    public StateJson Json { get; }

    public Recoveries Recoveries { get; }

    public IgnoredSnapshots? IgnoredSnapshots { get; }

    /// <summary>True in tests and in development, where a replay of each write is worth its time.</summary>
    public bool ChecksStates { get; }

    public ILoggingAdapter Log { get; }

    /// <summary>The names of the entities that have an effect handler.</summary>
    public HashSet<string> EffectOwners { get; } = [];

    /// <summary>By the name of a class. They exist when the node serves.</summary>
    public ConcurrentDictionary<string, EntityWaker> Wakers { get; } = [];

    public IEnumerable<HostedClass> Classes => _classes.Values;

    public static EntityHost Of(ActorSystem system) => system.WithExtension<EntityHost, Id>();

    /// <exception cref="ConfigurationException">Another class has the same persistence ids.</exception>
    public void Add(HostedClass entity)
    {
        if (_classes.Values.FirstOrDefault(other => other.Format == entity.Format) is { } twin)
            throw new ConfigurationException($"'{twin.Name}' and '{entity.Name}' have the persistence id {twin.Format}: change one");
        _classes[entity.Class.Type] = entity;
        StrayExceptions.Catch(entity.Class.Type, Log);
    }

    public HostedState StateOf(HostedClass entity) =>
        _states.GetOrAdd(entity.Class.Type, static (type, self) => self.NewState(EntityClass.Of(type)), this);

    public HostedClass? FindClass(Type entity) => _classes.GetValueOrDefault(entity);

    public HostedClass ClassOf(Type entity) =>
        FindClass(entity) ?? throw new InvalidOperationException($"this node lacks AddEntity<{entity.Name}>(name)");

    /// <summary>True when an event adapter decides what is stored for this type.</summary>
    public bool Adapts(Type change) => _adapters.Get(change) is not IdentityEventAdapter;

    /// <summary>The bytes and the tags of an event, after its adapter.</summary>
    public (ReadOnlyMemory<byte> Content, IReadOnlyList<string> Tags) EncodeEvent(object change, string writer)
    {
        var adapter = _adapters.Get(change.GetType());
        if (adapter is IdentityEventAdapter)
            return Stored.Encode(new Persistent(change, writerGuid: writer));
        lock (Journal.Adapting)
            return Stored.Encode(new Persistent(adapter.ToJournal(change), manifest: adapter.Manifest(change), writerGuid: writer));
    }

    /// <summary>An adapter may drop the event, or make several of it.</summary>
    /// <exception cref="SerializationException">The serializer or the adapter has failed.</exception>
    public IEnumerable<object> DecodeEvent(StoredEvent stored, ReadOnlyMemory<byte> content)
    {
        try
        {
            return _events.Decode(stored, content, Offset.NoOffset()).Select(adapted => adapted.Event);
        }
        catch (Exception e) when (e is not OutOfMemoryException)
        {
            throw PayloadCodec.Unreadable($"event {stored.Number} of '{stored.Id}'", e);
        }
    }

    // A snapshot has the name of the state's own type, which may derive from the declared one.
    /// <summary>From now on, the cluster compares the contracts of this state, because only snapshots have it.</summary>
    public void NoteCannotReplay(StateType state)
    {
        foreach (var named in _declared.Where(each => state.Holds(each.Type)))
            NodePlan.Of(System).Find<IComparesContracts>()?.NoteStored(named.Name, StoredIn.Snapshots);
    }

    private HostedState NewState(EntityClass entity)
    {
        var state = entity.State;
        var shape = new StateShape(state.Type, _named.Keys.Where(state.Holds).Union(state.Cases), Json, Upgrades);
        return new HostedState(entity, shape, entity.FingerprintWith(Upgrades), Log);
    }

    private sealed class Id : ExtensionIdProvider<EntityHost>
    {
        public override EntityHost CreateExtension(ExtendedActorSystem system) => new(system);
    }
}
