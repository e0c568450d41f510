using System.Net;
using Actors.Application.Tests.Durable;
using Actors.Clustering;
using Actors.Hosting;
using Actors.Node;
using Actors.Replication;
using Actors.Replication.KeyValue;
using Akka.Configuration;
using Microsoft.Extensions.Diagnostics.HealthChecks;

namespace Actors.Application.Tests.FrontEnds;

[Gate]
public sealed class ClientCertificateTests : FrontEndTest
{
    private static readonly TimeSpan Year = TimeSpan.FromDays(365);

    private DevelopmentCertificates Set => new(Path.Combine(Cluster.Folder, "certs"));

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_thin_client_with_a_certificate_for_calls_has_entities_and_topics_and_no_groups(bool byAuthority)
    {
        await StartNodeAsync(byAuthority);
        Cluster.MoreSettings = [$"Actors:Tls:Folder={Set.CreateCallsOnly("web", Year)}", "Actors:Client:RequestTimeout=2 s"];
        var client = await Cluster.StartThinClientAsync(DeclareTopic);
        await ServedAsync(client);
        var topic = client.Get<Topic<Jotted>>();
        using var limit = new CancellationTokenSource(DiaryApp.Patience);
        var early = topic.ListenAsync(limit.Token);
        await topic.PublishAsync(new Jotted("early"));
        await early.FirstAsync();       // a gap, if the message came before the client's first fetch
        var heard = topic.ListenAsync(limit.Token);

        await topic.PublishAsync(new Jotted("news"));

        Assert.Equal("news", (await heard.FirstAsync()).Message?.Text);
        Assert.Equal(["a"], (await client.Get<Entities<IBook>>()["ann"].Ask(new Script("record a"))).Lines);
        Assert.Contains("only for calls and topics", (await client.Get<IReplication>().KeyValue("any").TryGetAsync("key")).Error);
    }

    [Fact]
    public async Task A_node_with_TLS_is_degraded_until_it_has_the_id_from_its_message()
    {
        var node = await StartNodeAsync(byAuthority: false);

        var health = await MixedCluster.HealthAsync(node, "cluster-id");

        var id = ClusterIdentity.TextOf(HostParts.Of(node.System).Host.Node.Root!.Local.Identity!.Id);
        Assert.Equal(HealthStatus.Degraded, health.Status);
        Assert.Contains($"set actors.cluster-id = {id}", health.Description);
        var settings = HostParts.Of(node.System).Plan.Settings!;
        Assert.Empty(ClusterIdCheck.For(settings with { Joining = settings.Joining! with { Id = 1 } }));
        Assert.Empty(ClusterIdCheck.For(settings with { Tls = null }));
    }

    [Fact]
    public async Task A_client_node_does_not_start_with_a_certificate_for_calls()
    {
        Set.Create([("n0", ["127.0.0.1"])], Year);
        Cluster.MoreSettings = [$"Actors:Tls:Folder={Set.CreateCallsOnly("web", Year)}"];

        var refusal = await Assert.ThrowsAsync<ConfigurationException>(() => Cluster.StartClientAsync(DeclareTopic));

        Assert.Contains("is only for the calls and topics of a thin client: call AddActorsClient", refusal.Message);
    }

    [Fact]
    public async Task A_client_warns_of_its_expiry_and_of_a_token_and_loses_its_connection_when_it_leaves_the_list()
    {
        var node = await StartNodeAsync(byAuthority: false);
        var list = Path.Combine(Set.Folder, NodeIdentity.TrustedFile);
        var before = File.ReadAllText(list);
        var folder = Set.CreateCallsOnly("web", TimeSpan.FromDays(10));
        File.Copy(Path.Combine(Set.Folder, NodeIdentity.TokenFile), Path.Combine(folder, NodeIdentity.TokenFile));
        Cluster.MoreSettings = [$"Actors:Tls:Folder={folder}"];
        var client = await Cluster.StartThinClientAsync();
        await client.LogsAsync("OU=actors-calls-only: the certificate expires on");
        await client.LogsAsync("a thin client needs none");
        await ServedAsync(client);

        File.WriteAllText(list, before);

        await node.LogsAsync("OU=actors-calls-only is no longer trusted");
        await Eventually.TrueAsync("the client says why no node serves it", async () =>
            (await MixedCluster.HealthAsync(client, "gateways")).Description?.Contains("no node serves: ") is true);
    }

    [LongFact]
    public async Task Running_nodes_replace_all_their_listed_certificates_and_stay_members()
    {
        (string, string[])[] names = [("n0", []), ("n1", []), ("n2", [])];
        var (ports, next) = (Ports.Free(3), new DevelopmentCertificates(Path.Combine(Cluster.Folder, "next")));
        Set.Create(names, Year);
        next.Create(names, Year);
        var (list, nextList) = (Path.Combine(Set.Folder, NodeIdentity.TrustedFile), Path.Combine(next.Folder, NodeIdentity.TrustedFile));
        File.AppendAllText(list, File.ReadAllText(nextList));
        Cluster.MoreSettings = [$"Actors:Tls:Folder={Set.Folder}"];
        var nodes = await Task.WhenAll(names.Select((_, node) => Cluster.StartNodeAsync(DeclareBooks, node, ports)));
        await Task.WhenAll(nodes.Select(MixedCluster.UpAsync));

        foreach (var file in Directory.GetFiles(next.Folder, "n?.*").Append(nextList))
            File.Copy(file, Path.Combine(Set.Folder, Path.GetFileName(file)), overwrite: true);

        await Eventually.TrueAsync("the old connections are closed", () =>
            nodes.Any(node => node.Log.Any(line => line.Text.Contains("is no longer trusted", StringComparison.Ordinal))));
        await Eventually.TrueAsync("all use their new certificates", () => nodes.Index().All(node =>
            HostParts.Of(node.Item.System).Plan.Settings!.Tls!.Certificate
                .Equals(NodeIdentity.Load(next.Folder, $"n{node.Index}").Certificate)));
        foreach (var (index, node) in nodes.Index())
            Assert.Equal(index + 1, (await node.Get<Entities<IBook>>()["ann"].Ask(new Script("record a"))).Lines.Count);
        Assert.All(nodes, node => Assert.Equal(3, node.Cluster.State.Members.Count));
    }

    private static void DeclareBooks(ActorsBuilder app) => app.AddEntity<Notebook>("books", shards: 2);

    private static void DeclareTopic(ActorsBuilder app) => app.AddTopic<Jotted>("notes");

    private Task<DiaryApp> StartNodeAsync(bool byAuthority)
    {
        Set.Create([("n0", [$"{IPAddress.Loopback}"])], Year, byAuthority);
        Cluster.MoreSettings = [$"Actors:Tls:Folder={Set.Folder}"];
        return Cluster.StartNodeAsync(app => DeclareTopic(app.AddEntity<Notebook>("books", shards: 2)));
    }
}
