using System.Buffers;
using System.IO.Pipelines;
using System.Net;
using System.Net.Sockets;
using DotNext.Net.Cluster.Consensus.Raft;
using DotNext.Net.Cluster.Consensus.Raft.Membership;
using DotNext.Net.Cluster.Consensus.Raft.StateMachine;

namespace Actors.Benchmarks.Servers;

/// <summary>A member of a Raft cluster of DotNext. The library has no protocol for clients, so the first leader serves frames.</summary>
internal static class DotNextServer
{
    private const int BufferBytes = 1 << 20;
    private const int LogFileBytes = 4 << 20;

    public static async Task RunAsync(string folder, int clientPort, IPEndPoint own, IEnumerable<IPEndPoint> all)
    {
        await using var keys = new DotNextKeys(Path.Combine(folder, "state"));
        await keys.RestoreAsync();
        var options = new WriteAheadLog.Options { Location = Path.Combine(folder, "log"), ChunkSize = LogFileBytes };
        await using var log = new WriteAheadLog(options, keys);
        await using var cluster = new RaftCluster(Configure(own, all)) { AuditTrail = log };
        await cluster.StartAsync(CancellationToken.None);
        var leader = await cluster.WaitForLeaderAsync(Timeout.InfiniteTimeSpan);
        using var listener = new TcpListener(IPAddress.Loopback, clientPort);
        if (!leader.IsRemote)
            listener.Start();
        Console.WriteLine("ready");
        while (!leader.IsRemote)
            _ = ServeAsync(await listener.AcceptSocketAsync(), cluster, keys);
        await Task.Delay(Timeout.Infinite);
    }

    private static RaftCluster.TcpConfiguration Configure(IPEndPoint own, IEnumerable<IPEndPoint> all)
    {
        var configuration = new RaftCluster.TcpConfiguration(own)
        {
            ColdStart = false,
            ConfigurationStorage = null,
            TransmissionBlockSize = 64 * 1024,
            LowerElectionTimeout = 8_000,       // so that a garbage collection of a large state causes no election
            UpperElectionTimeout = 12_000,
            RequestTimeout = TimeSpan.FromSeconds(8),
        };
        var storage = (InMemoryClusterConfigurationStorage<EndPoint>)configuration.ConfigurationStorage!;
        var members = storage.CreateInitialConfigurationBuilder();
        foreach (var member in all)
            members.Add(member);
        members.Build();
        return configuration;
    }

    /// <summary>All requests that have arrived share one log entry, or one read barrier. The answers keep their order.</summary>
    private static async Task ServeAsync(Socket socket, RaftCluster cluster, DotNextKeys keys)
    {
        socket.NoDelay = true;
        await using var stream = new NetworkStream(socket, ownsSocket: true);
        var input = PipeReader.Create(stream, new StreamPipeReaderOptions(bufferSize: BufferBytes));
        var output = new ArrayBufferWriter<byte>();
        try
        {
            while (await input.ReadAsync() is { IsCompleted: false, Buffer: var requests })
            {
                CopyPuts(requests, output);
                if (output.WrittenCount > 0)
                    await cluster.ReplicateAsync(output.WrittenMemory);
                else
                    await cluster.ApplyReadBarrierAsync(ReadBarrierType.Strong);
                output.ResetWrittenCount();
                while (Frame.TryTake(ref requests, out var key, out var value))
                    Frame.Write(output, [], value.IsEmpty ? keys.Get(key) : null);
                input.AdvanceTo(requests.Start, requests.End);
                await stream.WriteAsync(output.WrittenMemory);
                output.ResetWrittenCount();
            }
        }
        catch (Exception e)
        {
            Console.Error.WriteLine(e.Message);     // the client sees its connection end
        }
    }

    private static void CopyPuts(ReadOnlySequence<byte> requests, ArrayBufferWriter<byte> entry)
    {
        for (var rest = requests; Frame.TryTake(ref rest, out _, out var value); requests = rest)
        {
            if (value.IsEmpty)
                continue;
            foreach (var part in requests.Slice(0, rest.Start))
                entry.Write(part.Span);
        }
    }
}
