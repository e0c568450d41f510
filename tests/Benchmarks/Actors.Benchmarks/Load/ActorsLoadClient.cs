using System.Net;
using System.Net.Sockets;
using Actors.Hosting;
using Actors.Replication;
using Actors.Replication.KeyValue;
using Akka.Actor;
using Akka.Configuration;

namespace Actors.Benchmarks.Load;

/// <summary>The project's own client, in a separate actor system, over Akka.Remote.</summary>
internal sealed class ActorsLoadClient : IRecordClient
{
    public const string Kind = "actors";
    public const string KeyspaceKind = "actors-keyspace";
    public const string Keyspace = "load";

    private readonly ActorSystem _system;
    private readonly KeyValueClient _client;
    private readonly byte[][] _keys = [.. Enumerable.Range(0, LoadClients.Keys).Select(k => System.Text.Encoding.UTF8.GetBytes(LoadClients.Key(k)))];
    private readonly byte[] _value;

    /// <param name="endpoints"><c>n1=host:port</c> and so on.</param>
    /// <param name="valueBytes">Length of the values.</param>
    /// <param name="isKeyspace">True to use <see cref="Keyspace"/>. False for the default group.</param>
    public ActorsLoadClient(IReadOnlyList<string> endpoints, int valueBytes, bool isKeyspace = false)
    {
        _value = LoadClients.Value(valueBytes);
        var nodes = endpoints.Select(e => e.Split('=')).ToDictionary(e => e[0], e => e[1]);
        _system = ActorSystem.Create("demo", ConfigurationFactory.ParseString($$"""
            akka { loglevel = OFF, stdout-loglevel = OFF }     # standard output carries the results
            akka.actor.provider = remote
            akka.remote.dot-netty.tcp { hostname = {{AddressTowards(nodes.Values.First())}}, port = 0 }
            """).WithFallback(ActorsConfig.Default));
        Shards = isKeyspace ? ReplicationClient.ConnectToKeyspaceAsync(_system, nodes, Keyspace).GetAwaiter().GetResult() : null;
        _client = new KeyValueClient(Shards?.Keys ?? ReplicationClient.Connect(_system, nodes, "default"));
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

    public async ValueTask DisposeAsync() => await _system.Terminate();

    /// <summary>The address of this machine at which the server of <paramref name="endpoint"/> can reach it. Sends nothing.</summary>
    private static IPAddress AddressTowards(string endpoint)
    {
        using var socket = new Socket(AddressFamily.InterNetwork, SocketType.Dgram, ProtocolType.Udp);
        socket.Connect(IPEndPoint.Parse(endpoint));
        return ((IPEndPoint)socket.LocalEndPoint!).Address;
    }
}
