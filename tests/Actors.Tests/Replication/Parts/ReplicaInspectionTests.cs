using Actors.Replication;
using Actors.Replication.Operations;

namespace Actors.Tests.ReplicationTests;

public sealed class ReplicaInspectionTests : ReplicaPartTest
{
    [Fact]
    public void A_freeze_waits_for_its_revision()
    {
        var replica = Start();
        var wanted = replica.Store.Applier.Revision + 1;
        var frozen = new List<long>();
        replica.Inspection.OnFreeze(new Freeze(wanted, (_, info) => frozen.Add(info.Index)));
        Assert.Empty(frozen);

        replica.Put("a", "1");
        replica.Inspection.OnApplied();

        Assert.Equal([wanted], frozen);
    }

    [Fact]
    public void A_check_begins_when_its_entry_is_durable_and_the_status_shows_its_result()
    {
        var replica = Start();
        var entry = replica.Operate(Operation.Check);
        replica.Inspection.OnOperation(entry);
        Assert.Empty(replica.Received<Checked>());

        replica.StoreAll();
        replica.Inspection.CheckIfDurable();
        replica.Inspection.OnChecked(Assert.Single(replica.Received<Checked>()));
        replica.Inspection.OnStatusRequest(new StatusRequest(Entries.Group, "client", 1));

        Assert.Equal(entry.Index, Assert.Single(replica.Sent<StatusReply>()).Status.Check?.Index);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_watch_that_is_ahead_is_sent_elsewhere_unless_no_replica_has_more(bool hasLatest)
    {
        var replica = Start();
        replica.Protocol.HasLatest = hasLatest;

        replica.Inspection.Watches.OnPoll(new AskChanges(Entries.Group, "client", 1, default, new EventCursor(100, 0)));

        Assert.Equal(!hasLatest, Assert.Single(replica.Sent<Changes>()).IsElsewhere);
    }
}
