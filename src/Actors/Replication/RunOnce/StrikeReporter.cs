using Actors.Membership;
using Actors.Replication.Client;
using Actors.Replication.Operations;
using Akka.Actor;
using Akka.Event;

namespace Actors.Replication;

/// <summary>After a restart, tells each group which of its items has ended this node's process.</summary>
internal sealed class StrikeReporter(RunningCalls calls, NodeId node, ILoggingAdapter log)
{
    /// <summary>After its report, this node still avoids the item for so long. The report of a second node can arrive meanwhile.</summary>
    private const int TicksOfGrace = 5;

    private readonly Dictionary<CallMark, Report> _reports = [];

    public void OnTick(IEnumerable<GroupId> groups, Func<GroupId, IActorRef> clientOf)
    {
        foreach (var mark in calls.Fatal)
        {
            foreach (var group in groups.Where(group => CallMark.HashOf(group) == mark.Group))
                Pursue(mark, group, clientOf(group));
        }
    }

    private void Pursue(CallMark mark, GroupId group, IActorRef client)
    {
        if (!_reports.TryGetValue(mark, out var report))
        {
            _reports[mark] = report = new Report();
            log.Warning("[{0}] a process of {1} has ended during a call of the state machine", group, node);
        }

        if (report.IsUnderWay)
            return;
        if (!report.IsCommitted)
        {
            report.IsUnderWay = true;
            client.Tell(new Submit(Operation.Strike(mark.Item, node.Value).Encode(), default, null, report.Complete, IsOperation: true));
        }
        else if (++report.Ticks == TicksOfGrace)
        {
            calls.Forget(mark);
            _reports.Remove(mark);
        }
    }

    private sealed class Report
    {
        public bool IsUnderWay { get => Volatile.Read(ref field); set => Volatile.Write(ref field, value); }

        public bool IsCommitted { get; private set; }

        public int Ticks { get; set; }

        /// <summary>Called on the client's thread.</summary>
        public void Complete(GroupReply reply)
        {
            IsCommitted = reply.Outcome.IsDecided();
            IsUnderWay = false;
        }
    }
}
