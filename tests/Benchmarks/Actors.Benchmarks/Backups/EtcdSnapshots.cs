using System.Diagnostics;
using Actors.Benchmarks.Systems;
using Etcdserverpb;
using Google.Protobuf;
using Grpc.Net.Client;

namespace Actors.Benchmarks.Backups;

/// <summary><c>etcdctl snapshot save</c>, and <c>snapshot restore</c> for three members.</summary>
internal sealed class EtcdSnapshots(Site site, CancellationToken cancellation) : IDisposable
{
    private const int PutsAtOnce = 100;

    private readonly string[] _urls = [.. Site.FreePorts(2 * Site.Servers).Select(port => $"http://127.0.0.1:{port}")];
    private List<ServerProcess> _servers = [];

    private string[] Peers => _urls[Site.Servers..];

    public async Task<RoundTrip> RunAsync(int megabytes)
    {
        var (first, second) = (site.NewFolder("etcd"), site.NewFolder("etcd-restored"));
        var file = Path.Combine(first, "snapshot");
        await StartAsync(first);
        await FillAsync(megabytes);
        var clock = Stopwatch.StartNew();
        Tool.Etcdctl.Run("--endpoints", _urls[0], "snapshot", "save", file);
        var saved = clock.Elapsed;
        Dispose();

        clock.Restart();
        var cluster = string.Join(',', Peers.Select((url, i) => $"e{i + 1}={url}"));
        await Task.WhenAll(Peers.Select((url, i) => Task.Run(() => Tool.Etcdctl.Run(
            "snapshot", "restore", file, "--name", $"e{i + 1}", "--data-dir", Path.Combine(second, $"e{i + 1}"),
            "--initial-cluster", cluster, "--initial-advertise-peer-urls", url))));
        await StartAsync(second);
        return new RoundTrip("etcd", megabytes, saved.TotalSeconds, clock.Elapsed.TotalSeconds);
    }

    public void Dispose() => _servers.ForEach(server => server.Dispose());

    private async Task StartAsync(string folder)
    {
        _servers = [.. Peers.Select((_, i) => new ServerProcess($"etcd-{i}", EtcdCluster.CommandLine(i, folder, _urls[i], Peers)))];
        _servers.ForEach(server => server.Start());
        foreach (var url in _urls[..Site.Servers])
        {
            await Wait.ForAsync<RangeResponse>("etcd does not answer", _servers, async () =>
            {
                using var channel = GrpcChannel.ForAddress(url);
                return await new KV.KVClient(channel).RangeAsync(new() { Key = ByteString.CopyFrom(BackupRuns.KeyOf(0)) });
            }, cancellation);
        }
    }

    private async Task FillAsync(int megabytes)
    {
        using var channel = GrpcChannel.ForAddress(_urls[0]);
        var options = new ParallelOptions { MaxDegreeOfParallelism = 4, CancellationToken = cancellation };
        await Parallel.ForEachAsync(BackupRuns.NumbersOf(megabytes).Chunk(PutsAtOnce), options, async (numbers, stop) =>
            await new KV.KVClient(channel).TxnAsync(new() { Success = { numbers.Select(PutOf) } }, cancellationToken: stop));

        static RequestOp PutOf(int number) => new()
        {
            RequestPut = new() { Key = ByteString.CopyFrom(BackupRuns.KeyOf(number)), Value = ByteString.CopyFrom(BackupRuns.NewValue()) },
        };
    }
}
