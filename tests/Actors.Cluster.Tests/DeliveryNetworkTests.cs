using System.Net.Security;
using System.Net.Sockets;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using System.Text.Json.Nodes;
using Actors.Hosting;

namespace Actors.Cluster.Tests;

/// <summary>A delivery network of real processes, as its users see it.</summary>
[Gate]
public sealed class DeliveryNetworkTests(ITestOutputHelper output)
{
    /// <summary>No edge fails in these tests, so a busy machine must not make one look silent.</summary>
    private const string Patient = "actors.edges.peer-timeout = 30 s";

    [Fact]
    public Task Viewers_get_a_new_distribution_at_once_and_are_served_without_control_group_and_origin() => RealEdges.WithAsync(output, 2, Patient, async (network, _) =>
    {
        var host = await network.RunAsync("distribution", "create", "default-time=1d", "--origin", network.Origin, "shield=eu");
        var news = $"http://{host}/news/a";
        var first = await network.GetAsync(1, news);
        Assert.Equal(first, await network.GetAsync(2, news));

        Assert.StartsWith("2 of 2 edges confirmed", await network.RunAsync("invalidate", host, "/other", "tag:breaking", "--wait"), StringComparison.Ordinal);
        var second = await network.GetAsync(2, news);
        Assert.NotEqual(first, second);
        Assert.Matches(@"us +e2 +\S+ +\w+ +\d", await network.RunAsync("edges", "status"));

        foreach (var process in new[] { "n1", "origin", "e1", "e2" })
            await network.RunAsync("kill", process);
        await network.RunAsync("start", "e2");
        Assert.Equal(second, await network.GetAsync(2, news));
    });

    [LongFact]
    public Task After_a_restore_an_edge_drops_its_copies_and_refuses_the_keys_until_they_are_confirmed() =>
        RealEdges.WithAsync(output, 2, Patient, async (network, folder) =>
        {
            using var key = RSA.Create(2048);
            await File.WriteAllTextAsync(folder.File("key.pem"), key.ExportRSAPrivateKeyPem());
            var host = await network.RunAsync("distribution", "create", "default-time=1d",
                "--origin", network.Origin, "signed-by=readers", "keys-when-cut-off=trust");
            var id = await network.RunAsync("distribution", "key", "add", "readers", "key.pem");
            var signed = await NodeProgram.RunAsync(folder.Path, "sign", $"http://{host}/news/a", "--key", "key.pem", "--until", "1h");
            var url = signed.Output.Trim();
            var copy = await network.GetAsync(1, url);
            await network.RunAsync("backup", "--all", "--to", "backups");
            await network.ReplaceClusterAsync(folder);
            Assert.Equal(copy, await network.GetAsync(1, url));

            var restored = await network.Up.CommandAsync("restore", "--all", "--from", "backups").SucceedsAsync();
            await network.RunAsync("invalidate", host, "/other", "--wait");

            Assert.Contains("as public as they were", restored.Error + restored.Output, StringComparison.Ordinal);
            Assert.Equal("403", await network.GetAsync(1, url));
            Assert.Contains("unconfirmed", await network.RunAsync("distribution", "key", "list"), StringComparison.Ordinal);
            await network.RunAsync("distribution", "key", "confirm", id);
            Assert.DoesNotContain(await network.GetAsync(1, url), (string[])[copy, "403"]);
        });

    [LongFact]
    public Task Signatures_certificates_guards_budgets_and_DNS_work_from_outside()
    {
        Needs.Aws();
        Needs.Dig();
        return RealEdges.WithAsync(output, 4, Patient, async (network, folder) =>
        {
            await SignAsync(network, folder);
            await UseCertificatesAsync(network, folder);
            await ForgeAsync(network);
            await SpendAsync(network);
            await ResolveAsync(network, folder);
        });
    }

    [LongFact]
    public async Task With_TLS_an_edge_answers_only_peers_with_a_trusted_certificate()
    {
        using var certs = new Scratch();
        await NodeProgram.RunAsync(certs.Path, "certs", "new", "own", "n1=127.0.0.1", "e1=127.0.0.1", "e2=127.0.0.1").SucceedsAsync();
        await NodeProgram.RunAsync(certs.Path, "certs", "new", "own", "e9=127.0.0.1", "--calls-only", "web").SucceedsAsync();
        await NodeProgram.RunAsync(certs.Path, "certs", "new", "other", "e2=127.0.0.1").SucceedsAsync();
        await RealEdges.WithAsync(output, 2, $"{Patient}, actors.tls.folder = \"{certs.File("own").Escaped()}\"", async (network, folder) =>
        {
            var created = await NodeProgram.RunAsync(folder.Path, "distribution", "create", "default-time=1d",
                "--origin", network.Origin, "shield=eu", "--at", network.Up.Urls[0].Replace("http:", "https:")).SucceedsAsync();
            await ShieldIsKnownAsync(network.Up.Urls[1].Replace("http:", "https:"), certs.File("own"));
            Assert.Equal(await network.GetAsync(2, $"http://{created.Output.Trim()}/news/a"), await network.GetAsync(1, $"http://{created.Output.Trim()}/news/a"));
            Assert.Equal(1, (await network.OriginRequestsAsync())["/news/a"]);

            Assert.Equal("HTTP/1.1 200 OK", await AskAsync("own"));
            Assert.Null(await AskAsync("other"));
            Assert.Null(await AskAsync(null));
            var web = NodeIdentity.Load(certs.File("own/web"), "client").Certificate;
            Assert.Null(await StatusByTlsAsync(network.FreePort + 1, "127.0.0.1", "/report/0", certs.File("own/e1.pem"), web));
            await RemovalClosesAsync(network.FreePort + 1, certs.File("own"));

            Task<string?> AskAsync(string? set) => StatusByTlsAsync(
                network.FreePort + 1, "127.0.0.1", "/report/0", certs.File("own/e1.pem"), set is null ? null : NodeIdentity.Load(certs.File(set), "e2").Certificate);
        });
    }

    [LongFact]
    public Task A_browser_plays_a_film_and_a_live_stream_while_its_edge_is_killed()
    {
        Needs.Chromium();
        return RealEdges.WithAsync(output, 2, Patient, async (network, _) =>
        {
            var host = await network.RunAsync("distribution", "create", "default-time=1d", "--origin", network.Origin, "shield=eu");
            await using var browser = await Browser.StartAsync();
            var page = await browser.OpenAsync($"http://{host}/", output);
            await page.WaitForFunctionAsync("live.currentTime > 1 && film.currentTime > 1");
            var used = await (await page.WaitForResponseAsync("**/live/part*")).ServerAddrAsync();

            await network.RunAsync("kill", used!.IpAddress == "127.0.0.1" ? "e1" : "e2");

            var loaded = await page.EvaluateAsync<double>("film.src += '?again', film.currentTime = 20, live.buffered.end(0)");
            await page.WaitForFunctionAsync("loaded => live.currentTime > loaded + 2 && film.currentTime > 21", loaded);
        });
    }

    private static async Task SignAsync(RealEdges network, Scratch folder)
    {
        using var key = RSA.Create(2048);
        await File.WriteAllTextAsync(folder.File("key.pem"), key.ExportRSAPrivateKeyPem());
        await File.WriteAllTextAsync(folder.File("site.json"), $$"""{"origin": "{{network.Origin}}", "signed-by": "readers"}""", Encoding.Unicode);
        var host = await network.RunAsync("distribution", "create", "--preset", "static", "--file", "site.json");
        var (url, id) = ($"http://{host}/private/a%20b?size=1", await network.RunAsync("distribution", "key", "add", "readers", "key.pem"));
        string[] aws = ["env", "AWS_EC2_METADATA_DISABLED=true", "aws", "cloudfront", "sign", "--url", url, "--key-pair-id", id, "--private-key", "file://key.pem", "--date-less-than", "2099-01-01"];
        string[] own = [.. NodeProgram.Built, "sign", url, "--key", "key.pem", "--until", "1h"];
        string[] signed = [await OutputAsync(aws), await OutputAsync([.. aws, "--date-greater-than", "2020-01-01", "--ip-address", "127.0.0.0/8"]), await OutputAsync(own)];
        var cookies = ("Cookie", await OutputAsync([.. own, "--cookies", "--resource", $"http://{host}/private/*"]));
        var awsCookies = ("Cookie", string.Join("; ", signed[1].Split('&').Skip(1).Select(part => "CloudFront-" + part)));

        Assert.All(await AnswersAsync(), answer => Assert.StartsWith("This text", answer, StringComparison.Ordinal));
        Assert.Equal("403", await network.GetAsync(1, url));
        Assert.Equal("403", await network.GetAsync(1, $"http://{host}/private/../news/a", cookies));
        await network.RunAsync("distribution", "key", "withdraw", id);
        Assert.Equal(["403"], (await AnswersAsync()).Distinct());

        Task<string[]> AnswersAsync() => Task.WhenAll([.. signed.Select(each => network.GetAsync(1, each)), network.GetAsync(3, url, cookies), network.GetAsync(3, url, awsCookies)]);

        async Task<string> OutputAsync(string[] command) => (await NodeProgram.RunAsync(command, folder.Path).SucceedsAsync()).Output.Trim();
    }

    private static async Task UseCertificatesAsync(RealEdges network, Scratch folder)
    {
        await NodeProgram.RunAsync(folder.Path, "certs", "new", "certificates", "a=a.test", "b=b.test").SucceedsAsync();
        foreach (var name in new[] { "a", "b" })
        {
            await network.RunAsync("distribution", "create", "default-time=1d",
                "--origin", network.Origin, $"hosts={name}.test", $"certificate={name}");
            Assert.Equal("HTTP/1.1 200 OK", await StatusByTlsAsync(network.TlsPort, $"{name}.test", "/", folder.File($"certificates/{name}.pem")));
        }

        Assert.Contains("cannot load", (await network.Up.CommandAsync("distribution", "set", "a.test", "certificate=c", "--roll-out", "now")).Error, StringComparison.Ordinal);
        Assert.Equal("HTTP/1.1 200 OK", await StatusByTlsAsync(network.TlsPort, "a.test", "/", folder.File("certificates/a.pem")));
    }

    private static async Task ForgeAsync(RealEdges network)
    {
        var (peers, question) = ($"http://127.0.0.1:{network.FreePort + 1}", ("Actors-Edge", "question"));
        Assert.Equal(("404", "404"), (await network.GetAsync(1, "http://b.test/report/0", question), await network.GetAsync(1, "http://b.test/v1/status")));
        Assert.Equal(("403", "403"), (await network.GetAsync($"{peers}/news/0"), await network.GetAsync($"{peers}/news/0", question, ("Host", "b.test"))));
        await network.Up.CommandAsync("distribution", "create", "default-time=1d", "--origin", peers).FailsAsync(2);

        // The same listeners under a name that the check of the settings does not know.
        foreach (var (port, status) in new[] { (network.Port, "508"), (network.FreePort + 1, "403"), (new Uri(network.Up.Urls[^1]).Port, "403") })
        {
            using var relay = new TcpListener(System.Net.IPAddress.Loopback, 0);
            relay.Start();
            var host = await network.RunAsync("distribution", "create", "default-time=1d",
                "--origin", $"http://{relay.LocalEndpoint}", "cache=off");
            var request = network.GetAsync(1, $"http://{host}/v1/status", question);
            using TcpClient from = await relay.AcceptTcpClientAsync(), to = new("127.0.0.1", port);
            _ = Task.WhenAll(from.GetStream().CopyToAsync(to.GetStream()), to.GetStream().CopyToAsync(from.GetStream()));
            Assert.Equal(status, await request);
        }
    }

    private static async Task SpendAsync(RealEdges network)
    {
        const int ClipBytes = 719_858;
        await network.RunAsync("distribution", "set", "b.test", "budget=20 MB per day", "--roll-out", "now");
        var (whole, day) = (0, DateTime.UtcNow.Date);
        for (var i = 0; i < 80; i++)
        {
            var answer = await Task.WhenAny([network.GetAsync(1 + (i % 4), $"http://b.test/clip.mp4?{i}")]);
            whole += answer.IsCompletedSuccessfully && await answer != "503" ? 1 : 0;
        }

        Assert.InRange(whole * ClipBytes, 12_000_000, 20_000_000 * (day == DateTime.UtcNow.Date ? 1 : 2));
        Assert.Matches($@"{network.Origin} +20\.0 MB", await network.RunAsync("budget"));
        Assert.Matches(@"\* +8\d ", await network.RunAsync("logs"));
    }

    private static async Task ResolveAsync(RealEdges network, Scratch folder)
    {
        using var server = new LoggedProcess([.. NodeProgram.Built, "dns", "--listen", $"127.0.0.1:{network.FreePort}", "--at", network.Up.Urls[^1]], folder.File("dns.log"), folder.Path);
        server.Start();
        await UntilAsync("127.0.0.3 127.0.0.4", "a.edge.localhost", "+subnet=198.51.100.0/24");
        await UntilAsync("::1", "a.e2.edge.localhost", "AAAA", "+tcp");
        await network.RunAsync("kill", "e3");
        await network.RunAsync("kill", "e4");
        await UntilAsync("127.0.0.1", "a.edge.localhost", "+subnet=198.51.100.0/24");
        Assert.Contains("REFUSED", await DigAsync("other.test"), StringComparison.Ordinal);

        async Task<string> DigAsync(params string[] query) => (await NodeProgram.RunAsync(["dig", "@127.0.0.1", "-p", $"{network.FreePort}", .. query], folder.Path)).Output;

        Task UntilAsync(string addresses, params string[] query) =>
            RealCluster.UntilAsync($"the answer {addresses}", async () => string.Join(' ', (await DigAsync(["+short", .. query])).Trim().Split('\n').Order()) == addresses ? "" : null);
    }

    /// <summary><c>up</c> asks only one node. Another edge passes by its shield until it has heard that the shield has joined.</summary>
    private static async Task ShieldIsKnownAsync(string edge, string certs)
    {
        using var api = new HttpNode(edge, null, certs);
        await new Poller(TimeSpan.FromMinutes(1)).UntilAsync(async () =>
        {
            var edges = JsonNode.Parse((await api.SendAsync(HttpMethod.Get, "/v1/edges")).Body)!["edges"]!.AsArray();
            return edges.Any(each => $"{each!["name"]}" is "e1" && $"{each["state"]}" is not ("silent" or "joining"));
        });
    }

    /// <summary>Asks the peer port again and again on one connection, and meanwhile takes its certificate from the list.</summary>
    private static async Task RemovalClosesAsync(int port, string certs)
    {
        var (own, list) = (NodeIdentity.Load(certs, "e9"), Path.Combine(certs, "trusted.pem"));
        using var client = new TcpClient("127.0.0.1", port);
        await using var tls = new SslStream(client.GetStream(), false, (_, edge, _, _) => own.Trusted.Refusal(edge) is null);
        var options = new SslClientAuthenticationOptions { TargetHost = "127.0.0.1", ClientCertificates = [own.Certificate] };
        await tls.AuthenticateAsClientAsync(options);
        Assert.True(await AnswersAsync());

        File.WriteAllText(list, File.ReadAllText(list).Replace(own.Certificate.ExportCertificatePem(), "", StringComparison.Ordinal));

        await new Poller(TimeSpan.FromMinutes(1), intervalMs: 200).UntilAsync(async () => !await AnswersAsync());

        async Task<bool> AnswersAsync()
        {
            try
            {
                await tls.WriteAsync("GET /report/0 HTTP/1.1\r\nHost: 127.0.0.1\r\nActors-Edge: question\r\n\r\n"u8.ToArray());
                return await tls.ReadAsync(new byte[64 << 10]) > 0;
            }
            catch (IOException)
            {
                return false;
            }
        }
    }

    /// <summary>The status line of a server that must have the certificate in <paramref name="trusted"/>. Null if it closes the connection.</summary>
    private static async Task<string?> StatusByTlsAsync(int port, string host, string path, string trusted, X509Certificate2? own = null)
    {
        using var client = new TcpClient("127.0.0.1", port);
        await using var tls = new SslStream(client.GetStream(), false, (_, certificate, _, _) => PinnedCertificates.Load(trusted).Refusal(certificate) is null);
        try
        {
            await tls.AuthenticateAsClientAsync(new SslClientAuthenticationOptions { TargetHost = host, ClientCertificates = own is null ? null : [own], AllowTlsResume = false });
            await tls.WriteAsync(Encoding.ASCII.GetBytes($"GET {path} HTTP/1.1\r\nHost: {host}\r\nActors-Edge: question\r\n\r\n"));
            return await new StreamReader(tls).ReadLineAsync();
        }
        catch (IOException)
        {
            return null;
        }
    }
}
