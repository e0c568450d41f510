namespace Actors.Cluster.Tests;

/// <summary>The two ways to run an edge.</summary>
public enum EdgeKind
{
    Network,
    Serve,
}

/// <summary>A network of three edges, or <c>actors edge serve</c>, in front of one site.</summary>
/// <remarks>The site has only a preset, an origin, a host, a certificate and its <see cref="Site.Settings"/>.</remarks>
/// <param name="Url">For viewers, without a slash at its end.</param>
/// <param name="InvalidateAsync">Returns when the paths are invalid at all edges.</param>
internal sealed record SiteEdge(string Url, Func<string[], Task> InvalidateAsync)
{
    /// <param name="IsSecure">With HTTPS, and a host name that a browser takes for this machine.</param>
    /// <param name="OfEdges">HOCON for the edges themselves, such as the credentials of a bucket.</param>
    public sealed record Site(string Preset, string Origin, bool IsSecure = true, string OfEdges = "")
    {
        /// <summary>HOCON for the site. It goes before the other settings.</summary>
        public string Settings { get; init; } = "";

        public string Hocon => $"preset = {Preset}, origin = \"{Origin}\", hosts = [\"{Host}\"]\n{Settings}";

        public string Host => IsSecure ? "site.localhost" : "127.0.0.1";

        public string UrlAt(int port) => $"{(IsSecure ? "https" : "http")}://{Host}:{port}";
    }

    public static Task WithAsync(EdgeKind kind, Site site, ITestOutputHelper output, Func<SiteEdge, Task> test) =>
        kind is EdgeKind.Network ? InNetworkAsync(site, output, test) : AloneAsync(site, output, test);

    private static Task InNetworkAsync(Site site, ITestOutputHelper output, Func<SiteEdge, Task> test) =>
        RealEdges.WithAsync(output, 3, $"actors.edges {{ peer-timeout = 30 s\n{site.OfEdges} }}", async (network, folder) =>
        {
            await File.WriteAllTextAsync(folder.File("site.conf"), site.Hocon);
            string[] create = ["distribution", "create", "--file", "site.conf"];
            await CertifyAsync(site, folder);
            await network.RunAsync(site.IsSecure ? [.. create, "certificate=site"] : create);
            await test(new SiteEdge(
                site.UrlAt(site.IsSecure ? network.TlsPort : network.Port),
                paths => network.RunAsync(["invalidate", site.Host, .. paths, "--wait"])));
        });

    private static async Task AloneAsync(Site site, ITestOutputHelper output, Func<SiteEdge, Task> test)
    {
        using var folder = new Scratch();
        var port = Ports.FreeInARow(2);
        await CertifyAsync(site, folder);
        await File.WriteAllLinesAsync(folder.File("edge.conf"),
        [
            $"edge {{ {site.Hocon}\nhttp.port = {port} }}",
            $"edge {{ {site.OfEdges} }}",
            site.IsSecure ? """edge.http { certificate = "certificates/site.pem", key = "certificates/site.key" }""" : "",
        ]);
        using var edge = new SiteServer([.. NodeProgram.Built, "edge", "serve", "--config", "edge.conf"], folder, output);
        await edge.StartAsync(port);
        string[] purge = ["edge", "purge", "--at", $"http://127.0.0.1:{port + 1}"];
        await test(new SiteEdge(
            site.UrlAt(port),
            paths => NodeProgram.RunAsync(folder.Path, [.. purge, .. paths.Select(path => site.UrlAt(port) + path)]).SucceedsAsync()));
    }

    private static async Task CertifyAsync(Site site, Scratch folder)
    {
        if (site.IsSecure)
            await NodeProgram.RunAsync(folder.Path, "certs", "new", "certificates", $"site={site.Host}").SucceedsAsync();
    }
}
