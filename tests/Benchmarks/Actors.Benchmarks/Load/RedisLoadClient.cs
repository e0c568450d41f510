using StackExchange.Redis;

namespace Actors.Benchmarks.Load;

/// <summary>SET and GET at the primary, pipelined over one connection. This is the intended and fastest use of StackExchange.Redis.</summary>
internal sealed class RedisLoadClient : IRecordClient
{
    public const string Kind = "redis";

    private readonly ConnectionMultiplexer _connection;
    private readonly RedisKey[] _keys = [.. Enumerable.Range(0, LoadClients.Keys).Select(k => (RedisKey)LoadClients.Key(k))];
    private readonly byte[] _value;

    private RedisLoadClient(ConnectionMultiplexer connection, int valueBytes)
    {
        _connection = connection;
        _value = LoadClients.Value(valueBytes);
        Database = connection.GetDatabase();
    }

    public IDatabase Database { get; }

    public static async Task<RedisLoadClient> ConnectAsync(string endpoint, int valueBytes) =>
        new(await ConnectionMultiplexer.ConnectAsync(endpoint, options => options.AsyncTimeout = (int)LoadClients.Timeout.TotalMilliseconds), valueBytes);

    public Task WriteAsync(int key) => Database.StringSetAsync(_keys[key], _value);

    public async Task ReadAsync(int key)
    {
        if ((await Database.StringGetAsync(_keys[key])).Length() != _value.Length)
            throw new InvalidDataException($"redis: {LoadClients.Key(key)} does not hold what was written");
    }

    public Task PutAsync(byte[] key, byte[] value) => Database.StringSetAsync(key, value);

    public async Task<long> ReadLengthAsync(byte[] key) => (await Database.StringGetAsync(key)).Length();

    public ValueTask DisposeAsync() => _connection.DisposeAsync();
}

/// <summary>SET followed by WAIT 2: acknowledged when both replicas have received the write.</summary>
/// <remarks>
/// WAIT blocks its connection, so with one WAIT for each write, only one write could be in flight. Here, all writes that arrive during one WAIT share the next
/// one. That is faster than a connection for each outstanding request.
/// </remarks>
/// <param name="waitsForSync">True for WAITAOF, which waits until both replicas have also synced the write.</param>
internal sealed class RedisWaitLoadClient(RedisLoadClient redis, bool waitsForSync = false) : IRecordClient
{
    public const string Kind = "redis-wait";
    public const string SyncedKind = "redis-waitaof";

    private const int Replicas = 2;
    private readonly Lock _gate = new();
    private List<TaskCompletionSource> _sinceLastWait = [];
    private bool _waiting;

    public Task WriteAsync(int key) => ReplicateAsync(() => redis.WriteAsync(key));

    public Task PutAsync(byte[] key, byte[] value) => ReplicateAsync(() => redis.PutAsync(key, value));

    public Task ReadAsync(int key) => redis.ReadAsync(key);

    public Task<long> ReadLengthAsync(byte[] key) => redis.ReadLengthAsync(key);

    public ValueTask DisposeAsync() => redis.DisposeAsync();

    private async Task ReplicateAsync(Func<Task> write)
    {
        var replicated = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        Task set;
        bool first;
        lock (_gate)
        {
            set = write();
            _sinceLastWait.Add(replicated);
            first = !_waiting;
            _waiting = true;
        }

        if (first)
            _ = WaitForReplicasAsync();
        await set;
        await replicated.Task;
    }

    private async Task WaitForReplicasAsync()
    {
        while (true)
        {
            List<TaskCompletionSource> group;
            Task<RedisResult> wait;
            lock (_gate)
            {
                (group, _sinceLastWait) = (_sinceLastWait, []);
                _waiting = group.Count > 0;
                if (!_waiting)
                    return;
                var limit = (int)LoadClients.Timeout.TotalMilliseconds;
                wait = redis.Database.ExecuteAsync("WAIT", Replicas, limit);

                // Without the WAIT before it, WAITAOF takes until the replicas' next report, which comes once a second.
                if (waitsForSync)
                    wait = redis.Database.ExecuteAsync("WAITAOF", 1, Replicas, limit);
            }

            Exception? failure = null;
            try
            {
                var replicas = (int)(waitsForSync ? (await wait)[1] : await wait);
                if (replicas < Replicas)
                    failure = new RedisException($"only {replicas} of {Replicas} replicas have the write");
            }
            catch (Exception e)
            {
                failure = e;
            }

            foreach (var write in group)
            {
                if (failure is null)
                    write.SetResult();
                else
                    write.SetException(failure);
            }
        }
    }
}
