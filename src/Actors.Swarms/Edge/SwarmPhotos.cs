using System.Net;
using System.Text.Json.Nodes;
using Actors.Edge.Fetching;

namespace Actors.Edge.Simulation;

/// <summary>An origin whose objects are deleted or replaced. Checks that no second copy brings one back.</summary>
internal sealed class SwarmPhotos(TestKit.Simulation simulation)
{
    private const string Origin = "photos";
    private const string Old = "old";
    private const int Photos = 2;

    private readonly SeededRandom _random = simulation.RandomFor("photos");
    private readonly Dictionary<string, (HttpStatusCode Status, string CacheControl)> _changed = [];

    public static JsonNode Behavior => new JsonObject
    {
        ["path"] = $"/{Origin}/*",
        ["origin"] = $"http://{Origin}",
        ["second-origin"] = "none",
        ["budget"] = "none",
        ["shield"] = "none",
        ["methods"] = "all",
        ["obey-reloads"] = "on",
        ["second-copy"] = "on",
    };

    public static bool Has(Uri url) => url.Host == Origin;

    public HttpResponseMessage Answer(HttpRequestMessage request)
    {
        var isChanged = _changed.TryGetValue(request.RequestUri!.AbsolutePath, out var change);
        return new HttpResponseMessage(isChanged && request.Method == HttpMethod.Get ? change.Status : HttpStatusCode.OK)
        {
            Headers = { { "Cache-Control", isChanged ? change.CacheControl : "max-age=3600" } },
            Content = new StringContent(isChanged ? "new" : Old),
        };
    }

    /// <summary>For a network without faults. The owner learns of each change, and its deputy may not for a while.</summary>
    /// <param name="until">Runs the simulation until a property holds.</param>
    public void Check(SimEdges edges, List<SimHost> hosts, Action<string, Func<bool>> until)
    {
        var region = hosts.GroupBy(host => host.Node.Settings.Region).FirstOrDefault(region => region.Count() > 1)?.ToList();
        if (region is null || !_random.Chance(0.3))
            return;
        var site = region[0].Edge!.Follower.Sites.AtHost(SwarmSite.Host)!;
        var watched = region[0].Node.Edges.All.Where(edge => edge.Address.Region == region[0].Node.Settings.Region).ToList();
        foreach (var path in Enumerable.Range(0, Photos).Select(number => $"/{Origin}/{number}"))
        {
            var order = Owners.InOrder(watched, site.Id + path).Select(edge => edges[edge.Name]).ToList();
            CheckChange(owner: order[0], deputy: order[1], path);
        }

        void CheckChange(SimHost owner, SimHost deputy, string path)
        {
            Send(owner, Request(HttpMethod.Get, path));
            simulation.RunFor(TimeSpan.FromSeconds(0.5));
            edges.LosesNotices = _random.Chance(0.5);
            var status = _random.Chance(0.5) ? HttpStatusCode.NotFound : HttpStatusCode.OK;
            _changed[path] = (status, _random.Chance(0.5) ? "max-age=1" : "no-store");
            var news = Request(_random.Chance(0.5) ? HttpMethod.Delete : HttpMethod.Get, path);
            news.Headers.Add("Cache-Control", "no-cache");
            Send(owner, news);
            simulation.RunFor(TimeSpan.FromSeconds(1.5));
            RequireNew(owner, path);
            edges.LosesNotices = false;
            simulation.RunFor(TimeSpan.FromSeconds(2));
            RequireNew(deputy, path);
        }

        void RequireNew(SimHost host, string path)
        {
            if (Send(host, Request(HttpMethod.Get, path)) == Old)
                simulation.Fail("No Second Copy Outlives A Change", $"{host.Node.Settings.Node} answered with the old {path}");
        }

        string Send(SimHost host, HttpRequestMessage request)
        {
            string? text = null;
            host.Process.Begin(async () => text = await SimViewer.ReadAsync(host, request));
            until("Every Request Ends", () => text is not null);
            return text!;
        }
    }

    private static HttpRequestMessage Request(HttpMethod method, string path) => new(method, $"http://{SwarmSite.Host}{path}");
}
