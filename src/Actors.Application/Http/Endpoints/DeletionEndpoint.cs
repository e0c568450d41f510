using Actors.Clustering;
using Actors.Membership;

namespace Actors.Hosting.Http;

/// <summary>The answer of <c>GET .../deletion</c>: see <see cref="DeletionPlan"/>.</summary>
internal sealed record DeletionDocument(string Name, int Generation, bool Force, string Warning);

/// <summary>Plans and makes the deletion of the group or keyspace in the path. This node need not be able to run it.</summary>
internal static class DeletionEndpoint
{
    public static Task PlanAsync(ApiRequest request) => WithTargetAsync(request, async target =>
    {
        _ = new Query(request.Context);
        var plan = await request.Get<IGroupCatalog>().PlanDeletionAsync(target.Name, target.IsKeyspace, request.Context.RequestAborted);
        await request.Context.AnswerAsync(new DeletionDocument(plan.Name, plan.Generation, plan.IsForced, plan.Warning));
    });

    // Without the name in the query, a request for the key '..' would delete its group.
    public static Task DeleteAsync(ApiRequest request) => WithTargetAsync(request, async target =>
    {
        var query = new Query(request.Context, "confirm", "generation", "force");
        RequireConfirmed(query, target.Name);
        var plan = target with
        {
            Generation = (int)query.Number("generation", 1, GroupId.MaxGeneration, 0),
            IsForced = query.OneOf("force", "false", "true") == "true",
        };
        await request.Get<IGroupCatalog>().DeleteAsync(plan, request.Context.RequestAborted);
        request.Context.Response.StatusCode = 204;
    });

    public static void RequireConfirmed(Query query, string name)
    {
        var advice = $"write confirm={Uri.EscapeDataString(name)} to delete all its data";
        if (query.Required("confirm", advice) != name)
            throw new ProblemException(Problem.BadParameter("confirm", $"is another name: {advice}"));
    }

    private static async Task WithTargetAsync(ApiRequest request, Func<DeletionPlan, Task> operation)
    {
        var scope = request.ScopeOfPath!.Value;
        try
        {
            await operation(new DeletionPlan(scope.Name, IsKeyspace: scope == Scope.Keyspace(scope.Name)));
        }
        catch (KeyNotFoundException e)
        {
            throw new ProblemException(new Problem(404, $"{scope.Kind}-not-found", e.Message));
        }
    }
}
