using Actors.Clustering;
using Actors.Membership;
using Microsoft.AspNetCore.Http;

namespace Actors.Hosting.Http;

/// <summary>The body of <c>/v1/balance</c>.</summary>
/// <param name="On">Whether the copies of shards move by themselves.</param>
/// <param name="Drained">The nodes that should hold no shards.</param>
internal sealed record BalanceState(bool On, IReadOnlyList<string> Drained)
{
    /// <summary>For each drained node, the groups that stay on it.</summary>
    public Dictionary<string, string[]> Staying { get; init; } = [];

    /// <inheritdoc cref="BalanceStatus.Moving"/>
    public Dictionary<string, string[]> Moving { get; init; } = [];

    /// <inheritdoc cref="BalanceStatus.Blocked"/>
    public Dictionary<string, string[]> Blocked { get; init; } = [];
}

/// <summary>
/// <c>GET /v1/balance</c> and <c>PUT /v1/balance?on=true</c>: whether the copies of shards move by themselves. <c>PUT</c> and <c>DELETE
/// /v1/balance/drained/{node}</c>: which nodes should hold none.
/// </summary>
internal static class BalanceEndpoint
{
    public static async Task GetAsync(ApiRequest request)
    {
        _ = new Query(request.Context);
        var balance = await AdminOf(request).GetBalanceAsync(request.Context.RequestAborted);
        await request.Context.AnswerAsync(new BalanceState(balance.IsOn, [.. balance.Drained.Select(node => node.Value)])
        {
            Staying = Names(balance.Staying),
            Moving = Names(balance.Moving),
            Blocked = Names(balance.Blocked),
        });

        static Dictionary<string, string[]> Names(IReadOnlyDictionary<NodeId, IReadOnlyList<GroupId>> groups) =>
            groups.ToDictionary(node => node.Key.Value, node => node.Value.Select(group => group.Value).ToArray());
    }

    public static async Task PutAsync(ApiRequest request)
    {
        var query = new Query(request.Context, "on");
        _ = query.Required("on", "true or false");
        await AdminOf(request).SetBalanceAsync(query.OneOf("on", "true", "false") == "true", request.Context.RequestAborted);
        request.Context.Response.StatusCode = StatusCodes.Status204NoContent;
    }

    public static async Task DrainAsync(ApiRequest request, bool isDrained)
    {
        var context = request.Context;
        _ = new Query(context);
        var admin = AdminOf(request);
        try
        {
            var node = new NodeId((string)context.Request.RouteValues["node"]!);
            await (isDrained ? admin.DrainAsync(node, context.RequestAborted) : admin.UndrainAsync(node, context.RequestAborted));
        }
        catch (Exception e) when (e is KeyNotFoundException or ArgumentException)
        {
            throw new ProblemException(new Problem(404, "node-not-found", e.Message));
        }

        context.Response.StatusCode = StatusCodes.Status204NoContent;
    }

    private static IClusterAdmin AdminOf(ApiRequest request) => request.Replication.Keyspaces.Count > 0
        ? request.Admin
        : throw new ProblemException(
            new Problem(404, "keyspace-not-found", "this node's configuration has no keyspaces, so there is nothing to balance"));
}
