using System.Collections.Concurrent;
using System.Globalization;
using System.Text.Json.Serialization;
using Actors.Backups;
using Actors.Broadcast;
using Actors.Clustering;
using Actors.Hosting.Monitoring;
using Actors.Membership;
using Actors.Replication;

namespace Actors.Hosting.Http;

/// <summary>One node of the cluster. While it does not answer, pid and http are its last known ones, or 0 and empty.</summary>
internal sealed record NodeEntry(string Name, int Pid, string Http, bool Reachable)
{
    /// <summary>Joining, draining or removed. Left out for an active node.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? State { get; init; }

    /// <summary>When the node's certificate expires. Left out without TLS.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public DateTimeOffset? CertificateUntil { get; init; }

    /// <summary>
    /// The nodes to which this one sends by Akka.Remote, because they refuse direct connections, with the reasons. Left out when there are
    /// none.
    /// </summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? Detours { get; init; }

    /// <summary>The region and zone of the node, such as <c>eu/a</c>. Left out when the configuration has no regions.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? Zone { get; init; }

    /// <summary>The size of the node's write-ahead log. Left out while it is not known.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public long? LogBytes { get; init; }

    /// <summary>The free space on the volume of the data folder. Left out while it is not known.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public long? FreeBytes { get; init; }

    /// <summary>The size of that volume.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public long? VolumeBytes { get; init; }

    /// <summary>What a sync of the disk takes at present. Left out while it is not known.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public double? SyncMilliseconds { get; init; }

    /// <summary>See <see cref="NodeStatus.LibraryVersion"/>. Left out while it is not known.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? LibraryVersion { get; init; }

    /// <summary>See <see cref="NodeStatus.ApplicationVersion"/>. Left out while it is not known.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? ApplicationVersion { get; init; }
}

/// <summary>One replica of a group: a member or learner of its view, or a replica that waits to join.</summary>
internal sealed record MemberEntry(string Node, string Role, long Epoch, long CommitIndex, long AppliedIndex, long LastIndex, string Fault)
{
    /// <summary>The epoch of the last log entry. To see which log is ahead, compare it before the index.</summary>
    public long LastEpoch { get; init; }

    /// <summary>True for a member that votes, but may lack answered writes. Left out otherwise.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool Trailing { get; init; }
}

/// <summary>
/// The position at which the group continued after a loss. An operator accepted it, or a failover of a lossy group caused it.
/// <c>atLeast</c> counts the entries that are known to be lost.
/// </summary>
internal sealed record LossEntry(long Epoch, long Index, long AtLeast);

/// <summary>One group, as its most up-to-date replica knows it. <c>primary</c> is empty while none is known.</summary>
internal sealed record GroupEntry(string Name, string Protocol, long Epoch, string Primary, IReadOnlyList<MemberEntry> Members)
{
    /// <summary>Oldest first.</summary>
    public IReadOnlyList<LossEntry> DataLoss { get; init; } = [];

    /// <summary>True when acknowledged writes may be lost (durability = memory).</summary>
    public bool Lossy { get; init; }

    /// <summary>False when its state machine is not the key-value map.</summary>
    public bool KeyValue { get; init; }

    /// <summary>What decides on the group's views: self or directory.</summary>
    public string Authority { get; init; } = "";

    /// <summary>The commit rule. Left out while no replica reports it.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? Commit { get; init; }

    /// <summary>The guard of linearizable reads. Left out while no replica reports it.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? Reads { get; init; }

    /// <summary>The level of the library in the group. Left out while no replica reports it.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public int? Level { get; init; }

    /// <summary>The level of its state machine. Left out together with <see cref="Level"/>.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public int? MachineLevel { get; init; }

    /// <summary>True when the group or its keyspace has a typed state machine. Left out otherwise.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool Typed { get; init; }

    /// <summary>True when its entries come from the library, not from the application. Left out otherwise.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool Housekeeping { get; init; }

    /// <summary>About how many bytes a copy of the group's state takes, before compression.</summary>
    public long StateBytes { get; init; }

    /// <summary>How many log entries the group commits per second.</summary>
    public double EntriesPerSecond { get; init; }

    /// <summary>The nodes that belong to the group. Those that are no members now come back by themselves.</summary>
    public IReadOnlyList<string> Nodes { get; init; } = [];

    /// <summary>How many copies the cluster keeps by itself. Left out when an operator names the members.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public int Copies { get; init; }

    /// <summary>The keyspace, if the group holds one of its shards. Left out otherwise.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? Keyspace { get; init; }

    /// <summary>Left out while no message or timer waits.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public BacklogEntry? Backlog { get; init; }
}

/// <summary>See <see cref="ClusterReport.Weakest"/>.</summary>
internal sealed record WeakestEntry(string Group, int Survives);

/// <summary>See <see cref="Trouble"/>.</summary>
internal sealed record TroubleEntry(string Group, string Kind, string Line)
{
    /// <summary>True when a group without a quorum needs no accepted loss. Left out otherwise.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool HasAllWrites { get; init; }

    public static TroubleEntry Of(Trouble trouble) =>
        new(trouble.Group.Value, ClusterMeter.WordOf(trouble.Kind), trouble.Line) { HasAllWrites = trouble.HasAllWrites };
}

/// <summary>See <see cref="TransferProgress"/>.</summary>
internal sealed record StateTransferEntry(string Group, string Node, long Bytes, long TotalBytes, string Line)
{
    public static StateTransferEntry Of(TransferProgress transfer) =>
        new(transfer.Group.Value, transfer.Node.Value, transfer.Bytes, transfer.TotalBytes, transfer.Line);
}

/// <summary>See <see cref="RetiredGroup"/>. The kind is group or keyspace.</summary>
internal sealed record RetiredEntry(string Name, string Kind, long Bytes, IReadOnlyList<string> Awaited, string Line)
{
    public static RetiredEntry Of(RetiredGroup group) =>
        new(group.Name, Definition.KindOf(group.IsKeyspace), group.Bytes, [.. group.Awaited.Select(node => node.Value)], group.Line);

    /// <summary>The deletion of a projection's group alone would leave its offsets, and the events that it holds.</summary>
    public RetiredEntry AsProjection() =>
        this with { Line = Line.Replace($"actors group delete {Name} ", $"actors projections delete {Name} ", StringComparison.Ordinal) };
}

/// <summary>See <see cref="MinorityView"/>.</summary>
internal sealed record MinorityEntry(string Node, string Line);

/// <summary>The answer of <c>GET /v1/status</c>.</summary>
internal sealed record StatusDocument(IReadOnlyList<NodeEntry> Nodes, IReadOnlyList<GroupEntry> Groups)
{
    /// <summary>The name of the cluster.</summary>
    public string Cluster { get; init; } = "";

    /// <summary>Left out while this node reaches most nodes. Otherwise the rest of the status is only the view of one side.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public MinorityEntry? Minority { get; init; }

    /// <summary>Left out while no group has begun.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public WeakestEntry? Weakest { get; init; }

    /// <summary>One line for each level that cannot rise yet. Left out when there is none.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public IReadOnlyList<string>? LevelWaits { get; init; }

    /// <summary>The groups and keyspaces that run once on any node. Left out when there is none.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public IReadOnlyList<SwitchEntry>? RunOnce { get; init; }

    /// <summary>The broadcast groups. Left out when there is none.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public IReadOnlyList<BroadcastEntry>? Broadcast { get; init; }

    /// <summary>Left out while nothing is stuck.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public IReadOnlyList<TroubleEntry>? Stuck { get; init; }

    /// <summary>See <see cref="ClusterReport.Warnings"/>; also projections that hold space. Left out when there is none.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public IReadOnlyList<string>? Warnings { get; init; }

    /// <summary>Left out while no state transfer runs.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public IReadOnlyList<StateTransferEntry>? Transfers { get; init; }

    /// <summary>Left out while the programs have all groups and keyspaces.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public IReadOnlyList<RetiredEntry>? Retired { get; init; }

    /// <summary>Null when there is nothing to report. Also null for one group, because a token may be limited to it.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public BackupState? Backup { get; init; }

    /// <summary>Left out when there is none, while their group does not answer, and for one group.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public IReadOnlyList<ProjectionEntry>? Projections { get; init; }

    /// <summary>Adds the projections, and lets the advice for their retired groups name their own command.</summary>
    public StatusDocument With(IReadOnlyList<ProjectionEntry>? projections)
    {
        var names = (projections ?? []).Select(projection => projection.Name).ToHashSet();
        var retired = Retired?.Select(group => names.Contains(group.Name) ? group.AsProjection() : group).ToList();
        return this with { Projections = projections, Retired = retired };
    }
}

/// <summary><c>GET /v1/status</c>: the nodes and groups, as far as this node knows them.</summary>
internal sealed class StatusEndpoint(IReplication replication, IClusterAdmin admin, IGroupCatalog catalog, NodeInfo self)
{
    private readonly ConcurrentDictionary<NodeId, NodeEntry> _lastSeen = [];

    public async Task GetAsync(ApiRequest request)
    {
        var one = new Query(request.Context, "group").Group("group");
        var projections = one is null ? ProjectionEndpoints.TryListAsync(request) : null;
        var heldSpace = one is null ? ProjectionEndpoints.HeldSpaceAsync(request) : null;
        var status = await CollectAsync(one);
        if (heldSpace is not null && await heldSpace is { Count: > 0 } lines)
            status = status with { Warnings = [.. status.Warnings ?? [], .. lines] };
        if (one is null)
            status = status with { Broadcast = await BroadcastAsync(request.Get<IBroadcast>()) };
        await request.Context.AnswerAsync(projections is null ? status : status.With(await projections));
    }

    /// <summary>The status of all groups, or of <paramref name="one"/>.</summary>
    public async Task<StatusDocument> CollectAsync(GroupId? one)
    {
        var backups = one is null ? admin.BackupStatusWithAgesAsync() : null;
        var health = await ExamineAsync(one);
        var (byNode, byGroup) = (health.Replicas.ToLookup(replica => replica.Node), health.Replicas.ToLookup(replica => replica.Group));
        var nodes = health.Nodes.Select(node => Node(node.Name, byNode[node.Name].FirstOrDefault()) with
        {
            Zone = node.Zone.Length > 0 ? node.Zone : self.Zones.GetValueOrDefault(node.Name.Value),
            State = node.State is NodeState.Active ? null : GroupMode.Word(node.State),
            LibraryVersion = node.LibraryVersion.Length > 0 ? node.LibraryVersion : null,
            ApplicationVersion = node.ApplicationVersion.Length > 0 ? node.ApplicationVersion : null,
            FreeBytes = byNode[node.Name].Min(replica => replica.Space?.Free),
            VolumeBytes = byNode[node.Name].Max(replica => replica.Space?.Total),
            SyncMilliseconds = byNode[node.Name].Max(replica => replica.SyncTime?.TotalMilliseconds),
        });
        var copies = health.Groups.ToDictionary(group => group.Group.Value, group => group.Copies);
        var shards = replication.AllKeyspaces().SelectMany(keyspace => keyspace.Shards.Select(shard => (shard, keyspace))).ToDictionary();
        var groups = (one is { } only ? [only] : replication.Groups.Order().Concat(shards.Keys)).Select(group => Describe(group, [.. byGroup[group]], shards.GetValueOrDefault(group)));
        var stuck = health.Troubles.Select(TroubleEntry.Of).ToList();
        return new StatusDocument([.. nodes], [.. groups.Select(group => group with { Copies = copies.GetValueOrDefault(group.Name) })])
        {
            Cluster = self.Cluster,
            Minority = health.Minority is { } minority ? new MinorityEntry(minority.Node.Value, minority.Line) : null,
            Weakest = health.Weakest is { } weakest ? new WeakestEntry(weakest.Group.Value, weakest.Survives) : null,
            LevelWaits = health.LevelWaits is [_, ..] waits ? [.. waits.Select(wait => wait.Line)] : null,
            RunOnce = health.Switches is [_, ..] switches ? [.. switches.Select(SwitchEntry.Of)] : null,
            Stuck = stuck.Count > 0 ? stuck : null,
            Warnings = health.Warnings is [_, ..] warnings ? warnings : null,
            Transfers = health.Transfers.Count > 0 ? [.. health.Transfers.Select(StateTransferEntry.Of)] : null,
            Retired = health.Retired.Count > 0 ? [.. health.Retired.Select(RetiredEntry.Of)] : null,
            Backup = backups is null ? null : StateOf(await backups),
        };

        static BackupState? StateOf(BackupStatus backup) => backup == new BackupStatus() ? null : BackupState.Of(backup);
    }

    private async Task<BroadcastEntry[]?> BroadcastAsync(IBroadcast broadcast)
    {
        var groups = broadcast.Groups.Where(group => !self.OwnBroadcastGroups.Contains(group.Value));
        var entries = await Task.WhenAll(groups.Select(group => BroadcastEntry.OfAsync(broadcast, group)));
        return entries.Length > 0 ? entries : null;
    }

    private async Task<ClusterReport> ExamineAsync(GroupId? group)
    {
        try
        {
            return await admin.ExamineAsync(group);
        }
        catch (KeyNotFoundException e)
        {
            throw new ProblemException(Problem.NoSuchGroup(e.Message));
        }
    }

    /// <summary>The entry of a node. A node reports its process in the labels of its replicas.</summary>
    private NodeEntry Node(NodeId name, ReplicaStatus? replica)
    {
        if (name == self.Name)
            return WithLabels(new NodeEntry(name.Value, Environment.ProcessId, self.Http, true), replica);
        if (replica is null)
            return _lastSeen.GetValueOrDefault(name, new NodeEntry(name.Value, 0, "", false)) with { Reachable = false };
        _ = int.TryParse(replica.Labels.GetValueOrDefault("pid"), NumberStyles.None, CultureInfo.InvariantCulture, out var pid);
        return _lastSeen[name] = WithLabels(new NodeEntry(name.Value, pid, replica.Labels.GetValueOrDefault("http", ""), true), replica);
    }

    private static NodeEntry WithLabels(NodeEntry node, ReplicaStatus? replica)
    {
        if (replica?.Labels is not { } labels)
            return node;
        return node with
        {
            CertificateUntil = DateTimeOffset.TryParse(labels.GetValueOrDefault("certificate-until"), CultureInfo.InvariantCulture, out var until) ? until : null,
            Detours = labels.GetValueOrDefault("detours") is { Length: > 0 } text ? text : null,
            LogBytes = long.TryParse(labels.GetValueOrDefault("log-bytes"), NumberStyles.None, CultureInfo.InvariantCulture, out var bytes) ? bytes : null,
        };
    }

    private GroupEntry Describe(GroupId group, IReadOnlyList<ReplicaStatus> replicas, IKeyspace? keyspace)
    {
        var known = catalog.Find(group.Value);
        // The newest view has the highest epoch. If several replicas have it, take the primary's, because the primary made it.
        var newest = replicas.OrderByDescending(replica => replica.Epoch).ThenByDescending(replica => replica.Role is ReplicaRole.Primary or ReplicaRole.Head).FirstOrDefault();
        var mode = newest?.Mode is { } present ? ModeEntry.Of(present) : null;
        var answered = replicas.ToDictionary(replica => replica.Node);
        var names = (newest?.Members ?? []).Concat(newest?.Learners ?? []).Concat(replicas.Where(r => r.Role is not ReplicaRole.Outside).Select(r => r.Node).Order()).Distinct();
        return new GroupEntry(
            group.Value,
            mode?.Protocol ?? known?.Protocol ?? (keyspace is null ? "" : "primary-backup"),
            newest?.Epoch.Value ?? 0,
            newest?.Primary.Value ?? "",
            [.. names.Select(name => answered.TryGetValue(name, out var replica) ? Describe(replica, newest) : Unreachable(name))])
        {
            DataLoss = [.. (newest?.Losses ?? []).Select(loss => new LossEntry(loss.At.Epoch.Value, loss.At.Index, loss.AtLeast))],
            Level = replicas.Max(replica => replica.Level),
            MachineLevel = replicas.Where(replica => replica.Level is not null).Max(replica => (int?)replica.MachineLevel),
            Lossy = newest?.IsLossy ?? false,
            Nodes = [.. (newest?.Nodes ?? []).Select(node => node.Value)],
            Keyspace = keyspace?.Name,
            KeyValue = known?.IsKeyValue ?? keyspace is not (null or Sharding.Keyspace { HasKeys: false }),
            Typed = known?.IsTyped ?? StateEndpoints.IsTyped(keyspace),
            Housekeeping = Housekeeping.IsDoneBy(group.Value),
            StateBytes = newest?.StateBytes ?? 0,
            EntriesPerSecond = Math.Round(newest?.EntriesPerSecond ?? 0, 1),
            Authority = mode?.Authority ?? GroupMode.Word(known?.Authority ?? ViewAuthority.Self),
            Backlog = BacklogEntry.Of(newest?.Backlog),
            Commit = mode?.Commit,
            Reads = mode?.Reads,
        };
    }

    private static MemberEntry Describe(ReplicaStatus r, ReplicaStatus? newest) =>
        new(r.Node.Value, RoleOf(r, newest), r.Epoch.Value, r.CommitIndex, r.AppliedIndex, r.LastIndex,
            r.Fault.Length > 0 ? r.Fault : r.Condition)
        {
            LastEpoch = r.LastEpoch.Value,
            Trailing = newest?.Trailing.Contains(r.Node) is true,
        };

    /// <summary>
    /// The role that the replica reports, unless it counts itself a member of an old view. A restarted node does so until it hears that it
    /// was removed.
    /// </summary>
    private static string RoleOf(ReplicaStatus r, ReplicaStatus? newest) =>
        Roles.NameOf(r.Role) is var role && Roles.IsMember(role) && newest?.Members.Contains(r.Node) == false ? Roles.LeftOut : role;

    private static MemberEntry Unreachable(NodeId name) => new(name.Value, "unreachable", 0, 0, 0, 0, "");
}

internal sealed record SwitchEntry(string Name, bool Done, string Line)
{
    public static SwitchEntry Of(SwitchProgress progress) => new(progress.Name, progress.IsDone, progress.Line);
}
