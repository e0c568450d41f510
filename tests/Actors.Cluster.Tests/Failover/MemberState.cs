namespace Actors.Cluster.Tests.Failover;

/// <summary>What a process knows of its Akka cluster, and what its health check <c>failover</c> says.</summary>
/// <param name="Self">Its address and uid.</param>
/// <param name="Members">The same of all members that are up and reachable, the oldest first.</param>
internal sealed record MemberState(string Self, string[] Members)
{
    public bool RosterDecides { get; init; }
    public string? Health { get; init; }
    public double Lease { get; init; }
    public double Timeout { get; init; }
    public long Evictions { get; init; }

    public override string ToString() =>
        $"{Members.Length} members, lease {Lease:f1} s, time-out {Timeout:f1} s, {Evictions} evictions; {Health}";
}
