using System.Globalization;
using System.Text.RegularExpressions;

namespace Actors.Cluster.Tests;

/// <summary>Real processes with a certificate file. Its root is cross-signed by an older one, and their system trusts both.</summary>
[Collection(nameof(MostlyWaiting))]
[Gate]
public sealed class SiteCertificateTests : IDisposable
{
    private const int Days = 20;
    private const string Token = "a-token-only-for-tests";

    private readonly Scratch _folder = new();
    private readonly int _port = Ports.FreeInARow(5);

    public void Dispose() => _folder.Dispose();

    [SkippableFact]
    public async Task A_single_edge_sends_the_whole_chain_and_reports_its_time()
    {
        await CertifyAsync();
        using var edge = Start(["edge", "serve"], $$"""
            edge { origin = "http://127.0.0.1:{{_port + 2}}", hosts = [Site.test] }
            edge.http { port = {{_port}}, certificate = n1.pem, key = n1.key }
            """);

        await RequireWholeChainAsync(edge, _port);
        RequireTimes(await CurlAsync($"http://127.0.0.1:{_port + 1}/metrics"));
    }

    [SkippableFact]
    public async Task A_network_sends_the_whole_chain_to_viewers_and_operators_and_its_nodes_still_trust_each_other()
    {
        await CertifyAsync();
        File.Copy(_folder.File("new.pem"), _folder.File("authorities.pem"));
        await File.WriteAllTextAsync(_folder.File("token"), Token);
        using var node = Start(["node", "--supervised"], $$"""
            actors { cluster = test, node = n1, data-directory = data, nodes.n1 = "127.0.0.1:{{_port + 4}}" }
            actors { http.port = {{_port + 1}}, tls.folder = "." }
            actors.edges {
              control = [n1], disk = 0, certificates = "."
              nodes.n1 { tls = "127.0.0.1:{{_port}}", viewers = "127.0.0.1:{{_port + 2}}", peers = "127.0.0.1:{{_port + 3}}" }
              distributions.site { preset = static, origin = "http://origin.test", hosts = site.test, certificate = n1 }
            }
            """);

        await RequireWholeChainAsync(node, _port);
        await RequireWholeChainAsync(node, _port + 1);
        RequireTimes(await CurlAsync($"https://127.0.0.1:{_port + 1}/metrics"));

        // The node asks its own edge at the port for peers, with mutual TLS.
        await RealCluster.UntilAsync("the edge answers its node", async () =>
            await CurlAsync($"https://127.0.0.1:{_port + 1}/v1/edges") is var edges && edges.Contains("\"serving\"") ? edges : null);
    }

    private static void RequireTimes(string metrics)
    {
        Assert.Equal(Days, DaysOf("lifetime"), tolerance: 0.001);
        Assert.InRange(DaysOf("remaining"), Days - 1, DaysOf("lifetime") - 1e-9);

        double DaysOf(string name)
        {
            var series = Assert.Single(Regex.Matches(metrics, $$"""actors_site_certificate_{{name}}_seconds\{.*host="(.*)"\} (.*)"""));
            Assert.Equal("site.test", series.Groups[1].Value);
            return double.Parse(series.Groups[2].Value, CultureInfo.InvariantCulture) / TimeSpan.SecondsPerDay;
        }
    }

    private LoggedProcess Start(string[] command, string settings)
    {
        File.WriteAllText(_folder.File("test.conf"), settings);
        var process = new LoggedProcess([.. NodeProgram.Built, .. command, "--config", "test.conf"], _folder.File("log"), _folder.Path);
        process.Variables["SSL_CERT_FILE"] = _folder.File("system.pem");
        process.Start();
        return process;
    }

    private async Task RequireWholeChainAsync(LoggedProcess server, int port)
    {
        var sent = await RealCluster.UntilAsync("a handshake", async () =>
        {
            Assert.True(server.IsRunning, server.Log);
            var command = $"openssl s_client -connect 127.0.0.1:{port} -servername site.test -showcerts </dev/null";
            var said = await NodeProgram.RunAsync(["sh", "-c", command], _folder.Path);
            var certificates = Regex.Matches(said.Output, "-----BEGIN CERT[^-]*-----[^-]*-----END CERTIFICATE-----\n");
            return certificates.Count > 0 ? string.Concat(certificates) : null;
        });
        Assert.Equal(Read("n1.pem"), sent);
    }

    private async Task<string> CurlAsync(string url)
    {
        string[] curl = ["curl", "-sSf", "--noproxy", "*", "--cacert", "old.pem", "-H", $"Authorization: Bearer {Token}", url];
        return (await NodeProgram.RunAsync(curl, _folder.Path).SucceedsAsync()).Output;
    }

    private async Task CertifyAsync()
    {
        Needs.OpenSsl();
        const string NewKey = "-newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes";
        string[] requests =
        [
            $"-subj /CN=old {NewKey} -keyout old.key -out old.pem",
            $"-subj /CN=new {NewKey} -keyout new.key -out new.pem",
            "-subj /CN=new -key new.key -CA old.pem -CAkey old.key -out cross.pem",
            $"-subj /CN=middle {NewKey} -keyout middle.key -CA new.pem -CAkey new.key -out middle.pem",
            $"-subj /CN=n1 {NewKey} -keyout n1.key -CA middle.pem -CAkey middle.key -out own.pem "
                + "-addext subjectAltName=DNS:n1,DNS:site.test,IP:127.0.0.1 -addext basicConstraints=CA:FALSE",
        ];
        foreach (var request in requests)
            await NodeProgram.RunAsync($"openssl req -x509 -days {Days} {request}".Split(' '), _folder.Path).SucceedsAsync();
        await File.WriteAllTextAsync(_folder.File("n1.pem"), Read("own.pem") + Read("middle.pem") + Read("cross.pem"));
        await File.WriteAllTextAsync(_folder.File("system.pem"), Read("old.pem") + Read("new.pem"));
    }

    private string Read(string name) => File.ReadAllText(_folder.File(name));
}
