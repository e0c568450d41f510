using Akka.Actor;
using Akka.Cluster;
using Akka.Remote;

namespace Actors.Persistence.Failover;

/// <summary>Carries the roster's verdicts out in Akka. Each member does so, because any of them may die next.</summary>
internal sealed class Evictions(ActorSystem system, AkkaMembers members, GossipAccelerator accelerator)
{
    private readonly HashSet<string> _downed = [];
    private HashSet<string>? _judged;

    public void CarryOut(Roster roster)
    {
        // Akka may have removed a member long before its verdict. The coordinators have paused until now, and the regions wait.
        if (_judged is null || roster.Verdicts.Any(verdict => !verdict.IsOrderly && !_judged.Contains(verdict.Run)))
        {
            if (_judged is not null)
                accelerator.Begin();
            _judged = [.. roster.Verdicts.Select(verdict => verdict.Run)];
        }

        _downed.RemoveWhere(run => members.Find(run) is null);
        foreach (var verdict in roster.Verdicts)
        {
            if (members.Find(verdict.Run) is not { } member || LeavesByItself(verdict, member) || !_downed.Add(verdict.Run))
                continue;

            // Akka removes only a member that is also unreachable. This event says so without a wait for the failure detector.
            Cluster.Get(system).Down(member.Address);
            system.EventStream.Publish(new QuarantinedEvent(member.Address, member.UniqueAddress.Uid));
            accelerator.Begin();
        }
    }

    /// <summary>Called after a long outage. A restarted node may have to join Akka before it can restore the quorum.</summary>
    /// <remarks>Akka has downed its earlier run, but removes that only when no other member is unreachable.</remarks>
    public void AdmitRestartedNodes(Roster? roster)
    {
        var cluster = Cluster.Get(system);
        if (!members.All.Keys.Any(run => members.Find(run)?.Status is MemberStatus.Down && roster?.VerdictOn(run) is null))
            return;
        foreach (var member in cluster.State.Unreachable.Where(member => member.Status is not MemberStatus.Down))
            cluster.Down(member.Address);
    }

    private bool LeavesByItself(Verdict verdict, Member member)
    {
        var isGone = members.IsUnheard(verdict.Run) || members.RefusesSince(verdict.Run) is not null;
        return verdict.IsOrderly && (member.Status is MemberStatus.Exiting || (member.Status is MemberStatus.Leaving && !isGone));
    }
}
