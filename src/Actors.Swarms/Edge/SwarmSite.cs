using System.Net;
using System.Text.Json.Nodes;
using Actors.Edge.Fetching;

namespace Actors.Edge.Simulation;

/// <summary>The distribution of a run and its origins. All objects change all the time: the content of an object is the time of its version.</summary>
internal sealed class SwarmSite
{
    public const string Host = "site.test";

    private const long Budget = 10_000_000;
    private const long ResponseBytes = 600_000;

    private readonly TestKit.Simulation _simulation;
    private readonly ControlHistory _history;
    private readonly SeededRandom _random;
    private readonly Dictionary<DateOnly, long> _sent = [];
    private readonly TimeSpan _version;
    private readonly int _slowestMs;
    private readonly int _maxAge;
    private readonly double _failures;
    private readonly bool _hasBudget;
    private readonly bool _hasSecond;
    private readonly bool _hasSecondCopy;

    public SwarmSite(TestKit.Simulation simulation, ControlHistory history)
    {
        (_simulation, _history, _random) = (simulation, history, simulation.RandomFor("site"));
        (Asks, HasShield, _hasBudget, _hasSecond) = (_random.Chance(0.5), _random.Chance(0.5), _random.Chance(0.3), _random.Chance(0.5));
        _version = TimeSpan.FromMilliseconds(_random.Chance(0.7) ? 1 : 3_000);
        _slowestMs = _random.Chance(0.5) ? 20 : 1_500;
        _maxAge = _random.Chance(0.8) ? 3_600 : 3;
        _failures = _random.Chance(0.7) ? 0 : _random.NextDouble();
        (Pool, Routes) = (new SwarmPool(simulation), new SwarmRoutes(simulation));
        Photos = new SwarmPhotos(simulation);
        _hasSecondCopy = _random.Chance(0.3);
    }

    public SwarmPool Pool { get; }
    public SwarmRoutes Routes { get; }
    public SwarmPhotos Photos { get; }
    public bool Asks { get; }
    public bool HasShield { get; }

    /// <summary>Some origin answers each request.</summary>
    public bool IsReliable => _hasSecond || (!_hasBudget && _failures == 0);

    /// <summary>The answers of the origins for the path <c>/cold</c>.</summary>
    public int ColdFetches { get; private set; }

    public JsonObject Settings => new()
    {
        ["hosts"] = Host,
        ["origin"] = "http://first",
        ["second-origin"] = _hasSecond ? "http://second" : null,
        ["budget"] = _hasBudget ? Budget : null,
        ["shield"] = HasShield ? "eu" : null,
        ["second-copy"] = _hasSecondCopy ? "on" : null,
        ["when-cut-off"] = Asks ? "ask" : "serve",
        ["behaviors"] = new JsonArray(
        [
            new JsonObject { ["path"] = "/private", ["signed-by"] = "readers" },
            .. SwarmPool.Behaviors, .. SwarmRoutes.Behaviors, SwarmPhotos.Behavior,
        ]),
    };

    public static bool IsNamedBy(string target, string path) => target == path || target == $"tag:{path[^1]}" || (target[^1] == '*' && path.StartsWith(target[..^1], StringComparison.Ordinal));

    public long VersionAt(TimeSpan time) => time.Ticks / _version.Ticks;

    public async Task<HttpResponseMessage> AnswerAsync(SimProcess from, HttpRequestMessage request, Portion? portion, CancellationToken cancellation)
    {
        if (SwarmPool.Has(request.RequestUri!))
            return await Pool.AnswerAsync(from, request.RequestUri!, cancellation);
        if (SwarmRoutes.Has(request.RequestUri!))
            return await Routes.AnswerAsync(from, request, cancellation);
        if (SwarmPhotos.Has(request.RequestUri!))
            return Photos.Answer(request);
        var (isFirst, path) = (request.RequestUri!.Host == "first", request.RequestUri.AbsolutePath);
        if (isFirst && path != "/cold" && _random.Chance(_failures))
            throw new HttpRequestException("the origin refuses the connection");
        if (portion is not null)
        {
            await portion.TakeAsync(ResponseBytes);
            portion.Received(ResponseBytes);
        }

        if (isFirst && _hasBudget && (_sent[_history.Day] = _sent.GetValueOrDefault(_history.Day) + ResponseBytes) > Budget)
            _simulation.World.Fail("Budgets Hold", $"the origin has sent {_sent[_history.Day]} of {Budget} bytes on {_history.Day}");
        ColdFetches += path == "/cold" ? 1 : 0;
        var version = VersionAt(_simulation.Now);
        await Task.Delay(TimeSpan.FromMilliseconds(1 + _random.Next(_slowestMs)), from.Time, cancellation);
        var isKnown = request.Headers.IfNoneMatch.Any(tag => tag.Tag == $"\"{version}\"");
        return new HttpResponseMessage(isKnown ? HttpStatusCode.NotModified : HttpStatusCode.OK)
        {
            Headers = { { "ETag", $"\"{version}\"" }, { "Cache-Control", $"max-age={(path == "/cold" ? 3_600 : _maxAge)}" }, { "Cache-Tag", $"{path[^1]}" } },
            Content = isKnown ? null : new StringContent($"{version}"),
        };
    }
}
