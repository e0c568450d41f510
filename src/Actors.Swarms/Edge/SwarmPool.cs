using System.Net;
using System.Text.Json.Nodes;

namespace Actors.Edge.Simulation;

/// <summary>Four equal origins behind paths that are not cached. Checks how an edge chooses among them when one is new, when one fails, and when all fail.</summary>
internal sealed class SwarmPool
{
    private const string WithoutLast = "/pool/three";
    private const string WithAll = "/pool/four";
    private const int Crowd = 120;
    private const int Row = 24;

    private static readonly string[] Origins = ["p1", "p2", "p3", "p4"];

    private readonly TestKit.Simulation _simulation;
    private readonly SeededRandom _random;
    private readonly TimeSpan _latency;
    private readonly List<string> _asked = [];
    private string[] _broken = [];

    public SwarmPool(TestKit.Simulation simulation)
    {
        (_simulation, _random) = (simulation, simulation.RandomFor("pool"));
        (IsUsed, _latency) = (_random.Chance(0.25), TimeSpan.FromMilliseconds(10 + _random.Next(90)));
    }

    public static JsonNode[] Behaviors => [Behavior(WithoutLast, Origins[..^1]), Behavior(WithAll, Origins)];

    public bool IsUsed { get; }

    public bool IsChecked { get; private set; }

    public static bool Has(Uri url) => Origins.Contains(url.Host);

    /// <summary>A broken origin answers much sooner than the others.</summary>
    public async Task<HttpResponseMessage> AnswerAsync(SimProcess from, Uri url, CancellationToken cancellation)
    {
        _asked.Add(url.Host);
        var isBroken = _broken.Contains(url.Host);
        await Task.Delay(isBroken ? TimeSpan.FromMilliseconds(1) : _latency, from.Time, cancellation);
        return new HttpResponseMessage(isBroken ? HttpStatusCode.ServiceUnavailable : HttpStatusCode.OK);
    }

    public async Task CheckAsync(SimHost host)
    {
        await AtOnceAsync(WithoutLast, Row);
        await AtOnceAsync(WithAll, Crowd);
        RequireAtMost(Crowd / 3, Origins[^1], "A New Server Gets Only Its Share");

        _broken = [Origins[_random.Next(Origins.Length)]];
        _asked.Clear();
        for (var i = 0; i < Row; i++)
            await GetAsync(WithAll);
        RequireAtMost(Row / Origins.Length, _broken[0], "Errors Attract No Requests");

        _broken = Origins;
        await AtOnceAsync(WithAll, 1 + _random.Next(Row));
        _broken = [];
        _simulation.World.Require(await GetAsync(WithAll), "Some Server Is Asked", $"a request at {host.Node.Settings.Node} failed although all origins work again");
        IsChecked = true;

        Task AtOnceAsync(string path, int requests)
        {
            _asked.Clear();
            return Task.WhenAll(Enumerable.Range(0, requests).Select(_ => GetAsync(path)));
        }

        async Task<bool> GetAsync(string path) => (await SimLinks.ServeAsync(new(HttpMethod.Get, $"http://{SwarmSite.Host}{path}"), host.Edge!.ServeViewerAsync)).IsSuccessStatusCode;
    }

    private static JsonObject Behavior(string path, string[] origins) => new()
    {
        ["path"] = path,
        ["origin"] = new JsonArray([.. origins.Select(origin => (JsonNode)$"http://{origin}")]),
        ["second-origin"] = "none",
        ["budget"] = "none",
        ["cache"] = "off",
    };

    private void RequireAtMost(int requests, string origin, string property)
    {
        var got = _asked.Count(asked => asked == origin);
        _simulation.World.Require(got <= requests, property, $"{origin} got {got} of {_asked.Count} requests");
    }
}
