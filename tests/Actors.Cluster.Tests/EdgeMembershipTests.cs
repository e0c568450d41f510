using System.Collections.Concurrent;
using System.Diagnostics;
using System.Globalization;
using System.Net;
using System.Net.Sockets;
using System.Text.Json.Nodes;
using ARSoft.Tools.Net;
using ARSoft.Tools.Net.Dns;

namespace Actors.Cluster.Tests;

/// <summary>Real edges and control nodes that come and go.</summary>
[Collection(nameof(Undisturbed))]
public sealed class EdgeMembershipTests(ITestOutputHelper output)
{
    private static readonly TimeSpan StopLimit = TimeSpan.FromSeconds(30);

    [LongFact]
    public async Task Three_edges_and_a_control_node_are_replaced_under_load_without_a_failed_request_or_a_stale_answer()
    {
        using var folder = new Scratch();
        using var network = new SeededEdges(folder) { Control = ["n1", "n2", "n3"] };
        await using var site = await ChangingSite.StartAsync();
        foreach (var name in (string[])["n1", "n2", "n3", "e1", "e2", "e3"])
            network.Start(name);
        await network.AwaitAsync("n1", "serving", "e1", "e2", "e3");
        await CreateAsync(network, site);
        using var dns = new LoggedProcess(
            [.. NodeProgram.Built, "dns", "--listen", $"127.0.0.1:{network.FreePort}", "--at", network["n2"].Http.Url],
            folder.File("dns.log"), folder.Path);
        dns.Start();
        await RealCluster.UntilAsync("the name server", () => dns.Log.Contains("answering", StringComparison.Ordinal));
        var (faults, edges, confirmed, answers) = (new ConcurrentQueue<string>(), new ConcurrentDictionary<IPAddress, int>(), 0, 0);

        var replacing = ReplaceAsync();
        await Task.WhenAll([replacing, InvalidateAsync(), .. Enumerable.Range(0, 16).Select(ViewAsync)]);

        output.WriteLine($"{answers} answers, {confirmed} invalidations; connections: {string.Join(", ", edges)}");
        Assert.Empty(faults);
        Assert.Contains(edges.Keys, edge => edge.GetAddressBytes()[3] <= 3);
        Assert.Contains(edges.Keys, edge => edge.GetAddressBytes()[3] > 3);

        async Task ReplaceAsync()
        {
            foreach (var name in (string[])["e4", "e5", "e6"])
                network.Start(name);
            await network.AwaitAsync("n2", "serving", "e1", "e2", "e3", "e4", "e5", "e6");
            await RetireAsync("e1", "e2", "e3");
            await network.Start("n4").Http.ReadyAsync();
            await RetireAsync("n1");
            network.Start("e7");
            await network.AwaitAsync("n2", "serving", "e4", "e5", "e6", "e7");
        }

        async Task RetireAsync(params string[] names)
        {
            await network["n2"].CommandAsync(["nodes", "decommission", .. names]).SucceedsAsync();
            foreach (var name in names)
                network[name].Kill();
        }

        async Task InvalidateAsync()
        {
            for (; !replacing.IsCompleted; await Task.Delay(300))
            {
                var (version, target) = site.Change();
                var answer = await network["n2"].Http.SendAsync(HttpMethod.Post, ChangingSite.Invalidations, target);
                if (answer.Status == 200 && JsonNode.Parse(answer.Body)!["edges"]!["missing"]!.AsArray().Count == 0)
                    Volatile.Write(ref confirmed, version);
                else
                    faults.Enqueue($"invalidation {version}: {answer}");
            }
        }

        // As a browser does, a viewer keeps an answer of DNS for its time, and a connection for as long as the edge does.
        async Task ViewAsync(int viewer)
        {
            var (address, known) = (IPAddress.None, new Stopwatch());
            using var client = new HttpClient(new SocketsHttpHandler { UseProxy = false, ConnectCallback = ConnectAsync });
            for (var i = 0; !replacing.IsCompleted; i++, await Task.Delay(50))
            {
                var least = Volatile.Read(ref confirmed);
                using var request = new HttpRequestMessage(HttpMethod.Get, $"http://{ChangingSite.Host}/{i % 5}");
                request.Headers.ConnectionClose = viewer % 2 == 0;
                var sent = await Task.WhenAny([client.SendAsync(request)]);
                using var response = sent.IsCompletedSuccessfully ? await sent : null;
                var text = response is null ? $"{sent.Exception?.GetBaseException().Message}" : await response.Content.ReadAsStringAsync();
                Interlocked.Increment(ref answers);
                if (text is not ['v', .. var digits] || int.Parse(digits, CultureInfo.InvariantCulture) < least)
                    faults.Enqueue($"{DateTime.UtcNow:T}: {address} answered '{text}' after invalidation {least}");
            }

            async ValueTask<Stream> ConnectAsync(SocketsHttpConnectionContext context, CancellationToken cancellation)
            {
                if (!known.IsRunning || known.Elapsed.TotalSeconds > 20)
                {
                    known.Restart();
                    address = await ResolveAsync(network.FreePort);
                }

                edges.AddOrUpdate(address, 1, (_, count) => count + 1);
                var socket = new Socket(SocketType.Stream, ProtocolType.Tcp);
                await socket.ConnectAsync(address, network.ViewersPort, cancellation);
                return new NetworkStream(socket, ownsSocket: true);
            }
        }
    }

    [LongFact]
    public async Task A_fixed_list_of_the_last_release_is_upgraded_changes_to_seeds_and_then_gains_and_loses_an_edge()
    {
        var released = await ReleasedCommit.BuildAsync(ReleasedCommit.Latest);
        using var folder = new Scratch();
        string[] nodes = ["e1", "n1", "e2"];
        using var network = new SeededEdges(folder) { Listed = nodes };
        await using var site = await ChangingSite.StartAsync();
        foreach (var name in nodes)
            network.Start(name, released);
        await network.AwaitAsync("n1", "serving", "e1", "e2");
        await CreateAsync(network, site);

        await RollAsync();
        network.Listed = [];
        network.Settings = "actors.initial-nodes = [n1, e1, e2]";
        await RollAsync();
        network.Start("e3");
        await network.AwaitAsync("n1", "serving", "e1", "e2", "e3");
        await network["n1"].CommandAsync("nodes", "decommission", "e1").SucceedsAsync();

        await ConfirmedAsync(network, site, 2, 3);

        async Task RollAsync()
        {
            foreach (var name in nodes)
            {
                await network[name].TerminateAsync(StopLimit);
                await network.Start(name).Http.ReadyAsync();
                await network.AwaitAsync("n1", "serving", "e1", "e2");
                await ConfirmedAsync(network, site, 1, 2);
            }
        }
    }

    [LongFact]
    public async Task A_node_that_was_no_edge_for_a_while_does_not_serve_its_old_copies()
    {
        using var folder = new Scratch();
        using var network = new SeededEdges(folder);
        await using var site = await ChangingSite.StartAsync();
        foreach (var name in (string[])["n1", "e1", "e2"])
            network.Start(name);
        await network.AwaitAsync("n1", "serving", "e1", "e2");
        await CreateAsync(network, site);
        await ConfirmedAsync(network, site, 1, 2);
        await network["e2"].TerminateAsync(StopLimit);
        network.Settings = "actors.edges { viewers = null, peers = null }";
        await network.Start("e2").Http.ReadyAsync();
        await network.AwaitAsync("e2", "serving", "e1");
        await ConfirmedAsync(network, site, 1);
        await network["e2"].TerminateAsync(StopLimit);

        network["n1"].Kill();
        network.Settings = "";
        network.Start("e2");
        await RealCluster.UntilAsync("e2 to start", async () =>
            (await network["e2"].Http.SendAsync(HttpMethod.Get, "/v1/edges")).Status == 200 ? "" : null);

        var refusal = await Assert.ThrowsAsync<HttpRequestException>(() => GetAsync(network, 2));
        Assert.Equal(HttpStatusCode.ServiceUnavailable, refusal.StatusCode);
    }

    [LongFact]
    public async Task Edges_serve_while_all_control_nodes_lose_their_disks_and_a_backup_is_restored()
    {
        using var folder = new Scratch();
        using var network = new SeededEdges(folder) { Control = ["n1", "n2", "n3"] };
        await using var site = await ChangingSite.StartAsync();
        network.Settings = $"actors.edges.distributions.demo {{ origin = \"{site.Origin}\", default-time = 1 d, shield = eu }}";
        foreach (var name in network.Control.Append("e1"))
            network.Start(name);
        await network.AwaitAsync("n1", "serving", "e1");
        await CreateAsync(network, site);
        await network["n1"].CommandAsync("backup", "--all", "--to", folder.File("backups")).SucceedsAsync();
        var id = (await network["n1"].Http.SendAsync(HttpMethod.Get, "/v1/nodes")).Member("clusterId");
        network.Settings += $"\nactors.cluster-id = \"{id}\"";

        foreach (var node in network.Control.Select(name => network[name]))
        {
            node.Kill();
            Directory.Delete(node.DataFolder, recursive: true);
        }

        foreach (var name in network.Control)
            network.Start(name);
        await network.AwaitAsync("n1", "cut off", "e1");
        await network["n1"].CommandAsync("accept-loss", "--all", "--yes").SucceedsAsync();
        await RealCluster.UntilAsync("the advice", async () =>
            (await network["n1"].CommandAsync("edges", "status")).Output.Contains("begin-empty", StringComparison.Ordinal) ? "" : null);
        Assert.Equal("v0", await GetAsync(network, 1));
        await network["n1"].CommandAsync("restore", "--all", "--from", folder.File("backups")).SucceedsAsync();

        await ConfirmedAsync(network, site, 1);
    }

    private static Task<CommandResult> CreateAsync(SeededEdges network, ChangingSite site) => network["n1"]
        .CommandAsync("distribution", "create", "default-time=1d",
            "--origin", site.Origin, $"hosts={ChangingSite.Host}", "shield=eu").SucceedsAsync();

    /// <summary>Exactly these edges confirm an invalidation, and then have the new page.</summary>
    private static async Task ConfirmedAsync(SeededEdges network, ChangingSite site, params int[] edges)
    {
        var (version, target) = site.Change();
        var result = await network["n1"].CommandAsync("invalidate", ChangingSite.Host, target, "--wait").SucceedsAsync();
        Assert.StartsWith($"{edges.Length} of {edges.Length} edges", result.Output, StringComparison.Ordinal);
        foreach (var edge in edges)
            Assert.Equal($"v{version}", await GetAsync(network, edge));
    }

    private static async Task<string> GetAsync(SeededEdges network, int edge)
    {
        using var client = new HttpClient(new SocketsHttpHandler { UseProxy = false });
        client.DefaultRequestHeaders.Host = ChangingSite.Host;
        return await client.GetStringAsync(new Uri($"http://127.0.0.{edge}:{network.ViewersPort}/"));
    }

    private static async Task<IPAddress> ResolveAsync(int port)
    {
        using var client = new DnsClient([IPAddress.Loopback], [new UdpClientTransport(port)], disposeTransport: true);
        var answer = await client.ResolveAsync(DomainName.Parse("site.edge.localhost"));
        return answer!.AnswerRecords.OfType<ARecord>().First().Address;
    }
}
