using System.Text.Json.Nodes;
using Actors.Edge.Peers;
using Actors.Hosting;

namespace Actors.Edge.Simulation;

/// <summary>An origin to which one region has no path. Checks the ways around trouble: DNS, probes, detours and second copies.</summary>
internal sealed class SwarmRoutes
{
    private const string Origin = "far";
    private const string Files = "/routes/files/";
    private const string Uncached = "/routes/api";
    private const int Tries = 4;

    private readonly TestKit.Simulation _simulation;
    private readonly SeededRandom _random;
    private readonly bool _isSilent;        // the origin gets the requests, and its answers are lost
    private readonly HashSet<string> _written = [];
    private readonly Dictionary<SimProcess, string> _regions = [];
    private string? _cutRegion;
    private int _fetches;
    private int _targets;

    public SwarmRoutes(TestKit.Simulation simulation)
    {
        (_simulation, _random) = (simulation, simulation.RandomFor("routes"));
        (IsUsed, _isSilent, _cutRegion) = (_random.Chance(0.25), _random.Chance(0.5), _random.Chance(0.5) ? "eu" : "us");
    }

    public static JsonNode[] Behaviors => [Behavior($"{Files}*", cache: "on"), Behavior(Uncached, cache: "off")];

    public bool IsUsed { get; }

    public static bool Has(Uri url) => url.Host == Origin;

    public void Add(SimHost edge) => _regions[edge.Process] = edge.Node.Settings.Region;

    public bool CanConnect(SimProcess from, NodeAddress to) => to.Host != Origin || _regions[from] != _cutRegion;

    public async Task<HttpResponseMessage> AnswerAsync(SimProcess from, HttpRequestMessage request, CancellationToken cancellation)
    {
        var (isCut, target) = (_regions[from] == _cutRegion, request.RequestUri!.PathAndQuery);
        if (isCut && !_isSilent)
            throw new HttpRequestException(HttpRequestError.ConnectionError);
        if (request.Method == HttpMethod.Get)
            _fetches++;
        else
            _simulation.World.Require(_written.Add(target), "No Write Twice", $"the origin got {target} again");
        await Task.Delay(TimeSpan.FromMilliseconds(isCut ? 1_000 : 10), from.Time, cancellation);
        return isCut
            ? throw new HttpRequestException(HttpRequestError.ResponseEnded)
            : new HttpResponseMessage { Headers = { { "Cache-Control", "max-age=3600" } } };
    }

    public Task<bool> WriteAsync(SimHost host) => SendAsync(host, HttpMethod.Post, $"{Uncached}?{_targets++}");

    /// <summary>For a network without faults. One of its edges is lost afterwards.</summary>
    /// <param name="until">Runs the simulation until a property holds.</param>
    /// <param name="revision">The latest change, which may empty the caches.</param>
    public void Check(SimEdges edges, List<SimHost> hosts, Action<string, Func<bool>> until, Func<long> revision)
    {
        CheckDns(edges, until);
        var regions = hosts.ToLookup(host => host.Node.Settings.Region);
        if (regions.Count > 1)
            CheckDetour([.. regions[_cutRegion!]]);
        _cutRegion = null;
        if (regions.FirstOrDefault(region => region.Count() > 1) is { } pair)
            CheckSecondCopy([.. pair]);

        // A silent path costs an edge two reads until it counts as dead, and one request when the edge tries it again.
        void CheckDetour(SimHost[] cut)
        {
            var first = cut.Max(host => Failures(host, () => SendAsync(host, HttpMethod.Get, Uncached)));
            var later = cut.Sum(host => Failures(host, () => WriteAsync(host))
                + Failures(host, () => SendAsync(host, HttpMethod.Get, $"{Files}{_targets++}")));
            var isRight = _isSilent ? first <= 2 && later <= cut.Length : first + later == 0;
            if (!isRight)
                _simulation.Fail("A Dead Path Has A Detour", $"{first} and then {later} requests failed in {_cutRegion}");
        }

        void CheckSecondCopy(SimHost[] region)
        {
            _random.Shuffle(region);
            var (first, before) = (_targets, revision());
            Failures(region[0], () => SendAsync(region[0], HttpMethod.Get, $"{Files}{_targets++}"));
            _simulation.RunFor(TimeSpan.FromSeconds(1));
            region[0].Process.Context.Node.Crash();
            _fetches = 0;
            var failures = Failures(region[1], () => SendAsync(region[1], HttpMethod.Get, $"{Files}{first++}"));
            var isRight = failures + _fetches == 0 || revision() != before;
            if (!isRight)
                _simulation.Fail("A Second Copy Spares The Origin", $"{_fetches} objects were fetched again");
        }

        int Failures(SimHost host, Func<Task<bool>> send)
        {
            var answers = new List<bool>();
            host.Process.Begin(async () =>
            {
                while (answers.Count < Tries)
                    answers.Add(await send());
            });
            until("Every Request Ends", () => answers.Count == Tries);
            return answers.Count(isOk => !isOk);
        }
    }

    private static JsonObject Behavior(string path, string cache) => new()
    {
        ["path"] = path,
        ["cache"] = cache,
        ["origin"] = $"http://{Origin}",
        ["origin-timeout"] = "500 ms",
        ["second-origin"] = "none",
        ["budget"] = "none",
        ["shield"] = "none",
        ["methods"] = "all",
        ["second-copy"] = "on",
    };

    private static async Task<bool> SendAsync(SimHost host, HttpMethod method, string target)
    {
        try
        {
            using var response = await SimLinks.ServeAsync(new(method, $"http://{SwarmSite.Host}{target}"), host.Edge!.ServeViewerAsync);
            return response.IsSuccessStatusCode;
        }
        catch (HttpRequestException)
        {
            return false;
        }
    }

    private void CheckDns(SimEdges edges, Action<string, Func<bool>> until)
    {
        var control = edges["c1"].Node;
        until("Viewers Get The Nearest Region", () => NetworkStatus.Of(control).Edges.All(edge => edge.State == NetworkStatus.Serving)
            && control.Edges.All.All(edge => edge.Probes is [{ Fastest: not null }]));
        var all = NetworkStatus.Of(control).Edges;
        foreach (var region in all.Select(edge => edge.Region))
        {
            var isNear = Named(region).All(edge => edge.Region == region);
            if (!isNear)
                _simulation.Fail("Viewers Get The Nearest Region", $"DNS names a far edge for {region}");
        }

        // A slow edge gives way only to another one of its region.
        var victim = all[_random.Next(all.Count)];
        var isSlow = all.Count(edge => edge.Region == victim.Region) > 1 && _random.Chance(0.5);
        edges.PublicDelays[victim.Name] = isSlow ? TimeSpan.FromMilliseconds(500) : Timeout.InfiniteTimeSpan;
        until("Probes Take An Edge Out", () => all.Count == 1 || Named(victim.Region) is [_, ..] named && named.All(IsOther));
        edges.PublicDelays.Clear();

        bool IsOther(EdgeStatus edge) => edge.Name != victim.Name;

        EdgeStatus[] Named(string region) => new EdgeChoice(NetworkStatus.Of(control), _random).For([region]);
    }
}
