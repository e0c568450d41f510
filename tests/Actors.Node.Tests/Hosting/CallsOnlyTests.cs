using System.Net.Security;
using System.Security.Cryptography.X509Certificates;
using Actors.Clustering;
using Actors.Hosting;
using Actors.Hosting.Clients;
using Actors.Hosting.Connections;
using Actors.Membership;
using Actors.Replication;
using Actors.Tests.NodeTests;
using Actors.Tests.StorageTests;
using Akka.Actor;
using Akka.Configuration;
using Akka.Event;
using Xunit.Abstractions;

namespace Actors.Tests.HostingTests;

/// <summary>What a node does for a certificate from <c>actors certs new --calls-only</c>.</summary>
public sealed class CallsOnlyTests(ITestOutputHelper output) : RealTimeTest(output: output)
{
    private const string Limited = "OU=actors-calls-only is only for the calls and topics of a thin client";
    private static readonly Poller Poll = new(TimeSpan.FromSeconds(60));

    private readonly TemporaryFolder _folder = new();

    private string Web => Path.Combine(_folder.Data, "web");

    [Theory]
    [InlineData("--days=9", "trusted.pem")]
    [InlineData("--authority", "authorities.pem")]
    public async Task The_folder_has_no_token_and_its_certificate_is_no_server_and_no_node(string option, string trustFile)
    {
        var client = await CreateAsync(option);
        var trust = CertificateTrust.Load(_folder.Data);

        Assert.Equal(new[] { "client.key", "client.pem", trustFile }.Order(), Directory.GetFiles(Web).Select(Path.GetFileName).Order());
        Assert.Null(trust.ClientRefusal(client.Certificate, []));
        Assert.EndsWith(Limited, trust.Refusal(client.Certificate, [], isNode: false), StringComparison.Ordinal);
        File.Copy(Path.Combine(Web, "client.pem"), Path.Combine(Web, "n1.pem"));
        File.Copy(Path.Combine(Web, "client.key"), Path.Combine(Web, "n1.key"));
        var asNode = Assert.Throws<ConfigurationException>(() => NodeIdentity.Load(Web, "n1"));
        Assert.Contains(Limited, asNode.Message, StringComparison.Ordinal);
        var outside = await Assert.ThrowsAsync<ArgumentException>(() =>
            ReplicationClient.ConnectAsync($"127.0.0.1:{Ports.Free()}", new ConnectionOptions { TlsFolder = Web }));
        Assert.Contains(Limited, outside.Message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("data", "web", "already exists")]
    [InlineData("data", "shop=127.0.0.1", "without an address")]
    [InlineData("empty", "web", "name the nodes too")]
    public async Task The_command_refuses_with_the_reason(string folder, string name, string reason)
    {
        await CreateAsync();

        var result = await TestTerminal.RunAsync("certs", "new", Path.Combine(_folder.Root, folder), "--calls-only", name);

        Assert.Equal(2, result.ExitCode);
        Assert.Contains(reason, result.Error, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_listed_one_that_older_nodes_would_read_is_refused()
    {
        var client = await CreateAsync();

        File.AppendAllText(Path.Combine(_folder.Data, "trusted.pem"), client.Certificate.ExportCertificatePem());

        var refusal = CertificateTrust.Load(_folder.Data).ClientRefusal(client.Certificate, []);
        Assert.Contains("needs the PEM label", refusal, StringComparison.Ordinal);
    }

    [SkippableTheory, Gate]
    [InlineData("web/OU=actors-calls-only", "extendedKeyUsage=clientAuth", null)]
    [InlineData("web/OU=actors-calls-only", "extendedKeyUsage=clientAuth,serverAuth", "as its only extended usage")]
    [InlineData("web/OU=actors-calls-only", "keyUsage=digitalSignature", "as its only extended usage")]
    [InlineData("web", "extendedKeyUsage=clientAuth", "needs the usages")]
    public void One_of_another_authority_needs_the_unit_and_only_the_usage_of_a_client(string name, string extensions, string? reason)
    {
        Needs.OpenSsl();
        var root = OpenSslCertificate.Root(_folder.Root);
        var folder = root.Issue(name, extensions).Mount(root);

        var refusal = Record.Exception(() => Assert.True(NodeIdentity.Load(folder, NodeIdentity.Client).IsCallsOnly));

        Assert.True(reason is null ? refusal is null : refusal?.Message.Contains(reason, StringComparison.Ordinal), refusal?.Message);
    }

    [Theory, Gate]
    [InlineData("--days=99")]
    [InlineData("--authority")]
    public async Task It_learns_the_nodes_and_reaches_no_group_no_remoting_and_no_direct_connection(string option)
    {
        var client = await CreateAsync(option);
        await using var nodes = await new EmbeddedNodes(1, options => options.TlsFolder = _folder.Data).StartAsync();
        var system = nodes.Service<ActorSystem>(1);
        var jobs = new Jobs(TimeProvider.System, Sys.Log);
        var peers = Sys.NewClientPeers(client.ToConnectionTls(), jobs);
        var status = new StatusRequest(EmbeddedNodes.Group, peers.AddressOf(TestActor), 1);
        peers.Place(new NodeId("n1"), nodes.AddressOf(1));

        var welcome = await Poll.UntilAsync(VisitAsync, answer => answer.Page?.Rows.Any(row => row.Key == "node/n1") is true);
        var root = HostParts.Of(system).Disk.Node.Metadata;

        Assert.Contains(root.Rows.Keys, key => key.StartsWith(PlaceRecord.Prefix, StringComparison.Ordinal));
        Assert.DoesNotContain(welcome.Page!.Rows, row => row.Key.StartsWith(PlaceRecord.Prefix, StringComparison.Ordinal));
        await RequireClosedAsync(client, Loopback.AddressOf(system).Port!.Value, [3, 0, 0, 0, 1, 2, 3]);
        var direct = HostParts.Of(system).DirectConnections;
        await RequireClosedAsync(client, direct.PublicPort, new Actors.Hosting.Connections.Greeting(direct.Process, 1, 1).ToBytes());
        await VisitAsync();     // an answer to any status would have come by now
        await jobs.StopAsync();

        async Task<Welcome> VisitAsync()
        {
            var visit = new Request(Visit.Kind, 1, default, RootFields.Encode(new Visit("demo", 0, 0, false, []).Write));
            var node = peers.At(nodes.AddressOf(1));
            node.Tell(status);
            node.Tell(new Requests(Clustering.Greeting.Group, status.ReplyTo, 1, default, 0, [visit]));
            return RootFields.Decode((await ExpectMsgAsync<Replies>()).Items[0].Result.Payload, Welcome.Read);
        }
    }

    [Fact]
    public void A_visit_creates_no_group_and_is_answered_only_on_its_own_connection()
    {
        var id = CallsOnlyVisits.Mark + new string('1', ClientFrames.IdLength - 1);
        var wish = new Visit("demo", 1, 1, false, [new Definition("mine", IsKeyspace: false, new Dictionary<string, string>())]);
        var item = new Request(Visit.Kind, 1, default, RootFields.Encode(wish.Write));
        var ofOtherClient = $"client:{new string('2', ClientFrames.IdLength)}/user/a";
        var sent = new Requests(Clustering.Greeting.Group, ofOtherClient, 1, default, 0, [item]);

        var limited = CallsOnlyVisits.Limit(sent, id)!;

        Assert.Equal($"client:{id}/user/a", limited.ReplyTo);
        Assert.Empty(RootFields.Decode(limited.Items[0].Payload, Visit.Read).Wanted);
        Assert.Null(CallsOnlyVisits.Limit(sent with { Group = EmbeddedNodes.Group }, id));
        Assert.Null(CallsOnlyVisits.Limit(sent with { Items = [item with { Kind = RequestKind.Command }] }, id));
    }

    [Fact]
    public async Task The_transport_of_Akka_and_the_peer_port_of_an_edge_refuse_it()
    {
        var certificate = (await CreateAsync()).Certificate;
        var node = NodeIdentity.Load(_folder.Data, "n1");
        var edge = node.ToConnectionTls().ServerOptions("an edge", new PeerConnection(() => true, () => { }));

        Assert.Equal([true, false], new[] { node.Certificate, certificate }.Select(AkkaAccepts));
        Assert.Equal([true, false], new[] { node.Certificate, certificate }.Select(EdgeAccepts));

        bool AkkaAccepts(X509Certificate2 peer) => node.ToSetup().CustomValidator!(peer, null, "", SslPolicyErrors.None, NoLogger.Instance);

        bool EdgeAccepts(X509Certificate2 peer) => edge.RemoteCertificateValidationCallback!(this, peer, null, SslPolicyErrors.None);
    }

    protected override void AfterAll()
    {
        base.AfterAll();
        _folder.Dispose();
    }

    /// <summary>Requires that the port ends the connection without an answer.</summary>
    private static async Task RequireClosedAsync(NodeIdentity client, int port, byte[] first)
    {
        using var limit = new CancellationTokenSource(TimeSpan.FromMinutes(1));
        await Assert.ThrowsAnyAsync<IOException>(async () =>
        {
            await using var stream = await ConnectionTls.OpenAsync(client.ToConnectionTls(), "127.0.0.1", port, limit.Token);
            await stream.WriteAsync(first, limit.Token);
            await stream.ReadExactlyAsync(new byte[1], limit.Token);
        });
    }

    private async Task<NodeIdentity> CreateAsync(string option = "--days=99")
    {
        Assert.Equal(0, (await TestTerminal.RunAsync("certs", "new", _folder.Data, option)).ExitCode);
        Assert.Equal(0, (await TestTerminal.RunAsync("certs", "new", _folder.Data, "--calls-only", "web")).ExitCode);
        return NodeIdentity.Load(Web, NodeIdentity.Client);
    }
}
