using Actors.Broadcast;
using Actors.Clustering;
using Actors.Membership;
using Microsoft.AspNetCore.Http;

namespace Actors.Hosting.Http;

/// <summary>A member of a broadcast group, with the incarnation that counts.</summary>
internal sealed record BroadcastMember(string Node, long Incarnation);

/// <summary>The members of a broadcast group, as one node knows them.</summary>
/// <param name="View">Each change adds 1.</param>
/// <param name="IsComplete">True when each member has all messages that the others had at the last change. Only then may a node join.</param>
internal sealed record BroadcastMembers(string Group, long View, bool IsComplete, IReadOnlyList<BroadcastMember> Members);

/// <summary>
/// <c>PUT</c> and <c>DELETE /v1/groups/{group}/members/{node}</c> and <c>/v1/broadcast/{group}/members/{node}</c>: an operator adds a node to the group, or removes it.
/// <c>GET /v1/broadcast/{group}/members</c>: the members.
/// </summary>
internal sealed class MembersEndpoint(IClusterAdmin admin)
{
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(10);

    public Task PutAsync(HttpContext context, GroupId group) => AnswerAsync(context, group, "not-joined", admin.JoinAsync);

    public Task DeleteAsync(HttpContext context, GroupId group) => AnswerAsync(context, group, "not-removed", admin.RemoveAsync);

    public Task PutAsync(HttpContext context, IBroadcastGroup group) =>
        AnswerAsync(context, group.Settings.Id, "not-joined", admin.JoinBroadcastAsync);

    public Task DeleteAsync(HttpContext context, IBroadcastGroup group) =>
        AnswerAsync(context, group.Settings.Id, "not-removed", admin.RemoveFromBroadcastAsync);

    public static async Task GetAsync(HttpContext context, IBroadcastGroup group)
    {
        _ = new Query(context);
        await context.AnswerAsync(Describe(group.Settings.Id, await group.MembersAsync().WaitAsync(Patience, context.RequestAborted)));
    }

    private static BroadcastMembers Describe(GroupId group, BroadcastView view) =>
        new(group.Value, view.Number, view.IsWhole, [.. view.Members.Select(member => new BroadcastMember(member.Node.Value, member.Incarnation))]);

    private static async Task AnswerAsync(
        HttpContext context, GroupId group, string kind, Func<GroupId, NodeId, CancellationToken, Task> change)
    {
        _ = new Query(context);
        var node = Query.NodeNamed("node", (string)context.Request.RouteValues["node"]!);
        await change(group, node, context.RequestAborted).OrConflict(kind);
        await context.AnswerAsync(new { group = group.Value, node = node.Value });
    }
}
