using System.Diagnostics;
using Actors.Benchmarks.Load;
using Actors.Benchmarks.Systems;
using Etcdserverpb;
using Grpc.Net.Client;

namespace Actors.Benchmarks.Nodes;

/// <summary>etcd with its defaults, and the calls behind <c>member add</c> and <c>member remove</c>.</summary>
internal sealed class GrowingEtcd(Site site) : IGrowingSystem
{
    private readonly string _folder = site.NewFolder("etcd");
    private readonly int[] _ports = Site.FreePorts(2 * NodesRun.Servers);
    private readonly Dictionary<int, ServerProcess> _servers = [];

    public string Version { get; } = $"etcd {Tool.Etcd.Version()}";

    public async Task<ILoadClient> StartAsync(CancellationToken cancellation)
    {
        await Task.WhenAll(Enumerable.Range(0, Site.Servers).Select(server => LaunchAsync(server, cancellation)));
        return new EtcdLoadClient([ClientUrl(2)], NodesRun.ValueBytes);
    }

    public async Task<TimeSpan> AddAsync(int server, CancellationToken cancellation)
    {
        var request = new MemberAddRequest { PeerURLs = { PeerUrl(server) } };
        await CallAsync(2, channel => new Cluster.ClusterClient(channel).MemberAddAsync(request).ResponseAsync, cancellation);
        return await LaunchAsync(server, cancellation);
    }

    public async Task<TimeSpan> RestartAsync(int server, CancellationToken cancellation)
    {
        _servers[server].Kill();
        var (start, read) = (Stopwatch.GetTimestamp(), new RangeRequest { Key = Google.Protobuf.ByteString.CopyFromUtf8("any") });
        _servers[server].Start();
        await CallAsync(server, channel => new KV.KVClient(channel).RangeAsync(read).ResponseAsync, cancellation);
        return Stopwatch.GetElapsedTime(start);
    }

    public async Task RemoveAsync(int server, CancellationToken cancellation)
    {
        var all = await CallAsync(2, channel => new Cluster.ClusterClient(channel).MemberListAsync(new()).ResponseAsync, cancellation);
        var request = new MemberRemoveRequest { ID = all.Members.Single(member => member.Name == $"e{server + 1}").ID };
        await CallAsync(2, channel => new Cluster.ClusterClient(channel).MemberRemoveAsync(request).ResponseAsync, cancellation);
        _servers[server].Kill();
    }

    public void Dispose()
    {
        foreach (var server in _servers.Values)
            server.Dispose();
    }

    private Task<TimeSpan> LaunchAsync(int server, CancellationToken cancellation)
    {
        var peers = Enumerable.Range(0, Math.Max(Site.Servers, server + 1)).Select(PeerUrl).ToList();
        var command = EtcdCluster.CommandLine(server, _folder, ClientUrl(server), peers);
        _servers[server] =
            new ServerProcess($"etcd-{server}", [.. command, "--initial-cluster-state", server < Site.Servers ? "new" : "existing"]);
        return RestartAsync(server, cancellation);
    }

    // etcd refuses a change of members for some seconds after the last one. It may also never answer one after its leader has left.
    private Task<T> CallAsync<T>(int server, Func<GrpcChannel, Task<T>> call, CancellationToken cancellation)
        where T : class => Wait.ForAsync<T>("etcd does not answer", [_servers[server]], async () =>
        {
            using var channel = GrpcChannel.ForAddress(ClientUrl(server));
            return await call(channel).WaitAsync(LoadClients.Timeout, cancellation);
        }, cancellation);

    private string ClientUrl(int server) => $"http://127.0.0.1:{_ports[server]}";

    private string PeerUrl(int server) => $"http://127.0.0.1:{_ports[NodesRun.Servers + server]}";
}
