using Actors.Clustering;
using Actors.Membership;
using Actors.Replication;
using Microsoft.AspNetCore.Http;

namespace Actors.Hosting.Http;

/// <summary>The answer of <c>GET /v1/keyspaces/{keyspace}/shards/{shard}/why</c>.</summary>
internal sealed record ShardPlace(string Shard, string Why);

/// <summary>
/// <c>POST /v1/keyspaces/{keyspace}/shards/{shard}/split</c> and <c>/merge</c>: hand places of a shard to another one, and answer when that is done. <c>GET .../why</c>: what keeps the copies of the
/// shard where they are.
/// </summary>
internal static class ShardsEndpoint
{
    public static Task SplitAsync(HttpContext context, IKeyspace keyspace, IClusterAdmin admin) =>
        ReshapeAsync(context, keyspace, admin.SplitAsync);

    public static Task MergeAsync(HttpContext context, IKeyspace keyspace, IClusterAdmin admin) =>
        ReshapeAsync(context, keyspace, admin.MergeAsync);

    public static async Task MoveAsync(HttpContext context, IKeyspace keyspace, IClusterAdmin admin)
    {
        var query = new Query(context, "from", "to");
        var (source, target) = (query.Node("from", "the node that gives its copy away"), query.Node("to", "the node that gets a copy"));
        await admin.MoveAsync(Find(context, keyspace), source, target, context.RequestAborted);
        context.Response.StatusCode = StatusCodes.Status204NoContent;
    }

    public static async Task WhyAsync(HttpContext context, IKeyspace keyspace, IClusterAdmin admin)
    {
        _ = new Query(context);
        var shard = Find(context, keyspace);
        await context.AnswerAsync(new ShardPlace(shard.Value, await admin.ExplainAsync(shard, context.RequestAborted)));
    }

    private static async Task ReshapeAsync(HttpContext context, IKeyspace keyspace, Func<GroupId, CancellationToken, Task> reshape)
    {
        _ = new Query(context);
        var shard = Find(context, keyspace);
        await reshape(shard, context.RequestAborted);
        await context.AnswerAsync(new { keyspace = keyspace.Name, shards = keyspace.Shards.Count });
    }

    private static GroupId Find(HttpContext context, IKeyspace keyspace)
    {
        var name = (string)context.Request.RouteValues["shard"]!;
        return keyspace.Shards.Count == 0 ? throw new ProblemException(Problem.Of(Outcome.Unavailable, $"this node has not learned the shards of keyspace '{keyspace.Name}' yet, or has other settings for it: see its log"))
            : keyspace.Shards.Where(shard => shard.Value == name).ToList() is [var found] ? found
            : throw new ProblemException(Problem.NoSuchGroup($"keyspace '{keyspace.Name}' has no shard '{name}': it has such as {keyspace.Shards[0]}"));
    }
}
