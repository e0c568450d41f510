using System.Globalization;
using Actors.Benchmarks.Load;
using Actors.Benchmarks.Systems;
using Actors.Replication;
using Actors.Replication.KeyValue;

namespace Actors.Benchmarks.Moves;

/// <summary>A keyspace with three shards. Each is on all three nodes.</summary>
internal sealed class ActorsShards(Site site) : IShardedSystem
{
    private readonly ActorsCluster _cluster = new(site, shards: 3);
    private ActorsLoadClient? _client;
    private bool _isMerged;

    public string Name => _cluster.Name;

    public string Version => _cluster.Version;

    private IKeyspace Keyspace => _client!.Shards!;

    private KeyValueClient Keys => new(Keyspace.Keys);

    public async Task StartAsync(CancellationToken cancellation)
    {
        await _cluster.StartAsync(cancellation);
        _client = new ActorsLoadClient(_cluster.TargetAt([0, 1, 2], Operation.Write).Endpoints, 100, isKeyspace: true);
    }

    public async Task FillAsync(string key, byte[] value) =>
        Require(await Keys.TryPutAsync(System.Text.Encoding.UTF8.GetBytes(key), value));

    public async Task IncrementAsync(string key) => Require(await Keys.TryIncrementAsync(System.Text.Encoding.UTF8.GetBytes(key)));

    public async Task<long> ReadAsync(string key) =>
        long.TryParse((await Keys.TryGetAsync(key)).Value.ToText(), CultureInfo.InvariantCulture, out var number) ? number : 0;

    // The second shard then has two thirds of the places, so its upper half is the third that it got.
    public Task MoveAsync(CancellationToken cancellation)
    {
        _isMerged = !_isMerged;
        return _isMerged ? Keyspace.MergeAsync(Keyspace.Shards[2], cancellation) : Keyspace.SplitAsync(Keyspace.Shards[1], cancellation);
    }

    public async ValueTask DisposeAsync()
    {
        if (_client is not null)
            await _client.DisposeAsync();
        _cluster.Dispose();
    }

    private static void Require(KeyValueResult result)
    {
        if (result.Outcome is not Outcome.Ok)
            throw new InvalidDataException($"{result.Outcome}: {result.Error}");
    }
}
