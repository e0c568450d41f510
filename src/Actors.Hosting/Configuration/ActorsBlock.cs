using Actors.Membership;
using Actors.Replication;
using Actors.Replication.KeyValue;
using Actors.Storage;
using Actors.Wire;
using Akka.Configuration;
using Akka.Configuration.Hocon;

namespace Actors.Hosting.Configuration;

/// <summary>Reads the HOCON block <c>actors</c>: settings, their formats, and the combinations that are allowed.</summary>
internal static class ActorsBlock
{
    internal const string KeyValue = "key-value";

    // Akka reads the dispatchers. WithReliableLinks reads the block links, the CDN the block edges, and entities their own keys.
    internal static readonly string[] Keys =
    [
        "cluster", "node", "data-directory", "memory", "nodes", "address", "seeds", "initial-nodes", "cluster-id",
        "tls", "insecure", "direct", "http", "telemetry", "client", "groups", "keyspaces", "zone", "regions", "region-delay", "tags",
        "balance", "broadcast", "links", "edges", "directory", "store-dispatcher", "relay-dispatcher", "replica-dispatcher",
        "read-dispatcher", "backup", "restore-from", "restore-backup", "restore-time", "restore-cluster", "restore-skip", "restore-map",
        "restore-undo-erasures", "erase-within", "call-timeout", "disk-reserve", "pause-inboxes", "max-waiting-tells",
        AkkaCheck.OverrideKey,
    ];

    internal static readonly string[] ClientKeys = ["request-timeout", "window", "max-queued", "min-retransmit"];

    public static ReplicationOptions Read(Config config, IReadOnlyDictionary<string, Func<IStateMachine>> stateMachines)
    {
        var mistakes = new Mistakes();
        ReplicationOptions? options = null;
        mistakes.Check(() => options = Read(config, stateMachines, mistakes));
        mistakes.ThrowIfAny();
        return options!;
    }

    private static ReplicationOptions Read(Config config, IReadOnlyDictionary<string, Func<IStateMachine>> stateMachines, Mistakes mistakes)
    {
        var actors = SettingsBlock.Of(config, "actors", Keys, mistakes);
        var isClient = !actors.Has("node") && !actors.Has("data-directory") && (actors.Has("seeds") || actors.Has("initial-nodes"));
        var options = new ReplicationOptions
        {
            Cluster = actors.Text("cluster", "the name of the cluster, such as demo"),
            Node = isClient ? "" : actors.Text("node", "the name of this node, such as n1"),
            DataDirectory = isClient ? "" : FolderName.Read(
                actors, "data-directory", "the folder of this node's log and state, such as data/n1", DataFolder.IsUsed),
            TlsFolder = !actors.Has("tls") ? "" : FolderName.Read(
                actors.Block("tls", "folder"), "folder", "what 'actors certs new' makes, such as certs", Directory.Exists),
            Edges = actors.Block("edges").Block("nodes").Names,
            Insecure = actors.Switch("insecure", false),
            Client = Client(actors.Block("client", ClientKeys)),
            DirectoryMembers = actors.Has("directory") ? actors.Block("directory", "members").List("members") : [],
            Direct = DirectBlock.Read(config),
            Address = actors.Has("address") ? actors.Text("address", "") : "",
            Seeds = actors.Has("seeds") ? actors.List("seeds") : [],
            InitialNodes = actors.Has("initial-nodes") ? actors.List("initial-nodes") : [],
            ClusterId = actors.Has("cluster-id") ? actors.Text("cluster-id", "") : "",
        };
        var http = actors.Block("http", "host", "port", "hosts", "origins", "tokens");
        options.HttpAccess = HttpAccess.Read(http);
        // Routes in the server of an application need no port.
        var isOnlyAccess = !http.Has("host") && !http.Has("port") && (http.Has("hosts") || http.Has("origins") || http.Has("tokens"));
        mistakes.Check(() => options.Http = actors.Has("http") && !isOnlyAccess ? Http(http) : null);
        options.Memory = actors.Bytes("memory", options.Memory);
        options.CallTimeout = actors.Duration("call-timeout", options.CallTimeout);
        options.DiskReserve = actors.Bytes("disk-reserve", options.DiskReserve);
        _ = actors.Switch(AkkaCheck.OverrideKey, otherwise: false);     // AkkaCheck reads it, also in a system without a node
        options.RegionDelay = actors.Duration("region-delay", options.RegionDelay);
        options.ReplaceAfter = actors.Block("balance", "replace-after").Duration("replace-after", options.ReplaceAfter);
        var telemetry = actors.Block("telemetry", "otlp", "share");
        mistakes.Check(() => options.Otlp = telemetry.Has("otlp") ? Otlp(telemetry) : null);
        options.TraceShare = telemetry.Share("share", options.TraceShare);
        var nodes = actors.Block("nodes");
        foreach (var name in nodes.Names)
            options.Nodes.Add(name, nodes.Text(name, ""));
        var groups = actors.Block("groups");
        foreach (var name in groups.Names)
        {
            mistakes.Check(() =>
            {
                var (make, with) = ReadGroup(groups.Block(name, GroupKeys), stateMachines);
                options.AddGroup(name, make, with);
            });
        }

        if (!isClient)
            mistakes.Check(() => BackupBlock.ReadTo(options, actors));
        RegionsBlock.ReadTo(options, actors);
        mistakes.Check(() => KeyspaceBlock.AddAll(options, actors, stateMachines));
        var broadcast = actors.Block("broadcast");
        foreach (var name in isClient ? [] : broadcast.Names)
            mistakes.Check(() => BroadcastBlock.Add(options, name, broadcast));
        return options;
    }

    private static ClientSettings Client(SettingsBlock block)
    {
        var defaults = new ClientSettings();
        return new ClientSettings
        {
            RequestTimeout = block.Duration("request-timeout", defaults.RequestTimeout),
            Window = block.Count("window", defaults.Window),
            MaxQueued = block.Count("max-queued", defaults.MaxQueued),
            MinRetransmit = block.Duration("min-retransmit", defaults.MinRetransmit),
        };
    }

    private static Uri Otlp(SettingsBlock block)
    {
        var text = block.Text("otlp", "");
        return Uri.TryCreate(text, UriKind.Absolute, out var uri) && (uri.Scheme == Uri.UriSchemeHttp || uri.Scheme == Uri.UriSchemeHttps)
            ? uri
            : throw block.Fault("otlp", $"= {text} is not the URL of a collector: write such as \"http://127.0.0.1:4318\"");
    }

    private static NodeAddress Http(SettingsBlock block) => new(block.Host("host"), block.Port("port") ?? throw block.Fault("port", "is missing: the TCP port for HTTP, such as 8081"));

    /// <summary>Reads one group from <paramref name="block"/>. Errors call the block <c>actors.groups.NAME</c>.</summary>
    /// <exception cref="ConfigurationException">One line that names the setting.</exception>
    public static (Func<IStateMachine> Make, Func<GroupSettings, GroupSettings> With) ReadGroup(string name, HoconValue block, IReadOnlyDictionary<string, Func<IStateMachine>> stateMachines) =>
        ReadGroup(SettingsBlock.Of(block, $"actors.groups.{name}", GroupKeys), stateMachines);

    /// <summary>The settings of a group are those that are read.</summary>
    internal static readonly string[] GroupKeys = SettingsBlock.KeysReadBy(block => ReadGroup(block, new Dictionary<string, Func<IStateMachine>>()).With(AnyGroup));

    private static GroupSettings AnyGroup => new() { Id = new GroupId("any"), InitialMembers = [], StateMachine = () => new KeyValueMachine() };

    internal static (Func<IStateMachine> Make, Func<GroupSettings, GroupSettings> With) ReadGroup(SettingsBlock block, IReadOnlyDictionary<string, Func<IStateMachine>> stateMachines)
    {
        Kind(block, AnyGroup);      // a wrong word is refused at once
        var make = StateMachine(block, stateMachines);
        Tuning(block, AnyGroup);    // and so is a value of a wrong form
        return (make, With);

        GroupSettings With(GroupSettings defaults)
        {
            IReadOnlyList<NodeId> members = block.Has("members") ? [.. block.List("members").Select(m => new NodeId(m))] : defaults.InitialMembers;
            if (block.Has("members") && members.Count == 1 && defaults.MinInView > 1 && !block.Has("min-in-view"))
                throw block.Fault("members", $"names one node, and min-in-view is {defaults.MinInView} unless set: name more nodes, or write min-in-view = 1");
            var copies = block.Has("copies") ? block.Count("copies", 0) : defaults.Copies;
            if (block.Has("copies") && block.Has("members"))
                throw block.Fault("copies", "lets the cluster choose the nodes, so it does not go with members: write one of them");
            return Tuning(block, Kind(block, defaults)) with { Copies = copies, InitialMembers = members };
        }
    }

    private static GroupSettings Tuning(SettingsBlock block, GroupSettings defaults) => defaults with
    {
        LeaseDuration = block.Duration("lease-duration", defaults.LeaseDuration),
        MaxClockDrift = block.Share("max-clock-drift", defaults.MaxClockDrift),
        MinInView = block.Count("min-in-view", defaults.MinInView),
        HeartbeatInterval = block.Duration("heartbeat-interval", defaults.HeartbeatInterval),
        ElectionTimeout = block.Duration("election-timeout", defaults.ElectionTimeout),
        KickAfter = block.Duration("kick-after", defaults.KickAfter),
        MaxLagEntries = block.Count("max-lag-entries", defaults.MaxLagEntries),
        MaxLagBytes = block.Bytes("max-lag-bytes", defaults.MaxLagBytes),
        MaxLagTime = block.Duration("max-lag-time", defaults.MaxLagTime),
        WaitForSlowDisks = block.Switch("wait-for-slow-disks", defaults.WaitForSlowDisks),
        MaxPendingEntries = block.Count("max-pending-entries", defaults.MaxPendingEntries),
        MaxPendingBytes = block.Bytes("max-pending-bytes", defaults.MaxPendingBytes),
        MaxCommandBytes = block.SmallBytes("max-command-bytes", defaults.MaxCommandBytes),
        WindowBytes = block.SmallBytes("window-bytes", defaults.WindowBytes),
        TransferChunkBytes = block.SmallBytes("transfer-chunk-bytes", defaults.TransferChunkBytes),
        TransferBytesPerSecond = block.Bytes("transfer-bytes-per-second", defaults.TransferBytesPerSecond),
        LogLimitBytes = block.Bytes("log-limit-bytes", defaults.LogLimitBytes),
        LogCacheBytes = block.Bytes("log-cache-bytes", defaults.LogCacheBytes),
        StateFlushInterval = block.Duration("state-flush-interval", defaults.StateFlushInterval),
        MaxSessions = block.Count("max-sessions", defaults.MaxSessions),
        SessionTimeout = block.Duration("session-timeout", defaults.SessionTimeout),
        TokenRetention = block.Duration("token-retention", defaults.TokenRetention),
        MaxTokens = block.Count("max-tokens", defaults.MaxTokens),
        MaxTokenBytes = block.Bytes("max-token-bytes", defaults.MaxTokenBytes),
        EventsKept = block.Count("events-kept", defaults.EventsKept),
    };

    /// <summary>Reads the settings that depend on each other, and checks that they go together.</summary>
    private static GroupSettings Kind(SettingsBlock group, GroupSettings defaults)
    {
        var protocol = group.Word("protocol", ["primary-backup", "chain"]) == "chain" ? Protocol.Chain : Protocol.PrimaryBackup;
        var commit = group.Word("commit", defaults.Commit is CommitRule.Majority ? ["majority", "all", "one"] : ["all", "majority", "one"]);
        var isLossy = group.Word("durability", ["fsync", "memory"]) == "memory";
        var authority = group.Word("authority", protocol is Protocol.Chain ? ["directory", "self"] : ["self", "directory"]);
        if (protocol is Protocol.Chain && authority == "self")
            throw group.Fault("authority", "must be directory with protocol = chain: the members of a chain hold no elections");
        var reads = group.Word("reads", isLossy ? ["stale", "barrier", "lease", "any"] : ["barrier", "lease", "any", "stale"]);
        var settings = defaults with
        {
            Protocol = protocol,
            Commit = commit switch { "all" => CommitRule.All, "majority" => CommitRule.Majority, _ => CommitRule.One },
            Authority = authority == "directory" ? ViewAuthority.Directory : ViewAuthority.Self,
            Durability = isLossy ? Durability.Memory : Durability.Fsync,
            Reads = reads switch { "lease" => ReadGuard.Lease, "any" => ReadGuard.Any, "stale" => ReadGuard.Stale, _ => ReadGuard.Barrier },
        };
        return settings.Conflict is var (setting, rule) ? throw group.Fault(setting, rule) : settings;
    }

    private static Func<IStateMachine> StateMachine(SettingsBlock group, IReadOnlyDictionary<string, Func<IStateMachine>> others)
    {
        var name = group.Has("state-machine") ? group.Text("state-machine", "") : KeyValue;
        if (name == KeyValue || (name.Equals(KeyValue, StringComparison.OrdinalIgnoreCase) && !others.ContainsKey(name)))
            return () => new KeyValueMachine();
        if (others.TryGetValue(name, out var make))
            return make;
        if (name == Persistence.LeaseMachine.Name)
            return () => new Persistence.LeaseMachine();
        string[] known = [KeyValue, .. others.Keys.Order(StringComparer.Ordinal)];
        throw group.Fault("state-machine", $"= {name} is not registered; {Nearest.Hint(name, known, "registered are")}");
    }
}
