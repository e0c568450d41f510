using Actors.Membership;
using Actors.Replication;
using Actors.Storage;

namespace Actors.Tests.ReplicationTests;

public sealed class ReplicaStoreTests : ReplicaPartTest
{
    [Fact]
    public void A_vote_and_an_entry_are_durable_only_when_their_save_completes()
    {
        var replica = Start();
        replica.Store.Records.Vote(new Epoch(2), Entries.Member("n2"));
        var entry = replica.Put("a", "1");

        replica.Store.Save();
        Assert.False(replica.Store.PromiseIsDurable);
        Assert.Equal(entry.Index - 1, replica.Store.Log.Durable);

        replica.Sync();
        Assert.True(replica.Store.PromiseIsDurable);
        var restarted = Restart(replica).Store;
        Assert.Equal((new Epoch(2), entry.Position), (restarted.Epoch, restarted.Log.Last));
    }

    [Fact]
    public void A_save_that_completes_after_a_later_one_takes_nothing_back()
    {
        var replica = Start();
        replica.Put("a", "1");
        replica.StoreAll();

        Assert.False(replica.Store.TryComplete(new ReplicaStore.Saved(1)));
        Assert.True(replica.Store.AllIsSaved);
    }

    [Fact]
    public void A_small_change_waits_for_the_interval_and_a_large_one_is_flushed_at_once()
    {
        var replica = Start();
        var small = replica.Put("a", "1");
        replica.Store.OnApplied();
        Assert.True(replica.Store.Applier.FlushedIndex < small.Index);
        Advance(Settings.StateFlushInterval);
        Assert.Single(replica.Received<ReplicaStore.FlushTick>());

        for (var i = 0; i < 10; i++)
            replica.Put($"large{i}", new string('x', 30_000));
        replica.Store.OnApplied();

        Assert.Equal(replica.Store.Log.Last.Index, replica.Store.Applier.FlushedIndex);
    }

    [Fact]
    public void A_run_that_ends_gets_no_timer_but_hears_of_its_last_write()
    {
        var replica = Start();
        replica.Store.ScheduleFlush();

        replica.Store.EndRun(new WriteSet());
        Advance(Settings.StateFlushInterval);
        replica.Sync();

        Assert.IsType<ReplicaStore.RunEnded>(Assert.Single(replica.Received<object>()));
    }
}
