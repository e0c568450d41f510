using Actors.Hosting;
using Actors.Hosting.Joining;
using Actors.Hosting.Monitoring;
using Actors.Persistence.Members;
using Akka.Actor;
using Akka.Cluster;

namespace Actors.Persistence.Projections;

/// <summary>Keeps a projection from skipping an unreadable event that the program of another member could read.</summary>
/// <param name="programs">Null without Akka.Cluster.</param>
/// <param name="joinsByAddress">See <see cref="NodePlan.JoinsByAddress"/>.</param>
internal sealed class SkipGuard(ActorSystem system, MemberPrograms? programs, bool joinsByAddress)
{
    /// <summary>Why the event must wait; null when it may be skipped.</summary>
    /// <param name="typeName">See <see cref="PendingEvent.TypeName"/>.</param>
    public string? Obstacle(string? typeName)
    {
        if (programs is null || StaysAlone())
            return null;
        if (Cluster.Get(system).SelfMember.Status is not (MemberStatus.Up or MemberStatus.WeaklyUp))
            return "this member is not up, and so does not know the others";
        return Obstacle(programs.Own, programs.Peers(), typeName);
    }

    public static string? Obstacle(ProgramReport own, IReadOnlyList<Peer> peers, string? typeName)
    {
        var isUnknownHere = typeName is not null && !own.TypeNames.Contains(typeName);
        if (isUnknownHere && peers.FirstOrDefault(peer => peer.Program?.TypeNames.Contains(typeName) is true) is { } reader)
            return $"{reader.Name} has the type '{typeName}'";
        if (peers.FirstOrDefault(peer => MayBeNewer(peer, own)) is { } newer)
            return $"{newer.Name} has another version of the application";
        return peers.FirstOrDefault(peer => !peer.HasAnswered) is { } silent ? $"{silent.Name} has not told its types" : null;
    }

    /// <summary>A process may have Akka.Cluster without ever joining a cluster. It has no members to wait for.</summary>
    private bool StaysAlone()
    {
        var (cluster, config) = (Cluster.Get(system), system.Settings.Config);
        var joinsBySeeds = !cluster.Settings.SeedNodes.IsEmpty || joinsByAddress;
        var willJoin = joinsBySeeds || ClusterJoin.HasBootstrap(config);
        return cluster.State.Members.IsEmpty && !willJoin;
    }

    // Two builds often differ only in the hash of their commit, which has no order. The versions of two applications have none either.
    private static bool MayBeNewer(Peer peer, ProgramReport own)
    {
        if (peer.Program is not { } program)
            return peer.AppVersionOrder > 0;
        var isOtherBuild = peer.AppVersionOrder == 0 && program.Version != own.Version;
        return program.Application == own.Application && (peer.AppVersionOrder > 0 || isOtherBuild);
    }
}
