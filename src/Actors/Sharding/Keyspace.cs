using System.Collections.Concurrent;
using System.Diagnostics.CodeAnalysis;
using System.Runtime.CompilerServices;
using System.Text;
using Actors.Membership;
using Actors.Replication;
using Actors.Replication.Client;
using Actors.Replication.KeyValue;
using Actors.Replication.Operations;
using Actors.Timing;

namespace Actors.Sharding;

/// <summary>The client of a keyspace on one node. It finds the group for each request by the map.</summary>
/// <param name="name">The name.</param>
/// <param name="order">Where the keys are.</param>
/// <param name="group">The client of a group.</param>
/// <param name="timeout">How long a request waits for the map, and for a range that is handed over, unless it has its own time-out.</param>
internal sealed class Keyspace(string name, PlaceOrder order, Func<GroupId, IReplicatedGroup> group, TimeSpan timeout) : IKeyspace
{
    /// <summary>The pauses between two tries of a request.</summary>
    private static readonly Backoff Backoff = new(TimeSpan.FromMilliseconds(2), TimeSpan.FromMilliseconds(50));

    private static readonly TimeSpan StatusLimit = TimeSpan.FromMilliseconds(500);

    private readonly ConcurrentDictionary<GroupId, IReplicatedGroup> _groups = [];
    private readonly ConcurrentDictionary<string, NearCopies> _near = [];      // by the home of their keys
    private volatile Routes? _routes;
    private volatile string? _fault;
    private GroupDescriptor? _descriptor;

    public string Name => name;

    public IReadOnlyList<GroupId> Shards => _routes is { } routes ? [.. routes.Map.Shards.Select(shard => shard.Group)] : [];

    /// <summary>All groups of the keyspace, also those without places.</summary>
    public IReadOnlyList<GroupId> Groups => _routes is { } routes ? [.. routes.Map.Groups.Select(group => group.Group)] : [];

    public IReplicatedGroup Keys => new KeyspaceKeys(this);

    /// <summary>Null for a client that knows only the name.</summary>
    public KeyspaceSettings? Settings { get; init; }

    /// <summary>False with another state machine than the key-value map.</summary>
    public bool HasKeys => Descriptor?.HasKeys ?? true;

    /// <summary>Describes the state machine. Null for a client that knows only the name.</summary>
    public GroupDescriptor? Descriptor => Settings is null ? null : _descriptor ??= GroupDescriptor.Of(Id, Settings.StateMachine);

    /// <summary>The name with its generation.</summary>
    public GroupId Id => new GroupId(name).InGeneration(Settings?.Generation ?? 1);

    /// <summary>Where the keys are.</summary>
    public PlaceOrder Order => order;

    public IReplicatedGroup Of(ReadOnlyMemory<byte> key)
    {
        if (!ShardKey.TryGet(key.Span, order.Parts, out var shardKey))
            throw new ArgumentException(TooFewParts(key.Span), nameof(key));
        if (shardKey.Length > KeyValueLimits.MaxKeyBytes)
            throw new ArgumentException($"a shard key of {shardKey.Length} bytes is over the limit of {KeyValueLimits.MaxKeyBytes}", nameof(key));
        return new ShardKeyGroup(this, order.PlaceOf(shardKey), order.SpaceOf(shardKey));
    }

    public Task<ShardKeyPage> ListShardKeysAsync(
        string? from = null, int limit = Paging.DefaultLimit, CancellationToken cancellation = default) =>
        ShardKeyScan.ListAsync(this, from, limit, cancellation);

    /// <summary>Why this node cannot serve the keyspace now; null when it can.</summary>
    public string? Trouble => _fault ?? (_routes is null ? $"{Name}: its shards are not known yet" : null);

    /// <summary>True when the settings of this node do not fit the map.</summary>
    public bool IsRefused => _fault is not null;

    /// <summary>How long a request may take, unless it has its own time-out.</summary>
    public TimeSpan Timeout => timeout;

    /// <summary>Measures pauses and time-outs.</summary>
    public TimeProvider Time { get; init; } = TimeProvider.System;

    /// <summary>Runs the work that outlasts a request.</summary>
    public Jobs Jobs { get; init; } = new(TimeProvider.System, Akka.Event.NoLogger.Instance);

    /// <summary>Called when a shard does not serve a key that it has according to the map. Reads the present map, and opens the keyspace with it.</summary>
    public Action Refresh { get; set; } = () => { };

    /// <summary>True when this node may hold shards with this home itself, and needs no copies of their keys.</summary>
    public Func<string, bool> Holds { get; set; } = _ => true;

    /// <summary>Why the keys of a home wait for nodes or for their first shard; usually null.</summary>
    public Func<string, string?> WhyRegionWaits { get; set; } = _ => null;

    /// <summary>Gives a near read and its time-out to <see cref="NearHolders"/>; null when this node keeps copies of its own.</summary>
    public Func<ReadOnlyMemory<byte>, TimeSpan?, Task<GroupReply>>? AskHolder { get; set; }

    /// <summary>The map in the group that decides on it.</summary>
    public ShardMapTable? Table { get; init; }

    /// <summary>Copies for reads on this node; null when the node may hold the key itself.</summary>
    public NearCopies? NearOf(ReadOnlySpan<byte> key)
    {
        if (!ShardKey.TryGet(key, order.Parts, out var shardKey) || order.RegionOf(order.PlaceOf(shardKey)) is var home && (Holds(home) || Map?.Shards.All(shard => shard.Home != home) is true))
            return null;
        return _near.GetOrAdd(home, _ => new NearCopies(this, home.Length > 0 ? Encoding.UTF8.GetBytes($"{home}/") : default));
    }

    /// <summary>The latest map that this node knows; null when it knows none.</summary>
    public ShardMap? Map => _routes?.Map;

    public async Task<string> PositionAsync(ReadOnlyMemory<byte> prefix, CancellationToken cancellation = default)
        => (await new KeyspaceWatch(this, prefix).PresentAsync(cancellation).ConfigureAwait(false)).Write(Name);

    public IAsyncEnumerable<KeyspaceChange> WatchAsync(ReadOnlyMemory<byte> prefix, string? after = null, CancellationToken cancellation = default)
        => new KeyspaceWatch(this, prefix.ToArray()).RunAsync(after, cancellation);

    public async Task SplitAsync(GroupId shard, CancellationToken cancellation = default)
        => await SplitAtAsync(shard, await MiddleOfAsync(shard).ConfigureAwait(false), cancellation).ConfigureAwait(false);

    /// <summary>Splits a shard so that each part gets about half of its writes.</summary>
    /// <exception cref="OperationFailedException">No place divides the writes, or the shard cannot be split now.</exception>
    public async Task SplitWritesAsync(GroupId shard)
    {
        var middle = await AskForPlaceAsync(shard, ShardRequest.MiddleOfWrites).ConfigureAwait(false)
            ?? throw new OperationFailedException(Outcome.Failed, $"no split would divide the writes of {shard}: they are too few, or most go to one shard key or to the end of the keys");
        await SplitAtAsync(shard, middle, default).ConfigureAwait(false);
    }

    private async Task SplitAtAsync(GroupId shard, byte[]? middle, CancellationToken cancellation)
    {
        // The new group begins on the present nodes of the old one, because these are up. The balancer moves the copies later.
        var replicas = Group(shard) is GroupHandle handle ? await handle.StatusAsync(StatusLimit).ConfigureAwait(false) : [];
        var members = replicas.Where(replica => replica.Role is ReplicaRole.Primary).MaxBy(replica => replica.Epoch)?.Members ?? throw new OperationFailedException(Outcome.Unavailable, $"{shard} has no primary now");
        await ReshapeAsync(shard, map => map.Split(shard, Name, members, middle), cancellation).ConfigureAwait(false);
    }

    /// <summary>The place at which a shard should be split, because half of its data comes after it; null when the places of a keyspace are spread evenly anyway, or all keys have the same one.</summary>
    public async Task<byte[]?> MiddleOfAsync(GroupId shard) => order.IsSorted ? await AskForPlaceAsync(shard, ShardRequest.Middle).ConfigureAwait(false) : null;

    private async Task<byte[]?> AskForPlaceAsync(GroupId shard, byte query)
    {
        var reply = await Group(shard).TryQueryAsync(new[] { query }).ConfigureAwait(false);
        return reply.Outcome is not Outcome.Ok ? throw new OperationFailedException(reply.Outcome, reply.Error) : reply.Payload.IsEmpty ? null : reply.Payload.ToArray();
    }

    public Task MergeAsync(GroupId shard, CancellationToken cancellation = default) => ReshapeAsync(shard, map => map.Merge(shard), cancellation);

    private async Task ReshapeAsync(GroupId shard, Func<ShardMap, ShardMap> begin, CancellationToken cancellation)
    {
        var (loss, number) = (await Table!.LossAsync().ConfigureAwait(false), 0L);
        var map = await Table.ChangeAsync(map =>
        {
            if (map.LossAt < loss)
                throw new OperationFailedException(Outcome.Unavailable, $"group '{ShardMaps.Group}' has lost entries, and the map of the keyspace is not compared with the shards yet: try again in a few seconds");
            if (map.Moves.Any(move => move.Number == number && move.Source == shard))
                return map;     // begun before, although no answer came
            var next = begin(map);
            number = next.Version;
            return next;
        }).ConfigureAwait(false);
        var begun = map.Moves.First(move => move.Number == number);
        while (map.Moves.FirstOrDefault(move => move.Number == number) is not { State: MoveState.Taken or MoveState.Ended })
        {
            if (!map.Moves.Any(move => move.Number == number && move.State is MoveState.Open))
                throw await GivenUpAsync(begun).ConfigureAwait(false);
            await Task.Delay(Backoff.Longest, Time, cancellation).ConfigureAwait(false);
            map = await Table.ReadAsync().ConfigureAwait(false);
        }

        Refresh();
    }

    private async Task<OperationFailedException> GivenUpAsync(RangeMove move)
    {
        var why = $"the hand-over did not succeed in time: see the log of the node that leads '{ShardMaps.Group}'";
        try
        {
            var source = await ShardLevels.OfAsync(Group(move.Source)).ConfigureAwait(false);
            var target = await ShardLevels.OfAsync(Group(move.Target)).ConfigureAwait(false);
            if (target.IsBelow(source))
                why = target.WhyBelow(source, move.Target);
        }
        catch (OperationFailedException)
        {
            // One of the shards is down, so the levels are not the first cause.
        }

        return new OperationFailedException(Outcome.Unavailable, $"{move.Source} keeps its range, because {why}");
    }

    /// <summary>Explains why <paramref name="key"/> has no shard key.</summary>
    public string TooFewParts(ReadOnlySpan<byte> key) => $"key {KeyValueText.Describe(key)} has fewer parts than the shard key of keyspace '{Name}', which has {order.Parts}: parts are separated by '/'";

    /// <summary>Serves requests from now on, with the groups of <paramref name="map"/>.</summary>
    public void Open(ShardMap map)
    {
        var known = _routes;
        if (known is not null && known.Map.Version >= map.Version)
            return;
        foreach (var spare in map.Spares)
            _groups.GetOrAdd(spare.Group, group);
        _routes = new Routes(map, [.. map.Shards.Select(shard => _groups.GetOrAdd(shard.Group, group))]);
        known?.End();
    }

    /// <summary>The client of a group of the keyspace.</summary>
    /// <exception cref="OperationFailedException">The group is so new that this node does not know it yet.</exception>
    public IReplicatedGroup Group(GroupId id)
    {
        if (_groups.TryGetValue(id, out var known))
            return known;
        Refresh();
        throw new OperationFailedException(Outcome.Unavailable, $"this node does not know {id} yet");
    }

    /// <summary>Refuses all requests from now on.</summary>
    public void Refuse(string fault) => _fault = fault;

    /// <summary>Ends the jobs of a deleted keyspace. Near reads go to its shards from now on, which refuse them.</summary>
    public void End()
    {
        Refuse($"keyspace '{Name}' is deleted");
        Holds = _ => true;
        Jobs.Stop();
    }

    /// <summary>Sends a request to the group that holds <paramref name="place"/>. While the place is handed over, the request waits.</summary>
    /// <param name="place">The place of the request's key.</param>
    /// <param name="limit">The time-out of the request; null for the usual one.</param>
    /// <param name="send">Sends the request to a group, with the rest of the time-out.</param>
    public async Task<GroupReply> SendAsync(byte[] place, TimeSpan? limit, Func<IReplicatedGroup, TimeSpan?, Task<GroupReply>> send)
    {
        if (_routes is { } routes && await SendNowAsync(routes, place, limit, send).ConfigureAwait(false) is { Outcome: not Outcome.Elsewhere } reply)
            return Explained(reply, place);
        var (start, most, pause) = (Time.GetTimestamp(), limit ?? timeout, Backoff.First);
        try
        {
            for (routes = await OpenedAsync(most, default).ConfigureAwait(false); ; routes = _routes!)
            {
                var left = most - Time.GetElapsedTime(start);
                if (left <= TimeSpan.Zero)
                    return new GroupReply(Outcome.Unavailable, default, 0, default, $"the shard of the key was not served within {most.TotalSeconds} s: its range is being handed over, or is not confirmed after a loss");
                reply = await SendNowAsync(routes, place, left, send).ConfigureAwait(false);
                if (reply.Outcome is not Outcome.Elsewhere)
                    return Explained(reply, place);
                Refresh();
                await Task.Delay(pause, Time).ConfigureAwait(false);
                pause = Backoff.Next(pause);
            }
        }
        catch (OperationFailedException e)
        {
            return Explained(new GroupReply(e.Outcome, default, 0, default, e.Message), place);
        }
    }

    private GroupReply Explained(GroupReply reply, byte[] place) =>
        reply.Outcome is Outcome.Unavailable && WhyRegionWaits(order.RegionOf(place)) is { } why ? reply with { Error = why } : reply;

    private Task<GroupReply> SendNowAsync(Routes routes, byte[] place, TimeSpan? left, Func<IReplicatedGroup, TimeSpan?, Task<GroupReply>> send)
        => order.RegionOf(place) is { Length: > 0 } region && !routes.Map.Accepts(place, region)
            ? WithoutShardAsync(region, routes.Map)
            : send(routes.Of(place), left);

    // This node may not have heard yet that the region is open again.
    private async Task<GroupReply> WithoutShardAsync(string region, ShardMap map)
    {
        var refusal = WithoutShard(region, map);
        if (Table is null || !map.IsClosed(region))
            return refusal;
        try
        {
            var present = await Table.ReadAsync().ConfigureAwait(false);
            var line = $"region {region} has just been opened, and has no shard of keyspace '{Name}' yet";
            return present.IsClosed(region) ? refusal : refusal with { Outcome = Outcome.Unavailable, Error = line };
        }
        catch (OperationFailedException)
        {
            return refusal;
        }
    }

    private GroupReply WithoutShard(string region, ShardMap map)
    {
        Refresh();      // a client does not follow the map, and the region may have got a shard
        if (WhyRegionWaits(region) is { } why)
            return new GroupReply(Outcome.Unavailable, default, 0, default, why);
        var regions = string.Join(", ", map.Shards.Select(shard => shard.Home).Distinct());
        return new GroupReply(Outcome.Failed, default, 0, default, map.IsClosed(region)
            ? $"region {region} of keyspace '{Name}' is closed: use one of {regions}, or run 'actors regions open {region}'"
            : $"a key of keyspace '{Name}' must begin with one of its regions, not with '{region}': {regions}");
    }

    /// <summary>Watches the changes under <paramref name="space"/>, which begins with one place.</summary>
    public async IAsyncEnumerable<GroupEvent> WatchAsync(byte[] space, ReadOnlyMemory<byte> prefix, long? after, bool withPositions, [EnumeratorCancellation] CancellationToken cancellation)
    {
        var map = (await OpenedAsync(timeout, cancellation).ConfigureAwait(false)).Map;
        var present = after is null ? await PositionOfAsync(map.Shards[map.Find(space)].Group).ConfigureAwait(false) : 0;
        var (version, revision) = after is null ? (map.Version, present) : map.After(after.Value, space) ?? throw new CompactedException(after.Value);
        var position = new WatchPosition(version, [.. Enumerable.Repeat(new ShardProgress(revision), map.At(version)!.Shards.Count)]);
        await foreach (var change in new RangeWatch(this, PlaceRange.Under(space[..order.LengthIn(space)]),
            (byte[])[.. space[order.LengthIn(space)..], .. prefix.Span], position).RunAsync(cancellation).ConfigureAwait(false))
        {
            if (!change.IsPosition)
                yield return change with { Key = change.Key[space.Length..] };
            else if (withPositions)
                yield return change;
        }
    }

    /// <summary>The index that a shard has reached.</summary>
    public async Task<long> PositionOfAsync(GroupId shard) => (await RangeRead.OwnerAsync(Group(shard)).ConfigureAwait(false)).Index;

    /// <summary>The present routes. Waits until there are some.</summary>
    /// <exception cref="OperationFailedException">There were none in time, or this node cannot serve the keyspace.</exception>
    public async Task<Routes> OpenedAsync(TimeSpan limit, CancellationToken cancellation)
    {
        for (var start = Time.GetTimestamp(); _routes is null && _fault is null;
            await Task.Delay(Backoff.First, Time, cancellation).ConfigureAwait(false))
        {
            if (Time.GetElapsedTime(start) > limit)
                throw new OperationFailedException(Outcome.Unavailable, $"this node has not learned the shards of keyspace '{Name}' within {limit.TotalSeconds} s: group '{ShardMaps.Group}' does not answer");
        }

        return _routes ?? throw new OperationFailedException(Outcome.Failed, _fault!);
    }

    /// <summary>The map, with the client of each group.</summary>
    [SuppressMessage("Design", "CA1001:Types that own disposable fields should be disposable", Justification = "A source without a timer holds nothing that must be given back.")]
    internal sealed class Routes
    {
        private readonly IReplicatedGroup[] _groups;
        private readonly CancellationTokenSource _end = new();

        public Routes(ShardMap map, IReplicatedGroup[] groups) => (Map, _groups, Outdated) = (map, groups, _end.Token);

        public ShardMap Map { get; }

        /// <summary>Cancelled when there is a later map.</summary>
        public CancellationToken Outdated { get; }

        public IReplicatedGroup Of(ReadOnlySpan<byte> place) => _groups[Map.Find(place)];

        public void End() => _end.Cancel();
    }
}

/// <summary>The data of one shard key, which its users see as a group.</summary>
internal sealed class ShardKeyGroup(Keyspace keyspace, byte[] place, byte[] space) : IReplicatedGroup
{
    public GroupId Id => new(keyspace.Name);

    public Task<GroupReply> TrySubmitAsync(ReadOnlyMemory<byte> command, ReadOnlyMemory<byte> token = default, TimeSpan? timeout = null)
        => keyspace.SendAsync(place, timeout, (group, left) => group.SubmitOwnedAsync(ShardRequest.In(space, command.Span), token, left));

    public Task<GroupReply> TryQueryAsync(ReadOnlyMemory<byte> query, ReadMode mode = ReadMode.Linearizable, TimeSpan? timeout = null)
        => keyspace.SendAsync(place, timeout, (group, left) => group.TryQueryAsync(ShardRequest.In(space, query.Span), mode, left));

    public IAsyncEnumerable<GroupEvent> WatchAsync(ReadOnlyMemory<byte> prefix, long? after, CancellationToken cancellation)
        => keyspace.WatchAsync(space, prefix, after, withPositions: false, cancellation);

    public IAsyncEnumerable<GroupEvent> WatchWithPositionsAsync(ReadOnlyMemory<byte> prefix, long? after, CancellationToken cancellation)
        => keyspace.WatchAsync(space, prefix, after, withPositions: true, cancellation);
}
