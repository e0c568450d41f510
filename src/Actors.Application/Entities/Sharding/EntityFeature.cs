using System.Runtime.CompilerServices;
using Actors.Calls;
using Actors.Contracts;
using Actors.EntityRuntime;
using Actors.Hosting;
using Actors.Persistence;
using Actors.Persistence.Failover;
using Actors.Wire;
using Akka.Actor;
using Akka.Cluster;
using Akka.Cluster.Hosting;
using Akka.Cluster.Sharding;
using Akka.Configuration;
using Akka.Hosting;
using static Actors.Wire.AkkaInternals;

namespace Actors;

/// <summary>Finds an <see cref="EntityFeature{TEntity}"/> whose class is known only at run time.</summary>
internal interface IEntityFeature
{
    Type Type { get; }

    EntityIds Ids { get; }

    /// <summary>The role of the members that run the entities; null or empty for all. It is known when the region has started.</summary>
    string? Role { get; }
}

/// <summary>Starts the shard region of one type of entity.</summary>
internal sealed class EntityFeature<TEntity> : NodeFeature, IEntityFeature where TEntity : class
{
    private readonly IServiceProvider _services;
    private readonly string _name;
    private readonly ShardOptions _options;
    private readonly EntityIds _ids;
    private readonly bool _passivatesIdle;
    private EntityType? _type;
    private DirectCallsFeature? _direct;
    private bool _isProxy;

    /// <exception cref="ConfigurationException">The entity has no public constructor.</exception>
    public EntityFeature(IServiceProvider services, string name, ShardOptions options, int shards)
    {
        if (typeof(TEntity).IsAbstract || typeof(TEntity).GetConstructors().Length == 0)
            throw new ConfigurationException($"the entity '{name}': {typeof(TEntity).Name} needs a public constructor");
        _services = services;
        _name = name;
        _ids = new EntityIds(typeof(TEntity).Name, shards);

        // The application may give the same options to a region of its own, which knows nothing of our stop message.
        _options = (ShardOptions)Objects.Clone(options);
        _options.StateStoreMode ??= StateStoreMode.DData;
        if (!MailboxQueues.CanReplace)
            return;
        _options.HandOffStopMessage ??= StopEntity.Request;
        _passivatesIdle = _options.ShouldPassivateIdleEntities ?? true;
        _options.ShouldPassivateIdleEntities = false;
    }

    public Type Type => typeof(TEntity);

    public EntityIds Ids => _ids;

    public string? Role { get; private set; }

    /// <summary>Akka.Hosting starts the region right after this step.</summary>
    public override IEnumerable<StartStep> Steps => [StartStep.In(NodeStage.Application, Prepare)];

    public override IEnumerable<AkkaUse> AkkaUses =>
        [MailboxAccess.Use, LateDeallocations.Use, ReservedIds.Use, .. GracefulStop.AkkaUsesFor(typeof(TEntity))];

    // The roles of this node are known only at its start.
    public override void RequireServices(IServiceProvider services, Config hocon)
    {
        if (string.IsNullOrEmpty(_options.Role ?? hocon.GetString("akka.cluster.sharding.role")))
            RequireConstructor();
    }

    // A proxy need not wait, because the members that run its entities may come later in the same roll-out.
    // And the roll-out that adds an entity must get to the member that lacks it.
    public override Task<string?> WhyStartingAsync(HostParts parts) => _isProxy || parts.EntityHealth.HasLackingMember
        ? base.WhyStartingAsync(parts)
        : RegionStart.WhyWaitsAsync(parts.System, typeof(TEntity), _name);

    public override void Configure(AkkaConfigurationBuilder akka)
    {
        PortableReplies.AddSerializer(akka);
        EntitySerializer.AddTo(akka);
        akka.WithShardRegion<TEntity>(_name, id => Props.CreateBy(new EntityProducer<TEntity>(_services, _type!, id)), _ids, _options);
        akka.WithActors((_, regions) =>
        {
            LateDeallocationGuard.Wrap(regions.Get<TEntity>());
            if (_direct?.Peers is { } peers)
                HandOffQueue.Wrap(regions.Get<TEntity>(), peers);

            // A shard that remembers its entities may keep messages in a stash.
            if (EntityClass.Find(typeof(TEntity)) is not null && !_ids.RemembersEntities)
                _type!.Shortcut = _direct?.AddShortcut(regions.Get<TEntity>(), _ids.MaxNumberOfShards);
        });
    }

    private void RequireConstructor()
    {
        if (ConstructorCheck.Lack(typeof(TEntity), _services, given: IdTypes.Of(typeof(TEntity))) is { } lack)
            throw new ConfigurationException($"the entity '{_name}': {lack}");
    }

    /// <exception cref="ConfigurationException">This node runs the entity, but its services cannot create it.</exception>
    private void Prepare(HostParts parts)
    {
        var defaults = ClusterSharding.Get(parts.System).Settings;
        Role = _options.Role ?? defaults.Role;
        var runsEntities = string.IsNullOrEmpty(Role) || Cluster.Get(parts.System).SelfRoles.Contains(Role);
        if (runsEntities)
            RequireConstructor();

        _isProxy = !runsEntities;
        _direct = parts.Plan.Find<DirectCallsFeature>();
        _ids.RemembersEntities = _options.RememberEntities ?? defaults.RememberEntities;
        var idleTime = _options.PassivateIdleEntityAfter ?? defaults.PassivateIdleEntityAfter;
        _type = new EntityType(parts.System, typeof(TEntity).Name, parts.MessageCheck)
        {
            Host = EntityClass.Find(typeof(TEntity)) is null ? null : parts.Entities,
            Passivator = MailboxQueues.CanReplace && !_ids.RemembersEntities ? parts.Passivator : null,
            IdleTime = _passivatesIdle && idleTime > TimeSpan.Zero ? idleTime : null,
            StopMessage = _options.HandOffStopMessage ?? StopEntity.Request,
            OnIdFormat = format => parts.Plan.Find<ContractFeature>()?.NoteIds(_name, format),
        };
        EntityFailureListener.Subscribe(parts.System, _type, _name);
    }
}

file static class Objects
{
    [UnsafeAccessor(UnsafeAccessorKind.Method, Name = nameof(MemberwiseClone))]
    public static extern object Clone(object original);
}
