using System.Globalization;
using System.Text.Json;
using Actors.Hosting.Projections;
using Actors.Persistence;
using Actors.Replication.Operations;
using Actors.Storage;
using static Actors.Hosting.Http.ApiContent;

namespace Actors.Hosting.Http;

internal sealed record ProjectionList(IReadOnlyList<ProjectionEntry> Projections);

internal sealed record ProjectionEntry(string Name, string Source, IReadOnlyList<SliceEntry> Slices)
{
    /// <summary>What <c>actors status</c> prints.</summary>
    public string Line()
    {
        var states = Slices.CountBy(slice => slice.State).ToList();
        var words = states is [var same] ? same.Key : string.Join(", ", states.Select(each => $"{each.Value} {each.Key}"));
        var lag = Slices.MaxBy(slice => (slice.IsLagUnknown, slice.LagSeconds))?.LagText() ?? "0 s";
        var error = Slices.OrderBy(slice => slice.State is "running").FirstOrDefault(slice => slice.Error.Length > 0)?.Trouble();
        return $"projection {Name}: {words}, lag {lag}" + (error is null ? "" : $": {error}");
    }
}

/// <summary>See <see cref="SliceStatus"/>.</summary>
internal sealed record SliceEntry(string State, string Node, string Offset, double LagSeconds, long Skipped, string Error)
{
    public bool WillRetry { get; init; }

    public bool HasMissedEvents { get; init; }

    public bool IsLagUnknown { get; init; }

    public string LagText() => IsLagUnknown ? "unknown" : LagSeconds.ToString("0.### s", CultureInfo.InvariantCulture);

    public string Trouble() => WillRetry ? $"{Error} (it will try again)" : Error;
}

/// <summary>The routes below <c>/v1/projections</c>.</summary>
internal static class ProjectionEndpoints
{
    private const string One = "/v1/projections/{name}";

    /// <summary>A projection that keeps up holds a few deleted events for a moment. That is not worth a warning.</summary>
    private const long NotableBytes = 1_000_000;

    private static readonly TimeSpan StatusLimit = TimeSpan.FromMilliseconds(500);

    public static ApiRoute[] Routes() =>
    [
        new("GET", "/v1/projections", Right.Read, "listProjections",
            "Lists the projections, with their lag and errors. The state of a slice is waiting, running, retrying, stopped, paused or "
            + "clearing.", ListAsync)
        { Answer = Json<ProjectionList>() },
        new("POST", One + "/pause", Right.Operate, "pauseProjection",
            "Lets a projection wait. Like resume, rebuild and skip, it answers when the nodes follow the order, or after 5 s.",
            r => OrderAsync(r, ProjectionOrder.Pause)) { Answer = Json<ProjectionEntry>() },
        new("POST", One + "/resume", Right.Operate, "resumeProjection", "Lets a paused or stopped projection continue.",
            r => OrderAsync(r, ProjectionOrder.Resume)) { Answer = Json<ProjectionEntry>() },
        new("POST", One + "/rebuild", Right.Operate, "rebuildProjection",
            "Empties a read model, and projects all events again. One that can send or emit needs with-messages or without-messages.",
            RebuildAsync)
        {
            Parameters = [new ApiParameter("with-messages", "boolean"), new ApiParameter("without-messages", "boolean")],
            Answer = Json<ProjectionEntry>(),
        },
        new("POST", One + "/accept-gap", Right.Operate, "acceptProjectionGap",
            "Lets a projection that has stopped for deleted events continue without them.", AcceptGapAsync)
        { Answer = Json<ProjectionEntry>() },
        new("POST", One + "/skip", Right.Operate, "skipProjectionEvent", "Lets a projection pass over one event.", SkipAsync)
        { Parameters = [ApiParameter.Required("id"), ApiParameter.Required("number", "integer")], Answer = Json<ProjectionEntry>() },
        new("POST", One + "/drop-deleted", Right.Operate, "dropDeletedEvents", "Gives up the deleted events that a projection holds.",
            DropDeletedAsync),
        new("DELETE", One, Right.Operate, "deleteProjection", "Deletes a retired projection. The parameter confirm repeats the name.",
            DeleteAsync) { Parameters = [ApiParameter.Required("confirm")] },
    ];

    /// <summary>For the status, which must also answer while the group of the projections does not. Null when there are none.</summary>
    public static async Task<IReadOnlyList<ProjectionEntry>?> TryListAsync(ApiRequest request)
    {
        if (!request.Replication.Groups.Contains(ProjectionControl.Group) || AdminOf(request) is not { } admin)
            return null;
        try
        {
            var projections = await admin.ListAsync().WaitAsync(StatusLimit);
            return projections.Count == 0 ? null : [.. projections.Select(EntryOf)];
        }
        catch (Exception e) when (e is OperationFailedException or TimeoutException)
        {
            return null;
        }
    }

    /// <summary>For the status: a line for each projection that holds deleted events. None while a journal does not answer.</summary>
    public static async Task<IReadOnlyList<string>> HeldSpaceAsync(ApiRequest request)
    {
        if (!request.Replication.Groups.Contains(ProjectionControl.Group))
            return [];
        try
        {
            var holders = await Task.WhenAll(JournalsOf(request).Select(journal => journal.HoldersAsync())).WaitAsync(StatusLimit);
            return
            [
                .. from holder in holders.SelectMany(each => each)
                   group holder by holder.Projection into same
                   let bytes = same.Sum(each => each.Bytes)
                   where bytes >= NotableBytes || same.Any(each => each.HasCopies)
                   orderby bytes descending, same.Key
                   let size = bytes >= NotableBytes ? $"{Sizes.Size(bytes)} of " : ""
                   select $"projection {same.Key} holds {size}deleted events until it has read them: "
                       + $"let it catch up, or give them up with 'actors projections drop-deleted {same.Key} --yes'",
            ];
        }
        catch (Exception e) when (e is OperationFailedException or TimeoutException)
        {
            return [];
        }
    }

    private static async Task ListAsync(ApiRequest request)
    {
        _ = new Query(request.Context);
        var projections = AdminOf(request) is { } admin ? await admin.ListAsync() : [];
        await request.Context.AnswerAsync(new ProjectionList([.. projections.Select(EntryOf)]));
    }

    private static Task OrderAsync(ApiRequest request, ProjectionOrder order)
    {
        _ = new Query(request.Context);
        return OrderAsync(request, (admin, name) => admin.OrderAsync(name, order));
    }

    private static Task RebuildAsync(ApiRequest request)
    {
        var query = new Query(request.Context, "with-messages", "without-messages");
        var isWith = query.OneOf("with-messages", "false", "true") is "true";
        var isWithout = query.OneOf("without-messages", "false", "true") is "true";
        return (isWith, isWithout) switch
        {
            (true, true) => throw new ProblemException(Problem.BadParameter("with-messages", "excludes without-messages: choose one")),
            (true, _) => OrderAsync(request, (admin, name) => admin.RebuildWithMessagesAsync(name)),
            (_, true) => OrderAsync(request, (admin, name) => admin.RebuildWithoutMessagesAsync(name)),
            _ => OrderAsync(request, (admin, name) => admin.RebuildAsync(name)),
        };
    }

    private static Task AcceptGapAsync(ApiRequest request)
    {
        _ = new Query(request.Context);
        return OrderAsync(request, (admin, name) => admin.AcceptGapAsync(name));
    }

    private static Task SkipAsync(ApiRequest request)
    {
        var query = new Query(request.Context, "id", "number");
        var id = query.Required("id", "the persistence id of the event");
        if (query.Bytes("id").Length > JournalLimits.MaxIdBytes || !System.Text.Unicode.Utf8.IsValid(query.Bytes("id")))
            throw new ProblemException(Problem.BadParameter("id", $"must be UTF-8 text of at most {JournalLimits.MaxIdBytes} bytes"));
        _ = query.Required("number", "the sequence number of the event");
        var number = query.Number("number", 1, long.MaxValue, absent: 0);
        return OrderAsync(request, (admin, name) => admin.SkipAsync(name, id, number));
    }

    private static Task OrderAsync(ApiRequest request, Func<ProjectionAdmin, string, Task<ProjectionStatus>> order) =>
        WithNameAsync(request, async name =>
            await request.Context.AnswerAsync(EntryOf(await order(AdminOf(request) ?? throw NoProjections(name), name))));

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

    // The journals know the name also when the projection is deleted, or when the group of the projections is down.
    private static Task DropDeletedAsync(ApiRequest request) => WithNameAsync(request, async name =>
    {
        _ = new Query(request.Context);
        var isKnown = false;
        foreach (var journal in JournalsOf(request))
        {
            if (!(await journal.HoldersAsync()).Any(holder => holder.Projection == name))
                continue;
            isKnown = true;
            await journal.DropKeptEventsAsync(name);
        }

        if (!isKnown)
            throw new KeyNotFoundException($"no journal keeps events for a projection '{name}': see 'actors status'");
        request.Context.Response.StatusCode = 204;
    });

    /// <summary>Without the restored copies, which no projection reads.</summary>
    private static IEnumerable<JournalView> JournalsOf(ApiRequest request) =>
        request.Get<JournalViews>().All().Where(journal => journal.Plugins.Count > 0);

    private static KeyNotFoundException NoProjections(string name) => new($"there is no projection '{name}': no node calls AddProjection");

    private static ProjectionRoster? RosterOf(ApiRequest request) => request.Get<ProjectionAdmins>().Roster;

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

    private static ProjectionAdmin? AdminOf(ApiRequest request) => request.Get<ProjectionAdmins>().Find();

    private static ProjectionEntry EntryOf(ProjectionStatus status) => new(status.Name, status.Source, [.. status.Slices.Select(EntryOf)]);

    private static SliceEntry EntryOf(SliceStatus slice) => new(
        JsonNamingPolicy.KebabCaseLower.ConvertName(slice.State.ToString()),
        slice.Node, slice.Offset, Math.Round(slice.Lag.TotalSeconds, 3), slice.Skipped, slice.Error)
    {
        WillRetry = slice.WillRetry,
        HasMissedEvents = slice.HasMissedEvents,
        IsLagUnknown = slice.IsLagUnknown,
    };
}
