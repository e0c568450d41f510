using System.Text;
using System.Text.RegularExpressions;

namespace Actors.Cluster.Tests;

/// <summary>Real nodes order certificates from pebble.</summary>
public sealed class AcmeTests(ITestOutputHelper output)
{
    private const string Order = "Added order";
    private const string Validation = "Attempting to validate w/ HTTP";

    [LongFact]
    public async Task An_order_survives_the_death_of_the_leader_and_its_renewal_reaches_all_edges()
    {
        Needs.Pebble();
        using var pebble = new Pebble();
        pebble.WriteCertificate("stars", "*.users.test");
        var settings = $$"""actors.edges { certificates = "{{pebble.Folder}}", acme {{pebble.Settings}} }""";
        await RealEdges.WithAsync(output, 2, settings, members: 3, test: async (network, folder) =>
        {
            await pebble.StartAsync(network.Port, seconds: 60);
            await pebble.BreakNameAsync("wrong.test");

            // The order stands still while e2 is away.
            await network.RunAsync("kill", "e2");
            await network.RunAsync("distribution", "create", "default-time=1d",
                "--origin", network.Origin, "hosts=shop.test", "acme=on", "https-only=on");
            await SaysAsync("shop.test: ordering; last error: the order waits for e2", Show);
            Assert.Equal((1, 0), (pebble.Count(Order), pebble.Count(Validation)));
            var leader = (await network.Up.StatusAsync())!.Groups.Single(group => group.Name == "edges").Primary!;
            await network.RunAsync("kill", leader);
            await network.RunAsync("start", "e2");
            var first = await AtBothAsync("shop.test");
            Assert.Equal((1, 1), (pebble.Count(Order), pebble.Count("accounts in memory")));
            Assert.NotEqual(0, pebble.Count(Validation));

            const string Hosts = "hosts=shop.test,later.test,wrong.test,*.users.test";
            await network.RunAsync("distribution", "set", "shop.test", Hosts, "certificate=stars", "--roll-out", "now");
            await AtBothAsync("later.test");
            foreach (var host in (string[])["later.test", "ann.users.test"])
            {
                using var viewer = pebble.Client();
                viewer.DefaultRequestHeaders.Host = host;
                Assert.NotEmpty(await viewer.GetStringAsync($"https://127.0.0.1:{network.TlsPort}/news/a"));
            }

            await SaysAsync("wrong.test: failed, next order .*the authority says", () => network.Up.CommandAsync("edges", "status"));
            var metrics = await network.GetAsync($"{network.Up.Urls[0]}/metrics");      // of e1
            Assert.Matches("""actors_site_certificate_failures\{.*host="wrong.test"\} [1-9]""", metrics);
            Assert.Matches("""actors_site_certificate_failures\{.*host="later.test"\} 0""", metrics);
            Assert.Matches("""actors_site_certificate_remaining_seconds\{.*host="\*.users.test"\} 8\d{4}""", metrics);
            await network.RunAsync("start", leader);
            await AtBothAsync("shop.test", except: first);
            await SaysAsync(@"shop.test: valid, expiry \d", Show);
            await network.RunAsync("backup", "--all", "--to", "backups");

            foreach (var node in (string[])["n1", "n2", "n3", "e1", "e2"])
                await network.RunAsync("kill", node);
            RequireNoPlainKeys(folder.Path, stores: 5);
            await network.RunAsync("start", "e2");
            Assert.NotNull(await pebble.VisitAsync("::1", network.TlsPort, "shop.test"));

            Task<CommandResult> Show() => network.Up.CommandAsync("distribution", "show", "shop.test");

            Task<string> AtBothAsync(string host, string? except = null) => RealCluster.UntilAsync($"a certificate of {host}", async () =>
                await pebble.VisitAsync("127.0.0.1", network.TlsPort, host) is { } serial && serial != except
                && serial == await pebble.VisitAsync("::1", network.TlsPort, host) ? serial : null);
        });
    }

    [LongFact]
    public async Task A_single_edge_orders_and_renews_a_certificate_and_keeps_it_in_its_folder()
    {
        Needs.Pebble();
        using var pebble = new Pebble();
        using var folder = new Scratch();
        var port = Ports.FreeInARow(4);
        await pebble.StartAsync(port + 2, seconds: 40);
        await File.WriteAllTextAsync(folder.File("edge.conf"), $$"""
            edge { origin = "http://127.0.0.1:{{port + 3}}", hosts = [Shop.test], https-only = on, acme {{pebble.Settings}} }
            edge { http { port = {{port}}, plain-port = {{port + 2}} }, acme.folder = acme }
            """);
        string[] serve = ["edge", "serve", "--config", "edge.conf"];
        using var edge = new LoggedProcess([.. NodeProgram.Built, .. serve], folder.File("edge.log"), folder.Path);
        edge.Variables["SSL_CERT_FILE"] = await pebble.WriteNewerRootAsync();      // visits trust only the older one
        edge.Start();
        var first = await CertificateAsync();
        edge.Kill();
        edge.Start();
        Assert.Equal(first, await CertificateAsync());
        await CertificateAsync(except: first);
        edge.Kill();

        Assert.Equal((2, 1), (pebble.Count(Order), pebble.Count("accounts in memory")));
        Assert.Contains("certificate of shop.test: valid", edge.Log, StringComparison.Ordinal);
        RequireNoPlainKeys(folder.Path, stores: 1);
        await File.WriteAllTextAsync(folder.File("acme/acme.json"), "{");
        Assert.Contains("acme.json is damaged", (await NodeProgram.RunAsync(folder.Path, serve)).Error, StringComparison.Ordinal);

        Task<string> CertificateAsync(string? except = null) => RealCluster.UntilAsync("a certificate", async () =>
        {
            Assert.True(edge.IsRunning, edge.Log);
            return await pebble.VisitAsync("127.0.0.1", port, "shop.test") is var serial && serial != except ? serial : null;
        });
    }

    /// <summary>Looks for PEM, and for the beginning of a P-256 key as bytes and in Base64.</summary>
    private static void RequireNoPlainKeys(string folder, int stores)
    {
        var files = new DirectoryInfo(folder).GetFiles("*", SearchOption.AllDirectories).Where(file => file.Length > 0);
        var withCertificates = 0;
        foreach (var file in files)
        {
            var bytes = StoredFiles.Decoded(file.FullName);
            withCertificates += bytes.AsSpan().IndexOf("BEGIN CERTIFICATE"u8) >= 0 ? 1 : 0;
            foreach (var mark in (string[])["PRIVATE KEY", "\u0030\u006b\u0002\u0001\u0001\u0004\u0020", "AgEAMBMGByqGSM49", "MHcCAQEEI"])
                Assert.True(bytes.AsSpan().IndexOf(Encoding.ASCII.GetBytes(mark)) < 0, $"{file} has a private key");
        }

        Assert.True(withCertificates >= stores, $"only {withCertificates} files have a certificate");
    }

    private async Task SaysAsync(string pattern, Func<Task<CommandResult>> command)
    {
        var said = "";
        try
        {
            await RealCluster.UntilAsync(pattern, async () =>
                await command() is var result && Regex.IsMatch(said = result.Error + result.Output, pattern) ? said : null);
        }
        finally
        {
            output.WriteLine(said);
        }
    }
}
