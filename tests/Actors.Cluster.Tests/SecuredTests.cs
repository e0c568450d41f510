using System.Net;
using System.Net.Sockets;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text;

namespace Actors.Cluster.Tests;

/// <summary>A cluster with mutual TLS between its nodes, and TLS and a token for HTTP. It works, and strangers are refused.</summary>
[Collection(nameof(MostlyWaiting))]
[Gate]
public sealed class SecuredTests(ITestOutputHelper output) : IDisposable
{
    private readonly Scratch _scratch = new();

    private string Certs => _scratch.File("certs");

    public void Dispose() => _scratch.Dispose();

    [Fact]
    public Task Clients_with_certificates_and_token_are_served_and_others_learn_the_reason_of_their_refusal() => RunAsync(async cluster =>
    {
        var token = (await File.ReadAllTextAsync(Path.Combine(Certs, "token"))).Trim();
        var at = cluster["n1"].Http.Url;
        await ActorsAsync("put", "greeting", "hello", "--at", at, "--certs", Certs).SucceedsAsync();
        Assert.Equal("hello", (await ActorsAsync("get", "greeting", "--at", cluster["n2"].Http.Url, "--certs", Certs)).Output);

        var none = _scratch.File("none");
        Directory.CreateDirectory(none);
        File.Copy(Path.Combine(Certs, "trusted.pem"), Path.Combine(none, "trusted.pem"));
        await ActorsAsync("get", "greeting", "--at", at, "--certs", none).FailsInOneLineAsync(2, "this node requires its token");
        await ActorsAsync("get", "greeting", "--at", at, "--certs", none, "--token", "0123456789abcdef").FailsInOneLineAsync(2, "the token is wrong");
        Assert.Equal("hello", (await ActorsAsync("get", "greeting", "--at", at, "--certs", none, "--token", token)).Output);
        await ActorsAsync("get", "greeting", "--at", at).FailsInOneLineAsync(3, "no trusted certificates are known");

        var other = _scratch.File("other");
        await ActorsAsync("certs", "new", other).SucceedsAsync();
        await ActorsAsync("get", "greeting", "--at", at, "--certs", other, "--token", token).FailsInOneLineAsync(3, "is not in this node's list of trusted certificates");
        Assert.NotEqual(0, (await ActorsAsync("get", "greeting", "--at", at.Replace("https", "http", StringComparison.Ordinal))).ExitCode);
        Assert.Equal("live\n", (await cluster["n1"].Http.SendAsync(HttpMethod.Get, "/healthz/live")).Body);
    });

    [LongFact]
    public async Task Nodes_that_trust_an_authority_take_a_node_with_a_certificate_that_they_have_never_seen()
    {
        await ActorsAsync("certs", "new", Certs, "--authority").SucceedsAsync();
        await RealCluster.WithAsync(output, certs: Certs, test: async cluster =>
        {
            await ActorsAsync("put", "greeting", "hello", "--at", cluster["n1"].Http.Url, "--certs", Certs).SucceedsAsync();
            cluster["n3"].Kill();
            File.Delete(Path.Combine(Certs, "n3.pem"));
            File.Delete(Path.Combine(Certs, "n3.key"));
            await ActorsAsync("certs", "new", Certs, "n3=127.0.0.1").SucceedsAsync();

            cluster["n3"].Start();

            await cluster.WholeAsync();
            Assert.Equal("hello", (await ActorsAsync("get", "greeting", "--at", cluster["n3"].Http.Url, "--certs", Certs)).Output);
        });
    }

    [LongFact]
    public Task A_node_with_a_certificate_of_another_set_and_one_without_are_refused() => RunAsync(async cluster =>
    {
        var other = _scratch.File("other");
        await ActorsAsync("certs", "new", other).SucceedsAsync();
        var n3 = cluster["n3"];
        await RefusedWithAsync(cluster, n3, $"actors.tls.folder = \"{other.Escaped()}\"", "refused the certificate of");
        var plain = (await File.ReadAllTextAsync(n3.ConfigFile)).Replace($"actors.tls.folder = \"{Certs.Escaped()}\"", "", StringComparison.Ordinal);
        await RefusedWithAsync(cluster, n3, plain);

        n3.Start();
        await cluster.WholeAsync();
    });

    [LongTheory]
    [InlineData("")]
    [InlineData("--authority")]
    public async Task A_button_of_the_dashboard_reaches_another_node_and_needs_the_token(string option)
    {
        Needs.RootAndNetworkNamespaces();
        const string SlowDown = "-X POST -o /dev/null -w '%{http_code}' 'https://127.0.0.1:8081/v1/up/nodes/n3?do=slow'";
        const string WithToken = "curl -skN -m 30 --oauth2-bearer $(cat certs/token)";
        using var shell = new ReaderShell();
        await shell.RunAsync($"actors certs new certs {option}").SucceedsAsync();
        await shell.RunAsync("actors up --config config/tls.conf").SucceedsAsync();

        Assert.Equal("401", (await shell.RunAsync($"curl -sk {SlowDown}")).Output.Trim());
        Assert.Equal("204", (await shell.RunAsync($"{WithToken} {SlowDown}")).Output.Trim());

        await shell.RunAsync($"grep -q -m 1 '\"isSlow\":true' <({WithToken} https://127.0.0.1:8081/v1/live)").SucceedsAsync();
    }

    [Fact]
    public Task Plain_text_on_the_ports_does_no_harm() => RunAsync(async cluster =>
    {
        foreach (var port in new[] { new Uri(cluster["n1"].Http.Url).Port, cluster.RemotingPortOf(0) })
        {
            foreach (var text in new[] { "GET / HTTP/1.1\r\nHost: localhost\r\n\r\n", new string('x', 5_000) })
            {
                using var client = new TcpClient();
                await client.ConnectAsync("127.0.0.1", port);
                var stream = client.GetStream();
                var answer = new byte[1_000];
                try
                {
                    await stream.WriteAsync(Encoding.ASCII.GetBytes(text));
                    // The connection was closed, with or without an alert. No request was answered.
                    Assert.DoesNotContain("HTTP/1.1 200", Encoding.ASCII.GetString(answer, 0, await stream.ReadAsync(answer)), StringComparison.Ordinal);
                }
                catch (IOException)
                {
                    // reset
                }
            }
        }

        Assert.All(cluster.Nodes, node => Assert.True(node.IsRunning));
        await cluster.WholeAsync();
    });

    [Theory]
    [InlineData("missing", "there is no ")]
    [InlineData("expired", "CN=n1 expired on 20")]
    [InlineData("of another node", "the certificate CN=n1 is not for this host, but for 10.9.9.9")]
    [InlineData("not in the set", "CN=n1 is not in this node's list of trusted certificates: no other node would accept it")]
    public async Task An_unusable_certificate_is_reported_in_one_line_at_the_start(string flaw, string error)
    {
        Directory.CreateDirectory(Certs);
        var now = DateTimeOffset.UtcNow;
        if (flaw != "missing")
        {
            var host = flaw == "of another node" ? "10.9.9.9" : "127.0.0.1";
            var (certificate, key) = SelfSigned(host, now.AddDays(flaw == "expired" ? -2 : 9));
            var trusted = flaw == "not in the set" ? SelfSigned(host, now.AddDays(9)).Certificate : certificate;
            await File.WriteAllTextAsync(Path.Combine(Certs, "n1.pem"), certificate);
            await File.WriteAllTextAsync(Path.Combine(Certs, "n1.key"), key);
            await File.WriteAllTextAsync(Path.Combine(Certs, "trusted.pem"), trusted);
        }

        var file = _scratch.File("n1.conf");
        var port = Ports.FreeInARow(2);
        await File.WriteAllTextAsync(file, FormattableString.Invariant($$"""
            include "{{NodeProgram.ExampleConfig.Escaped()}}"
            actors.node = n1
            actors.nodes.n1 = "127.0.0.1:{{port}}"
            actors.data-directory = "{{_scratch.File("data").Escaped()}}"
            actors.http.port = {{port + 1}}
            actors.tls.folder = "{{Certs.Escaped()}}"
            """));
        await ActorsAsync("node", "--config", file).FailsInOneLineAsync(2, error);
    }

    /// <summary>Starts <paramref name="node"/> with wrong settings, and checks that the cluster works without it.</summary>
    private static async Task RefusedWithAsync(RealCluster cluster, RealNode node, string settings, string? logged = null)
    {
        node.Kill();
        var config = await File.ReadAllTextAsync(node.ConfigFile);
        var before = node.Log.Length;
        // A later line overrides an earlier one only if that is in an included file.
        await File.WriteAllTextAsync(node.ConfigFile + ".good", config);
        await File.WriteAllTextAsync(node.ConfigFile, settings.Contains("include", StringComparison.Ordinal) ? settings : $"include \"{node.ConfigFile.Escaped()}.good\"\n{settings}");
        node.Start();
        await node.LoggedAsync("serving", before);
        if (logged is not null)
            await node.LoggedAsync(logged, before);
        var others = cluster.Nodes.Where(other => other != node).ToArray();
        await RealCluster.PrimaryAsync(others);
        for (var i = 0; i < 20; i++)
        {
            // Longer than the removal takes: writes continue, and the node is not a member.
            Assert.Equal(204, (await RealCluster.UntilAsync("a write", async () => await others[0].Http.PutAsync("k", "v") is { Status: not 503 } done ? done : null)).Status);
            Assert.False((await others[0].Http.StatusAsync())!.Nodes.Single(n => n.Name == node.Name).Reachable);
            await Task.Delay(100);
        }

        node.Kill();
        await File.WriteAllTextAsync(node.ConfigFile, config);
    }

    private static (string Certificate, string Key) SelfSigned(string host, DateTimeOffset until)
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var request = new CertificateRequest("CN=n1", key, HashAlgorithmName.SHA256);
        var names = new SubjectAlternativeNameBuilder();
        names.AddIpAddress(IPAddress.Parse(host));
        request.CertificateExtensions.Add(names.Build());
        using var certificate = request.CreateSelfSigned(DateTimeOffset.UtcNow.AddDays(-9), until);
        return (certificate.ExportCertificatePem(), key.ExportPkcs8PrivateKeyPem());
    }

    private async Task RunAsync(Func<RealCluster, Task> test)
    {
        await ActorsAsync("certs", "new", Certs).SucceedsAsync();
        await RealCluster.WithAsync(output, test, certs: Certs);
    }

    private Task<CommandResult> ActorsAsync(params string[] arguments) => NodeProgram.RunAsync(_scratch.Path, arguments);
}
