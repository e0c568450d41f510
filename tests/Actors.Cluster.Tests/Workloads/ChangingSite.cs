using System.Collections.Concurrent;
using System.Globalization;
using System.Text.Json.Nodes;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Logging;

namespace Actors.Cluster.Tests;

/// <summary>An origin with a version on each page. Checks that no edge serves a version after its invalidation.</summary>
internal sealed class ChangingSite(WebApplication origin) : IAsyncDisposable
{
    public const string Host = "site.test";
    public const string Invalidations = $"/v1/distributions/{Host}/invalidations?wait=edges";

    private readonly ConcurrentDictionary<string, int> _confirmed = [];
    private readonly ConcurrentQueue<(string Edge, DateTimeOffset From, int Version)> _promised = [];
    private readonly ConcurrentQueue<string> _contradictions = [];
    private volatile int _version;
    private int _invalidations;
    private int _answers;
    private int _fetches;

    public string Origin => origin.Urls.Single();

    /// <summary>How often an edge did not confirm, and the invalidation had a time bound instead.</summary>
    public int Promises => _promised.Count;

    /// <param name="network">The origin listens in its hub. Null for loopback.</param>
    public static async Task<ChangingSite> StartAsync(Network? network = null)
    {
        var builder = WebApplication.CreateSlimBuilder();
        builder.Logging.ClearProviders();
        builder.WebHost.UseUrls($"http://{(network is null ? "127.0.0.1" : Network.HubAddress)}:0");
        if (network is not null)
        {
            builder.WebHost.UseSockets(sockets => sockets.CreateBoundListenSocket = address =>
            {
                var socket = NetworkNamespace.SocketIn(network.Hub);
                socket.Bind(address);
                return socket;
            });
        }

        var origin = builder.Build();
        var site = new ChangingSite(origin);
        origin.Run(site.AnswerAsync);
        await origin.StartAsync();
        return site;
    }

    /// <summary>Changes all pages. Returns their version, and a target that invalidates them.</summary>
    public (int Version, string Target) Change()
    {
        var version = Interlocked.Increment(ref _version);
        return (version, version % 2 == 0 ? "/*" : "tag:all");
    }

    /// <summary>Notes the answer to the invalidation that followed a change.</summary>
    /// <param name="holdsFrom">Replaces the times in the answer, if the clock of the asked node may be wrong.</param>
    public void Invalidated(int version, JsonNode answer, DateTimeOffset? holdsFrom = null)
    {
        Interlocked.Increment(ref _invalidations);
        foreach (var edge in answer["edges"]!["confirmed"]!.AsArray())
            _confirmed[(string)edge!] = version;
        foreach (var edge in answer["edges"]!["missing"]!.AsArray())
            _promised.Enqueue(((string)edge!["name"]!, holdsFrom ?? (DateTimeOffset)edge["holdsFrom"]!, version));
    }

    /// <summary>Reads a page at an edge. Returns its version, or null without a page.</summary>
    public async Task<int?> ReadAsync(string edge, string path, Func<string, Task<string>> get)
    {
        var now = DateTimeOffset.UtcNow;
        var least = _promised.Where(each => each.Edge == edge && each.From <= now).Select(each => each.Version).Append(ConfirmedBy(edge)).Max();
        if (await Task.WhenAny([get(path)]) is not { IsCompletedSuccessfully: true } read || await read is not ['v', .. var digits])
            return null;
        Interlocked.Increment(ref _answers);
        var version = int.Parse(digits, CultureInfo.InvariantCulture);
        if (version < least)
            _contradictions.Enqueue($"{now:T}: {edge} answered {path} with version {version} after {least}");
        return version;
    }

    public int ConfirmedBy(string edge) => _confirmed.GetValueOrDefault(edge);

    public void Check(int edges)
    {
        Assert.True(_contradictions.IsEmpty, string.Join('\n', _contradictions));
        Assert.True(_answers > Math.Max(_version, _fetches) && _confirmed.Count == edges, $"too little was tried: {this}");
    }

    public ValueTask DisposeAsync() => origin.DisposeAsync();

    public override string ToString() => $"{_answers} answers from {_fetches} fetches, {_invalidations} invalidations, {Promises} times an edge was missing";

    /// <summary>The origin is slow, so that fetches overlap invalidations.</summary>
    private async Task AnswerAsync(HttpContext context)
    {
        Interlocked.Increment(ref _fetches);
        var content = $"v{_version}";
        await Task.Delay(100);
        context.Response.Headers["Cache-Tag"] = "all";
        await context.Response.WriteAsync(content);
    }
}
