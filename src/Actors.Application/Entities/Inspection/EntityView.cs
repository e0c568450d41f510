using System.Globalization;
using Actors.Clustering;
using Actors.EntityRuntime;
using Actors.Persistence;
using Actors.Persistence.EntityStore;
using Actors.Persistence.Projections;
using Actors.Persistence.TransactionStore;
using Actors.Replication;
using Actors.Replication.Backlog;
using Actors.Replication.Operations;
using Actors.Transactions;
using Akka.Actor;
using Akka.Cluster.Sharding;
using Akka.Hosting;

namespace Actors.Inspection;

/// <param name="group">The index of the group of the persistence id.</param>
internal delegate Task<EntityErasureEntry> DescribeErasure(string persistenceId, int group, CancellationToken cancellation);

/// <summary>Lets the HTTP API look into the entities.</summary>
/// <param name="host">Null on a node without an <see cref="Entity{TState}"/>.</param>
internal sealed class EntityViews(EntityHost? host, ActorsBuilder? declared, IServiceProvider services, DescribeErasure erasures)
{
    /// <summary>How long a request waits for a group. A person waits for the answer, and an election takes less.</summary>
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(5);

    /// <summary>Null unless that journal has the entities.</summary>
    public EntityView? Find(string journal) => host?.Journal.Known is { } groups && groups.Names[0] == journal
        ? new EntityView(host, groups.Within(Timeout), declared!, services, erasures)
        : null;
}

/// <summary>Reads entities from the journal. It replays a state on an object of its own, so it also shows an entity that hangs.</summary>
/// <remarks>No call starts an entity. Each throws <see cref="OperationFailedException"/> when a group refuses it or is silent.</remarks>
internal sealed class EntityView(
    EntityHost host, JournalGroups groups, ActorsBuilder declared, IServiceProvider services, DescribeErasure erasures)
{
    private const int LastEvents = 20;

    private static readonly TimeSpan RegionTimeout = TimeSpan.FromSeconds(2);

    private readonly JournalView _journal = new(groups, plugins: []);

    public IReadOnlyList<string> Types => [.. declared.Durable.Keys.Order(StringComparer.Ordinal)];

    public async Task<EntityList> ListAsync(string type, string prefix, string after, int limit, CancellationToken cancellation)
    {
        var entity = declared.Durable[type];
        var page = await _journal
            .IdsAsync(entity.Ids.Prefix + prefix, after, limit, onlyWithSkipped: false, cancellation, withAutomatic: false)
            .ConfigureAwait(false);
        var ownership = new StreamOwnership(entity, host.Classes);
        var foreign = await ownership.FindForeignAsync(groups, page.Ids.Select(each => each.Id)).ConfigureAwait(false);
        var own = page.Ids.Where(each => !foreign.Contains(each.Id)).ToList();
        var erasures = await ReadLastErasuresAsync(own.Where(each => each.Highest == each.DeletedTo + 1).Select(each => each.Id))
            .ConfigureAwait(false);
        var entries = own.Select(each =>
            new EntityEntry(entity.IdIn(each.Id)!, each.Highest, erasures.TryGetValue(each.Id, out var last) && last == each.Highest));
        return new EntityList([.. entries], page.HasMore ? page.Ids[^1].Id : null);
    }

    /// <summary>Why no entity of the type can have the id; usually null. The next calls take no such id.</summary>
    public string? FlawOfId(string type, string id)
    {
        try
        {
            IdTypes.Normalize(type, declared.IdTypeByName[type], id);
            return null;
        }
        catch (Exception e) when (e is ArgumentException or OperationFailedException)
        {
            return e.Message;
        }
    }

    /// <summary>Null for an id that has stored nothing.</summary>
    public async Task<EntityDocument?> ShowAsync(string type, string id, CancellationToken cancellation)
    {
        var address = AddressOf(type, id);
        var shard = EntityIds.ShardOf(address.Id, declared.Shards[type]).ToString(CultureInfo.InvariantCulture);
        var node = FindHomeAsync(type, shard);
        var start = await ReadStartAsync(address.PersistenceId, new TermKey(type, shard)).ConfigureAwait(false);
        var (waiting, remark) = await ReadWaitingAsync(address).ConfigureAwait(false);
        if (start is { Head.Type: "", Highest: 0, OrdinarySnapshot: < 0 } && waiting.Count == 0)
            return null;

        var from = Math.Max(1, start.Highest - LastEvents + 1);
        List<EntityEventEntry> events = [];
        for (long? next = from; next <= start.Highest;)
        {
            var page = await _journal.RecordsAsync(RecordKind.Event, address.PersistenceId, next.Value, LastEvents, cancellation)
                .ConfigureAwait(false);
            events.AddRange(page.Records.Where(record => record.Number <= start.Highest).Select(EntityEntries.Of));
            next = page.Next;
        }

        var (state, failure) = await ReplayAsync(address, start).WaitAsync(cancellation).ConfigureAwait(false);
        var home = await node.ConfigureAwait(false);
        return new EntityDocument(type, address.Id, address.PersistenceId, address.Group, home is null ? null : host.NameOf(home))
        {
            Holder = start.Leftovers is null ? null : await FindHolderAsync(address, shard, home, start.Leftovers).ConfigureAwait(false),
            State = EntityEntries.JsonOf(state),
            Failure = failure,
            Events = events,
            Waiting = [.. waiting.Select(item => EntityEntries.Of(item, address))],
            Remark = remark,
            Erasure = start.Erasure > 0
                ? await erasures(address.PersistenceId, groups.IndexOf(address.PersistenceId), cancellation).ConfigureAwait(false)
                : null,
        };
    }

    public async Task<IReadOnlyList<BacklogItem>> ListBacklogAsync(
        string type, string id, BacklogList list, int limit, CancellationToken cancellation)
    {
        List<BacklogItem> items = [];
        foreach (var review in await ReviewsAsync(AddressOf(type, id), list).ConfigureAwait(false))
            items.AddRange(await review.ListAsync(limit, cancellation).ConfigureAwait(false));
        return [.. items.OrderBy(item => item.Time).Take(limit)];
    }

    /// <summary>Changes the entity's own items of a list, and the messages to and from it. Returns their number.</summary>
    public async Task<long> ChangeBacklogAsync(string type, string id, BacklogList list, StepKind step, CancellationToken cancellation)
    {
        var reviews = await ReviewsAsync(AddressOf(type, id), list).ConfigureAwait(false);
        var changes = reviews.Select(review => review.ChangeAsync(step, id: null, target: null, cancellation));
        return (await Task.WhenAll(changes).ConfigureAwait(false)).Sum();
    }

    private EntityAddress AddressOf(string type, string id) =>
        declared.Durable[type].AddressOf(IdTypes.Normalize(type, declared.IdTypeByName[type], id), groups);

    private async Task<EntityStart> ReadStartAsync(string persistenceId, TermKey? shard = null)
    {
        var journal = await groups.ReaderAsync(persistenceId).ConfigureAwait(false);
        return await journal.Entities.ReadStartAsync(persistenceId, shard).ConfigureAwait(false);
    }

    private async Task<Dictionary<string, long>> ReadLastErasuresAsync(IEnumerable<string> persistenceIds)
    {
        var chunks = persistenceIds.GroupBy(groups.IndexOf).SelectMany(sameGroup => sameGroup.Chunk(StreamQueries.MaxIds));
        var found = await Task.WhenAll(chunks.Select(async ids =>
        {
            var journal = await groups.ReaderAsync(ids[0]).ConfigureAwait(false);
            return ids.Zip(await StreamQueries.ReadLastErasuresAsync(journal, ids).ConfigureAwait(false));
        })).ConfigureAwait(false);
        return found.SelectMany(pairs => pairs).ToDictionary();
    }

    private async Task<List<BacklogReviews>> ReviewsAsync(EntityAddress entity, BacklogList list)
    {
        foreach (var journal in groups.Unchecked)
            await journal.Entities.RequireLevelAsync().ConfigureAwait(false);
        var node = host.Node;
        return [.. groups.Names.Select(name => new BacklogReviews(node, node.Root?.Local, name, list) { Entity = entity.PersistenceId })];
    }

    // Its messages may wait in the inboxes of all groups.
    private async Task<(List<WaitingItem> Items, string? Remark)> ReadWaitingAsync(EntityAddress entity)
    {
        List<IdFormat> targets = [.. declared.Durable.Values.Select(each => each.Ids)];
        var reads = groups.Unchecked.Select(journal => journal.Entities.ReadWaitingAsync(entity.PersistenceId, targets));
        var lists = await Task.WhenAll(reads).ConfigureAwait(false);
        List<WaitingItem> items = [.. lists.SelectMany(list => list)];
        return (items, items.Count > WaitingItems.Limit ? $"more may wait: at most {WaitingItems.Limit + 1} of each kind are shown" : null);
    }

    /// <summary>The state as JSON, or the reason why there is none.</summary>
    private async Task<(byte[]? State, string? Failure)> ReplayAsync(EntityAddress address, EntityStart start)
    {
        var hosted = declared.Durable[address.Type];
        var journal = await groups.ReaderAsync(address.PersistenceId).ConfigureAwait(false);
        using var factory = new EntityFactory(services, hosted.Class.Type, address.Id);
        try
        {
            hosted.RequireOwnerOf(address.PersistenceId, start);
            var entity = new EntityObject(host, hosted, factory, factory.Renew().Entity);
            await entity.RecoverAsync(journal, address.PersistenceId, start).ConfigureAwait(false);
            var state = host.Json.TryEncode(entity.Entity.Value);
            return (state, state is null ? "the entity starts, but JSON cannot write its state" : null);
        }
        catch (Exception e) when (e is not OutOfMemoryException)
        {
            return (State: null, PortableReplies.MessageOf(e));
        }
    }

    private Task<IActorRef> RegionAsync(string type) => ActorRegistry.For(host.System).GetAsync(declared.Durable[type].Class.Type);

    private async Task<string?> FindHolderAsync(EntityAddress entity, string shard, Address? home, Leftovers leftovers)
    {
        if (leftovers.Intent is { } run)
            return $"a transaction of '{run.PersistenceId}', which is being stored";
        if (home is null)
            return null;
        var sharding = (await RegionAsync(entity.Type).ConfigureAwait(false)).Path.Parent.Elements;
        var name = Uri.EscapeDataString(entity.Id);
        var selection = host.System.ActorSelection(new RootActorPath(home) / sharding / Uri.EscapeDataString(entity.Type) / shard / name);
        try
        {
            var actor = await selection.ResolveOne(RegionTimeout).ConfigureAwait(false);
            var question = new TransactionSignal(SignalKind.WhoHolds, Run: 0);
            return (await actor.Ask<EntityAnswer>(question, RegionTimeout).ConfigureAwait(false)).Reason is [_, ..] holder ? holder : null;
        }
        catch (Exception e) when (e is ActorNotFoundException or AskTimeoutException)
        {
            return null;
        }
    }

    // A message to the entity would start its shard.
    private async Task<Address?> FindHomeAsync(string type, string shard)
    {
        var region = await RegionAsync(type).ConfigureAwait(false);
        try
        {
            var question = new GetClusterShardingStats(RegionTimeout);
            var stats = await region.Ask<ClusterShardingStats>(question, 2 * RegionTimeout).ConfigureAwait(false);
            return stats.Regions.FirstOrDefault(each => each.Value.Stats.ContainsKey(shard) || each.Value.Failed.Contains(shard)).Key;
        }
        catch (AskTimeoutException)
        {
            return null;
        }
    }
}
