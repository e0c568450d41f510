using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using Actors.Hosting;
using Actors.Membership;
using Actors.Node;
using Actors.Node.Commands;
using Actors.Replication;
using Actors.Tests.NodeTests;
using Actors.Tests.StorageTests;
using Actors.Timing;
using Akka.Actor;
using Akka.Configuration;
using Akka.Event;
using Xunit.Abstractions;
using static Actors.Tests.HostingTests.OpenSslCertificate;

namespace Actors.Tests.HostingTests;

/// <summary>Nodes that trust an authority, with folders as cert-manager writes them.</summary>
public sealed class AuthorityTests : RealTimeTest
{
    private readonly TemporaryFolder _folder = FolderForOpenSsl();
    private readonly List<ActorSystem> _systems = [];
    private readonly OpenSslCertificate _root;
    private readonly OpenSslCertificate _middle;

    public AuthorityTests(ITestOutputHelper output) : base(output: output)
    {
        _root = Root(_folder.Root);
        _middle = _root.Issue("middle", Authority, days: 500);
    }

    [SkippableTheory, Gate]
    [InlineData(Pkcs1, "*.shop.default.svc")]
    [InlineData(Pkcs8, "shop-0.shop.default.svc")]
    [InlineData(Ec, "shop-0")]
    public void A_certificate_that_covers_the_name_needs_no_address(string key, string name)
    {
        var identity = Load(_middle.Issue("", $"subjectAltName=critical,DNS:{name}", key).Mount(_root));

        identity.RequireHost("actors.address", "127.0.0.7");

        Assert.True(identity.Certificate.HasPrivateKey);
    }

    [SkippableTheory, Gate]
    [InlineData("subjectAltName=DNS:shop-01.shop", 90, "is not for shop-0, but for [shop-01.shop]: it needs the DNS name shop-0")]
    [InlineData(Wildcard + " extendedKeyUsage=serverAuth", 90, "*.shop.default.svc needs the usages 'server auth' and 'client auth'")]
    [InlineData(Wildcard, -1, "*.shop.default.svc expired on")]
    public void An_unusable_certificate_is_refused_with_the_reason(string extensions, int days, string reason) =>
        Refused(_middle.Issue("", extensions, days: days).Mount(_root), reason);

    [SkippableFact, Gate]
    public void An_authority_that_is_no_root_lets_in_only_what_it_has_signed()
    {
        Load(_middle.Issue("own").Mount(_middle));

        Refused(_root.Issue("sibling", Authority).Issue("other").Mount(_middle), "is not from an authority");
        var namesake = _root.Issue("middle", Authority).Issue("other", Wildcard + " authorityKeyIdentifier=none");
        Refused((namesake with { Issuer = _root }).Mount(_middle), "CN=other");
        Refused(_middle.Issue("node").Issue("other").Mount(_middle), "CN=other");
    }

    [SkippableFact, Gate]
    public void A_list_gains_an_authority_only_by_the_file_of_the_authorities()
    {
        var issued = Load(_root.Issue("issued").Mount(_root)).Certificate;
        new DevelopmentCertificates(_folder.Data).Create([("shop-0", [])], TimeSpan.FromDays(90));
        File.AppendAllText(Path.Combine(_folder.Data, "trusted.pem"), _root.Pem);
        File.WriteAllText(Path.Combine(_folder.Data, "ca.crt"), _root.Pem);
        Assert.NotNull(CertificateTrust.Load(_folder.Data).Refusal(issued, []));

        File.WriteAllText(Path.Combine(_folder.Data, "authorities.pem"), _root.Pem);

        Assert.All([issued, Load(_folder.Data).Certificate], each => Assert.Null(CertificateTrust.Load(_folder.Data).Refusal(each, [])));
    }

    [SkippableFact, Gate]
    public async Task Nodes_with_different_intermediates_connect_on_both_transports_and_download_nothing()
    {
        using var downloads = new TcpListener(IPAddress.Loopback, 0);
        downloads.Start();
        var url = $"URI:http://{downloads.LocalEndpoint}/";
        var links = $"authorityInfoAccess=caIssuers;{url},OCSP;{url} crlDistributionPoints={url}";

        await ConnectAsync(StartUnder("first", Ec), StartUnder("second", Pkcs1));

        Assert.False(downloads.Pending());

        ActorSystem StartUnder(string middle, string key) =>
            Start(Load(_root.Issue(middle, $"{Authority} {links}").Issue("", $"{Wildcard} {links}", key).Mount(_root)));
    }

    [SkippableTheory, Gate]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_node_talks_to_the_transport_of_Akka(bool nodeBegins)
    {
        var node = Start(Load(_middle.Issue("node").Mount(_root)));
        var other = Start(Load(_middle.Issue("other").Mount(_root)), "akka.remote.dot-netty.tcp.enable-ssl = on");
        var (from, to) = nodeBegins ? (node, other) : (other, node);
        to.ActorOf(Props.Create(() => new Echoing()), "echo");
        var texts = Enumerable.Range(1, 100).Select(length => new string('x', 1000 * length)).ToList();

        var echo = from.ActorSelection($"{Loopback.AddressOf(to)}/user/echo");

        Assert.Equal(texts, await Task.WhenAll(texts.Select(text => echo.Ask<string>(text, RemainingOrDefault))));
    }

    [SkippableFact, Gate]
    public async Task A_node_of_another_authority_is_refused_until_the_folder_is_renewed()
    {
        var (clock, folder, next) = (new AheadClock(), _middle.Issue("old", days: 40).Mount(_root), Root(_folder.Root));
        var identity = new NodeIdentity(folder, "shop-0", clock);
        var otherFolder = next.Issue("other").Mount(next);
        File.WriteAllText(Path.Combine(otherFolder, "authorities.pem"), _root.Pem + next.Pem);
        var (node, other, log) = (Start(identity), Start(Load(otherFolder)), CreateTestProbe());
        node.EventStream.Subscribe(log, typeof(Warning));
        other.ActorSelection($"{Loopback.AddressOf(node)}/user/{ReplicationNode.Name}").Tell("refused");
        await log.FishForMessageAsync<Warning>(line => $"{line.Message}".Contains("CN=other is not from", StringComparison.Ordinal));

        next.Issue("next", Authority).Issue("new").Mount(next, folder);
        clock.Advance(TimeSpan.FromSeconds(10));

        await ConnectAsync(Start(Load(next.Issue("later").Mount(next))), node);
        Assert.True(identity.Until > DateTimeOffset.UtcNow.AddDays(80));
        Assert.Null(await RefusalOfCommandAsync(identity, folder, "127.0.0.1"));
    }

    [SkippableTheory, Gate]
    [InlineData(Wildcard, "shop-0.shop.default.svc", null)]
    [InlineData(Wildcard, "127.0.0.1", null)]
    [InlineData(Wildcard, "[::1]", null)]
    [InlineData(Wildcard, "localhost", null)]
    [InlineData(Wildcard + ",DNS:shop", "shop.other.svc.cluster.local", null)]
    [InlineData(Wildcard + ",DNS:shop", "bank.other.svc.cluster.local", "CN=node is for another host")]
    [InlineData(Wildcard, "bank.default.svc", "CN=node is for another host")]
    [InlineData(Wildcard + ",IP:127.0.0.2", "127.0.0.1", "CN=node is for another host")]
    public async Task A_command_checks_a_host_name_and_an_address_if_the_certificate_has_one(string names, string host, string? refusal)
    {
        File.WriteAllText(Path.Combine(_folder.Root, "ca.crt"), _root.Pem);

        Assert.Equal(refusal, await RefusalOfCommandAsync(Load(_middle.Issue("node", names).Mount(_root)), _folder.Root, host));
    }

    [SkippableFact, Gate]
    public async Task A_command_refuses_a_node_of_another_authority()
    {
        File.WriteAllText(Path.Combine(_folder.Root, "ca.crt"), Root(_folder.Root).Pem);

        var refusal = await RefusalOfCommandAsync(Load(_middle.Issue("node").Mount(_root)), _folder.Root, "127.0.0.1");

        Assert.StartsWith("CN=node is not from an authority", refusal, StringComparison.Ordinal);
    }

    [SkippableFact, Gate]
    public async Task A_node_that_the_command_adds_to_an_authority_needs_no_change_on_the_others()
    {
        Assert.Equal(0, (await TestTerminal.RunAsync("certs", "new", _folder.Data, "--authority")).ExitCode);
        var before = CertificateTrust.Load(_folder.Data);

        Assert.Equal(0, (await TestTerminal.RunAsync("certs", "new", _folder.Data, "shop-0=127.0.0.4")).ExitCode);

        Assert.Null(before.Refusal(Load(_folder.Data).Certificate, []));
    }

    protected override void AfterAll()
    {
        _systems.ForEach(system => Shutdown(system));
        base.AfterAll();
        _folder.Dispose();
    }

    // It runs before the base class starts an actor system, which nobody would stop after a skip.
    private static TemporaryFolder FolderForOpenSsl()
    {
        Needs.OpenSsl();
        return new TemporaryFolder();
    }

    private static NodeIdentity Load(string folder) => NodeIdentity.Load(folder, "shop-0");

    private static void Refused(string folder, string reason) =>
        Assert.Contains(reason, Assert.Throws<ConfigurationException>(() => Load(folder)).Message, StringComparison.Ordinal);

    /// <summary>The handshake of a command with the HTTP server of a node on loopback, which the command takes for a host.</summary>
    private static async Task<string?> RefusalOfCommandAsync(NodeIdentity node, string certs, string host)
    {
        using var listener = new TcpListener(IPAddress.Loopback, 0);
        listener.Start();
        using var connection = new TcpClient();
        await connection.ConnectAsync((IPEndPoint)listener.LocalEndpoint);
        await using var server = new SslStream(new NetworkStream(await listener.AcceptSocketAsync(), ownsSocket: true));
        var identity = ClientIdentity.Load(certs, "");
        var handler = identity.Handler();
        handler.ConnectCallback = (_, _) => new(connection.GetStream());
        using var http = new HttpClient(handler);

        var failure = await Record.ExceptionAsync(() => Task.WhenAll(AnswerAsync(), http.GetAsync(new Uri($"https://{host}/"))));

        Assert.Equal(failure is null, identity.Refusal is null);
        return identity.Refusal;

        async Task AnswerAsync()
        {
            await server.AuthenticateAsServerAsync(node.ToServerOptions());
            await server.ReadExactlyAsync(new byte[1]);
            await server.WriteAsync("HTTP/1.1 204 No Content\r\n\r\n"u8.ToArray());
        }
    }

    private ActorSystem Start(NodeIdentity identity, Config? tls = null)
    {
        var config = (tls ?? identity.ToConfig()).WithFallback(Loopback.Remoting()).WithFallback(ActorsConfig.Default);
        var system = ActorSystem.Create("shop", BootstrapSetup.Create().WithConfig(config).And(identity.ToSetup()));
        _systems.Add(system);
        _ = HostParts.Of(system).DirectConnections;
        system.ActorOf(Props.Create(() => new Forwarding(TestActor)), ReplicationNode.Name);
        return system;
    }

    /// <summary>Sends messages until they take a direct connection. Its port comes by Akka.Remote.</summary>
    private async Task ConnectAsync(ActorSystem from, ActorSystem to)
    {
        var (address, node, group) = (Loopback.AddressOf(to), new NodeId("shop-1"), new GroupId("g"));
        var nodes = new Dictionary<NodeId, NodeAddress> { [node] = new(address.Host, address.Port!.Value) };
        var replica = from.NewRemotePeers(nodes).Replica(node, group);
        await AwaitConditionAsync(() =>
        {
            replica.Tell(new StatusRequest(group, "", 1), ActorRefs.NoSender);
            return Task.FromResult(HostParts.Of(from).DirectConnections.To(address).IsConnected(SystemClock.Instance.Elapsed));
        }, RemainingOrDefault, TimeSpan.FromMilliseconds(50));
        await ExpectMsgAsync<StatusRequest>();
    }
}
