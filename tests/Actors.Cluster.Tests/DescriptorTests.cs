using System.Net;
using System.Net.Sockets;

namespace Actors.Cluster.Tests;

/// <summary>A node with few file descriptors refuses new connections before it has none left, because it would then crash.</summary>
[Gate]
public sealed class DescriptorTests : IDisposable
{
    private const int Few = 400;
    private readonly Scratch _scratch = new();
    private readonly int _port = Ports.FreeInARow(2);

    public void Dispose() => _scratch.Dispose();

    [SkippableFact]
    public async Task Open_connections_do_not_take_the_file_descriptors_of_the_store()
    {
        Needs.GnuTools();
        using var node = new LoggedProcess([.. Limited(Few), .. NodeProgram.Built, "node", "--supervised", "--config", Config()], _scratch.File("n1.log"), _scratch.Path);
        node.Start();
        var handler = new SocketsHttpHandler { UseProxy = false, MaxConnectionsPerServer = 1 };
        using var client = new HttpClient(handler) { BaseAddress = new Uri(FormattableString.Invariant($"http://127.0.0.1:{_port + 1}/v1/groups/default/keys/")) };
        await RealCluster.UntilAsync("a first write", async () =>
        {
            Assert.True(node.IsRunning, node.Log);
            return await IsWrittenAsync(client) ? node : null;
        });

        var open = new List<TcpClient>();
        try
        {
            for (var i = 0; i < 2 * Few; i++)
            {
                open.Add(new TcpClient());
                try
                {
                    await open[^1].ConnectAsync(IPAddress.Loopback, _port + 1);
                }
                catch (SocketException)
                {
                    // The node may refuse so quickly that the connection already fails here.
                }
            }

            await RealCluster.UntilAsync("the limit in the log", () =>
                node.Log.Contains(FormattableString.Invariant($"of this process's {Few} file descriptors"), StringComparison.Ordinal));
            // Uses the first connection, with enough writes for new files of the store.
            for (var i = 0; i < 500; i++)
                Assert.True(await IsWrittenAsync(client), node.Log);
            Assert.True(node.IsRunning);
        }
        finally
        {
            open.ForEach(connection => connection.Dispose());
        }

        // The closed connections have made room.
        using var next = new HttpClient(new SocketsHttpHandler { UseProxy = false }) { BaseAddress = client.BaseAddress };
        await RealCluster.UntilAsync("a new connection", async () => await IsWrittenAsync(next) ? node : null);
    }

    [SkippableFact]
    public async Task A_node_with_too_few_file_descriptors_says_so()
    {
        Needs.GnuTools();
        var result = await NodeProgram.RunAsync([.. Limited(200), .. NodeProgram.Built, "node", "--config", Config()], _scratch.Path);
        Assert.Equal((2, "this process may open only 200 files (ulimit -n), but a node needs at least 350\n"), (result.ExitCode, result.Error));
    }

    private static IEnumerable<string> Limited(int descriptors) => ["prlimit", FormattableString.Invariant($"--nofile={descriptors}:{descriptors}")];

    private static async Task<bool> IsWrittenAsync(HttpClient client)
    {
        try
        {
            return (await client.PutAsync("a", new ByteArrayContent(new byte[40_000]))).IsSuccessStatusCode;
        }
        catch (HttpRequestException)
        {
            return false;
        }
    }

    private string Config()
    {
        var file = _scratch.File("n1.conf");
        File.WriteAllText(file, FormattableString.Invariant($$"""
            include "{{NodeProgram.ExampleConfig}}"
            actors { node = n1, data-directory = "{{_scratch.File("n1")}}", http.port = {{_port + 1}}, nodes = none }
            actors.nodes { n1 = "127.0.0.1:{{_port}}" }
            actors.groups.default { members = [n1], min-in-view = 1 }
            """));
        return file;
    }
}
