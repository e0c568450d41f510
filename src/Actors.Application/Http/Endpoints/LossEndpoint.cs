using Actors.Clustering;
using Actors.Membership;
using Actors.Replication;
using Actors.Replication.Operations;
using Microsoft.AspNetCore.Http;

namespace Actors.Hosting.Http;

/// <summary>The answer of <c>GET /v1/groups/{group}/accept-loss</c>: see <see cref="LossPlan"/>.</summary>
internal sealed record LossDocument(string Group, string Node, long Epoch, long Index, string Warning, string Kind)
{
    public static LossDocument Of(LossPlan plan) =>
        new(plan.Group.Value, plan.Node.Value, plan.Last.Epoch.Value, plan.Last.Index, plan.Warning, GroupMode.Word(plan.Kind));
}

/// <summary>The answer of <c>GET /v1/accept-loss</c>: see <see cref="LossRound"/>.</summary>
internal sealed record LossRoundDocument(IReadOnlyList<LossDocument> Plans, IReadOnlyList<string> Refusals);

/// <summary>Plans and accepts a loss. Also works for reserved groups, such as the directory's.</summary>
internal static class LossEndpoint
{
    public static async Task GetAsync(HttpContext context, IClusterAdmin admin, string group)
    {
        var query = new Query(context, "from");
        NodeId? from = query.Has("from") ? query.Node("from", "") : null;
        var plan = await InGroupAsync(group, id => admin.PlanLossAsync(id, from, context.RequestAborted));
        await context.AnswerAsync(LossDocument.Of(plan));
    }

    public static async Task GetRoundAsync(HttpContext context, IClusterAdmin admin)
    {
        _ = new Query(context);
        var round = await admin.PlanLossesAsync(context.RequestAborted);
        await context.AnswerAsync(new LossRoundDocument([.. round.Plans.Select(LossDocument.Of)], round.Refusals));
    }

    /// <summary>With <c>from</c>, it answers when the group serves. Without, it answers when this node's decision is durable.</summary>
    public static async Task PostAsync(HttpContext context, IClusterAdmin admin, string group, IReplication own)
    {
        var query = new Query(context, "epoch", "index", "from", "kind");
        var kind = Enum.Parse<LossKind>(query.OneOf("kind", "continue", "choose", "empty", "rebuild"), ignoreCase: true);
        var last = new LogPosition(new Epoch(query.Number("epoch", 1, long.MaxValue, 0)), query.Number("index", 1, long.MaxValue, 0));
        var node = query.Has("from") ? query.Node("from", "") : own.Node;
        await context.AnswerAsync(await InGroupAsync(group, async id =>
        {
            if (query.Has("from") || kind is not LossKind.Continue)
                await admin.AcceptLossAsync(new LossPlan(id, node, last) { Kind = kind }, context.RequestAborted);
            else if (await own.AcceptLossAsync(id, last) is { Length: > 0 } refusal)
                throw GroupOperator.Refused(refusal);
            return new { group, node = node.Value };
        }));
    }

    private static async Task<T> InGroupAsync<T>(string group, Func<GroupId, Task<T>> operation)
    {
        try
        {
            return await operation(new GroupId(group));
        }
        catch (OperationFailedException e) when (e.Outcome is Outcome.Failed)
        {
            throw new ProblemException(new Problem(409, "not-accepted", e.Message));
        }
        catch (Exception e) when (e is KeyNotFoundException or ArgumentException)
        {
            throw new ProblemException(Problem.NoSuchGroup(e.Message));
        }
    }
}
