using System.Text.Json.Nodes;

namespace Actors.Cluster.Tests.Soak;

/// <summary>Viewers read a <see cref="ChangingSite"/> at each edge. The nodes take its invalidations in turn.</summary>
internal sealed class PagesLoad : Load
{
    private const int ViewerPort = 8090;

    /// <summary><c>edge-lease</c> and 5 %.</summary>
    private static readonly TimeSpan Bound = TimeSpan.FromSeconds(10.5);

    private readonly ChangingSite _site;
    private readonly Dictionary<string, HttpNode> _viewers;

    private PagesLoad(Deployment machines, ChangingSite site)
        : base("pages")
    {
        (_site, _viewers) = (site, machines.Edges.ToDictionary(edge => edge.Name, edge => edge.Client(ViewerPort)));
        Repeat(2_000, number => ChangeAsync(machines.Nodes[number % machines.Nodes.Length]));
        foreach (var edge in _viewers.Keys)
            Repeat(250, number => ReadAsync(edge, $"/{number % 3}"));
    }

    public static async Task<PagesLoad> StartAsync(Deployment machines, ChangingSite site)
    {
        var settings = $"""origin = "{site.Origin}", hosts = [{ChangingSite.Host}], default-time = 1 d, shield = eu, when-cut-off = ask""";
        await Patiently.AskAsync(machines.Nodes[0].Http, HttpMethod.Post, "/v1/distributions", settings, ("Idempotency-Key", "site"));
        return new PagesLoad(machines, site);
    }

    public override Task ProgressAsync() => Task.WhenAll(
        from edge in _viewers.Keys
        let before = _site.ConfirmedBy(edge)
        select Patiently.UntilAsync($"{edge} confirms an invalidation and serves a page", async () => _site.ConfirmedBy(edge) > before && await ReadAsync(edge, "/0") is not null));

    public override Task CheckRestoredAsync() => Task.WhenAll(_viewers.Keys.Select(edge =>
        Patiently.UntilAsync($"{edge} serves the restored distribution", async () => await ReadAsync(edge, "/0") is not null)));

    protected override Task CheckAsync()
    {
        Report.WriteLine($"{_site}");
        _site.Check(_viewers.Count);
        return Task.CompletedTask;
    }

    private async Task ChangeAsync(Machine node)
    {
        var (version, target) = _site.Change();
        if (await node.Http.SendAsync(HttpMethod.Post, ChangingSite.Invalidations, target) is { Status: 200 or 201 } answer)
            _site.Invalidated(version, JsonNode.Parse(answer.Body)!, DateTimeOffset.UtcNow + Bound);
    }

    private Task<int?> ReadAsync(string edge, string page) =>
        _site.ReadAsync(edge, page, async path => (await _viewers[edge].SendAsync(HttpMethod.Get, path, null, ("Host", ChangingSite.Host))).Body);
}
