using System.Text.Json;
using Actors.Hosting.Projections;
using Akka.Actor;
using static Actors.Hosting.Http.ApiContent;

namespace Actors.Hosting.Http;

internal sealed record ProjectionList(IReadOnlyList<ProjectionEntry> Projections);

internal sealed record ProjectionEntry(string Name, string Source, IReadOnlyList<SliceEntry> Slices);

/// <summary>See <see cref="SliceStatus"/>.</summary>
internal sealed record SliceEntry(string State, string Node, string Offset, double LagSeconds, long Skipped, string Error);

/// <summary>The routes below <c>/v1/projections</c>.</summary>
internal static class ProjectionEndpoints
{
    private const string One = "/v1/projections/{name}";

    public static ApiRoute[] Routes() =>
    [
        new("GET", "/v1/projections", Right.Read, "listProjections", "Lists the projections, with their lag and errors.", ListAsync)
        { Answer = Json<ProjectionList>() },
        new("POST", One + "/pause", Right.Operate, "pauseProjection", "Lets a projection wait.",
            r => OrderAsync(r, ProjectionOrder.Pause)) { Answer = Json<ProjectionEntry>() },
        new("POST", One + "/resume", Right.Operate, "resumeProjection", "Lets a paused or stopped projection continue.",
            r => OrderAsync(r, ProjectionOrder.Resume)) { Answer = Json<ProjectionEntry>() },
        new("POST", One + "/rebuild", Right.Operate, "rebuildProjection", "Empties a read model, and projects all events again.",
            r => OrderAsync(r, ProjectionOrder.Rebuild)) { Answer = Json<ProjectionEntry>() },
        new("DELETE", One, Right.Operate, "deleteProjection", "Deletes a retired projection. The parameter confirm repeats the name.",
            DeleteAsync) { Parameters = [ApiParameter.Required("confirm")] },
    ];

    private static async Task ListAsync(ApiRequest request)
    {
        _ = new Query(request.Context);
        var projections = AdminOf(request) is { } admin ? await admin.ListAsync() : [];
        await request.Context.AnswerAsync(new ProjectionList([.. projections.Select(EntryOf)]));
    }

    private static Task OrderAsync(ApiRequest request, ProjectionOrder order) => WithNameAsync(request, async name =>
    {
        _ = new Query(request.Context);
        var admin = AdminOf(request) ?? throw NoProjections(name);
        await request.Context.AnswerAsync(EntryOf(await admin.OrderAsync(name, order)));
    });

    private static Task DeleteAsync(ApiRequest request) => WithNameAsync(request, async name =>
    {
        DeletionEndpoint.RequireConfirmed(new Query(request.Context, "confirm"), name);
        if (AdminOf(request) is { } admin)
            await admin.DeleteAsync(name, request.Context.RequestAborted);
        else if (RosterOf(request) is not { IsControlRetired: true } roster)
            throw NoProjections(name);
        else if (!await roster.DeleteGroupAsync(name))
            throw new KeyNotFoundException("no projection is left: delete all their offsets with 'actors group delete projections --yes'");
        request.Context.Response.StatusCode = 204;
    });

    private static KeyNotFoundException NoProjections(string name) => new($"there is no projection '{name}': no node calls WithProjection");

    private static ProjectionRoster? RosterOf(ApiRequest request) => IHostedNode.Of(request.Get<ActorSystem>()).Projections;

    private static async Task WithNameAsync(ApiRequest request, Func<string, Task> operation)
    {
        try
        {
            await operation((string)request.Context.Request.RouteValues["name"]!);
        }
        catch (KeyNotFoundException e)
        {
            throw new ProblemException(new Problem(404, "projection-not-found", e.Message));
        }
    }

    /// <summary>Null in a cluster without projections. Its application may have a group of that name.</summary>
    private static ProjectionAdmin? AdminOf(ApiRequest request) =>
        IHostedNode.Of(request.Get<ActorSystem>()).Node.DescriptorOf(ProjectionControl.Group)?.MachineType == typeof(ProjectionControl)
            ? new ProjectionAdmin(request.Replication.Group(ProjectionControl.Group), TimeProvider.System, RosterOf(request))
            : null;

    private static ProjectionEntry EntryOf(ProjectionStatus status) => new(status.Name, status.Source, [.. status.Slices.Select(EntryOf)]);

    private static SliceEntry EntryOf(SliceStatus slice) => new(
        JsonNamingPolicy.KebabCaseLower.ConvertName(slice.State.ToString()),
        slice.Node, slice.Offset, Math.Round(slice.Lag.TotalSeconds, 3), slice.Skipped, slice.Error);
}
