using System.Text;
using System.Text.Json;
using Actors.Benchmarks.Load;
using Actors.Benchmarks.Systems;
using Actors.Hosting.Http;
using Actors.Replication;
using Etcdserverpb;
using Google.Protobuf;
using Grpc.Core;
using Grpc.Net.Client;

namespace Actors.Benchmarks.Limping;

/// <summary>Writes many large values at a time, and returns the outcome of each.</summary>
internal abstract class BulkWriter(string name) : IAsyncDisposable
{
    public const int Puts = 15;

    /// <summary>In Base64, a request has 900 kB.</summary>
    public const int ValueBytes = 45_000;

    private static readonly (byte[] Key, byte[] Value)[] Entries =
    [
        .. LoadClients.Value(Puts * ValueBytes).Chunk(ValueBytes).Select((value, i) => (Encoding.UTF8.GetBytes(LoadClients.Key(i)), value)),
    ];

    public string Name => name;

    public static BulkWriter For(IElectsLeader system, int leader, LimpingPart part)
    {
        var target = system.TargetAt([leader], Operation.Write);
        var isKeyspace = target.Client == ActorsLoadClient.KeyspaceKind;
        var path = isKeyspace ? $"keyspaces/{ActorsLoadClient.Keyspace}" : "groups/default";
        return system switch
        {
            ActorsCluster when part is LimpingPart.Native => new Native(target.Endpoints, isKeyspace),
            ActorsCluster ours => new Http($"{ours.UrlOf(leader)}/v1/{path}/puts"),
            EtcdCluster => new Etcd(target.Endpoints[0]),
            _ => throw new BenchmarkException($"'{target.Name}' has no bulk writes: leave bulk out of --parts"),
        };
    }

    public abstract Task<Outcome[]> WriteAsync(int client);

    public abstract ValueTask DisposeAsync();

    private static Outcome[] All(Outcome outcome) => [.. Enumerable.Repeat(outcome, Puts)];

    private sealed class Http(string url) : BulkWriter("HTTP")
    {
        private readonly HttpClient _http = new(new SocketsHttpHandler { UseProxy = false }) { Timeout = LoadClients.Timeout };

        private readonly byte[] _body = JsonSerializer.SerializeToUtf8Bytes(
            new PutList([.. Entries.Select(entry => new PutEntry { KeyBase64 = entry.Key, ValueBase64 = entry.Value })]), PutList.Json);

        public override async Task<Outcome[]> WriteAsync(int client)
        {
            try
            {
                using var answer = await _http.PostAsync(url, new ByteArrayContent(_body));
                var hasOutcomes = answer.IsSuccessStatusCode || answer.StatusCode is System.Net.HttpStatusCode.Conflict;
                if (!hasOutcomes)
                    return All(OutcomeOf((int)answer.StatusCode));
                var puts = JsonSerializer.Deserialize<PutOutcomes>(await answer.Content.ReadAsByteArrayAsync(), PutList.Json)!;
                return [.. puts.Outcomes.Select(put => OutcomeOf(put.Status))];
            }
            catch (Exception e) when (e is HttpRequestException or TaskCanceledException)
            {
                return All(Outcome.Unknown);
            }
        }

        public override ValueTask DisposeAsync()
        {
            _http.Dispose();
            return ValueTask.CompletedTask;
        }

        private static Outcome OutcomeOf(int status) => status switch
        {
            204 => Outcome.Ok,
            429 => Outcome.Overloaded,
            _ => Outcome.Unknown,
        };
    }

    private sealed class Native(IReadOnlyList<string> endpoints, bool isKeyspace) : BulkWriter("native")
    {
        private readonly ActorsLoadClient[] _systems =
            [.. Enumerable.Range(0, 4).Select(_ => new ActorsLoadClient(endpoints, ValueBytes, isKeyspace))];

        public override Task<Outcome[]> WriteAsync(int client) =>
            Task.WhenAll(Entries.Select(entry => _systems[client % _systems.Length].TryPutAsync(entry.Key, entry.Value)));

        public override async ValueTask DisposeAsync() => await Task.WhenAll(_systems.Select(system => system.DisposeAsync().AsTask()));
    }

    private sealed class Etcd(string url) : BulkWriter("gRPC")
    {
        private readonly GrpcChannel _channel = GrpcChannel.ForAddress(url);

        private readonly TxnRequest _request = new()
        {
            Success =
            {
                Entries.Select(entry => new RequestOp
                {
                    RequestPut = new PutRequest { Key = ByteString.CopyFrom(entry.Key), Value = ByteString.CopyFrom(entry.Value) },
                }),
            },
        };

        public override async Task<Outcome[]> WriteAsync(int client)
        {
            try
            {
                await new KV.KVClient(_channel).TxnAsync(_request, deadline: DateTime.UtcNow + LoadClients.Timeout);
                return All(Outcome.Ok);
            }
            catch (RpcException e)
            {
                return All(e.StatusCode is StatusCode.ResourceExhausted ? Outcome.Overloaded : Outcome.Unknown);
            }
        }

        public override ValueTask DisposeAsync()
        {
            _channel.Dispose();
            return ValueTask.CompletedTask;
        }
    }
}
