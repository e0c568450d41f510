using System.Collections.Concurrent;
using System.Runtime.Serialization;
using Actors.Backups;
using Actors.Clustering;
using Actors.Hosting;
using Actors.Hosting.NamedTypes;
using Actors.Indexes;
using Actors.Persistence;
using Actors.Persistence.EntityStore;
using Actors.Persistence.Members;
using Actors.Replication.Operations;
using Actors.Transactions;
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
        if (start.Head.Type.Length > 0 && start.Head.Type != Name)
            throw new ConfigurationException($"'{persistenceId}' belongs to the entity '{start.Head.Type}': change [PersistenceId]");
    }

    public EntityAddress AddressOf(string id, JournalGroups groups)
    {
        var persistenceId = PersistenceIdOf(id);
        return new EntityAddress(Name, id, persistenceId, groups.Names[groups.IndexOf(persistenceId)]);
    }
}

/// <summary>What all instances of <see cref="Entity{TState}"/> in one actor system share.</summary>
internal sealed class EntityHost
{
    public const string JournalSetting = "akka.persistence.journal.plugin";

    private readonly ConcurrentDictionary<Type, HostedClass> _classes = [];
    private readonly ConcurrentDictionary<Type, HostedState> _states = [];
    private readonly Dictionary<Type, NamedTypeOptions> _named;
    private readonly IReadOnlyList<Declaration> _declared;
    private readonly EventAdapters _adapters;
    private readonly IHostedNode _host;
    private readonly IComparesContracts? _contracts;

    public EntityHost(
        ExtendedActorSystem system, IHostedNode host, PersistenceGroups journals, JournalCodecs codecs, MessageCodec messages,
        Declarations declarations, Upgrades upgrades, IComparesContracts? contracts)
    {
        var plugin = system.Settings.Config.GetString(JournalSetting);
        _host = host;
        _contracts = contracts;
        System = system;
        Events = codecs.DecoderOf(plugin);
        Journal = journals.DataOf(plugin);
        IgnoredSnapshots = IgnoredSnapshots.In(system);
        Upgrades = upgrades;
        Messages = messages;
        Stored = codecs.OfPlugin(plugin, system.Settings.Config.GetConfig(plugin));
        Log = Logging.GetLogger(system, typeof(EntityRef));
        _adapters = codecs.AdaptersOf(plugin);
        _declared = declarations.Types;
        _named = _declared.Where(each => !each.Options.ReadOnly).ToDictionary(each => each.Type, each => each.Options);
        Json = new StateJson(_named.GetValueOrDefault);
    }

    public ExtendedActorSystem System { get; }

    public ClusterNode Node => _host.Node;

    public PluginData Journal { get; }

    public EventDecoder Events { get; }

    public Upgrades Upgrades { get; }

    public MessageCodec Messages { get; }

    /// <summary>For events and snapshots.</summary>
    public PayloadCodec Stored { get; }

    public StateJson Json { get; }

    public required Recoveries Recoveries { get; init; }

    public required InboxGuard Inboxes { get; init; }

    public required ErasureRoles Erasures { get; init; }

    public required TransactionHost Transactions { get; init; }

    /// <summary>Called after the commit of an erasure.</summary>
    public required Action OnErased { get; init; }

    /// <summary>By the classes of all entities, ordinary actors too.</summary>
    public required IReadOnlyDictionary<Type, EntityIds> Ids { get; init; }

    /// <summary>By the names of their entities.</summary>
    public required ILookup<string, HostedIndex> Indexes { get; init; }

    public IgnoredSnapshots? IgnoredSnapshots { get; }

    /// <summary>True in tests and in development, where a replay of each write is worth its time.</summary>
    public required bool ChecksStates { get; init; }

    public ILoggingAdapter Log { get; }

    /// <summary>The names of the entities that have an effect handler.</summary>
    public HashSet<string> EffectOwners { get; } = [];

    /// <summary>By the name of a class. They exist when the node serves.</summary>
    public ConcurrentDictionary<string, EntityWaker> Wakers { get; } = [];

    public IEnumerable<HostedClass> Classes => _classes.Values;

    /// <inheritdoc cref="IHostedNode.NameOf"/>
    public string NameOf(Address member) => _host.NameOf(member);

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
            return Events.Decode(stored, content, Offset.NoOffset()).Select(adapted => adapted.Event);
        }
        catch (Exception e) when (e is not (OutOfMemoryException or OperationFailedException))
        {
            throw PayloadCodec.Unreadable($"event {stored.Number} of '{stored.Id}'", e);
        }
    }

    // A snapshot has the name of the state's own type, which may derive from the declared one.
    /// <summary>From now on, the cluster compares the contracts of this state, because only snapshots have it.</summary>
    public void NoteCannotReplay(StateType state)
    {
        foreach (var named in _declared.Where(each => state.Holds(each.Type)))
            _contracts?.NoteStored(named.Name, StoredIn.Snapshots);
    }

    private HostedState NewState(EntityClass entity)
    {
        var state = entity.State;
        var shape = new StateShape(state.Type, _named.Keys.Where(state.Holds).Union(state.Cases), Json, Upgrades);
        return new HostedState(entity, shape, entity.FingerprintWith(Upgrades), Log);
    }
}
