using Actors.Replication;
using Microsoft.AspNetCore.Http;

namespace Actors.Hosting.Http;

/// <summary>The body of <c>/v1/balance</c>.</summary>
/// <param name="On">Whether the copies of shards move by themselves.</param>
/// <param name="Drained">The nodes that should hold no shards.</param>
internal sealed record BalanceState(bool On, IReadOnlyList<string> Drained);

/// <summary><c>GET /v1/balance</c> and <c>PUT /v1/balance?on=true</c>: whether the copies of shards move by themselves. <c>PUT</c> and <c>DELETE /v1/balance/drained/{node}</c>: which nodes should hold none.</summary>
internal static class BalanceEndpoint
{
    public static async Task GetAsync(HttpContext context, IReplication replication)
    {
        _ = new Query(context);
        RequireKeyspaces(replication);
        if (await BalanceSwitch.IsOnAsync(replication) is not { } isOn || await BalanceSwitch.DrainedAsync(replication) is not { } drained)
            throw new ProblemException(Problem.Of(Outcome.Unavailable, "the group that stores the switch does not answer"));
        await context.AnswerAsync(new BalanceState(isOn, drained));
    }

    public static async Task PutAsync(HttpContext context, IReplication replication)
    {
        var query = new Query(context, "on");
        _ = query.Required("on", "true or false");
        RequireKeyspaces(replication);
        KeysEndpoints.ThrowUnlessOk(await BalanceSwitch.SetAsync(replication, query.OneOf("on", "true", "false") == "true"));
        context.Response.StatusCode = StatusCodes.Status204NoContent;
    }

    public static async Task DrainAsync(HttpContext context, IReplication replication, ShardBalancer? balancer, bool isDrained)
    {
        _ = new Query(context);
        RequireKeyspaces(replication);
        var node = (string)context.Request.RouteValues["node"]!;
        if (balancer!.Nodes.All(known => known.Value != node))
            throw new ProblemException(new Problem(404, "node-not-found", $"node '{node}' may hold no shards anyway: {string.Join(", ", balancer.Nodes.Order())} may"));
        KeysEndpoints.ThrowUnlessOk(await BalanceSwitch.DrainAsync(replication, node, isDrained));
        context.Response.StatusCode = StatusCodes.Status204NoContent;
    }

    private static void RequireKeyspaces(IReplication replication)
    {
        if (replication.Keyspaces.Count == 0)
            throw new ProblemException(new Problem(404, "keyspace-not-found", "this node's configuration has no keyspaces, so there is nothing to balance"));
    }
}
