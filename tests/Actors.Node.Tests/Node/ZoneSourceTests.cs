using System.Net;
using System.Net.Sockets;
using Actors.Edge.Peers;
using Actors.Edge.Serving;
using Actors.Node.Commands;
using Actors.Node.Network;
using Actors.Tests.StorageTests;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Logging;

namespace Actors.Tests.NodeTests;

/// <summary>One server stands for the control node and for its only edge.</summary>
public sealed class ZoneSourceTests
{
    private readonly List<string> _warnings = [];
    private EdgeStatus[] _edges = [];
    private bool _isHealthy = true;

    [Fact, Gate]
    public async Task The_last_edges_stay_while_they_answer_although_the_node_has_forgotten_them()
    {
        using var folder = new TemporaryFolder();
        await using var server = await StartAsync();
        var url = new Uri(server.Urls.Single());
        using var client = new NodeClient([url], TimeSpan.FromSeconds(30), ClientIdentity.Load("", ""));
        var file = Path.Combine(folder.Root, "zone.json");
        _edges = [EdgeAt(url)];
        using var first = new ZoneSource(client, file, _warnings.Add);
        await first.StartAsync();
        await first.NextAsync();

        _edges = [];
        Assert.Single((await first.NextAsync()).Edges);
        Assert.Single((await first.NextAsync()).Edges);
        Assert.Contains("no longer knows the edges", Assert.Single(_warnings), StringComparison.Ordinal);

        _isHealthy = false;
        Assert.Empty((await first.NextAsync()).Edges);

        _isHealthy = true;
        using var restarted = new ZoneSource(client, file, _warnings.Add);
        Assert.Single((await restarted.StartAsync()).Edges);
        Assert.Single((await restarted.NextAsync()).Edges);
    }

    [Fact, Gate]
    public async Task The_own_probes_of_the_name_server_cover_the_HTTPS_port()
    {
        using var folder = new TemporaryFolder();
        using var closed = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
        closed.Bind(new IPEndPoint(IPAddress.Loopback, 0));
        await using var server = await StartAsync();
        var url = new Uri(server.Urls.Single());
        using var client = new NodeClient([url], TimeSpan.FromSeconds(30), ClientIdentity.Load("", ""));
        var closedPort = ((IPEndPoint)closed.LocalEndPoint!).Port;
        _edges = [EdgeAt(url) with { TlsPort = url.Port }, EdgeAt(url) with { Name = "e2", TlsPort = closedPort }];
        using var source = new ZoneSource(client, Path.Combine(folder.Root, "zone.json"), _warnings.Add);
        await source.StartAsync();

        _edges = [];

        Assert.Equal([NetworkStatus.Serving, NetworkStatus.Unreachable], (await source.NextAsync()).Edges.Select(edge => edge.State));
    }

    private static EdgeStatus EdgeAt(Uri url) => new(
        "e1", "eu", url.Authority, NetworkStatus.Serving, Revision: 1, ConfirmedAt: null, Load: 0, Traffic: default,
        new Dictionary<string, double>(), Near: [], Warnings: []);

    private async Task<WebApplication> StartAsync()
    {
        var builder = WebApplication.CreateSlimBuilder();
        builder.Logging.ClearProviders();
        builder.WebHost.ConfigureKestrel(kestrel => kestrel.Listen(IPAddress.Loopback, 0));
        var server = builder.Build();
        server.Run(context => Answer(context.Request.Path.Value).ExecuteAsync(context));
        await server.StartAsync();
        return server;
    }

    private IResult Answer(string? path) => path switch
    {
        "/v1/edges" => Results.Json(new NetworkStatus("cdn.test", [], _edges)),
        SiteServer.HealthPath when _isHealthy => Results.Ok(),
        _ => Results.NotFound(),
    };
}
