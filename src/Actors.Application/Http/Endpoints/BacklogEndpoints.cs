using Actors.Replication;
using static Actors.Hosting.Http.ApiContent;
using static Actors.Hosting.Http.ApiParameter;

namespace Actors.Hosting.Http;

/// <summary>The oldest items of one list.</summary>
internal sealed record BacklogDocument(IReadOnlyList<BacklogItem> Items);

/// <summary>How many items run again, or were dropped.</summary>
internal sealed record BacklogChange(long Count);

/// <summary>See <see cref="BacklogStatus"/>.</summary>
internal sealed record BacklogEntry(long Messages, long Timers, long Paused, long Parked, double AgeSeconds)
{
    public long Effects { get; init; }

    public long FailingEffects { get; init; }

    public static BacklogEntry? Of(BacklogStatus? status) => status is var (messages, timers, paused, parked, age)
        ? new(messages, timers, paused, parked, age.TotalSeconds) { Effects = status.Effects, FailingEffects = status.FailingEffects }
        : null;

    /// <summary>One line for each group or keyspace with a backlog.</summary>
    public static IEnumerable<string> Lines(StatusDocument status) =>
        from each in status.Groups
        where each.Backlog is not null
        group each.Backlog! by each.Keyspace is null ? $"group {each.Name}" : $"keyspace {each.Keyspace}" into parts
        let isPartial = status.Groups.Any(each => parts.Key == $"keyspace {each.Keyspace}" && !each.Members.Any(m => Roles.Leads(m.Role)))
        let paused = parts.Sum(part => part.Paused)
        let parked = parts.Sum(part => part.Parked)
        let effects = parts.Sum(part => part.Effects)
        let failing = parts.Sum(part => part.FailingEffects)
        select $"backlog of {parts.Key}: messages {parts.Sum(part => part.Messages)}, timers {parts.Sum(part => part.Timers)}, "
            + (effects > 0 ? $"effects {effects} ({failing} failing), " : "")
            + $"age {(long)parts.Max(part => part.AgeSeconds)} s{(isPartial ? ", unknown for shards without a leader" : "")}"
            + (paused + parked > 0 ? $", paused {paused}, parked {parked}" : "")
            + (paused + parked + failing > 0 ? $"; see 'actors backlog --{parts.Key}'" : "");
}

/// <summary>The messages, timers and effects of a group or keyspace, for an operator.</summary>
internal static class BacklogEndpoints
{
    public const int MostItems = 1_000;

    public static readonly string[] Lists = ["parked", "paused", "effects", "messages", "timers"];

    public static ApiRoute[] Routes(string path, string suffix) =>
    [
        new("GET", path + "/backlog", Right.Operate, "listBacklog" + suffix, "Lists the oldest items of one list.", ListAsync)
        { Parameters = [Required("list"), Number("limit")], Answer = Json<BacklogDocument>() },
        new("POST", path + "/backlog/run", Right.Operate, "runBacklog" + suffix, "Lets paused, parked or failed items run.",
            r => ChangeAsync(r, new Query(r.Context, "list", "id"), r.Admin.RunBacklogAsync))
        { Parameters = [Required("list"), "id"], Answer = Json<BacklogChange>() },
        new("POST", path + "/backlog/drop", Right.Operate, "dropBacklog" + suffix, "Gives up items: a list, or by id or target.",
            DropAsync) { Parameters = [Required("list"), "id", "to"], Answer = Json<BacklogChange>() },
        new("POST", path + "/backlog/return", Right.Operate, "returnBacklog" + suffix, "Returns the messages for one target.",
            r => ChangeByTargetAsync(r, new Query(r.Context, "list", "to"), r.Admin.ReturnMessagesAsync))
        { Parameters = [Required("list"), Required("to")], Answer = Json<BacklogChange>() },
    ];

    private static async Task ListAsync(ApiRequest request)
    {
        var query = new Query(request.Context, "list", "limit");
        var limit = (int)query.Number("limit", 1, MostItems, 100);
        var items = await request.Admin.ListBacklogAsync(NameOf(request), ListOf(query), limit, request.Context.RequestAborted);
        await request.Context.AnswerAsync(new BacklogDocument(items));
    }

    private static async Task ChangeAsync(
        ApiRequest request, Query query, Func<string, BacklogList, string?, CancellationToken, Task<long>> change)
    {
        var id = query.Has("id") ? query.Required("id", "the id of an item") : null;
        var count = await change(NameOf(request), ListOf(query), id, request.Context.RequestAborted);
        await request.Context.AnswerAsync(new BacklogChange(count));
    }

    private static Task DropAsync(ApiRequest request)
    {
        var query = new Query(request.Context, "list", "id", "to");
        return query.Has("to")
            ? ChangeByTargetAsync(request, new Query(request.Context, "list", "to"), request.Admin.DropMessagesAsync)     // refuses an id
            : ChangeAsync(request, query, request.Admin.DropBacklogAsync);
    }

    private static async Task ChangeByTargetAsync(
        ApiRequest request, Query query, Func<string, string, BacklogList, CancellationToken, Task<long>> change)
    {
        var target = query.Required("to", "the group or keyspace for which the messages wait");
        var count = await change(NameOf(request), target, ListOf(query), request.Context.RequestAborted);
        await request.Context.AnswerAsync(new BacklogChange(count));
    }

    private static string NameOf(ApiRequest request) =>
        request.ScopeOfPath is { Kind: "keyspace" } ? request.Keyspace.Name : request.GroupOrShard.Name.Value;

    public static BacklogList ListOf(Query query)
    {
        _ = query.Required("list", string.Join(" or ", Lists));
        return Enum.Parse<BacklogList>(query.OneOf("list", Lists), ignoreCase: true);
    }
}
