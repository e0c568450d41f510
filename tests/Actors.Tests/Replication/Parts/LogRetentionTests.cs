using Actors.Replication;
using Actors.Replication.Operations;

namespace Actors.Tests.ReplicationTests;

public sealed class LogRetentionTests : ReplicaPartTest
{
    [Fact]
    public void An_owed_cut_waits_for_the_stored_state()
    {
        var replica = Start();
        var stored = replica.Store.Log.Last.Index;
        var trim = replica.Operate(Operation.TrimLog);

        replica.Retention.RetryOwedCut();
        Assert.Equal((stored, true), (CutAt(replica), replica.Retention.OwesCut));

        replica.StoreAll();
        replica.Retention.OnFlushed();
        Assert.Equal((trim.Index, false), (CutAt(replica), replica.Retention.OwesCut));
    }

    [Fact]
    public void An_owed_cut_waits_for_a_transfer_and_then_for_its_follower()
    {
        var replica = Start();
        var offer = replica.Transfer.Senders.Offer(Entries.Member("n2"));
        replica.Protocol.KeptFrom = replica.Put("a", "1").Index;
        replica.Operate(Operation.TrimLog);
        replica.StoreAll();

        replica.Retention.OnFlushed();
        Assert.Equal(offer.Position.Index, CutAt(replica));

        replica.Transfer.Senders.Stop(offer.To);
        replica.Retention.RetryOwedCut();
        Assert.Equal(replica.Protocol.KeptFrom, CutAt(replica));
    }

    [Fact]
    public void A_quiet_group_trims_only_what_all_nodes_hold()
    {
        Settings = Settings with { QuietLogBytes = 2_000 };
        var replica = Start();
        for (var i = 0; i < 50; i++)
            replica.Put($"key{i}", new string('x', 1_000));
        replica.StoreAll();
        replica.Retention.OnFlushed();
        replica.Protocol.HeldByAllNodes = 20;

        Advance(Settings.QuietLogInterval);
        replica.Received<LogRetention.Message>().ForEach(replica.Retention.Receive);

        Assert.InRange(CutAt(replica), 1, 20);
    }

    private static long CutAt(ReplicaParts replica) => replica.Store.Log.Base.Position.Index;
}
