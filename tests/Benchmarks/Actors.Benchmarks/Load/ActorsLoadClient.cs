using Actors.Hosting;
using Actors.Replication;
using Actors.Replication.KeyValue;

namespace Actors.Benchmarks.Load;

/// <summary>The project's own client for programs outside the cluster.</summary>
internal sealed class ActorsLoadClient : IRecordClient
{
    public const string Kind = "actors";
    public const string KeyspaceKind = "actors-keyspace";
    public const string Keyspace = "load";

    private readonly ReplicationConnection _connection;
    private readonly KeyValueClient _client;
    private readonly byte[][] _keys = [.. Enumerable.Range(0, LoadClients.Keys).Select(k => System.Text.Encoding.UTF8.GetBytes(LoadClients.Key(k)))];
    private readonly byte[] _value;

    /// <param name="endpoints"><c>n1=host:port</c> and so on.</param>
    /// <param name="valueBytes">Length of the values.</param>
    /// <param name="isKeyspace">True to use <see cref="Keyspace"/>. False for the default group.</param>
    public ActorsLoadClient(IReadOnlyList<string> endpoints, int valueBytes, bool isKeyspace = false)
    {
        _value = LoadClients.Value(valueBytes);
        _connection = ReplicationClient.ConnectAsync(string.Join(',', endpoints.Select(e => e.Split('=')[1]))).GetAwaiter().GetResult();
        Shards = isKeyspace ? _connection.Replication.Keyspace(Keyspace) : null;
        _client = new KeyValueClient(Shards?.Keys ?? _connection.Replication.Group("default"));
    }

    /// <summary>The keyspace; null for a group.</summary>
    public IKeyspace? Shards { get; }

    public Task WriteAsync(int key) => PutAsync(_keys[key]);

    /// <summary>As <see cref="WriteAsync"/>, under any key.</summary>
    public async Task PutAsync(byte[] key, byte[]? value = null)
    {
        var result = await _client.TryPutAsync(key, value ?? _value);
        if (result.Outcome is not Outcome.Ok)
            throw new InvalidDataException($"actors: {result.Outcome}: {result.Error}");
    }

    public async Task<Outcome> TryPutAsync(byte[] key, byte[] value) => (await _client.TryPutAsync(key, value)).Outcome;

    public Task ReadAsync(int key) => ReadAsync(key, ReadMode.Linearizable);

    /// <summary>As <see cref="ReadAsync(int)"/>, guarded as <paramref name="mode"/> says.</summary>
    public async Task ReadAsync(int key, ReadMode mode)
    {
        var result = await _client.TryGetAsync(_keys[key], mode);
        if (result.Outcome is not Outcome.Ok || result.Value.Length != _value.Length)
            throw new InvalidDataException($"actors: {LoadClients.Key(key)} does not hold what was written: {result.Outcome} {result.Error}");
    }

    public async Task<long> ReadLengthAsync(byte[] key)
    {
        var result = await _client.TryGetAsync(key);
        if (result.Outcome is not Outcome.Ok)
            throw new InvalidDataException($"actors: {result.Outcome}: {result.Error}");
        return result.Value.Length;
    }

    public async Task ScanAsync(byte[] after, int limit)
    {
        var page = await _client.TryScanAsync(ReadOnlyMemory<byte>.Empty, after, limit);
        if (page.Outcome is not Outcome.Ok)
            throw new InvalidDataException($"actors: {page.Outcome}: {page.Error}");
    }

    public ValueTask DisposeAsync() => _connection.DisposeAsync();
}
