using Actors.Edge.Certificates;
using Actors.Edge.Control;
using Actors.Edge.Following;
using Actors.Edge.Peers;
using Actors.Edge.Settings;
using Actors.Edge.Simulation;
using Actors.Hosting.Configuration;
using Actors.Replication.Operations;
using Akka.Configuration;

namespace Actors.Edge.Tests;

/// <summary>Ordered certificates and wildcard hosts in a network.</summary>
public sealed class CertificateTests
{
    private static readonly string[] Edges = ["e1", "e2"];

    [Fact, Gate]
    public void Renewals_and_later_hosts_reach_all_edges_although_another_host_fails()
    {
        using var site = new OrderingNetwork();
        site.Authority.Lifetime = TimeSpan.FromSeconds(30);
        site.Network.Wait(8);
        site.RequireServed("site.test");

        site.Network.Set("hosts = [elsewhere.test, site.test, later.test]");
        site.Network.Wait(42);
        site.Authority.Lifetime = TimeSpan.FromDays(90);
        site.Network.Wait(30);

        Assert.True(site.Authority.Orders.Count(order => order.Host == "site.test") > 2);
        site.RequireServed("site.test");
        site.RequireServed("later.test");
        Assert.Equal(["failed", "valid", "valid"], site.Status.Select(status => status.State));
        Assert.Contains("wrong answer", site.Status[0].Error, StringComparison.Ordinal);
        Assert.Equal("old", site.Network.Get("e1", "/.well-known/acme-challenge/t0"));

        site.Network.Node("c1").Crash();
        site.Restart("e1");
        site.RequireServed("site.test");
    }

    [Theory, Gate]
    [InlineData("account", 1)]
    [InlineData("new", 2)]
    [InlineData("authorization", 1)]
    [InlineData("challenge", 1)]
    [InlineData("finalize", 1)]
    [InlineData("certificate", 1)]
    public void A_failover_repeats_at_most_one_order(string request, int orders)
    {
        using var site = new OrderingNetwork(members: 3);
        string? leader = null;
        site.Authority.Disturb = kind =>
        {
            if (kind != request || leader is not null)
                return null;
            leader = ((SimProcess)SynchronizationContext.Current!).Context.Id.Value;
            return new TaskCompletionSource<HttpResponseMessage>().Task;
        };
        site.Network.Wait(7);
        site.Network.Node(leader!).Crash();
        site.Network.Wait(12);

        site.RequireServed("site.test");
        Assert.Equal((orders, 1), (site.Authority.Orders.Count, site.Authority.Accounts.Count));
    }

    [Fact, Gate]
    public void A_failover_during_a_slow_validation_continues_the_order()
    {
        using var site = new OrderingNetwork(members: 3);
        site.Authority.ValidationTime = TimeSpan.FromSeconds(20);
        string? leader = null;
        site.Authority.Disturb = _ =>
        {
            leader = ((SimProcess)SynchronizationContext.Current!).Context.Id.Value;
            return null;
        };
        site.Network.Wait(10);
        site.Network.Node(leader!).Crash();
        site.Network.Wait(30);

        site.RequireServed("site.test");
        Assert.Equal(2, Assert.Single(site.Authority.Orders).Posts);
    }

    [Fact, Gate]
    public void A_window_in_the_past_brings_all_edges_a_new_certificate_for_each_of_100_hosts()
    {
        using var site = new OrderingNetwork();
        string[] hosts = ["site.test", .. Enumerable.Range(1, 99).Select(n => $"h{n}.test")];
        site.Authority.Window = order => (order.At.AddDays(-1), order.At);
        site.Network.Set($"hosts = [{string.Join(',', hosts)}]");
        site.Network.Wait(180);

        Assert.Equal((200, 100), (site.Authority.Orders.Count, site.Authority.Orders.Count(order => order.Replaces is not null)));
        Assert.All(hosts, site.RequireServed);
    }

    [Fact, Gate]
    public void Validation_waits_a_minute_for_a_dead_edge_which_gets_the_certificate_later()
    {
        using var site = new OrderingNetwork();
        site.Network.Node("e2").Crash();
        site.Network.Wait(55);
        Assert.Equal(("pending", "the order waits for e2, which does not answer"), (site.Authority.Orders[0].Status, site.Status[0].Error));
        site.Network.Wait(55);
        Assert.Equal("valid", site.Status[0].State);
        site.Restart("e2");
        site.RequireServed("site.test");
    }

    [Fact]
    public void Validation_waits_for_an_edge_with_another_secret()
    {
        var secret = "b";
        using var site = new OrderingNetwork(secretAt: node => node == "e2" ? secret : "a");
        site.Network.Wait(8);
        Assert.Contains("e2, which lacks the secret of c1", site.Status[0].Error, StringComparison.Ordinal);
        Assert.Equal("pending", site.Authority.Orders[0].Status);
        secret = "a";
        site.Restart("e2");
        site.Network.Wait(12);
        site.RequireServed("site.test");
    }

    [Fact]
    public void An_edge_that_lacks_the_challenge_is_an_obstacle_and_a_slower_writer_is_refused()
    {
        using var site = new OrderingNetwork();
        site.Network.Wait(8);
        var record = new HostCertificate("site.test", long.MaxValue) { Attempt = new(default, "", new("", []), IsRepeat: false) };
        var store = new NetworkCertificates(site.Network["c1"].Node);
        Assert.Equal("the order waits for e1, which lacks the challenge", site.Network.Run("c1", _ => store.ObstacleAsync(record)));
        Assert.Throws<OperationFailedException>(() => site.Network.Run("c1", _ => store.WriteAsync(new("site.test"))));
    }

    [Fact]
    public void A_host_that_comes_back_needs_no_new_order()
    {
        using var site = new OrderingNetwork();
        site.Network.Wait(8);
        site.Network.Set("acme = off");
        site.Network.Wait(3);
        Assert.Null(site.Network["e1"].Edge!.Follower.Sites.CertificateAt("site.test"));
        site.Network.Set("acme = on");
        site.RequireServed("site.test");
    }

    [Fact]
    public void Certificates_that_an_older_edge_has_left_out_are_kept_or_fetched_again()
    {
        Change Of(string host, long revision) => new(revision) { Certificate = new(host, revision) };
        var state = EdgeState.Empty.With(new News(0, 1, [Of("a", 1)])).With(new News(0, 3, [new(2), new(3)]));
        Assert.True(state.HasBlanks());
        Assert.Contains(Of("a", 1), state.Changes);
        Assert.Equal([Of("a", 1), Of("b", 3)], state.FilledFrom(new News(0, 4, [Of("b", 3), Of("a", 4)])).Changes);
    }

    [Fact]
    public async Task A_group_at_the_first_level_stores_no_certificates()
    {
        var control = new ControlClient(new DirectGroup(new ControlMachine()), TestNetwork.Settings);
        await Assert.ThrowsAsync<OperationFailedException>(() => control.SetCertificateAsync(new("site.test")));
        await Assert.ThrowsAsync<OperationFailedException>(() => control.AddAccountAsync("a", new("", [])));
        var created = await control.CreateAsync(SettingsDocument.Parse("origin = \"http://first\", certificate = acme"));
        Assert.Equal(-1, Json.Write(created).AsSpan().IndexOf("\"certificate\":null"u8));
    }

    [Fact]
    public void A_wildcard_covers_one_label_with_copies_for_each_host_and_an_exact_name_wins()
    {
        using var network = new TestNetwork("hosts = [site.test, \"*.Shop.test\"]");
        network.Change(control => control.CreateAsync(SettingsDocument.Parse("hosts = own.shop.test, origin = \"http://second\"")));
        network.Origin = (asked, response) => response.Content = new StringContent($"{asked.Origin} {asked.Header("X-Forwarded-Host")}");
        string[] hosts = ["a.shop.test", "b.shop.test.", "own.shop.test", "shop.test", "a.b.shop.test", "ashop.test"];
        Assert.Equal(
            ["first a.shop.test", "first b.shop.test", "second own.shop.test", "421", "421", "421"],
            hosts.Select(host => network.Get("e1", $"http://{host}/a")));
        Assert.Null(network["e1"].Edge!.Follower.Sites.AtHost("*.shop.test"));
    }

    [Theory]
    [InlineData("acme = on, hosts = a.test", "secret-file", false)]
    [InlineData("acme = on", "no name to order for")]
    [InlineData("acme = on, hosts = \"*.a.test\"", "certificate = NAME")]
    [InlineData("acme = on, hosts = \"192.0.2.1\"", "certificate = NAME")]
    [InlineData("acme = on, hosts = a.test, redirect = on", "certificate = NAME")]
    [InlineData("hosts = \"*\"", "first label")]
    [InlineData("hosts = \"a*.test\"", "first label")]
    [InlineData("hosts = \"*.*.test\"", "first label")]
    [InlineData("hosts = \"*.e1.edge.localhost\"", "names that the network gives")]
    public async Task A_distribution_that_cannot_work_is_refused(string settings, string advice, bool hasSecret = true)
    {
        var network = TestNetwork.Settings with { Acme = hasSecret ? CertificateOrderTests.With("a") : null };
        var control = new ControlClient(new DirectGroup(new ControlMachine()), network);
        var document = SettingsDocument.Parse($"origin = \"http://first\", {settings}");
        var refusal = await Assert.ThrowsAsync<ConfigurationException>(() => control.CreateAsync(document));
        Assert.Contains(advice, refusal.Message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("directory", "null")]
    [InlineData("directory", "\"http://authority.test\"")]
    [InlineData("secret-file", "null")]
    [InlineData("secret-file", "missing")]
    [InlineData("secret-file", "${secret}", 31)]
    [InlineData("accept-terms", "null")]
    [InlineData("contact", "nobody")]
    [InlineData("directory-authority", "${secret}")]
    public void A_wrong_setting_of_a_node_is_named(string key, string value, int secretLength = 32)
    {
        var file = Path.GetTempFileName();
        File.WriteAllText(file, new string('a', secretLength));
        var settings = SettingsDocument.ToHocon(SettingsDocument.Parse($$"""
            secret = "{{file.Escaped()}}"
            acme { directory = "https://authority.test", secret-file = ${secret}, accept-terms = on, {{key}} = {{value}} }
            """));
        var failure = Record.Exception(() => AcmeSettings.Read(SettingsBlock.Of(settings, "edges", [])));
        File.Delete(file);
        Assert.StartsWith($"edges.acme.{key} ", Assert.IsType<ConfigurationException>(failure).Message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("", "edge.hosts has no name")]
    [InlineData("a.test, \"w*.test\"", "edge.hosts has w*.test")]
    [InlineData("a.test", "edge.acme.folder = ")]
    public void A_single_edge_needs_whole_names_and_a_folder(string hosts, string refusal)
    {
        var file = Path.GetTempFileName();
        File.WriteAllText(file, new string('a', 32));
        var settings = SettingsDocument.ToHocon(SettingsDocument.Parse($$"""
            hosts = [{{hosts}}]
            acme { directory = "https://authority.test", secret-file = "{{file.Escaped()}}"
                   accept-terms = on, folder = "{{file.Escaped()}}" }
            """));
        var edge = SettingsBlock.Of(settings, "edge", []);
        var failure = Record.Exception(() => FolderCertificates.Open(edge, edge.Words("hosts"), hasFiles: false));
        File.Delete(file);
        Assert.StartsWith(refusal, Assert.IsType<ConfigurationException>(failure).Message, StringComparison.Ordinal);
    }

    /// <summary>Two edges. The authority validates at each edge that runs, but the name elsewhere.test leads to none.</summary>
    private sealed class OrderingNetwork : IDisposable
    {
        public OrderingNetwork(int members = 1, Func<string, string>? secretAt = null)
        {
            Network = new TestNetwork(
                "acme = on", node => node with { Acme = CertificateOrderTests.With(secretAt?.Invoke(node.Node) ?? "a") },
                layout: SimEdges.In("eu", "us"), members: members);
            Authority = new TestAuthority(() => Network["e1"].Node.Time.GetUtcNow()) { Fetch = Fetch };
            foreach (var host in Enumerable.Range(1, members).Select(n => Network[$"c{n}"]))
                host.Process.Post(_ => NetworkCertificates.Start(host.Node, host.Cluster, new HttpMessageInvoker(Authority)), null);
        }

        public TestNetwork Network { get; }

        public TestAuthority Authority { get; }

        public IReadOnlyList<CertificateStatus> Status => NetworkStatus.Of(Network["c1"].Node).Certificates;

        public void RequireServed(string host) => Assert.All(Edges, edge => Assert.Equal(
            Authority.Orders.Last(order => order.Host == host).Pem ?? "an issued certificate",
            Network[edge].Edge!.Follower.Sites.CertificateAt(host)?.TargetCertificate.ExportCertificatePem()));

        public void Restart(string node)
        {
            if (Network.Node(node).IsUp)
                Network.Node(node).Crash();
            Network.Node(node).Restart();
            Network.Wait(3);
        }

        public void Dispose()
        {
            Network.Dispose();
            Authority.Dispose();
        }

        private IEnumerable<string> Fetch(string url) =>
            from edge in Edges
            where Network.Node(edge).IsUp && new Uri(url).Host != "elsewhere.test"
            let answer = SimLinks.ServeAsync(new HttpRequestMessage(HttpMethod.Get, url), Network[edge].Edge!.ServeViewerAsync)
            select answer.IsCompleted ? new StreamReader(answer.Result.Content.ReadAsStream()).ReadToEnd() : "from the origin";
    }
}
