using System.Net;
using System.Net.Sockets;
using Actors.Hosting;
using Actors.Hosting.Http;
using Actors.Tests.NodeTests;
using Akka.Configuration;

namespace Actors.Tests.HttpHostingTests;

/// <summary>The API on a port of its own, in an application without a web server.</summary>
public sealed class WorkerApiTests
{
    [Fact, Gate]
    public async Task A_worker_serves_the_commands_the_page_and_the_metrics_until_it_stops()
    {
        await using var node = new WebNode();
        await node.StartWorkerAsync(akka => akka.WithReplicationApi(node.Port));
        await node.ReadyAsync("");

        await WebNode.RunAsync("put", "a/b", "1", "--at", node.Url);
        await WebNode.RunAsync("verify", "--group", "stock", "--at", node.Url);
        Assert.Contains(node.Url, await WebNode.RunAsync("status", "--at", node.Url), StringComparison.Ordinal);
        Assert.Equal(HttpStatusCode.OK, (await node.SendAsync("GET /")).StatusCode);
        Assert.Contains("actors_kicks_total{", await (await node.SendAsync("GET /metrics")).TextAsync(), StringComparison.Ordinal);
        await (await node.SendAsync("GET /v1/status", null, ("Origin", "https://other.test"))).ProblemAsync(403, "foreign-origin");
        Assert.Contains("a client without a token at 127.0.0.1 requests POST /v1/groups/stock/verify", node.Lines);
        Assert.DoesNotContain(node.Lines, line => line.Contains("/keys/", StringComparison.Ordinal) || line.Contains("WithReplicationApi"));

        using var watch = await node.SendAsync("GET /v1/groups/default/watch");
        await node.StopAsync();
        await watch.TextAsync();        // it has ended in order
        await Assert.ThrowsAsync<HttpRequestException>(() => node.SendAsync("GET /healthz/live"));
    }

    [Fact, Gate]
    public async Task With_TLS_a_worker_takes_its_port_from_the_options_and_requires_a_token_of_its_folder()
    {
        var (port, certs) = (Ports.Free(), "");
        await using var node = new WebNode
        {
            Replication = options => (options.TlsFolder, options.Http) = (certs, new NodeAddress("127.0.0.1", port)),
        };
        await WebNode.RunAsync("certs", "new", certs = node.FileOf("certs"), "n1=127.0.0.1");
        await node.StartWorkerAsync(akka => akka.WithReplicationApi());
        var reader = await WebNode.RunAsync("token", "new", certs, "reader", "--right", "read");
        string[] at = ["--at", $"https://127.0.0.1:{port}", "--certs", certs];
        await new Poller(TimeSpan.FromSeconds(60)).UntilAsync(
            async () => await TestTerminal.RunAsync(["get", "a", .. at]) is (1, _, _));     // a primary says that the key is missing

        await WebNode.RunAsync(["put", "a", "1", .. at]);
        Assert.Equal("1", await WebNode.RunAsync(["get", "a", "--token", reader, .. at]));
        Assert.Equal(
            (2, "", "token 'reader' may read, but this request needs the right to write\n"),
            await TestTerminal.RunAsync(["put", "a", "2", "--token", reader, .. at]));
    }

    [Fact]
    public async Task The_option_Http_alone_opens_no_port_and_says_what_does()
    {
        var port = Ports.Free();
        await using var node = new WebNode { Replication = options => options.Http = new NodeAddress("127.0.0.1", port) };
        await node.StartWorkerAsync(_ => { });

        // Akka logs by an actor.
        await new Poller(TimeSpan.FromSeconds(30), intervalMs: 10).UntilAsync(
            () => node.Lines.Any(line => line.Contains("opens no port while Dashboard is off", StringComparison.Ordinal)));
        using var client = new TcpClient();
        await Assert.ThrowsAsync<SocketException>(() => client.ConnectAsync(IPAddress.Loopback, port));
    }

    [Theory, Gate]
    [InlineData("no port", "WithReplicationApi needs a port")]
    [InlineData("port in use", "WithReplicationApi cannot listen on 127.0.0.1:")]
    [InlineData("all addresses", "the host of WithReplicationApi = 0.0.0.0 is refused")]
    [InlineData("twice", "WithReplicationApi is called twice")]
    [InlineData("no tokens file", "the tokens file ")]
    [InlineData("wrong origin", "the option Origins has '*', which is not an origin")]
    public async Task A_wrong_setting_ends_the_start_in_one_line(string mistake, string line)
    {
        await using var node = new WebNode();
        using var other = new TcpListener(IPAddress.Loopback, Ports.Free());
        other.Start();

        var error = await Assert.ThrowsAsync<ConfigurationException>(() => node.StartWorkerAsync(akka => _ = mistake switch
        {
            "no port" => akka.WithReplicationApi(),
            "port in use" => akka.WithReplicationApi(((IPEndPoint)other.LocalEndpoint).Port),
            "all addresses" => akka.WithReplicationApi(node.Port, "0.0.0.0"),
            "twice" => akka.WithReplicationApi(node.Port).WithReplicationApi(Ports.Free()),
            "no tokens file" => akka.WithReplicationApi(node.Port, configure: options => options.TokensFile = node.FileOf("none")),
            _ => akka.WithReplicationApi(node.Port, configure: options => options.Origins.Add("*")),
        }));

        Assert.StartsWith(line, error.Message, StringComparison.Ordinal);
    }
}
