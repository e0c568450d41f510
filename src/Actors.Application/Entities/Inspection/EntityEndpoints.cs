using Actors.Inspection;
using Actors.Persistence;
using Actors.Replication.Backlog;
using static Actors.Hosting.Http.ApiContent;
using static Actors.Hosting.Http.ApiParameter;

namespace Actors.Hosting.Http;

/// <summary>The names of a journal's entities, as in <c>AddEntity</c>.</summary>
internal sealed record EntityTypeList(IReadOnlyList<string> Types);

/// <summary>The entities of a journal, for an operator. A type and an id may have any character, so they are in the query.</summary>
internal static class EntityEndpoints
{
    private const string Journal = "/v1/journals/{group}";
    private const string Backlog = Journal + "/entity/backlog";

    private static readonly ApiParameter[] OfList = [Required("type"), Required("id"), Required("list")];

    public static ApiRoute[] Routes() =>
    [
        new("GET", Journal + "/entity-types", Right.Read, "listEntityTypes", "Lists the names of this node's entities.", TypesAsync)
        { Answer = Json<EntityTypeList>() },
        new("GET", Journal + "/entities", Right.Read, "listEntities",
            "Reads a page of the ids of one type of entities. Send continueWith as after, until it is null.", ListAsync)
        { Parameters = [Required("type"), "prefix", "after", Number("limit")], Answer = Json<EntityList>() },
        new("GET", Journal + "/entity", Right.Read, "showEntity",
            "Reads the state and the last events of an entity, and its timers, messages and effects. It starts no entity.", ShowAsync)
        { Parameters = [Required("type"), Required("id")], Answer = Json<EntityDocument>() },
        new("GET", Backlog, Right.Operate, "listBacklogOfEntity", "Lists the items of one entity, and the messages to and from it.",
            ListBacklogAsync) { Parameters = [.. OfList, Number("limit")], Answer = Json<BacklogDocument>() },
        Change("run", StepKind.Run, "Lets the paused, parked or failed items of one entity run."),
        Change("drop", StepKind.Drop, "Gives up the items of one entity."),
        Change("return", StepKind.Recall, "Returns the messages to and from one entity."),
    ];

    private static ApiRoute Change(string verb, StepKind step, string summary) =>
        new("POST", $"{Backlog}/{verb}", Right.Operate, $"{verb}BacklogOfEntity", summary, request => ChangeBacklogAsync(request, step))
        { Parameters = OfList, Answer = Json<BacklogChange>() };

    private static Task TypesAsync(ApiRequest request)
    {
        _ = new Query(request.Context);
        return request.Context.AnswerAsync(new EntityTypeList(FindView(request)?.Types ?? []));
    }

    private static async Task ListAsync(ApiRequest request)
    {
        var query = new Query(request.Context, "type", "prefix", "after", "limit");
        var (view, type) = ViewOf(request, query);
        var prefix = JournalEndpoints.TextOf(query, "prefix", JournalLimits.MaxIdBytes / 2);
        var after = JournalEndpoints.TextOf(query, "after");
        var page = await view.ListAsync(type, prefix, after, JournalEndpoints.LimitOf(query), request.Context.RequestAborted);
        await request.Context.AnswerAsync(page);
    }

    private static Task ShowAsync(ApiRequest request) =>
        AnswerAsync(request, new Query(request.Context, "type", "id"), async (view, type, id) =>
            await view.ShowAsync(type, id, request.Context.RequestAborted)
            ?? throw new ProblemException(new Problem(404, "record-not-found", $"{type} '{id}' has stored nothing")));

    private static Task ListBacklogAsync(ApiRequest request)
    {
        var query = new Query(request.Context, "type", "id", "list", "limit");
        var list = BacklogEndpoints.ListOf(query);
        var limit = JournalEndpoints.LimitOf(query);
        return AnswerAsync(request, query, async (view, type, id) =>
            new BacklogDocument(await view.ListBacklogAsync(type, id, list, limit, request.Context.RequestAborted)));
    }

    private static Task ChangeBacklogAsync(ApiRequest request, StepKind step)
    {
        var query = new Query(request.Context, "type", "id", "list");
        var list = BacklogEndpoints.ListOf(query);
        return AnswerAsync(request, query, async (view, type, id) =>
            new BacklogChange(await view.ChangeBacklogAsync(type, id, list, step, request.Context.RequestAborted)));
    }

    private static async Task AnswerAsync<T>(ApiRequest request, Query query, Func<EntityView, string, string, Task<T>> ofEntity)
        where T : class
    {
        var (view, type) = ViewOf(request, query);
        var id = JournalEndpoints.TextOf(query, "id");
        if (view.FlawOfId(type, id) is { } flaw)
            throw new ProblemException(Problem.BadParameter("id", $"is refused: {flaw}"));
        await request.Context.AnswerAsync(await ofEntity(view, type, id));
    }

    private static EntityView? FindView(ApiRequest request) => request.Get<EntityViews>().Find(request.GroupName);

    private static (EntityView View, string Type) ViewOf(ApiRequest request, Query query)
    {
        var type = query.Required("type", "the name of the entities, as in AddEntity");
        var view = FindView(request) ?? throw NotFound(
            $"this node has no Entity<TState> in the journal '{request.GroupName}': name another journal or node, or use 'actors journal'");
        return view.Types.Contains(type)
            ? (view, type)
            : throw NotFound($"this node has no Entity<TState> with the name '{type}': there are {string.Join(", ", view.Types)}");
    }

    private static ProblemException NotFound(string detail) => new(Problem.NoSuchGroup(detail));
}
