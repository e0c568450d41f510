using System.Text.Json.Serialization;
using Actors.Clustering;
using Actors.Membership;
using Actors.Replication;
using Microsoft.AspNetCore.Http;
using static Actors.Hosting.Http.ApiContent;

namespace Actors.Hosting.Http;

/// <summary>One node in <c>GET /v1/nodes</c>: see <see cref="NodeStatus"/>.</summary>
internal sealed record ListedNode(
    string Name, string State, bool Up, string Address, string Zone, IReadOnlyList<string> Tags, IReadOnlyList<string> Groups)
{
    /// <inheritdoc cref="NodeStatus.LibraryVersion"/>
    public string LibraryVersion { get; init; } = "";

    /// <inheritdoc cref="NodeStatus.ApplicationVersion"/>
    public string ApplicationVersion { get; init; } = "";
}

/// <summary>The answer of <c>GET /v1/nodes</c>: see <see cref="NodeList"/>.</summary>
internal sealed record NodesDocument(string ClusterId, string Condition, IReadOnlyList<ListedNode> Nodes);

/// <summary>The body of <c>POST /v1/decommissions</c>.</summary>
internal sealed record NewDecommission(IReadOnlyList<string> Nodes, bool Dead = false)
{
    /// <summary>See <see cref="IClusterAdmin.ForceDecommissionAsync"/>.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool Force { get; init; }
}

/// <summary>The answer of <c>GET /v1/decommissions/{node}</c>: see <see cref="DecommissionProgress"/>.</summary>
internal sealed record DecommissionDocument(bool Done, IReadOnlyList<string> Waiting)
{
    /// <summary>See <see cref="DecommissionProgress.Warnings"/>. Left out when there is none.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public IReadOnlyList<string>? Warnings { get; init; }
}

/// <summary>The nodes of the cluster, and their decommissions.</summary>
internal static class NodesEndpoints
{
    private const string Decommission = "/v1/decommissions/{node}";
    private const int MaxBodyBytes = 32_768;

    public static ApiRoute[] Routes() =>
    [
        new("GET", "/v1/nodes", Right.Read, "listNodes",
            "Lists the nodes. A state is joining, active, draining or removed. The condition says what the cluster waits for.",
            Checked(ListAsync)) { Answer = Json<NodesDocument>() },
        new("POST", "/v1/decommissions", Right.Operate, "decommission",
            "Begins to move all copies away from nodes for good. The request may be repeated. With dead, the machines are gone, and "
            + "their data folders can never come back. With force, a keyspace may lose its promise survive = region.",
            Checked(BeginAsync)) { Body = Json<NewDecommission>() },
        new("GET", Decommission, Right.Read, "getDecommission", "Says whether the machine may be turned off.",
            Checked(ShowAsync)) { Answer = Json<DecommissionDocument>() },
        new("DELETE", Decommission, Right.Operate, "recommission", "Takes back a decommission that has not ended.", Checked(CancelAsync)),
    ];

    private static Func<ApiRequest, Task> Checked(Func<HttpContext, IClusterAdmin, Task> handle) => async request =>
    {
        _ = new Query(request.Context);
        try
        {
            await handle(request.Context, request.Admin);
        }
        catch (KeyNotFoundException e)
        {
            throw new ProblemException(new Problem(404, "node-not-found", e.Message));
        }
    };

    private static async Task ListAsync(HttpContext context, IClusterAdmin admin)
    {
        var list = await admin.NodesAsync(context.RequestAborted);
        await context.AnswerAsync(new NodesDocument(list.ClusterId, list.Condition, [.. list.Nodes.Select(Entry)]));

        static ListedNode Entry(NodeStatus node) => new(
            node.Name.Value, GroupMode.Word(node.State), node.IsUp, node.Address, node.Zone, node.Tags,
            [.. node.Groups.Select(group => group.Value)])
        {
            LibraryVersion = node.LibraryVersion,
            ApplicationVersion = node.ApplicationVersion,
        };
    }

    private static async Task BeginAsync(HttpContext context, IClusterAdmin admin)
    {
        var body = await RequestBody.ReadAsync(context.Request, MaxBodyBytes, "the list of nodes");
        if (RequestBody.TryParse<NewDecommission>(body) is not { Nodes: [_, ..] } wanted)
            throw new ProblemException(Problem.BadParameter("body", "must be JSON such as {\"nodes\": [\"n4\"], \"dead\": false}"));
        List<NodeId> nodes = [.. wanted.Nodes.Select(name => Query.NodeNamed("nodes", name ?? "")).Distinct()];
        if (wanted is { Force: true, Dead: false })
            await admin.ForceDecommissionAsync(nodes, context.RequestAborted);
        else
            await admin.DecommissionAsync(nodes, wanted.Dead, context.RequestAborted);
        context.Response.StatusCode = StatusCodes.Status204NoContent;
    }

    private static async Task ShowAsync(HttpContext context, IClusterAdmin admin)
    {
        var progress = await admin.GetDecommissionAsync(NodeOf(context), context.RequestAborted);
        var warnings = progress.Warnings.Count > 0 ? progress.Warnings : null;
        await context.AnswerAsync(new DecommissionDocument(progress.IsDone, progress.Waiting) { Warnings = warnings });
    }

    private static async Task CancelAsync(HttpContext context, IClusterAdmin admin)
    {
        await admin.RecommissionAsync(NodeOf(context), context.RequestAborted);
        context.Response.StatusCode = StatusCodes.Status204NoContent;
    }

    private static NodeId NodeOf(HttpContext context) => Query.NodeNamed("node", (string)context.Request.RouteValues["node"]!);
}
