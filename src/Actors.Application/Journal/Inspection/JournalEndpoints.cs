using System.Globalization;
using System.Text;
using System.Text.Unicode;
using Actors.Persistence;
using Actors.Persistence.Import;
using Microsoft.AspNetCore.Http;
using static Actors.Hosting.Http.ApiContent;
using static Actors.Hosting.Http.ApiParameter;

namespace Actors.Hosting.Http;

/// <summary>The routes below <c>/v1/journals</c>. A journal has the name of its first group, also for the limits of tokens.</summary>
/// <remarks>A persistence id is a parameter of the query, because it may have any character.</remarks>
internal static class JournalEndpoints
{
    private const string Journal = "/v1/journals/{group}";
    private const string Mark = Journal + "/events/{number}/skipped";
    private const int DefaultLimit = 100;

    private static readonly ApiParameter[] OfPage = [Required("id"), Number("from"), Number("limit"), "payloads"];

    public static ApiRoute[] Routes() =>
    [
        new("GET", "/v1/journals", Right.Read, "listJournals",
            "Lists the journals of persistent actors. The name of a journal is that of its first group.", ListAsync)
        { Answer = Json<JournalList>() },
        new("GET", Journal + "/ids", Right.Read, "listPersistenceIds",
            "Reads a page of persistence ids. Send continueWith as after, until it is null.", IdsAsync)
        { Parameters = ["prefix", "after", Number("limit"), new("skipped", "boolean")], Answer = Json<IdList>() },
        new("GET", Journal + "/events", Right.Read, "listEvents",
            "Reads a page of the events of a persistence id. Send continueWith as from, until it is null. A page may be empty. A record "
            + "has payload if that is JSON, else payloadText or payloadBase64, and none of them above 256 KiB. With payloads=text, JSON "
            + "comes as text too, for parsers that round large numbers. A damaged record has null as its serializer.",
            r => RecordsAsync(r, RecordKind.Event)) { Parameters = OfPage, Answer = Json<EventList>() },
        new("GET", Journal + "/snapshots", Right.Read, "listSnapshots",
            "Reads a page of the snapshots of a persistence id. Pages and records are as in listEvents.",
            r => RecordsAsync(r, RecordKind.Snapshot)) { Parameters = OfPage, Answer = Json<SnapshotList>() },
        new("GET", Journal + "/events/{number}/payload", Right.Read, "getEventPayload", "Sends the payload of an event.",
            r => PayloadAsync(r, RecordKind.Event)) { Parameters = [Required("id")], Answer = Bytes },
        new("GET", Journal + "/snapshots/{number}/payload", Right.Read, "getSnapshotPayload", "Sends the payload of a snapshot.",
            r => PayloadAsync(r, RecordKind.Snapshot)) { Parameters = [Required("id")], Answer = Bytes },
        new("PUT", Mark, Right.Operate, "skipEvent", "Marks an event as skipped. Recoveries and queries pass over it.",
            r => MarkAsync(r, isSkipped: true)) { Parameters = [Required("id"), Required("reason")], Answer = Json<MarkList>() },
        new("DELETE", Mark, Right.Operate, "unskipEvent", "Takes back the mark of a skipped event.",
            r => MarkAsync(r, isSkipped: false)) { Parameters = [Required("id"), "reason"], Answer = Json<MarkList>() },
        new("POST", Journal + "/verify", Right.Operate, "verifyImport", "Compares a journal with the database of its import.", VerifyAsync)
        { Answer = Json<ImportVerification>() },
        new("DELETE", Journal + "/import", Right.Operate, "discardImport",
            "Empties a journal that an import has filled. After the switch, events must be the number of all its events.", DiscardAsync)
        { Parameters = [Number("events")], Answer = Json<DiscardedImport>() },
    ];

    private static async Task DiscardAsync(ApiRequest request)
    {
        var query = new Query(request.Context, "events");
        long? confirmed = query.Has("events") ? query.Number("events", 0, long.MaxValue, 0) : null;
        var running = request.Get<SqlImports>().Discard(request.GroupName, confirmed) ?? throw new ProblemException(Problem.NoSuchGroup(
            $"this node has no journal '{request.GroupName}': ask a node of the application, or use 'actors group delete' on plain nodes"));
        await request.Context.AnswerAsync(await running);
    }

    private static async Task VerifyAsync(ApiRequest request)
    {
        var context = request.Context;
        _ = new Query(context);
        var running = request.Get<SqlImports>().Find(request.GroupName)?.VerifyAsync(context.RequestAborted) ?? throw new ProblemException(
            Problem.NoSuchGroup($"this node has no import into '{request.GroupName}': ask a node that calls ImportFromSql"));
        await context.AnswerAsync(await running);
    }

    private static Task ListAsync(ApiRequest request)
    {
        _ = new Query(request.Context);
        var journals = request.Get<JournalViews>().All();
        return request.Context.AnswerAsync(
            new JournalList([.. journals.Select(view => new JournalEntry(view.Groups[0], view.Groups, view.Plugins))]));
    }

    private static async Task IdsAsync(ApiRequest request)
    {
        var context = request.Context;
        var query = new Query(context, "prefix", "after", "limit", "skipped");
        var (prefix, after) = (TextOf(query, "prefix"), TextOf(query, "after"));
        var onlyWithSkipped = query.OneOf("skipped", "false", "true") == "true";
        var page = await ViewOf(request).IdsAsync(prefix, after, LimitOf(query), onlyWithSkipped, context.RequestAborted);
        await context.AnswerAsync(new IdList(page.Ids, page.HasMore ? page.Ids[^1].Id : null));
    }

    private static async Task RecordsAsync(ApiRequest request, RecordKind kind)
    {
        var context = request.Context;
        var query = new Query(context, "id", "from", "limit", "payloads");
        var (from, asJson) = (query.Number("from", 0, long.MaxValue, 0), query.OneOf("payloads", "json", "text") == "json");
        var page = await ViewOf(request).RecordsAsync(kind, IdOf(query), from, LimitOf(query), context.RequestAborted);
        List<RecordEntry> records = [.. page.Records.Select(record => RecordEntry.Of(record, asJson))];
        await (kind is RecordKind.Event
            ? context.AnswerAsync(new EventList(records, page.Next))
            : context.AnswerAsync(new SnapshotList(records, page.Next)));
    }

    private static async Task PayloadAsync(ApiRequest request, RecordKind kind)
    {
        var (context, response) = (request.Context, request.Context.Response);
        var (id, number) = (IdOf(new Query(context, "id")), NumberOf(context));
        var payload = await ViewOf(request).PayloadAsync(kind, id, number, context.RequestAborted) ?? throw NoSuchRecord(kind, id, number);
        (response.ContentType, response.ContentLength, response.Headers.XContentTypeOptions) = (Bytes.MediaType, payload.Size, "nosniff");
        if (HttpMethods.IsHead(context.Request.Method))
            return;
        await foreach (var part in payload.Parts)
            await response.Body.WriteAsync(part, context.RequestAborted);
    }

    private static async Task MarkAsync(ApiRequest request, bool isSkipped)
    {
        var context = request.Context;
        var query = new Query(context, "id", "reason");
        var (id, number, reason) = (IdOf(query), NumberOf(context), TextOf(query, "reason", JournalLimits.MaxReasonBytes));
        if (isSkipped && string.IsNullOrWhiteSpace(reason))
            throw new ProblemException(Problem.BadParameter("reason", "is missing: say why the event is skipped"));
        var marks = await ViewOf(request).MarkAsync(id, number, isSkipped, request.Caller, reason, context.RequestAborted);
        await context.AnswerAsync(new MarkList(marks ?? throw NoSuchRecord(RecordKind.Event, id, number)));
    }

    private static JournalView ViewOf(ApiRequest request)
    {
        var journals = request.Get<JournalViews>().All();
        var known = journals.Count == 0
            ? "only a node in an application has one"
            : $"there are {string.Join(", ", journals.Select(view => view.Groups[0]))}";
        return journals.FirstOrDefault(view => view.Groups[0] == request.GroupName)
            ?? throw new ProblemException(Problem.NoSuchGroup($"there is no journal '{request.GroupName}': {known}"));
    }

    public static int LimitOf(Query query) => (int)query.Number("limit", 1, JournalLimits.MaxPageRecords, DefaultLimit);

    private static string IdOf(Query query) => TextOf(query, "id") is { Length: > 0 } id
        ? id
        : throw new ProblemException(Problem.BadParameter("id", "is missing: give a persistence id"));

    public static string TextOf(Query query, string name, int maxBytes = JournalLimits.MaxIdBytes)
        => query.Bytes(name) is var bytes && bytes.Length <= maxBytes && Utf8.IsValid(bytes)
            ? Encoding.UTF8.GetString(bytes)
            : throw new ProblemException(Problem.BadParameter(name, $"must be UTF-8 text of at most {maxBytes} bytes"));

    private static long NumberOf(HttpContext context)
        => long.TryParse((string?)context.Request.RouteValues["number"], NumberStyles.None, CultureInfo.InvariantCulture, out var number)
            ? number
            : throw new ProblemException(Problem.BadParameter("number", "must be a sequence number, such as 7"));

    private static ProblemException NoSuchRecord(RecordKind kind, string id, long number)
        => new(new Problem(404, "record-not-found", $"'{id}' has no {(kind is RecordKind.Event ? "event" : "snapshot")} {number}"));
}
