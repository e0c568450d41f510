using System.Net;
using System.Net.Sockets;
using Actors.Hosting;
using Actors.Hosting.Connections;
using Actors.Node;
using Actors.Replication;
using Actors.Replication.KeyValue;
using Actors.Tests.StorageTests;
using Actors.Timing;
using Akka.Actor;

namespace Actors.Tests.HostingTests;

/// <summary>Open connections follow the files of the trusted certificates.</summary>
[Gate]
public sealed class RemovedCertificateTests : IDisposable
{
    private static readonly Poller Poll = new(TimeSpan.FromSeconds(60));
    private static readonly TimeSpan Year = TimeSpan.FromDays(365);

    private readonly TemporaryFolder _folder = new();

    [Fact]
    public async Task A_node_that_leaves_the_list_loses_Akka_Remote_and_its_direct_connections_and_the_others_keep_theirs()
    {
        var set = new DevelopmentCertificates(_folder.Data);
        set.Create([("n1", []), ("n2", [])], Year);
        var list = Path.Combine(set.Folder, NodeIdentity.TrustedFile);
        var before = File.ReadAllText(list);
        set.Create([("n3", [])], Year);
        await using var nodes = await new EmbeddedNodes(3, options => options.TlsFolder = set.Folder).StartAsync();
        (int, int)[] withThird = [(1, 3), (3, 1), (2, 3), (3, 2)];
        await Poll.UntilAsync(() => withThird.Append((1, 2)).All(IsDirect));
        await Poll.UntilAsync(() => RemotingAnswersAsync(from: 3));

        File.WriteAllText(list, before);

        await Poll.UntilAsync(() => !withThird.Any(IsDirect));
        await Poll.UntilAsync(async () => !await RemotingAnswersAsync(from: 3));
        await Poll.UntilAsync(() => RemotingAnswersAsync(from: 2));
        await Poll.UntilAsync(async () => (await nodes.Keys(1).TryPutAsync("key", "value")).Outcome is Outcome.Ok);

        bool IsDirect((int From, int To) link) => HostParts.Of(nodes.Service<ActorSystem>(link.From)).DirectConnections
            .To(Loopback.AddressOf(nodes.Service<ActorSystem>(link.To))).IsConnected(SystemClock.Instance.Elapsed);

        async Task<bool> RemotingAnswersAsync(int from)
        {
            var first = nodes.Service<ActorSystem>(from).ActorSelection($"{Loopback.AddressOf(nodes.Service<ActorSystem>(1))}/user");
            return await Record.ExceptionAsync(() => first.ResolveOne(TimeSpan.FromSeconds(2))) is null;
        }
    }

    [SkippableFact]
    public void A_connection_outlives_the_expiry_of_its_certificate_but_not_its_authority()
    {
        Needs.OpenSsl();
        var (root, other) = (OpenSslCertificate.Root(_folder.Root), OpenSslCertificate.Root(_folder.Root));
        var folder = root.Issue("old", days: -1).Mount(root);
        var expired = CertificateFile.ReadAll(Path.Combine(folder, "tls.crt"))[0];

        Assert.True(CertificateTrust.Load(folder).Knows(expired, []));
        Assert.False(CertificateTrust.Load(other.Issue("new").Mount(other)).Knows(expired, []));
    }

    [Fact]
    public async Task The_side_that_has_connected_closes_too()
    {
        var (set, clock) = (new DevelopmentCertificates(_folder.Data), new AheadClock());
        set.Create([("client", []), ("n1", [])], Year);
        var client = new NodeIdentity(set.Folder, "client", clock).ToConnectionTls();
        var node = NodeIdentity.Load(set.Folder, "n1");      // it ignores a list without its own certificate
        using var listener = new TcpListener(IPAddress.Loopback, 0);
        listener.Start();
        var opening = ConnectionTls.OpenAsync(client, "127.0.0.1", ((IPEndPoint)listener.LocalEndpoint).Port, default);
        var plain = new NetworkStream(await listener.AcceptSocketAsync(), ownsSocket: true);
        await using var accepted = await node.ToConnectionTls().AcceptAsync(plain, "the client", default);
        await using var opened = await opening;

        File.Copy(Path.Combine(set.Folder, "client.pem"), Path.Combine(set.Folder, NodeIdentity.TrustedFile), overwrite: true);
        clock.Advance(TimeSpan.FromMinutes(1));

        using var limit = new CancellationTokenSource(TimeSpan.FromMinutes(1));
        await Assert.ThrowsAnyAsync<IOException>(async () => await accepted.ReadExactlyAsync(new byte[1], limit.Token));
    }

    public void Dispose() => _folder.Dispose();
}
