using Actors.Clustering;
using Microsoft.AspNetCore.Http;
using static Actors.Hosting.Http.ApiContent;

namespace Actors.Hosting.Http;

/// <summary>See <see cref="RegionPromise"/>.</summary>
internal sealed record PromiseEntry(string Keyspace, string Setting, IReadOnlyList<string> Breaches);

/// <summary>See <see cref="RegionStatus"/>.</summary>
internal sealed record RegionEntry(
    string Name, bool Closed, IReadOnlyList<string> Nodes, IReadOnlyList<string> Shards, IReadOnlyList<PromiseEntry> Promises,
    IReadOnlyList<string> Down);

/// <summary>The answer of <c>GET /v1/regions</c>.</summary>
internal sealed record RegionsDocument(IReadOnlyList<RegionEntry> Regions);

/// <summary>Lists, closes and opens regions.</summary>
internal static class RegionsEndpoints
{
    private const string Region = "/v1/regions/{region}";

    public static ApiRoute[] Routes() =>
    [
        new("GET", "/v1/regions", Right.Read, "listRegions",
            "Lists the regions with their nodes, shards and promises. A promise without breaches holds.",
            ListAsync) { Answer = Json<RegionsDocument>() },
        new("POST", Region + "/close", Right.Operate, "closeRegion",
            "Closes a region without keys, so that its nodes can leave. After 504, the closing continues. The request may be repeated.",
            r => ChangeAsync(r.Context, r.Admin.CloseRegionAsync)),
        new("POST", Region + "/open", Right.Operate, "openRegion", "Lets a closed region get shards again.",
            r => ChangeAsync(r.Context, r.Admin.OpenRegionAsync)),
    ];

    private static async Task ListAsync(ApiRequest request)
    {
        _ = new Query(request.Context);
        var regions = await request.Admin.RegionsAsync(request.Context.RequestAborted);
        await request.Context.AnswerAsync(new RegionsDocument([.. regions.Select(Entry)]));

        static RegionEntry Entry(RegionStatus region) => new(
            region.Name,
            region.IsClosed,
            [.. region.Nodes.Select(node => node.Value)],
            [.. region.Shards.Select(shard => shard.Value)],
            [.. region.Promises.Select(promise => new PromiseEntry(promise.Keyspace, promise.Setting, promise.Breaches))],
            [.. region.Down.Select(node => node.Value)]);
    }

    private static async Task ChangeAsync(HttpContext context, Func<string, CancellationToken, Task> change)
    {
        _ = new Query(context);
        try
        {
            await change((string)context.Request.RouteValues["region"]!, context.RequestAborted);
        }
        catch (KeyNotFoundException e)
        {
            throw new ProblemException(new Problem(404, "region-not-found", e.Message));
        }

        context.Response.StatusCode = StatusCodes.Status204NoContent;
    }
}
