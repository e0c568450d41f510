using Actors.Hosting;
using Actors.Persistence;
using Actors.Replication;

namespace Actors.Transactions;

/// <summary>Ends the runs that a dead root has left in the journal. A journal of one group has none.</summary>
internal sealed class TransactionFeature : NodeFeature
{
    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(5);

    public override IEnumerable<StartStep> Steps => [StartStep.In(NodeStage.Serving, Start)];

    private static void Start(HostParts parts)
    {
        var journal = parts.Entities.Journal;
        var jobs = parts.Host.Node.Jobs;
        jobs.Start("find the journal of the transactions", async stop =>
        {
            var groups = await journal.Settled.WaitAsync(stop).ConfigureAwait(false);
            foreach (var group in groups.Count > 1 ? groups.Unchecked : [])
                Sweep(jobs, groups, group);
        });
    }

    // To settle a run aborts it, so only one that the last round has seen too is due.
    private static void Sweep(Jobs jobs, JournalGroups groups, JournalClient group)
    {
        HashSet<long> earlier = [];
        jobs.Repeat($"end the open transactions of {group.Group.Id}", Interval, async _ =>
        {
            HashSet<long> seen = [];
            await groups.SweepAsync(group, run => seen.Add(run.Run) && earlier.Contains(run.Run)).ConfigureAwait(false);
            earlier = seen;
        });
    }
}
