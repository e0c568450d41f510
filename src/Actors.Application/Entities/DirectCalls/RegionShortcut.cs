using System.Collections.Concurrent;
using System.Collections.Immutable;
using System.Globalization;
using Actors.EntityRuntime;
using Akka.Actor;
using Akka.Cluster.Sharding;
using static Actors.Wire.AkkaInternals;

namespace Actors.Calls;

/// <summary>Takes the first attempt of an ask past the mailboxes of a region and a shard, while no earlier message is in them.</summary>
/// <remarks>It holds the region's turn meanwhile, so it acts as that region would have, also beside the move of a shard.</remarks>
internal sealed class RegionShortcut(ActorCell region, IdleQueue mailbox, CallOutlet outlet, int shards)
{
    private readonly ConcurrentDictionary<string, EntityQueue> _entities = [];
    private readonly IActorRef?[] _homes = new IActorRef?[shards];
    private IImmutableDictionary<string, IActorRef>? _known;

    /// <summary>Null when Akka lacks a private member. The region then takes all asks.</summary>
    public static RegionShortcut? For(IActorRef region, CallOutlet outlet, int shards) =>
        ShardHomeTable.Use.IsComplete && region is ActorRefWithCell { Underlying: ActorCell cell } && IdleQueue.Of(region) is { } mailbox
            ? new RegionShortcut(cell, mailbox, outlet, shards)
            : null;

    public void Add(string id, EntityQueue entity) => _entities[id] = entity;

    public void Remove(string id, EntityQueue entity) => _entities.TryRemove(KeyValuePair.Create(id, entity));

    /// <summary>False when the region must take the message.</summary>
    /// <param name="mayLeave">False for an ask from another process. Its reader must not wait for the lock of a connection.</param>
    public bool TrySend(ShardingEnvelope envelope, IActorRef sender, bool mayLeave)
    {
        if (envelope.Message is not EntityRequest || !mailbox.Turn.TryEnter())
            return false;
        try
        {
            if (!mailbox.IsIdle || HomeOf(envelope.EntityId) is not { } home)
                return false;
            if (!home.Equals(region.Self))
                return mayLeave && outlet.TrySend(envelope, home.Path, sender);
            return _entities.TryGetValue(envelope.EntityId, out var entity) && entity.TryPassShard(envelope.Message, sender);
        }
        finally
        {
            mailbox.Turn.Exit();
        }
    }

    // The region replaces its whole table at each change.
    private IActorRef? HomeOf(string id)
    {
        if (ShardHomeTable.Actor!.GetValue(region) is not ShardRegion actor)
            return null;
        var known = (IImmutableDictionary<string, IActorRef>)ShardHomeTable.Homes!.GetValue(actor)!;
        if (!ReferenceEquals(known, _known))
            Array.Clear(_homes);
        _known = known;
        var shard = EntityIds.ShardOf(id, shards);
        return _homes[shard] ??= known.GetValueOrDefault(shard.ToString(CultureInfo.InvariantCulture));
    }
}
