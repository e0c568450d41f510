using Actors.Broadcast;
using Actors.Membership;
using Akka.Configuration;

namespace Actors.Hosting.Configuration;

/// <summary>The HOCON block of one broadcast group, <c>actors.broadcast.NAME</c>.</summary>
internal static class BroadcastBlock
{
    internal static readonly string[] Settings =
    [
        "reliability", "ordering", "faults", "dissemination", "children", "acknowledgement", "ordered-by", "members", "views", "keys",
        "max-message-bytes", "window", "max-buffered-bytes", "digest-interval", "stability-timeout", "batch-delay", "heartbeat-interval",
        "election-timeout", "min-retransmit", "delivered-kept", "all-nodes",
    ];

    private static readonly Dictionary<string, Reliability> Reliabilities = new()
    {
        ["reliable"] = Reliability.Reliable,
        ["best-effort"] = Reliability.BestEffort,
        ["uniform"] = Reliability.UniformReliable,
        ["probabilistic"] = Reliability.Probabilistic,
        ["byzantine-consistent"] = Reliability.ByzantineConsistent,
        ["byzantine-reliable"] = Reliability.ByzantineReliable,
    };

    private static readonly Dictionary<string, Ordering> Orderings = new()
    {
        ["fifo"] = Ordering.Fifo,
        ["none"] = Ordering.None,
        ["causal"] = Ordering.Causal,
        ["total"] = Ordering.Total,
        ["total+fifo"] = Ordering.Total | Ordering.Fifo,
        ["total+causal"] = Ordering.Total | Ordering.Causal,
    };

    private static readonly Dictionary<string, FaultModel> Faults = new()
    {
        ["omission"] = FaultModel.Omission,
        ["crash-stop"] = FaultModel.CrashStop,
        ["crash-recovery"] = FaultModel.CrashRecovery,
        ["byzantine"] = FaultModel.Byzantine,
    };

    private static readonly Dictionary<string, DisseminationKind> Ways = new()
    {
        ["direct"] = DisseminationKind.Direct,
        ["eager"] = DisseminationKind.Eager,
        ["tree"] = DisseminationKind.Tree,
        ["plumtree"] = DisseminationKind.Plumtree,
        ["gossip"] = DisseminationKind.Gossip,
    };

    private static readonly Dictionary<string, Acknowledgement> Acknowledgements = new()
    {
        ["majority"] = Acknowledgement.Majority,
        ["all"] = Acknowledgement.All,
    };

    private static readonly Dictionary<string, Orderer> Orderers = new()
    {
        ["sequencer"] = Orderer.Sequencer,
        ["log"] = Orderer.Log,
    };

    private static readonly string[] Views = ["fixed", "agreed"];

    public static void Add(ReplicationOptions options, string name, SettingsBlock groups)
    {
        var block = groups.Block(name, Settings);
        var allNodes = block.Switch("all-nodes", otherwise: false);
        if (allNodes && Array.Find(["members", "views"], block.Has) is { } needless)
            throw block.Fault(needless, "has no effect with all-nodes = on: leave it out");
        var spec = Spec(block, allNodes);
        var viewsChange = block.Word("views", Views) == "agreed";
        var members = block.Has("members") ? block.List("members").Select(m => new NodeId(m)).ToList() : null;
        var keys = block.Has("keys") ? FolderName.Read(block, "keys", "", Directory.Exists) : null;
        options.AddBroadcast(name, defaults => defaults with
        {
            Spec = spec(defaults.Spec.Dissemination.Kind),
            AllNodes = allNodes,
            Members = members ?? defaults.Members,
            MayJoin = viewsChange ? [.. defaults.Members.Except(members ?? defaults.Members)] : null,
            Keys = keys is null || members?.Contains(new NodeId(options.Node)) is false ? null
                : Keys(block, keys, new NodeId(options.Node), members ?? defaults.Members),
            MaxMessageBytes = block.SmallBytes("max-message-bytes", defaults.MaxMessageBytes),
            Window = block.Count("window", defaults.Window),
            MaxBufferedBytes = block.Bytes("max-buffered-bytes", defaults.MaxBufferedBytes),
            DigestInterval = block.Duration("digest-interval", defaults.DigestInterval),
            StabilityTimeout = block.Duration("stability-timeout", defaults.StabilityTimeout),
            BatchDelay = block.Duration("batch-delay", defaults.BatchDelay),
            HeartbeatInterval = block.Duration("heartbeat-interval", defaults.HeartbeatInterval),
            ElectionTimeout = block.Duration("election-timeout", defaults.ElectionTimeout),
            MinRetransmit = block.Duration("min-retransmit", defaults.MinRetransmit),
            DeliveredKept = block.Count("delivered-kept", defaults.DeliveredKept),
        });
    }

    private static Ed25519Keys Keys(SettingsBlock block, string folder, NodeId node, IReadOnlyList<NodeId> members)
    {
        try
        {
            return Ed25519Keys.Load(folder, node, members);
        }
        catch (ConfigurationException e)
        {
            throw block.Fault("keys", $"= {folder}: {e.Message}");
        }
    }

    /// <summary>Reads the words at once. The result takes the dissemination that counts when the block names none.</summary>
    private static Func<DisseminationKind, BroadcastSpec> Spec(SettingsBlock block, bool allNodes)
    {
        DisseminationKind? named = block.Has("dissemination") ? block.Word("dissemination", Ways) : null;
        var (reliability, ordering) = (block.Word("reliability", Reliabilities), block.Word("ordering", Orderings));
        var (faults, acknowledgement) = (block.Word("faults", Faults), block.Word("acknowledgement", Acknowledgements));
        var needsLog = allNodes && ordering.HasFlag(Ordering.Total);
        var orderer = block.Word("ordered-by", Orderers, needsLog ? Orderer.Log : Orderer.Sequencer);
        if (needsLog && orderer is not Orderer.Log)
            throw block.Fault("ordered-by", "must be log with all-nodes = on, because the members of a sequencer are fixed");
        return usual =>
        {
            var way = named ?? usual;
            try
            {
                var dissemination = new Dissemination(way, way is DisseminationKind.Tree ? block.Count("children", 2) : 0);
                return new BroadcastSpec(reliability, ordering, faults, dissemination, acknowledgement, orderer);
            }
            catch (ArgumentException e)
            {
                throw new ConfigurationException($"{block.Path}: {e.Message}", e);
            }
        };
    }
}
