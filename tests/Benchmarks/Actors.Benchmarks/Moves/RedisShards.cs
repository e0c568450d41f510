using Actors.Benchmarks.Systems;
using StackExchange.Redis;

namespace Actors.Benchmarks.Moves;

/// <summary>A Redis cluster without replicas, whose slots move between two masters.</summary>
internal sealed class RedisShards(Site site) : IShardedSystem
{
    private const int Third = 5460;     // of the 16,384 slots; a master that has none left would become a replica

    private readonly RedisCluster _cluster = new(site, replicas: 0);
    private ConnectionMultiplexer? _connection;
    private bool _isMoved;

    public string Name => RedisCluster.Name;

    public string Version => _cluster.Version;

    private IDatabase Database => _connection!.GetDatabase();

    public async Task StartAsync(CancellationToken cancellation)
    {
        await _cluster.StartAsync(cancellation);
        _connection = await ConnectionMultiplexer.ConnectAsync(_cluster.Endpoints);
    }

    public Task FillAsync(string key, byte[] value) => Database.StringSetAsync(key, value);

    public Task IncrementAsync(string key) => Database.StringIncrementAsync(key);

    public async Task<long> ReadAsync(string key) => (long?)await Database.StringGetAsync(key) ?? 0;

    public Task MoveAsync(CancellationToken cancellation)
    {
        var (from, to) = _isMoved ? (1, 2) : (2, 1);
        _isMoved = !_isMoved;
        return Task.Run(
            () =>
            {
                _cluster.Manage("reshard", "--cluster-from", IdOf(from), "--cluster-to", IdOf(to), "--cluster-slots", $"{Third}", "--cluster-yes");
                while (!_cluster.Manage("check").Contains("All nodes agree", StringComparison.Ordinal))
                    Thread.Sleep(100);
            },
            cancellation);
    }

    public async ValueTask DisposeAsync()
    {
        if (_connection is not null)
            await _connection.DisposeAsync();
        _cluster.Dispose();
    }

    private string IdOf(int server) => _cluster.Ask(server, "cluster", "myid").Trim();
}
