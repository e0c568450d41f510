using System.Globalization;
using System.Net;
using System.Net.Sockets;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using Actors.Edge.Hosting;
using Actors.Node.Commands;
using Actors.Node.Edge;
using Actors.Tests.StorageTests;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;

namespace Actors.Tests.NodeTests;

public sealed class EdgeCommandTests
{
    [Theory]
    [InlineData("127.0.0.1:9000")]
    [InlineData("ftp://127.0.0.1")]
    [InlineData("http://127.0.0.1:9000/?below")]
    public async Task An_origin_that_is_not_the_URL_of_a_server_is_refused_in_one_line(string origin)
    {
        var (exitCode, error) = await ServeAsync("--origin", origin);
        Assert.Equal((ExitCode.Usage, $"--origin '{origin}' is not the URL of a server: write such as http://127.0.0.1:9000. See: actors edge serve --help\n"), (exitCode, error));
    }

    [Theory]
    [InlineData(0, "port {0} is in use by another program: name another one by --http-port\n")]
    [InlineData(1, "port {0}, for purges and metrics, is in use by another program: name another --http-port, or edge.management-port in the file of --config\n")]
    public async Task A_port_in_use_is_named_in_one_line(int offset, string refusal)
    {
        var port = FreePortPair();
        using var other = new TcpListener(IPAddress.Loopback, port + offset);
        other.Start();
        var (exitCode, error) = await ServeAsync("--origin", $"http://{other.LocalEndpoint}", "--http-port", $"{port}");
        Assert.Equal((ExitCode.Usage, string.Format(CultureInfo.InvariantCulture, refusal, port + offset)), (exitCode, error));
    }

    [Fact]
    public async Task A_disk_folder_of_another_origin_is_refused_in_one_line()
    {
        using var folder = new TemporaryFolder();
        await File.WriteAllTextAsync(Path.Combine(folder.Root, "cache"), "Actors HTTP cache, format 1\nhttp://127.0.0.1:1/\n");
        var (exitCode, error) = await ServeAsync("--origin", "http://127.0.0.1:2", "--disk", folder.Root);
        Assert.Equal(
            (ExitCode.Usage, $"The disk folder {folder.Root} belongs to the cache of 'http://127.0.0.1:1/', not of 'http://127.0.0.1:2/'. Name another folder, or delete this one.\n"),
            (exitCode, error));
    }

    [Theory, Gate]
    [InlineData("memroy = 1 GiB", "edge.memroy is not a setting; did you mean memory?")]
    [InlineData("memory = 1 GB RAM", "edge.memory = 1 GB RAM is not a number of bytes: write such as 65536, 64 KiB or 16 MiB")]
    [InlineData("memory = 0", "edge.memory = 0 must be above 0")]
    [InlineData("max-object = 1 GiB", "edge.max-object is larger than edge.memory: a response of 1073741824 bytes does not fit into 268435456")]
    [InlineData("disk.size = 1 MiB", "edge.disk.size = 1048576 is too small: at least 16777216 bytes")]
    [InlineData("http.certificate = none.pem", "edge.http.key is missing: the PEM file with the key of the certificate")]
    [InlineData("http.port = 70000", "edge.http.port = 70000 is not a port: 1 to 65535")]
    [InlineData("origin = \"ftp://a\"", "edge.origin = ftp://a is not the URL of a server: write such as \"http://127.0.0.1:9000\"")]
    [InlineData("origin-timeout = 5", "edge.origin-timeout = 5 has no unit: write 5 ms, or another of ms, s, m, h, d")]
    [InlineData("limits.headers = 0", "edge.limits.headers = 0 must be above 0")]
    [InlineData("limits.body-time = 1 s", "edge.limits.body-time must be above 1 s")]
    [InlineData("behaviors { path = \"/a\" }", "edge.behaviors is not a list: write [{ ... }, { ... }]")]
    [InlineData("behaviors = [{ cache = off }]", "edge.behaviors[0].path is missing: the paths that the other settings are for, such as \"/images/*\"")]
    [InlineData("behaviors = [{ path = images }]", "edge.behaviors[0].path = images must begin with / or *")]
    [InlineData("behaviors = [{ path = \"/a\", min-time = 2 h, max-time = 1 h }]", "edge.behaviors[0].min-time is longer than max-time")]
    public async Task A_wrong_setting_is_named_in_one_line(string setting, string refusal)
    {
        using var folder = new TemporaryFolder();
        var file = Path.Combine(folder.Root, "edge.conf");
        await File.WriteAllTextAsync(file, $"edge {{\n  {setting}\n}}\n");
        var (exitCode, error) = await ServeAsync("--config", file);
        Assert.Equal(ExitCode.Usage, exitCode);
        Assert.StartsWith(refusal, error, StringComparison.Ordinal);
        Assert.Single(error.TrimEnd('\n').Split('\n'));
    }

    [Fact]
    public async Task An_edge_without_an_origin_is_refused()
    {
        var (exitCode, error) = await ServeAsync();
        Assert.Equal((ExitCode.Usage, "the server whose responses are cached is missing: name it by --origin URL, or by edge.origin in the file of --config\n"), (exitCode, error));
    }

    [Fact]
    public void The_example_configuration_shows_the_real_defaults()
    {
        var example = EdgeSettings.Read(Path.Combine(AppContext.BaseDirectory, "config/edge.conf"), [], _ => { });
        var defaults = EdgeSettings.Read(null, new() { ["origin"] = "http://127.0.0.1:9000" }, _ => { });
        Assert.Equal(new Uri("http://127.0.0.1:9000"), example.Edge.Origin);
        Assert.Equal((defaults.Host, defaults.Port, EdgeSettings.DefaultManagementPort), (example.Host, example.Port, example.ManagementPort));
        var (limits, usual) = (new KestrelServerLimits(), new KestrelServerLimits());
        example.Edge.Local.Limit(limits);
        defaults.Edge.Local.Limit(usual);
        Assert.Equivalent(usual, limits);
        Assert.Equal(["/images/*", "/api/*", "*"], example.Edge.Distribution.Behaviors.Select(behavior => behavior.Cache.Path));
        Assert.Equivalent(defaults.Edge.Distribution.Behaviors[^1], example.Edge.Distribution.Behaviors[^1]);
        Assert.Equivalent(defaults.Cache, example.Cache);
    }

    [Fact]
    public async Task A_client_gets_neither_tags_nor_the_key()
    {
        await using var origin = await StartOriginAsync(context =>
        {
            var headers = context.Response.Headers;
            (headers.CacheControl, headers["Cache-Tag"], headers["Surrogate-Key"]) = ("max-age=60", "secret", "secret");
            return context.Response.WriteAsync("hello");
        });
        await using var edge = await RunningEdge.StartAsync(origin, "edge.memory = 64 MiB");
        using var client = new HttpClient();
        foreach (var method in new[] { HttpMethod.Get, HttpMethod.Get, HttpMethod.Head, HttpMethod.Post })
        {
            using var request = new HttpRequestMessage(method, $"http://127.0.0.1:{edge.Port}/");
            using var response = await client.SendAsync(request);
            Assert.DoesNotMatch("secret|key=", response.EnsureSuccessStatusCode().Headers.ToString());
        }
    }

    [Fact, Gate]
    public async Task A_request_for_a_name_that_the_edge_does_not_serve_is_misdirected()
    {
        await using var origin = await StartOriginAsync(context => context.Response.WriteAsync("hello"));
        await using var edge = await RunningEdge.StartAsync(origin, "edge.hosts = [shop.test, \"*.shop.test\"]");
        using var client = new HttpClient();
        foreach (var (host, status) in new[] { ("Shop.test:80", 200), ("www.shop.test", 200),
            ("shop.test.:80", 200), ("shop.test.evil.test", 421), ($"127.0.0.1:{edge.Port}", 421) })
        {
            using var request = new HttpRequestMessage(HttpMethod.Get, $"http://127.0.0.1:{edge.Port}/") { Headers = { Host = host } };
            using var response = await client.SendAsync(request);
            Assert.Equal(status, (int)response.StatusCode);
        }
    }

    [Theory, Gate]
    [InlineData("GET / HTTP/1.1\r\nHost: shop.test\r\nNever: ends")]
    [InlineData("POST / HTTP/1.1\r\nHost: shop.test\r\nContent-Length: 10\r\n\r\nhello")]
    public async Task A_client_that_stops_in_the_middle_of_its_request_is_told_so_and_leaves(string start)
    {
        await using var origin = await StartOriginAsync(context => context.Request.Body.CopyToAsync(Stream.Null));
        await using var edge = await RunningEdge.StartAsync(origin, "edge.limits { header-time = 1 s, body-time = 1500 ms }");
        Assert.StartsWith("HTTP/1.1 408", await SendRawAsync(edge.Port, start), StringComparison.Ordinal);
    }

    [Fact]
    public async Task An_origin_that_cannot_be_reached_costs_a_request_and_not_the_edge()
    {
        var origin = await StartOriginAsync(context => context.Response.WriteAsync("hello"));
        await using var edge = await RunningEdge.StartAsync(origin);
        await origin.DisposeAsync();
        for (var i = 0; i < 2; i++)
            Assert.StartsWith("HTTP/1.1 502", await SendRawAsync(edge.Port, "GET / HTTP/1.1\r\nHost: shop.test\r\nConnection: close\r\n\r\n"), StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_connection_beyond_the_limit_ends_at_once_and_the_others_stay()
    {
        await using var origin = await StartOriginAsync(context => context.Response.WriteAsync("hello"));
        await using var edge = await RunningEdge.StartAsync(origin, "edge.limits.connections = 1");
        using var client = new HttpClient { BaseAddress = new Uri($"http://127.0.0.1:{edge.Port}") };
        Assert.Equal("hello", await client.GetStringAsync("/"));
        Assert.Equal("", await SendRawAsync(edge.Port, ""));
        Assert.Equal("hello", await client.GetStringAsync("/"));
    }

    [Fact, Gate]
    public async Task Clients_speak_http2_with_an_edge_that_has_a_certificate()
    {
        await using var origin = await StartOriginAsync(context =>
        {
            context.Response.Headers.CacheControl = "max-age=60";
            return context.Response.WriteAsync("hello");
        });
        using var folder = new TemporaryFolder();
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        using var certificate = new CertificateRequest("CN=127.0.0.1", key, HashAlgorithmName.SHA256).CreateSelfSigned(DateTimeOffset.UtcNow.AddDays(-1), DateTimeOffset.UtcNow.AddDays(1));
        var file = Path.Combine(folder.Root, "edge");
        await File.WriteAllTextAsync(file + ".pem", certificate.ExportCertificatePem());
        await File.WriteAllTextAsync(file + ".key", key.ExportPkcs8PrivateKeyPem());
        await using var edge = await RunningEdge.StartAsync(origin, $"edge.http {{ certificate = \"{file.Escaped()}.pem\", key = \"{file.Escaped()}.key\" }}");
        using var handler = new SocketsHttpHandler { SslOptions = { RemoteCertificateValidationCallback = (_, given, _, _) => certificate.Equals(given) } };
        using var client = new HttpClient(handler);
        foreach (var version in new[] { HttpVersion.Version20, HttpVersion.Version20, HttpVersion.Version11 })
        {
            using var request = new HttpRequestMessage(HttpMethod.Get, $"https://127.0.0.1:{edge.Port}/") { Version = version, VersionPolicy = HttpVersionPolicy.RequestVersionExact };
            using var response = await client.SendAsync(request);
            Assert.Equal((version, "hello"), (response.Version, await response.Content.ReadAsStringAsync()));
        }
    }

    [SkippableFact, Gate]
    public async Task A_running_edge_sends_a_renewed_certificate()
    {
        Needs.Unix("where each user may make symbolic links");
        await using var origin = await StartOriginAsync(context => context.Response.WriteAsync("hello"));
        using var folder = new TemporaryFolder();
        RenewalFolder.Renew(folder.Root, "old");
        await using var edge = await RunningEdge.StartAsync(origin, $"edge.http {{ certificate = \"{folder.Root.Escaped()}/site.pem\", key = \"{folder.Root.Escaped()}/site.key\" }}");
        string? subject = null;
        using var handler = new SocketsHttpHandler { SslOptions = { AllowTlsResume = false, RemoteCertificateValidationCallback = (_, given, _, _) => (subject = given?.Subject) is not null } };
        using var client = new HttpClient(handler) { DefaultRequestHeaders = { ConnectionClose = true } };

        RenewalFolder.Renew(folder.Root, "new");

        await new Poller(TimeSpan.FromSeconds(30), intervalMs: 100).UntilAsync(async () =>
        {
            Assert.Equal("hello", await client.GetStringAsync($"https://127.0.0.1:{edge.Port}/"));
            return subject == "CN=new";
        });
    }

    [SkippableFact]
    public void An_edge_of_a_network_finds_a_renewed_certificate_behind_a_link()
    {
        Needs.Unix("where each user may make symbolic links");
        using var folder = new TemporaryFolder();
        var disk = new EdgeFolder(folder.Root, folder.Root, NullLogger.Instance);
        RenewalFolder.Renew(folder.Root, "old");
        Assert.Same(disk.Certificate("site"), disk.Certificate("site"));

        RenewalFolder.Renew(folder.Root, "new");

        Assert.Equal("CN=new", disk.Certificate("site").TargetCertificate.Subject);
    }

    [Fact, Gate]
    public async Task A_running_edge_purges_and_ends_after_the_responses_in_flight()
    {
        var release = new TaskCompletionSource();
        var requests = 0;
        await using var origin = await StartOriginAsync(async context =>
        {
            Interlocked.Increment(ref requests);
            context.Response.Headers.CacheControl = "max-age=60";
            await context.Response.WriteAsync("first ");
            if (context.Request.Path == "/slow")
                await release.Task;
            await context.Response.WriteAsync("last");
        });
        await using var edge = await RunningEdge.StartAsync(origin);
        var port = edge.Port;
        using var client = new HttpClient { BaseAddress = new Uri($"http://127.0.0.1:{port}") };
        Assert.Equal("first last", await client.GetStringAsync("/a"));
        Assert.Equal((ExitCode.Ok, "URLs purged: 1\n", ""), await PurgeAsync($"http://127.0.0.1:{port}/a", "tag:none"));
        Assert.Equal((ExitCode.Ok, "URLs purged: 0\n", ""), await PurgeAsync("--soft", $"http://127.0.0.1:{port}/*"));
        Assert.Equal((ExitCode.Usage, "", "'a' is nothing to purge; http://shop.test/a, http://shop.test/images/* or tag:NAME would be.\n"), await PurgeAsync("a"));
        await client.GetStringAsync("/a");
        Assert.Equal(2, requests);

        using var management = new HttpClient { BaseAddress = new Uri($"http://127.0.0.1:{port + 1}") };
        // An edge counts a response after it has sent it.
        const string Misses = "http_cache_responses_total{otel_scope_name=\"Actors.HttpCache\",http_cache_result=\"miss\"}";
        var metrics = await management.GetStringAsync("/metrics");
        using var limit = new CancellationTokenSource(TimeSpan.FromSeconds(10));
        while (metrics.Contains($"{Misses} 1\n", StringComparison.Ordinal))
            metrics = await management.GetStringAsync("/metrics", limit.Token);
        Assert.Contains($"{Misses} 2\n", metrics, StringComparison.Ordinal);
        using var foreign = new HttpRequestMessage(HttpMethod.Post, "/purge") { Headers = { { "Origin", "http://evil.test" } } };
        Assert.Equal(HttpStatusCode.Forbidden, (await management.SendAsync(foreign)).StatusCode);
        Assert.Equal(HttpStatusCode.NotFound, (await management.GetAsync("/a")).StatusCode);

        using var slow = await client.GetAsync("/slow", HttpCompletionOption.ResponseHeadersRead);
        var end = edge.StopAsync();
        await new Poller(TimeSpan.FromSeconds(30)).UntilAsync(() => IsRefusedAsync(port));
        Assert.False(end.IsCompleted);
        release.SetResult();
        Assert.Equal("first last", await slow.Content.ReadAsStringAsync());
        Assert.Equal(ExitCode.Ok, await end);

        Task<(int, string, string)> PurgeAsync(params string[] arguments) => TestTerminal.RunAsync(["edge", "purge", .. arguments, "--at", $"http://127.0.0.1:{port + 1}"]);
    }

    private static async Task<bool> IsRefusedAsync(int port)
    {
        using var client = new TcpClient();
        try
        {
            await client.ConnectAsync(IPAddress.Loopback, port);
            return false;
        }
        catch (SocketException e)
        {
            return e.SocketErrorCode is SocketError.ConnectionRefused;      // a listener that closes resets the connections in its queue
        }
    }

    private static async Task<WebApplication> StartOriginAsync(RequestDelegate answer)
    {
        var builder = WebApplication.CreateSlimBuilder();
        builder.Logging.ClearProviders();
        builder.WebHost.UseUrls("http://127.0.0.1:0");
        var origin = builder.Build();
        origin.Run(answer);
        await origin.StartAsync();
        return origin;
    }

    /// <summary>A free port whose successor is free too.</summary>
    private static int FreePortPair()
    {
        while (true)
        {
            using var first = new TcpListener(IPAddress.Loopback, 0);
            first.Start();
            var port = ((IPEndPoint)first.LocalEndpoint).Port;
            try
            {
                using var second = new TcpListener(IPAddress.Loopback, port + 1);
                second.Start();
                return port;
            }
            catch (SocketException)
            {
                // Another pair.
            }
        }
    }

    private static async Task<(int ExitCode, string Error)> ServeAsync(params string[] options)
    {
        var (exitCode, _, error) = await TestTerminal.RunAsync(["edge", "serve", .. options]);
        return (exitCode, error);
    }

    /// <returns>Everything that the edge sends until it closes the connection.</returns>
    private static async Task<string> SendRawAsync(int port, string text)
    {
        using var limit = new CancellationTokenSource(TimeSpan.FromSeconds(20));
        using var connection = new TcpClient();
        await connection.ConnectAsync(IPAddress.Loopback, port, limit.Token);
        await connection.GetStream().WriteAsync(Encoding.ASCII.GetBytes(text), limit.Token);
        using var reader = new StreamReader(connection.GetStream());
        return await reader.ReadToEndAsync(limit.Token);
    }

    /// <summary>An edge that serves until it is disposed.</summary>
    private sealed class RunningEdge(TemporaryFolder folder) : IAsyncDisposable
    {
        private readonly TestTerminal _terminal = new(folder.Root);
        private readonly CancellationTokenSource _stop = new();
        private Task<int>? _run;

        public int Port { get; } = FreePortPair();

        public static async Task<RunningEdge> StartAsync(WebApplication origin, string settings = "edge { }")
        {
            var edge = new RunningEdge(new TemporaryFolder());
            await edge.RunAsync(origin.Urls.Single(), settings);
            return edge;
        }

        /// <returns>The exit code.</returns>
        public async Task<int> StopAsync()
        {
            await _stop.CancelAsync();
            return await _run!;
        }

        public async ValueTask DisposeAsync()
        {
            Assert.Equal(ExitCode.Ok, await StopAsync());
            _stop.Dispose();
            _terminal.Dispose();
            folder.Dispose();
        }

        private async Task RunAsync(string origin, string settings)
        {
            var file = Path.Combine(folder.Root, "edge.conf");
            await File.WriteAllTextAsync(file, settings);
            _run = Cli.RunAsync(_terminal.Terminal, _stop.Token, "edge", "serve", "--config", file, "--origin", origin, "--http-port", $"{Port}");
            while (!_terminal.Error.Contains("serving", StringComparison.Ordinal))
            {
                Assert.False(_run.IsCompleted, _terminal.Error);
                await Task.Delay(10);
            }
        }
    }
}
