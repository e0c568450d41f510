using System.ComponentModel;
using System.Globalization;
using System.Linq.Expressions;
using System.Text.Json;
using Actors.Indexes;
using Actors.Persistence;
using Actors.Persistence.IndexStore;
using Microsoft.AspNetCore.Http;
using static Actors.Hosting.Http.ApiContent;
using static Actors.Hosting.Http.ApiParameter;

namespace Actors.Hosting.Http;

/// <summary>The indexes of a journal's entities, for an operator.</summary>
internal static class IndexEndpoints
{
    private const string Index = "/v1/journals/{group}/index";
    private const string OfFilter = "key is a JSON array of the leading members. prefix, from and below are of the next one.";

    private static readonly string[] Filter = ["name", "key", "prefix", "from", "below", "stale"];
    private static readonly ApiParameter[] FilterParameters = [Required("name"), "key", "prefix", "from", "below", "stale"];

    public static ApiRoute[] Routes() =>
    [
        new("GET", Index + "es", Right.Read, "listIndexes", "Lists the indexes, with their progress and findings.", ListAsync)
        { Answer = Json<IndexList>() },
        new("GET", Index + "/rows", Right.Read, "queryIndex", $"Reads a page of rows. {OfFilter} Send continueWith as after.", QueryAsync)
        { Parameters = [.. FilterParameters, "after", Number("limit")], Answer = Json<IndexRowList>() },
        new("GET", Index + "/total", Right.Read, "countIndex", $"Counts rows, and adds up their summed member. {OfFilter}", CountAsync)
        { Parameters = FilterParameters, Answer = Json<IndexTotalDocument>() },
        new("GET", Index + "/check", Right.Operate, "checkIndex",
            "Replays some entities, and compares their rows. Send continueWith as after, until it is null.", CheckAsync)
        { Parameters = [Required("name"), "after"], Answer = Json<IndexCheck>() },
        new("POST", Index + "/rebuild", Right.Operate, "rebuildIndex", "Empties an index, and builds it again.", RebuildAsync)
        { Parameters = [Required("name")] },
        new("POST", Index + "/leave-out", Right.Operate, "leaveOutOfIndex", "Lets an index answer without a failed entity.", LeaveOutAsync)
        { Parameters = [Required("name"), Required("id")] },
        new("DELETE", Index, Right.Operate, "dropIndex", "Deletes an index that no running release has.", DropAsync)
        { Parameters = [Required("name")] },
    ];

    private static async Task ListAsync(ApiRequest request)
    {
        _ = new Query(request.Context);
        var list = FindAdmin(request) is { } admin ? await admin.ListAsync(request.Context.RequestAborted) : new IndexList([]);
        await request.Context.AnswerAsync(list);
    }

    private static async Task QueryAsync(ApiRequest request)
    {
        var query = new Query(request.Context, [.. Filter, "after", "limit"]);
        var (admin, index) = IndexOf(request, query);
        var filter = FilterOf(index.Layout, query);
        var after = JournalEndpoints.TextOf(query, "after", maxBytes: 8 * IndexLimits.KeyBytes);
        var read = Checked("after", () => filter.Page(JournalEndpoints.LimitOf(query), after, AllowsStale(query)));
        var page = await admin.ReaderOf(index).ReadPageAsync(read, request.Context.RequestAborted);
        var rows =
            page.Entries.ConvertAll(each => new IndexRowEntry(IndexKeys.IdAt(each.Position.Span), JsonElement.Parse(each.Json.Span)));
        await request.Context.AnswerAsync(new IndexRowList(rows, filter.CursorAfter(page)));
    }

    private static async Task CountAsync(ApiRequest request)
    {
        var query = new Query(request.Context, Filter);
        var (admin, index) = IndexOf(request, query);
        var read = FilterOf(index.Layout, query).Total(AllowsStale(query));
        var (count, sum) = (await admin.ReaderOf(index).ReadAsync(read, request.Context.RequestAborted)).Total;
        await request.Context.AnswerAsync(
            new IndexTotalDocument(count, index.Layout.Summed is null ? null : sum.ToString(CultureInfo.InvariantCulture)));
    }

    // The cursor is the number of a group, a colon, and a persistence id.
    private static async Task CheckAsync(ApiRequest request)
    {
        var query = new Query(request.Context, "name", "after");
        var (admin, index) = IndexOf(request, query);
        var after = JournalEndpoints.TextOf(query, "after", maxBytes: 2 * JournalLimits.MaxIdBytes) is { Length: > 0 } given ? given : "0:";
        if (after.Split(':', 2) is not [var number, var id] || !byte.TryParse(number, out var group) || group >= admin.Groups!.Count)
            throw new ProblemException(Problem.BadParameter("after", "must be the continueWith of the last page"));
        var page = await admin.CheckAsync(index, group, id);
        var nextGroup = group + 1 < admin.Groups.Count ? $"{group + 1}:" : null;
        await request.Context.AnswerAsync(page with { ContinueWith = page.ContinueWith is { } last ? $"{group}:{last}" : nextGroup });
    }

    private static async Task RebuildAsync(ApiRequest request)
    {
        var (admin, index) = IndexOf(request, new Query(request.Context, "name"));
        await index.In(admin.Groups!).RebuildAsync();
        request.Context.Response.StatusCode = StatusCodes.Status204NoContent;
    }

    private static async Task LeaveOutAsync(ApiRequest request)
    {
        var query = new Query(request.Context, "name", "id");
        var (admin, index) = IndexOf(request, query);
        var id = query.Required("id", "the id of the entity");
        if (!await admin.LeaveOutAsync(index, id))
            throw new ProblemException(
                Problem.BadParameter("id", $"'{id}' must be an entity that has failed in '{index.Name}': see 'actors indexes'"));
        request.Context.Response.StatusCode = StatusCodes.Status204NoContent;
    }

    private static async Task DropAsync(ApiRequest request)
    {
        var name = NameIn(new Query(request.Context, "name"));
        var admin = AdminOf(request);
        if (!await admin.DropAsync(name))
        {
            var indexes = (await admin.ListAsync(request.Context.RequestAborted)).Indexes;
            throw indexes.Any(index => index.Name == name)
                ? new ProblemException(Problem.BadParameter("name", $"'{name}' is an index of a running release: remove it first"))
                : NotFound($"the journal has no index '{name}'");
        }

        request.Context.Response.StatusCode = StatusCodes.Status204NoContent;
    }

    private static KeyFilter FilterOf(IndexLayout layout, Query query)
    {
        var values = Checked("key", () => query.Has("key") ? JsonElement.Parse(query.Bytes("key")).EnumerateArray().ToList() : []);
        List<KeyBounds> conditions = [];
        foreach (var value in values)
            Add("key", conditions.Count, ExpressionType.Equal, value.ValueKind is JsonValueKind.Null ? null : value.ToString());
        foreach (var (name, comparison) in Ranges().Where(range => query.Has(range.Name)))
            Add(name, values.Count, comparison, JournalEndpoints.TextOf(query, name, IndexLimits.KeyBytes));
        return new KeyFilter(layout, [.. conditions]);

        static (string Name, ExpressionType? Comparison)[] Ranges() =>
            [("from", ExpressionType.GreaterThanOrEqual), ("below", ExpressionType.LessThan), ("prefix", null)];

        void Add(string parameter, int part, ExpressionType? comparison, string? text) =>
            conditions.Add(Checked(parameter, () => ConditionOf(layout, part, comparison, text)));
    }

    /// <param name="comparison">Null for a prefix.</param>
    private static KeyBounds ConditionOf(IndexLayout layout, int part, ExpressionType? comparison, string? text)
    {
        if (part >= layout.Keys.Length)
            throw new ArgumentException($"the key has only {string.Join(", ", layout.Keys.Select(key => key.Member.Name))}");
        var key = layout.Keys[part];
        if (comparison is null)
            return key.Kind is KeyKind.Text
                ? KeyBounds.StartingWith(layout, part, text)
                : throw new ArgumentException($"{key.Member.Name} is no text");

        // The zone of the node that answers must not change a result.
        object? value = (text, key.Kind) switch
        {
            (null, _) => null,
            (_, KeyKind.Instant) => DateTimeOffset.Parse(text, CultureInfo.InvariantCulture, DateTimeStyles.AssumeUniversal),
            (_, KeyKind.DateTime) => DateTime.Parse(text, CultureInfo.InvariantCulture, DateTimeStyles.AdjustToUniversal),
            _ => TypeDescriptor.GetConverter(key.Member.PropertyType).ConvertFromInvariantString(text),
        };
        return KeyBounds.Of(layout, part, comparison.Value, value);
    }

    private static T Checked<T>(string parameter, Func<T> read)
    {
        try
        {
            return read();
        }
        catch (Exception e) when (e is ArgumentException or FormatException or JsonException or InvalidOperationException)
        {
            throw new ProblemException(Problem.BadParameter(parameter, $"is refused: {e.Message}"));
        }
    }

    private static bool AllowsStale(Query query) => query.OneOf("stale", "false", "true") is "true";

    private static string NameIn(Query query) => query.Required("name", "the [Name] of the index");

    private static IndexAdmin? FindAdmin(ApiRequest request) =>
        request.Get<IndexAdmin>() is { Groups.Names: [var first, ..] } admin && first == request.GroupName ? admin : null;

    private static IndexAdmin AdminOf(ApiRequest request) =>
        FindAdmin(request)
            ?? throw NotFound($"this node has no Entity<TState> in the journal '{request.GroupName}': name another journal or node");

    private static (IndexAdmin Admin, HostedIndex Index) IndexOf(ApiRequest request, Query query)
    {
        var name = NameIn(query);
        var admin = AdminOf(request);
        return admin.All.FirstOrDefault(index => index.Name == name) is { } found
            ? (admin, found)
            : throw NotFound($"this node has no index '{name}': see 'actors indexes'");
    }

    private static ProblemException NotFound(string detail) => new(Problem.NoSuchGroup(detail));
}
