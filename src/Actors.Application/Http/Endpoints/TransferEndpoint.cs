using Actors.Clustering;
using Actors.Membership;
using Microsoft.AspNetCore.Http;

namespace Actors.Hosting.Http;

/// <summary><c>POST /v1/groups/{group}/transfer?to=NODE</c>: the primary hands its role over to the node that the operator names.</summary>
internal sealed class TransferEndpoint(IClusterAdmin admin)
{
    public async Task PostAsync(HttpContext context, GroupId group)
    {
        var target = new Query(context, "to").Node("to", "the node that should become primary");
        await admin.HandOverAsync(group, target, context.RequestAborted).OrConflict("not-transferred");
        await context.AnswerAsync(new { group = group.Value, primary = target.Value });
    }
}
