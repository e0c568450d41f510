using Actors.Hosting.Http.Page;
using Actors.Hosting.Http.Recording;
using static Actors.Hosting.Http.ApiContent;
using static Actors.Hosting.Http.ApiParameter;

namespace Actors.Hosting.Http;

/// <summary>All routes of a node: those of this package, and those of its features.</summary>
internal sealed class RouteTable(IEnumerable<IApiFeature> features)
{
    public const string MetricsPath = "/metrics";

    private const string Group = "/v1/groups/{group}";
    private const string Keyspace = "/v1/keyspaces/{keyspace}";
    private const string Shard = Keyspace + "/shards/{shard}";
    private const string Broadcast = "/v1/broadcast/{group}";

    public IReadOnlyList<ApiRoute> Routes { get; } =
    [
        .. Keys(Group, ""), .. Keys(Keyspace, "InKeyspace"), .. Groups(), .. Operations(), .. Shards(), .. Broadcasts(), .. Node(),
        .. JournalEndpoints.Routes(), .. EntityEndpoints.Routes(), .. IndexEndpoints.Routes(),
        .. ProjectionEndpoints.Routes(), .. NodesEndpoints.Routes(), .. BackupEndpoints.Routes(),
        .. BacklogEndpoints.Routes(Group, ""), .. BacklogEndpoints.Routes(Keyspace, "InKeyspace"),
        .. StateEndpoints.Routes(Group, Keyspace),
        .. LeaseEndpoints.Routes(), .. ContractEndpoints.Routes(), .. RegionsEndpoints.Routes(),
        .. features.SelectMany(feature => feature.Routes),
    ];

    private static ApiRoute[] Keys(string path, string suffix)
    {
        var key = path + "/keys/{key}";
        ApiParameter[] conditions = [Header("If-Match"), Header("If-None-Match")];
        var token = Header("Idempotency-Key");
        return
        [
            new("GET", key, Right.Read, "getKey" + suffix,
                "Reads a value. The ETag is its revision. A linearizable read replaces a stale or near answer that is too old for "
                + "at-least or max-age-ms. A revision that is not reached gets 409. In a keyspace, at-least must be the revision of a "
                + "write with the same shard key. With expiry, the header Actors-Expires says when the key expires.",
                r => KeysEndpoints.GetAsync(r.Context, r.Keys))
            {
                Parameters = ["read", Number("at-least"), Number("max-age-ms"), .. conditions, new("expiry", "boolean")],
                Answers = [(200, Bytes), (304, null)],
            },
            new("PUT", key, Right.Write, "putKey" + suffix, "Writes a value. With ttl-ms, the key expires.",
                r => KeysEndpoints.PutAsync(r.Context, r.Keys)) { Parameters = [.. conditions, token, Number("ttl-ms")], Body = Bytes },
            new("DELETE", key, Right.Write, "deleteKey" + suffix, "Deletes a key.",
                r => KeysEndpoints.DeleteAsync(r.Context, r.Keys)) { Parameters = [.. conditions, token] },
            new("POST", key, Right.Write, "changeKey" + suffix,
                "Changes a value (op=incr or cas), or its expiry (op=expire or persist). For incr, a missing key counts as 0. The body "
                + "of cas is {expected, value}. When cas fails, presentValue has the value if it is short.",
                r => KeysEndpoints.PostAsync(r.Context, r.Keys))
            { Parameters = [Required("op"), Number("by"), token, Number("ttl-ms")], Body = AnyJson, Answers = [(200, Text), (204, null)] },
            new("POST", path + PutsEndpoint.Path, Right.Write, "putKeys" + suffix,
                "Writes many values, each with its own outcome. An outcome has the status of a single PUT, and retryAfter is in "
                + "seconds. If a put has failed, the answer is 409, and its problem has the outcomes. "
                + "A malformed or too large body applies no put.",
                r => PutsEndpoint.PostAsync(r.Context, r.Keys)) { Body = Json<PutList>(), Answer = Json<PutOutcomes>() },
            new("POST", path + TransactionEndpoint.Path, Right.Write, "commit" + suffix,
                "Changes keys together if all conditions hold. A condition has one of revision (0 for a missing key), exists and value. "
                + "An item of expire without ttlMs keeps its key for good.",
                r => TransactionEndpoint.PostAsync(r.Context, r.Keys))
            { Parameters = [token], Body = Json<TransactionDocument>(), Answer = Json<CommitDocument>() },
            new("DELETE", path + "/keys", Right.Write, "deletePrefix" + suffix,
                "Deletes a page of the keys with a prefix. Send DELETE to the path in next, until it is null.",
                r => PrefixEndpoint.DeleteAsync(r.Context, r.Keys))
            { Parameters = [Required("prefix"), "after"], Answer = Json<DeletedPage>() },
            new("GET", path + "/keys", Right.Read, "listKeys" + suffix,
                "Reads a page of keys. The path in next lacks the prefix at which the API is mapped. A watch after the position of the "
                + "first page misses no change. There is no position in a stale scan, or while one of the shards does not answer.",
                r => ScanEndpoint.GetAsync(r.Context, r.Keys, path == Group ? null : r.KeyspaceWithKeys))
            { Parameters = ["prefix", "after", Number("limit"), new("values", "boolean"), "read"], Answer = Json<KeyPage>() },
            new("GET", path + "/watch", Right.Read, "watchKeys" + suffix, "Sends the changes of keys as they happen.",
                r => path == Group
                    ? r.Get<WatchEndpoint>().GetAsync(r.Context, r.Keys)
                    : r.Get<WatchEndpoint>().GetAsync(r.Context, r.KeyspaceWithKeys))
            { Parameters = ["prefix", "after", Header("Last-Event-ID"), Header(WatchEndpoint.RequireLeader)], Answer = Events },
        ];
    }

    private static ApiRoute[] Deletion(string path, string kind) =>
    [
        new("GET", path + "/deletion", Right.Operate, $"plan{kind}Deletion",
            "Says what a deletion would do. It needs force when a group cannot commit it.",
            DeletionEndpoint.PlanAsync) { Answer = Json<DeletionDocument>() },
        new("DELETE", path, Right.Operate, $"delete{kind}",
            "Deletes all data for good. The parameter confirm repeats the name. With generation, a repeated request deletes no later "
            + "group. A group without a quorum needs force. After 504, the deletion may continue.",
            DeletionEndpoint.DeleteAsync) { Parameters = [Required("confirm"), Number("generation"), new("force", "boolean")] },
    ];

    private static ApiRoute[] Groups() =>
    [
        new("GET", "/v1/groups", Right.Read, "listGroups", "Lists the groups.",
            r => r.Get<GroupsEndpoint>().ListAsync(r.Context)) { Answer = Json<GroupList>() },
        new("POST", "/v1/groups", Right.Operate, "createGroup",
            "Creates a group. The settings are those of actors.groups, as texts, with commas in lists. The answer is 201 when the group "
            + "has a primary, and 202 with {detail} when it bootstraps later because a member is down.",
            r => r.Get<GroupsEndpoint>().CreateAsync(r.Context)) { Body = Json<NewGroup>(), Answers = [(201, null), (202, AnyJson)] },
        new("GET", Group, Right.Read, "getGroup", "Describes a group.",
            r => GroupsEndpoint.ShowAsync(r.Context, r.Group)) { Answer = Json<CatalogEntry>() },
        .. Deletion(Group, "Group"),
        new("GET", "/v1/keyspaces", Right.Read, "listKeyspaces", "Lists the keyspaces.",
            r => r.Get<GroupsEndpoint>().ListKeyspacesAsync(r.Context)) { Answer = Json<KeyspaceList>() },
        new("POST", "/v1/keyspaces", Right.Operate, "createKeyspace",
            "Creates a keyspace. The settings are those of actors.keyspaces. The answers are those of createGroup.",
            r => r.Get<GroupsEndpoint>().CreateAsync(r.Context, isKeyspace: true))
        { Body = Json<NewGroup>(), Answers = [(201, null), (202, AnyJson)] },
        new("GET", Keyspace, Right.Read, "getKeyspace", "Describes a keyspace.",
            r => r.Get<GroupsEndpoint>().ShowKeyspaceAsync(r.Context, r.Keyspace.Name)) { Answer = Json<KeyspaceEntry>() },
        .. Deletion(Keyspace, "Keyspace"),
        new("GET", "/v1/status", Right.Read, "getStatus",
            "Reports the nodes, and all groups or one. The parameter group may name a system group. The members of a chain are in its "
            + "order. A retired group can be deleted when awaited names no node. The field stateBytes is the size of one copy before "
            + "compression.",
            r => r.Get<StatusEndpoint>().GetAsync(r))
        {
            Parameters = ["group"],
            Answer = Json<StatusDocument>(),
            Concerns = r => new Query(r.Context, "group").Group("group") is { } group ? Scope.Group(group.Value) : null,
        },
        new("GET", "/v1/application", Right.Read, "getApplication",
            "Reports the processes, Akka's members, shard regions and evictions. It needs no quorum, and leaves out a process that is "
            + "silent for a second. The reason of an eviction is silent, ended, broken-link, blocked-pool, downed or unknown. The state "
            + "of an import is copying, comparing, ready, switching, switched, diverged, waiting, refused or unfinished.",
            r => r.Get<ApplicationEndpoint>().GetAsync(r.Context)) { Answer = Json<ApplicationDocument>() },
    ];

    private static ApiRoute[] Operations() =>
    [
        new("POST", Group + "/transfer", Right.Operate, "transfer", "Hands the role of the primary to a node. Answers {group, primary}.",
            r => r.Get<TransferEndpoint>().PostAsync(r.Context, r.GroupOrShard)) { Parameters = [Required("to")], Answer = AnyJson },
        new("POST", Group + "/change", Right.Operate, "changeGroup", "Changes the protocol or the rules of a group.",
            r => ModeEndpoints.ChangeAsync(r.Context, r.Admin, r.GroupOrShard))
        { Parameters = ["protocol", "commit", "authority", "reads"], Answer = Json<ModeEntry>() },
        new("GET", Group + "/load", Right.Read, "getLoad",
            "Reports the work of each member. The leader is first. Round trips are from this node, and sums count since the start of "
            + "the member.",
            r => ModeEndpoints.LoadAsync(r.Context, r.Replication, r.GroupOrShard)) { Answer = Json<LoadDocument>() },
        new("PUT", Group + "/members/{node}", Right.Operate, "join",
            "Adds a node to a group. The node becomes a member later, when it has caught up.",
            r => r.Get<MembersEndpoint>().PutAsync(r.Context, r.GroupOrShard)) { Answer = AnyJson },
        new("DELETE", Group + "/members/{node}", Right.Operate, "remove", "Removes a node from a group.",
            r => r.Get<MembersEndpoint>().DeleteAsync(r.Context, r.GroupOrShard)) { Answer = AnyJson },
        new("GET", Group + "/backup", Right.Operate, "backup",
            "Sends a backup of a group. A stream that breaks off is no backup. With node, it has the state of that node's replica, and "
            + "needs no leader.",
            r => r.Get<OperationEndpoints>().BackupAsync(r.Context, r.GroupOrShard)) { Parameters = ["node"], Answer = Bytes },
        new("POST", Group + "/restore", Right.Operate, "restore",
            "Restores a backup into an empty group. Answers {cluster, group, index, time, keys, bytes}.",
            r => r.Get<OperationEndpoints>().RestoreAsync(r.Context, r.GroupOrShard)) { Body = Bytes, Answer = AnyJson },
        new("POST", Group + "/verify", Right.Operate, "verify",
            "Compares the replicas of a group. Each difference has a hash of the value for each node, which is empty where the key is "
            + "missing.",
            r => r.Get<OperationEndpoints>().VerifyAsync(r.Context, r.GroupOrShard)) { Answer = Json<CheckDocument>() },
        new("POST", Group + "/replace-state", Right.Operate, "replaceState",
            "Gives one replica the state of another one. It saves nothing, so get the backup of that node first.",
            r => r.Get<OperationEndpoints>().ReplaceStateAsync(r.Context, r.GroupOrShard))
        { Parameters = [Required("node"), Required("from")], Answer = Json<CheckDocument>() },
        new("GET", Group + "/accept-loss", Right.Operate, "planLoss", "Chooses the replica from which a group can continue.",
            r => LossEndpoint.GetAsync(r.Context, r.Admin, r.GroupName)) { Parameters = ["from"], Answer = Json<LossDocument>() },
        new("POST", Group + "/accept-loss", Right.Operate, "acceptLoss",
            "Continues a group with one replica alone. Answered writes may be lost. Give the node of the plan as from, and its epoch "
            + "and index. For another kind than continue, give kind instead of these two. Without from, the group continues with this "
            + "node's replica, and the answer does not wait for a leader.",
            r => LossEndpoint.PostAsync(r.Context, r.Admin, r.GroupName, r.Replication))
        { Parameters = [Number("epoch"), Number("index"), "from", "kind"], Answer = AnyJson },
        new("GET", "/v1/accept-loss", Right.Operate, "planLosses",
            "Plans for the stuck groups that are next. Accept each plan, and ask again until there are none.",
            r => LossEndpoint.GetRoundAsync(r.Context, r.Admin)) { Answer = Json<LossRoundDocument>() },
        new("POST", "/v1/purge", Right.Operate, "purge", "Purges deleted data from the disks of all nodes.",
            r => r.Get<OperationEndpoints>().PurgeAsync(r)) { Answer = Json<PurgeDocument>() },
    ];

    private static ApiRoute[] Shards() =>
    [
        new("POST", Shard + "/split", Right.Operate, "splitShard", "Splits a shard. Answers {keyspace, shards} when that is done.",
            r => ShardsEndpoint.SplitAsync(r.Context, r.Keyspace, r.Admin)) { Answer = AnyJson },
        new("POST", Shard + "/merge", Right.Operate, "mergeShard",
            "Merges a shard into another one. Answers {keyspace, shards} when that is done.",
            r => ShardsEndpoint.MergeAsync(r.Context, r.Keyspace, r.Admin)) { Answer = AnyJson },
        new("POST", Shard + "/move", Right.Operate, "moveShard", "Moves a copy of a shard to another node. The balancer must be off.",
            r => ShardsEndpoint.MoveAsync(r.Context, r.Keyspace, r.Admin)) { Parameters = [Required("from"), Required("to")] },
        new("GET", Shard + "/why", Right.Read, "explainShard", "Says what keeps the copies of a shard where they are.",
            r => ShardsEndpoint.WhyAsync(r.Context, r.Keyspace, r.Admin)) { Answer = Json<ShardPlace>() },
        new("GET", "/v1/balance", Right.Read, "getBalance",
            "Says whether the copies of shards move by themselves. For drained nodes, staying has the groups that they keep, moving the "
            + "shards that another node can take, and blocked those that no running node can.",
            BalanceEndpoint.GetAsync) { Answer = Json<BalanceState>() },
        new("PUT", "/v1/balance", Right.Operate, "setBalance", "Switches the balancer on or off.",
            BalanceEndpoint.PutAsync) { Parameters = [Required("on", "boolean")] },
        new("PUT", "/v1/balance/drained/{node}", Right.Operate, "drain", "Moves all copies of shards away from a node.",
            r => BalanceEndpoint.DrainAsync(r, isDrained: true)),
        new("DELETE", "/v1/balance/drained/{node}", Right.Operate, "undrain", "Lets a node hold shards again.",
            r => BalanceEndpoint.DrainAsync(r, isDrained: false)),
    ];

    private static ApiRoute[] Broadcasts() =>
    [
        new("POST", Broadcast, Right.Write, "broadcast",
            "Broadcasts a message. Answers when this node has delivered it, or with 504 after 10 s.",
            r => BroadcastEndpoint.PostAsync(r.Context, r.BroadcastGroup)) { Body = Bytes, Answer = Json<BroadcastAnswer>() },
        new("GET", Broadcast, Right.Read, "listen",
            "Sends the messages that this node delivers. The type of an event is message or missed, and its data is {origin, "
            + "incarnation, sequence, text}. Its id is its position if a log orders the group, and otherwise RUN-POSITION. "
            + "A reader that resumes with a run gets missed for what is not kept. One with a plain position gets the error compacted.",
            r => r.Get<BroadcastEndpoint>().GetAsync(r.Context, r.BroadcastGroup))
        { Parameters = ["after", Header("Last-Event-ID")], Answer = Events },
        new("DELETE", Broadcast + "/messages", Right.Operate, "emptyTopic",
            "Deletes the messages that a topic keeps, or another broadcast group that a log orders.",
            r => r.Get<OperationEndpoints>().EmptyTopicAsync(r.Context, r.BroadcastGroup.Settings.Id)) { Answer = AnyJson },
        new("GET", Broadcast + "/members", Right.Read, "getBroadcastMembers",
            "Lists the members of a broadcast group. With ordered-by = log, the other members have the incarnation 0.",
            r => MembersEndpoint.GetAsync(r.Context, r.BroadcastGroup)) { Answer = Json<BroadcastMembers>() },
        new("PUT", Broadcast + "/members/{node}", Right.Operate, "joinBroadcast", "Adds a node to a broadcast group.",
            r => r.Get<MembersEndpoint>().PutAsync(r.Context, r.BroadcastGroup)) { Answer = AnyJson },
        new("DELETE", Broadcast + "/members/{node}", Right.Operate, "removeFromBroadcast", "Removes a node from a broadcast group.",
            r => r.Get<MembersEndpoint>().DeleteAsync(r.Context, r.BroadcastGroup)) { Answer = AnyJson },
    ];

    private static ApiRoute[] Node() =>
    [
        new("GET", "/healthz/live", Right.None, "isLive", "Succeeds while the node works.",
            r => r.Get<Health>().LiveAsync(r.Context)) { Answer = Text, IsHealthCheck = true },
        new("GET", "/healthz/ready", Right.None, "isReady",
            "Succeeds while the node serves all its groups. A group that has never bootstrapped counts only in the first 10 s of the "
            + "node.",
            r => r.Get<Health>().ReadyAsync(r.Context)) { Answer = Text, IsHealthCheck = true },
        new("GET", "/healthz/serving", Right.None, "isServing", "Succeeds while the node serves all groups that have a leader.",
            r => Health.ServingAsync(r.Context, r.Get<Akka.Actor.ActorSystem>())) { Answer = Text, IsHealthCheck = true },
        new("GET", "/healthz/can-stop", Right.None, "canStop", "Succeeds while no group would stop without the node.",
            r => Health.CanStopAsync(r.Context, r.Get<Akka.Actor.ActorSystem>())) { Answer = Text, IsHealthCheck = true },
        new("GET", MetricsPath, Right.Read, "getMetrics", "Reports the metrics for Prometheus.",
            r => r.Get<PrometheusMetrics>().GetAsync(r.Context)) { Answer = Text, TakesAnyMethod = true },
        new("GET", OpenApiDocument.Path, Right.Any, "getOpenApi", "Sends this document.", OpenApiDocument.GetAsync) { Answer = AnyJson },
        new("GET", "/", Right.None, "getPage", "Sends the page that shows the cluster.",
            r => r.Get<PageFiles>().GetAsync(r.Context)) { Answer = new("text/html") },
        new("GET", "/page/{file}", Right.None, "getPageFile", "Sends a file of the page.",
            r => r.Get<PageFiles>().GetAsync(r.Context)) { Answer = new("text/*") },
        new("GET", "/v1/live", Right.Read, "followCluster", "Sends the events of the page. They may change with each version.",
            r => r.Get<LiveEndpoint>().GetAsync(r)) { Answer = Events },
        new("GET", "/v1/recording", Right.Read, "getRecording", "Sends what this node has recorded after a second since 1970.",
            r => r.Get<RecordingEndpoint>().GetAsync(r.Context)) { Parameters = [Number("after")], Answer = AnyJson },
    ];
}
