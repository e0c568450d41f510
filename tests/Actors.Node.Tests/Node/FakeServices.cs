using Actors.Broadcast;
using Actors.Hosting;
using Actors.Membership;
using Actors.Replication;
using Actors.Replication.Operations;

namespace Actors.Tests.NodeTests;

/// <summary>The replication of a node with one group. The test decides its status and the results of transfers.</summary>
internal sealed class FakeReplication : IReplication
{
    public LiveGroup Group { get; } = new();

    public NodeId Node { get; } = new("n1");

    public IReadOnlyCollection<GroupId> Groups
    {
        get
        {
            Listed++;
            return [Group.Id];
        }
    }

    /// <summary>How often all groups were asked for.</summary>
    public int Listed { get; private set; }

    public List<ReplicaStatus> Status { get; } = [];

    public string TransferReply { get; set; } = "";

    public List<NodeId> Transfers { get; } = [];

    IReplicatedGroup IReplication.Group(GroupId id) => id == Group.Id ? Group : throw new KeyNotFoundException();

    public Task<IReadOnlyList<ReplicaStatus>> StatusAsync(TimeSpan timeout) => Task.FromResult<IReadOnlyList<ReplicaStatus>>([.. Status.Where(replica => replica.Group == Group.Id)]);

    public async Task<IReadOnlyList<ReplicaStatus>> StatusAsync(GroupId id, TimeSpan timeout) =>
        Status.FindAll(replica => replica.Group == id) is { Count: > 0 } of ? of : id == Group.Id ? [] : throw new KeyNotFoundException($"no group '{id}' is known on {Node}");

    public List<(NodeId Node, bool Join)> Changes { get; } = [];

    public Task<string> JoinAsync(GroupId id, NodeId node, TimeSpan timeout) => Change(node, join: true);

    public Task<string> RemoveAsync(GroupId id, NodeId node, TimeSpan timeout) => Change(node, join: false);

    private Task<string> Change(NodeId node, bool join)
    {
        Changes.Add((node, join));
        return Task.FromResult(TransferReply);
    }

    public Task<string> TransferAsync(GroupId id, NodeId target, TimeSpan timeout)
    {
        Transfers.Add(target);
        return Task.FromResult(TransferReply);
    }

    /// <summary>What a backup or a restore does with the stream.</summary>
    public Func<Stream, Task<BackupInfo>> Operation { get; set; } = _ => throw new OperationFailedException(Outcome.Unavailable, "no primary");

    public GroupCheck? Check { get; set; }

    public Task<BackupInfo> BackupAsync(GroupId id, Stream to, CancellationToken cancellation) => Operation(to);

    public Task<BackupInfo> RestoreAsync(GroupId id, Stream from, CancellationToken cancellation) => Operation(from);

    public string LossReply { get; set; } = "";

    public List<LogPosition> Losses { get; } = [];

    public Task<string> AcceptLossAsync(GroupId id, LogPosition last)
    {
        Losses.Add(last);
        return Task.FromResult(LossReply);
    }

    public Task<GroupCheck> CheckAsync(GroupId id, TimeSpan timeout, CancellationToken cancellation) => Task.FromResult(Check!);
}

/// <summary>A catalog with one configured group. The test decides the result of each creation.</summary>
internal sealed class FakeCatalog : IGroupCatalog
{
    /// <summary>All groups, by name.</summary>
    public Dictionary<string, CatalogGroup> Known { get; } = new() { ["default"] = new CatalogGroup(new GroupId("default"), "primary-backup", false, new Dictionary<string, string>()) };

    public IReadOnlyList<CatalogGroup> Groups
    {
        get
        {
            Listed++;
            return [.. Known.Values];
        }
    }

    /// <summary>How often all groups were asked for.</summary>
    public int Listed { get; private set; }

    public CatalogGroup? Find(string name) => Known.GetValueOrDefault(name);

    public Task<(GroupCreation Result, string Error)> TryCreateAsync(string name, IReadOnlyDictionary<string, string> settings) =>
        Task.FromResult(Enum.TryParse<GroupCreation>(name, ignoreCase: true, out var result) ? (result, $"{name} it is") : (GroupCreation.Created, ""));
}

/// <summary>A node without broadcast groups.</summary>
internal sealed class NoBroadcast : IBroadcast
{
    public NodeId Node { get; } = new("n1");

    public IReadOnlyCollection<GroupId> Groups => [];

    public IBroadcastGroup Group(GroupId id) => throw new ArgumentException($"there is no broadcast group '{id}'", nameof(id));
}
