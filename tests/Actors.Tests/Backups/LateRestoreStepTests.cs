using Actors.Membership;
using Actors.Replication;
using Actors.Replication.Operations;
using Actors.Tests.ClusteringTests;

namespace Actors.Tests.BackupTests;

/// <summary>The steps of a restore reach a group after that restore has ended.</summary>
public sealed class LateRestoreStepTests : BackupStory
{
    private readonly List<(GroupId Group, Operation Step)> _steps = [];

    [Fact, Gate]
    public void They_close_no_group_after_the_restore_was_given_up()
    {
        GiveUpAt(GroupLevel.Newest);

        DeliverAgain();

        Cluster.ShouldRead("");
    }

    [Fact, Gate]
    public void Below_level_5_they_close_the_group_until_the_next_try()
    {
        GiveUpAt(GroupLevel.Backups);

        DeliverAgain();

        Assert.Contains(Replication.Operations.Restore.Partial, Get("ledger"), StringComparison.Ordinal);
        ShouldFail(Restore(), "group 'stock' has keys.*");
        Cluster.ShouldRead("");
    }

    [Fact]
    public void They_delete_no_key_after_a_later_restore()
    {
        var backup = BeginAndBackUp().Id;
        NoteSteps(losesBeginnings: false);
        Cluster.Await(Restore(new() { Selection = Orders, Backup = backup, Replace = true }));
        Cluster.Await(Restore(new() { Selection = Orders, Backup = backup, Replace = true }));
        Cluster.Write("later");

        DeliverAgain();

        Cluster.ShouldRead("later");
    }

    private void GiveUpAt(int level)
    {
        BeginAndBackUp();
        Begin(AtLevel(level, ClusterStory.Shop(3)));
        Lead("stock", "n2");
        Lead("ledger", "n2");
        NoteSteps(losesBeginnings: true);
        _ = Restore();
        Cluster.Wait(3);
        Cluster["n1"].Start();
        Cluster.Simulation.Network.Drops = null;
        Cluster.Wait(10);
        Put("stock", "early", "kept");
        ShouldFail(Restore(), "group 'stock' has keys.*");
    }

    private void NoteSteps(bool losesBeginnings) => Cluster.Simulation.Network.Drops = (_, message) =>
    {
        if (message is not Requests m)
            return false;
        var steps = m.Items.Where(each => each.Kind is RequestKind.Operation).Select(each => Operation.Decode(each.Payload.ToArray()))
            .Where(step => step.Kind is OperationKind.PlanRestore or OperationKind.BeginRestore).ToList();
        _steps.AddRange(steps.Select(step => (m.Group, step)));
        return losesBeginnings && steps.Exists(step => step.Kind is OperationKind.BeginRestore);
    };

    private void DeliverAgain()
    {
        Cluster.Simulation.Network.Drops = null;
        Assert.Contains(_steps, each => each.Step.Kind is OperationKind.BeginRestore);
        foreach (var (group, step) in _steps)
            Cluster.Await(Cluster["n3"].Node.ClientOf(group).Operations.SubmitAsync(step, null));
    }
}
