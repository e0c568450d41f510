using System.Text;
using System.Text.Json.Nodes;
using Actors.Edge;
using Actors.Edge.Control;
using Actors.Edge.Hosting;
using Actors.Edge.Peers;
using Actors.Edge.Serving;
using Actors.Edge.Settings;
using Actors.Node.Http;
using Actors.Replication.Operations;
using Akka.Configuration;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.DependencyInjection;

namespace Actors.Node.Network;

/// <param name="Host">The host name that the network has given, with the port of the first edge.</param>
/// <param name="Staged">Newer settings that only <paramref name="FirstEdges"/> use.</param>
/// <param name="Stopped">Why the last roll-out was stopped.</param>
internal sealed record DistributionEntry(string Id, string Host, long Revision, JsonNode Settings, JsonNode? Staged, IReadOnlyList<string> FirstEdges, string? Stopped);

/// <summary>The answer to a change.</summary>
/// <param name="Edges">With <c>?wait=edges</c>.</param>
internal sealed record Changed(long Revision, DistributionEntry? Distribution, Confirmation? Edges);

internal sealed record DistributionList(IReadOnlyList<DistributionEntry> Distributions);

internal sealed record KeyList(IReadOnlyList<SigningKey> Keys);

internal sealed record BudgetList(IReadOnlyList<BudgetAccount> Budgets);

internal sealed record PathList(IReadOnlyList<PathSummary> Paths);

/// <summary>The HTTP API of the delivery network, for one request.</summary>
internal sealed class NetworkEndpoints(HttpContext context, NetworkService network, Query query)
{
    private NetworkNode Node => network.Node;

    private ControlClient Control => Node.Control;

    /// <summary>For commands that would count twice if they were repeated.</summary>
    private ControlClient Once => Control with { Token = KeysEndpoints.TokenOf(context.Request) };

    private string Id => (string)context.Request.RouteValues["id"]!;

    public static void MapTo(WebApplication app, Action<string, RequestDelegate> mapRead)
    {
        mapRead("/v1/edges", Answer(request => Task.FromResult(NetworkStatus.Of(request.Node))));
        mapRead("/v1/edges/log", Answer(request => request.LogAsync()));
        mapRead("/v1/budgets", Answer(async request => new BudgetList(await request.Control.BudgetsAsync())));
        mapRead("/v1/distributions", Answer(async request => new DistributionList([.. (await request.Control.NewsAsync(0)).Changes.Select(request.EntryOf).OfType<DistributionEntry>()])));
        mapRead("/v1/distributions/{id}", Answer(async request => request.EntryOf(await request.Control.FindAsync(request.Id))));
        mapRead("/v1/signing-keys", Answer(async request => new KeyList([.. (await request.Control.NewsAsync(0)).Changes.Select(change => change.Key).OfType<SigningKey>()])));
        app.MapPost("/v1/distributions", Change(request => request.CreateAsync()));
        app.MapPut("/v1/distributions/{id}", Change(request => request.SetAsync(), "roll-out"));
        app.MapPatch("/v1/distributions/{id}", Change(request => request.SetAsync(), "roll-out", "path"));
        app.MapDelete("/v1/distributions/{id}", Change(request => request.Once.DeleteAsync(request.Id)));
        app.MapPost("/v1/distributions/{id}/invalidations", Change(request => request.InvalidateAsync()));
        app.MapPut("/v1/signing-keys/{id}", Change(request => request.AddKeyAsync(), "group"));
        app.MapDelete("/v1/signing-keys/{id}", Change(request => request.Control.WithdrawKeyAsync(request.Id)));
    }

    /// <summary>A distribution must not show this API to its viewers, under whichever name its origin leads here.</summary>
    public static void RefuseEdges(WebApplication app)
    {
        if (app.Services.GetService<NetworkSettings>()?.LoopMark is not { } mark)
            return;
        app.Use(next => context => context.Request.Headers["CDN-Loop"].ToString().Contains(mark, StringComparison.Ordinal)
            ? throw new ProblemException(new Problem(403, "foreign-origin", "the HTTP API of a node cannot be the origin of a distribution"))
            : next(context));
    }

    private static RequestDelegate Change(Func<NetworkEndpoints, Task<Change>> change, params string[] parameters) => Answer(request => request.ChangeAsync(change), ["wait", .. parameters]);

    private static RequestDelegate Answer<T>(Func<NetworkEndpoints, Task<T>> answer, params string[] parameters) => async context =>
    {
        var network = context.RequestServices.GetService<NetworkService>()
            ?? throw new ProblemException(new Problem(404, "no-such-path", "this cluster is no delivery network: its configuration needs actors.edges, as config/cdn.conf has it"));
        try
        {
            await context.Response.WriteAsJsonAsync(await answer(new NetworkEndpoints(context, network, new Query(context, parameters))), context.RequestAborted);
        }
        catch (ConfigurationException e)
        {
            throw new ProblemException(new Problem(400, "bad-parameter", e.Message) { Parameter = "body" });
        }
        catch (OperationFailedException e)
        {
            throw new ProblemException(e.Message.StartsWith(ControlMachine.Missing, StringComparison.Ordinal) ? new Problem(404, "no-such-path", e.Message) : Problem.Of(e.Outcome, e.Message));
        }
    };

    private async Task<Changed> ChangeAsync(Func<NetworkEndpoints, Task<Change>> make)
    {
        var waits = query.OneOf("wait", "commit", "edges") == "edges";
        var change = await make(this);
        return new Changed(change.Revision, EntryOf(change), waits ? await Node.ConfirmAsync(change) : null);
    }

    private async Task<Change> CreateAsync()
    {
        var change = await Once.CreateAsync(SettingsDocument.Parse(await BodyAsync()));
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

    private async Task<PathList> LogAsync() => new(await network.LogAsync());

    private async Task<string> BodyAsync()
    {
        using var text = new StreamReader(new MemoryStream((await RequestBody.ReadAsync(context.Request, 4 * SettingsDocument.MaxBytes, "the body")).ToArray()));
        return await text.ReadToEndAsync();
    }

    private DistributionEntry? EntryOf(Change change) => change.Distribution is not { Current: { } current } record ? null : new(
        record.Id, new UriBuilder("http", $"{record.Id}.{Node.Settings.Domain}", Node.Settings.Edges[0].Viewers.Port).Uri.Authority, change.Revision,
        JsonNode.Parse(current.Json)!, JsonNode.Parse(record.Staged?.Json ?? "null"), record.FirstEdges, record.Stopped);
}
