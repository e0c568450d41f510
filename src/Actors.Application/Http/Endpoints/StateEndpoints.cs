using System.Text;
using Actors.Replication;
using Actors.Replication.KeyValue;
using Actors.Sharding;
using Actors.Typed;
using static Actors.Hosting.Http.ApiContent;
using static Actors.Hosting.Http.ApiParameter;

namespace Actors.Hosting.Http;

/// <summary>What typed state machines have stored, for an operator.</summary>
/// <remarks>A shard key is a parameter and no part of the path, because proxies and traces record paths.</remarks>
internal static class StateEndpoints
{
    public static readonly string[] Kinds = ["dictionary", "list", "set"];

    private static readonly ApiParameter[] OfPage = ["from", Number("limit")];

    public static ApiRoute[] Routes(string group, string keyspace) =>
    [
        new("GET", keyspace + "/shard-keys", Right.Operate, "listShardKeys",
            "Lists the shard keys that have data. Send continueWith as from, until it is null.", ListKeysAsync)
        { Parameters = OfPage, Answer = Json<ShardKeyList>() },
        .. Lists(group, "", OfPage),
        .. Lists(keyspace, "InKeyspace", [Required("key"), .. OfPage]),
    ];

    public static bool IsTyped(IKeyspace? keyspace) => StateInspector.CanInspect((keyspace as Keyspace)?.Descriptor?.MachineType);

    private static ApiRoute[] Lists(string path, string suffix, ApiParameter[] parameters)
    {
        ApiParameter[] ofItems = [Required("kind"), Required("name"), .. parameters];
        return
        [
            new("GET", path + "/state", Right.Operate, "listCollections" + suffix,
                "Lists the collections of a typed state machine. The count is the number of items, or the value of a counter. Send "
                + "continueWith as from, until it is null.",
                r => ListCollectionsAsync(r, QueryOf(r, parameters))) { Parameters = parameters, Answer = Json<CollectionList>() },
            new("GET", path + "/state/items", Right.Operate, "listItems" + suffix,
                "Lists the items of one collection. Its kind is dictionary, list or set. A key or value is cut after 256 KiB. Send "
                + "continueWith as from, until it is null.",
                r => ListItemsAsync(r, QueryOf(r, ofItems))) { Parameters = ofItems, Answer = Json<ItemList>() },
            new("GET", path + "/state/waiting", Right.Operate, "listWaiting" + suffix,
                "Lists the waiting messages and the timers. Send continueWith as from, until it is null.",
                r => ListWaitingAsync(r, QueryOf(r, parameters))) { Parameters = parameters, Answer = Json<WaitingList>() },
        ];
    }

    private static async Task ListKeysAsync(ApiRequest request)
    {
        var query = QueryOf(request, OfPage);
        var page = await TypedKeyspaceOf(request).ListShardKeysAsync(FromIn(query), LimitIn(query), request.Context.RequestAborted);
        var entries = page.RawKeys.Select(key => new ShardKeyEntry(new ShownBytes(key)));
        await request.Context.AnswerAsync(new ShardKeyList([.. entries], page.ContinueWith));
    }

    private static async Task ListCollectionsAsync(ApiRequest request, Query query)
    {
        var page = await InspectorOf(request, query).ListCollectionsAsync(FromIn(query), LimitIn(query), request.Context.RequestAborted);
        var entries = page.Items.Select(each => new CollectionEntry(each.Kind.ToString().ToLowerInvariant(), each.Name, each.Count));
        await request.Context.AnswerAsync(new CollectionList([.. entries], page.ContinueWith));
    }

    private static async Task ListItemsAsync(ApiRequest request, Query query)
    {
        _ = query.Required("kind", string.Join(" or ", Kinds));
        var kind = Enum.Parse<CollectionKind>(query.OneOf("kind", Kinds), ignoreCase: true);
        var name = Encoding.UTF8.GetString(Given(query, "name", "the name of a collection"));
        var page = await InspectorOf(request, query)
            .ListItemsAsync(kind, name, FromIn(query), LimitIn(query), request.Context.RequestAborted);
        await request.Context.AnswerAsync(new ItemList([.. page.Items.Select(item => new ItemEntry(item))], page.ContinueWith));
    }

    private static async Task ListWaitingAsync(ApiRequest request, Query query)
    {
        var page = await InspectorOf(request, query).ListWaitingAsync(FromIn(query), LimitIn(query), request.Context.RequestAborted);
        await request.Context.AnswerAsync(new WaitingList([.. page.Items.Select(item => new WaitingEntry(item))], page.ContinueWith));
    }

    private static StateInspector InspectorOf(ApiRequest request, Query query)
    {
        if (request.ScopeOfPath is { Kind: "keyspace" })
            return new(ShardKeyOf(request, query));
        var group = request.Group;
        return group.IsTyped ? new(request.ClientOf(group.Id)) : throw NotTyped($"group '{request.GroupName}'");
    }

    private static IReplicatedGroup ShardKeyOf(ApiRequest request, Query query)
    {
        var keyspace = TypedKeyspaceOf(request);
        var key = Given(query, "key", "a shard key");
        var parts = keyspace.Order.Parts;
        if (!ShardKey.TryGet(key, parts, out var shardKey) || shardKey.Length < key.Length)
            throw new ProblemException(Problem.BadParameter("key", $"must be a shard key, with exactly {parts - 1} slashes"));
        if (key.Length > KeyValueLimits.MaxKeyBytes)
            throw new ProblemException(Problem.BadParameter("key", $"must have at most {KeyValueLimits.MaxKeyBytes} bytes"));
        return keyspace.Of(key);
    }

    private static Keyspace TypedKeyspaceOf(ApiRequest request)
    {
        var keyspace = request.Keyspace;
        return IsTyped(keyspace) ? (Keyspace)keyspace : throw NotTyped($"keyspace '{keyspace.Name}'");
    }

    private static ProblemException NotTyped(string subject) =>
        new(new Problem(400, "not-typed", $"{subject} has no collections to show: name one with a typed state machine"));

    private static Query QueryOf(ApiRequest request, ApiParameter[] parameters) =>
        new(request.Context, Array.ConvertAll(parameters, parameter => parameter.Name));

    /// <summary>A required parameter that may be empty.</summary>
    private static byte[] Given(Query query, string name, string meaning) =>
        query.Has(name) ? query.Bytes(name) : throw new ProblemException(Problem.BadParameter(name, $"is missing: {meaning}"));

    private static int LimitIn(Query query) => (int)query.Number("limit", 1, Paging.MaxLimit, Paging.DefaultLimit);

    private static string FromIn(Query query)
    {
        var from = Encoding.UTF8.GetString(query.Bytes("from"));
        return Paging.IsCursor(from)
            ? from
            : throw new ProblemException(Problem.BadParameter("from", "must be the continueWith of a page"));
    }
}
