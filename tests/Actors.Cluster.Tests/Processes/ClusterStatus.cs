namespace Actors.Cluster.Tests;

/// <summary>The answer of <c>GET /v1/status</c>, as its documentation has it.</summary>
internal sealed record ClusterStatus(IReadOnlyList<NodeStatus> Nodes, IReadOnlyList<GroupStatus> Groups)
{
    /// <summary>The group of the examples.</summary>
    public GroupStatus Default => Groups.Single(group => group.Name == "default");
}

/// <summary>One process.</summary>
internal sealed record NodeStatus(string Name, int Pid, string Http, bool Reachable);

/// <summary>One group.</summary>
internal sealed record GroupStatus(string Name, string Protocol, long Epoch, IReadOnlyList<MemberStatus> Members, bool Lossy, IReadOnlyList<LossStatus> DataLoss)
{
    public string? Primary => Members.FirstOrDefault(member => member.Role is "primary" or "head")?.Node;

    /// <summary>True when the view has exactly this many members, all of them serve, and one of them is the primary or head.</summary>
    public bool IsWhole(int count) => Primary is not null && Members.Count == count && Members.All(member => member.Role is "primary" or "backup" or "head" or "middle" or "tail");
}

/// <summary>One replica of a group.</summary>
internal sealed record MemberStatus(string Node, string Role, long CommitIndex);

internal sealed record LossStatus(long Epoch, long Index, long AtLeast);
