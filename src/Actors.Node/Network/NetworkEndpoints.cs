using System.Text;
using System.Text.Json.Nodes;
using Actors.Edge;
using Actors.Edge.Certificates;
using Actors.Edge.Control;
using Actors.Edge.Hosting;
using Actors.Edge.Peers;
using Actors.Edge.Serving;
using Actors.Edge.Settings;
using Actors.Hosting.Http;
using Actors.Replication.Operations;
using Akka.Configuration;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.DependencyInjection;

namespace Actors.Node.Network;

/// <param name="Host">The host name that the network has given, with the port of the first edge.</param>
/// <param name="Staged">Newer settings that only <paramref name="FirstEdges"/> use.</param>
/// <param name="Stopped">Why the last roll-out was stopped.</param>
internal sealed record DistributionEntry(
    string Id, string Host, long Revision, JsonNode Settings, JsonNode? Staged, IReadOnlyList<string> FirstEdges, string? Stopped)
{
    /// <summary>The ordered certificates. Null in a list, and in the answer to a change.</summary>
    public IReadOnlyList<CertificateStatus>? Certificates { get; init; }
}

/// <summary>The answer to a change.</summary>
/// <param name="Edges">With <c>?wait=edges</c>.</param>
internal sealed record Changed(long Revision, DistributionEntry? Distribution, Confirmation? Edges)
{
    /// <summary>About the settings of the distribution, one line each.</summary>
    public IReadOnlyList<string> Warnings { get; init; } = [];
}

internal sealed record DistributionList(IReadOnlyList<DistributionEntry> Distributions);

internal sealed record KeyList(IReadOnlyList<SigningKey> Keys);

/// <summary>The bytes that the viewers of a distribution have got.</summary>
internal sealed record TrafficEntry(string Distribution, long Today, long ThisMonth, long LastMonth, TrafficAlarm? Alarm);

internal sealed record BudgetList(IReadOnlyList<BudgetAccount> Budgets)
{
    public IReadOnlyList<TrafficEntry> Traffic { get; init; } = [];
}

internal sealed record PathList(IReadOnlyList<PathSummary> Paths);

/// <summary>The HTTP API of the delivery network, for one request.</summary>
internal sealed class NetworkEndpoints(HttpContext context, NetworkService network, Query query)
{
    private NetworkNode Node => network.Node;

    private ControlClient Control => Node.Control;

    /// <summary>For commands that would count twice if they were repeated.</summary>
    private ControlClient Once => Control with { Token = KeysEndpoints.TokenOf(context.Request) };

    private int ViewersPort => Node.Roster.Network.Edges is [var first, ..] ? first.Viewers.Port : 80;

    private string Id => (string)context.Request.RouteValues["id"]!;

    public static IEnumerable<ApiRoute> Routes =>
    [
        Read("/v1/edges", "listEdges",
            "Reports the edges. Answers {domain, networks, locations, places, hasProbes, certificates, edges: [{name, region, viewers, "
            + "state, revision, confirmedAt, load, traffic, roundTrips, near, warnings, publish, weight, tlsPort}]}. The traffic is "
            + "{requests, hits, bytesToViewers, bytesFromOrigins}. The figures are about a second old, and need no control group.",
            request => Task.FromResult(NetworkStatus.Of(request.Node))),
        Read("/v1/edges/log", "getEdgeLog",
            "Sums up the requests for each behavior. Each item of paths has proposedSeconds for its min-time, and the personalHeader "
            + "that has last prevented a copy.",
            request => request.LogAsync()),
        Read("/v1/budgets", "listBudgets",
            "Reports the budgets of origins, and the traffic to viewers. Answers {budgets: [{origin, day, budget, granted, sent}], "
            + "traffic: [{distribution, today, thisMonth, lastMonth, alarm}]}, in bytes.",
            request => request.BudgetsAsync()),
        Read("/v1/distributions", "listDistributions",
            "Lists the distributions. Answers {distributions}, with items as in getDistribution.", async request =>
            new DistributionList([.. (await request.Control.NewsAsync(0)).Changes.Select(request.EntryOf).OfType<DistributionEntry>()])),
        Read("/v1/distributions/{id}", "getDistribution",
            "Describes a distribution. The id may be one of its host names. Answers {id, host, revision, settings, staged, firstEdges, "
            + "stopped, certificates: [{host, state, expires, nextOrder, error}]}. The settings of a running roll-out are in staged, and "
            + "stopped says why the last one ended early.",
            request => request.DescribeAsync()),
        Read("/v1/signing-keys", "listSigningKeys",
            "Lists the signing keys. Answers {keys: [{id, group, publicKey}]}. A withdrawn key has no publicKey, and a restored one has "
            + "unconfirmed instead.", async request =>
            new KeyList([.. (await request.Control.NewsAsync(0)).Changes.Select(change => change.Key).OfType<SigningKey>()])),
        Change("POST", "/v1/edges/begin-empty", "beginEmptyNetwork", "Drops all sites, after the control group has lost its settings.",
            async request => new Change(await request.Control.BeginEmptyAsync())),
        Change("POST", "/v1/distributions", "createDistribution",
            "Creates a distribution. The body has its settings as JSON or HOCON. With an Idempotency-Key, a repetition creates no "
            + "second one. Each change of the CDN answers {revision, distribution, edges, warnings} when it is committed. With "
            + "wait=edges, the node first asks each edge, and edges is {confirmed, milliseconds, refusals, missing: [{name, holdsFrom, "
            + "answers}]}.",
            request => request.CreateAsync())
            with { Body = ApiContent.AnyJson, Answers = [(201, ApiContent.AnyJson)] },
        Change("PUT", "/v1/distributions/{id}", "setDistribution",
            "Replaces the settings of a distribution. They roll out in stages, or at once with roll-out=now.",
            request => request.SetAsync(), "roll-out") with { Body = ApiContent.AnyJson },
        Change("PATCH", "/v1/distributions/{id}", "changeDistribution",
            "Changes single settings of a distribution. A null removes a setting. With path, it changes the behavior for that pattern.",
            request => request.SetAsync(), "roll-out", "path") with { Body = ApiContent.AnyJson },
        Change("DELETE", "/v1/distributions/{id}", "deleteDistribution", "Deletes a distribution.",
            request => request.Once.DeleteAsync(request.Id)),
        Change("POST", "/v1/distributions/{id}/invalidations", "invalidate",
            "Invalidates the targets in the lines of the body. With wait=edges, the member edges.missing of the answer names the edges "
            + "that have not confirmed it.",
            request => request.InvalidateAsync()) with { Right = Right.Write, Body = ApiContent.Text },
        Change("PUT", "/v1/signing-keys/{id}", "addSigningKey",
            "Adds a public key. The body is the key as PEM.",
            request => request.AddKeyAsync(), "group")
            with { Body = ApiContent.Text },
        Change("POST", "/v1/signing-keys/{id}/confirmation", "confirmSigningKey", "Makes a key of a restored backup valid again.",
            request => request.Control.ConfirmKeyAsync(request.Id)),
        Change("DELETE", "/v1/signing-keys/{id}", "withdrawSigningKey", "Withdraws a signing key.",
            request => request.Control.WithdrawKeyAsync(request.Id)),
    ];

    private static ApiRoute Read<T>(string path, string name, string summary, Func<NetworkEndpoints, Task<T>> answer) =>
        Route("GET", path, Right.Read, name, summary, answer, []);

    private static ApiRoute Change(
        string method, string path, string name, string summary, Func<NetworkEndpoints, Task<Change>> change, params string[] parameters) =>
        Route(method, path, Right.Operate, name, summary, request => request.ChangeAsync(change), ["wait", .. parameters]);

    private static ApiRoute Route<T>(
        string method, string path, Right right, string name, string summary, Func<NetworkEndpoints, Task<T>> answer, string[] parameters)
        => new(method, path, right, name, summary, request => AnswerAsync(request.Context, answer, parameters))
        {
            Parameters = [.. parameters],
            Answer = ApiContent.AnyJson,
            Concerns = _ => Scope.Group(NetworkService.Name),
        };

    private static async Task AnswerAsync<T>(HttpContext context, Func<NetworkEndpoints, Task<T>> answer, string[] parameters)
    {
        var network = context.RequestServices.GetService<NetworkService>()
            ?? throw new ProblemException(new Problem(404, "no-such-path", "this cluster is no delivery network: its configuration needs actors.edges, as config/cdn.conf has it"));
        try
        {
            await context.AnswerAsync(await answer(new NetworkEndpoints(context, network, new Query(context, parameters))));
        }
        catch (ConfigurationException e)
        {
            throw new ProblemException(new Problem(400, "bad-parameter", e.Message) { Parameter = "body" });
        }
        catch (OperationFailedException e)
        {
            throw new ProblemException(ControlMachine.Missing.Matches(e.Message)
                ? new Problem(404, "no-such-path", e.Message)
                : Problem.Of(e.Outcome, e.Message));
        }
    }

    private async Task<Changed> ChangeAsync(Func<NetworkEndpoints, Task<Change>> make)
    {
        var waits = query.OneOf("wait", "commit", "edges") == "edges";
        var change = await make(this);
        return new Changed(change.Revision, EntryOf(change), waits ? await Node.ConfirmAsync(change) : null)
        {
            Warnings = Control.WarningsOf(change),
        };
    }

    private async Task<DistributionEntry> DescribeAsync()
    {
        var change = await Control.FindAsync(Id);
        return EntryOf(change)! with { Certificates = await NetworkCertificates.StatusAsync(Node, change.Distribution!) };
    }

    private async Task<Change> CreateAsync()
    {
        var change = await Once.CreateAsync(Presets.RequireChosen(SettingsDocument.Parse(await BodyAsync())));
        (context.Response.StatusCode, context.Response.Headers.Location) = (StatusCodes.Status201Created, $"/v1/distributions/{change.Distribution!.Id}");
        return change;
    }

    private async Task<Change> SetAsync()
    {
        var given = SettingsDocument.Parse(await BodyAsync());
        var path = query.Bytes("path") is [_, ..] bytes ? Encoding.UTF8.GetString(bytes) : null;
        return await Control.SetAsync(
            Id, old => HttpMethods.IsPut(context.Request.Method) ? given : SettingsDocument.Change(old, given, path), query.OneOf("roll-out", "stages", "now") == "now" ? [] : Node.FirstEdges());
    }

    private async Task<Change> InvalidateAsync() => await Control.InvalidateAsync(Id, (await BodyAsync()).Split('\n', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries));

    private async Task<Change> AddKeyAsync() => await Control.AddKeyAsync(Id, query.Required("group", "the key group that signed-by names"), await BodyAsync());

    private async Task<BudgetList> BudgetsAsync() => new(await Control.BudgetsAsync())
    {
        Traffic = (await Control.TrafficAsync(DateOnly.FromDateTime(Node.Time.GetUtcNow().UtcDateTime))).ConvertAll(each =>
            new TrafficEntry(each.Account.Distribution, each.Account.OnDay, each.Account.InMonth, each.Account.InMonthBefore, each.Alarm)),
    };

    private async Task<PathList> LogAsync() => new(await network.LogAsync());

    private async Task<string> BodyAsync()
    {
        using var text = new StreamReader(new MemoryStream((await RequestBody.ReadAsync(context.Request, 4 * SettingsDocument.MaxBytes, "the body")).ToArray()));
        return await text.ReadToEndAsync();
    }

    private DistributionEntry? EntryOf(Change change) => change.Distribution is not { Current: { } current } record ? null : new(
        record.Id, new UriBuilder("http", $"{record.Id}.{Node.Settings.Domain}", ViewersPort).Uri.Authority, change.Revision,
        JsonNode.Parse(current.Json)!, JsonNode.Parse(record.Staged?.Json ?? "null"), record.FirstEdges, record.Stopped);
}
