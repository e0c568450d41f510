using Actors.Replication;
using Actors.Tests.ClusteringTests;

namespace Actors.Tests.BacklogTests;

public sealed class TimerTests : DiaryStory
{
    public TimerTests() => Begin(Diaries());

    [Theory, Gate]
    [InlineData("ann")]
    [InlineData("chain")]
    [InlineData("far")]
    public void A_timer_fires_on_time_in_an_idle_group_unless_it_is_replaced_or_cancelled(string diary)
    {
        foreach (var command in (string[])["after 5 note a", "after 5 note b", "cancel note b", "after 25 note a"])
            Do(diary, command);
        Assert.Equal("", Notes(diary, after: 24.8));
        Assert.Equal("a", Notes(diary, after: 0.4));
        Assert.Equal("a", Notes(diary, after: 30));
    }

    [Theory, Gate]
    [InlineData(-1, 0)]
    [InlineData(1, 0)]
    [InlineData(0, 1)]
    [InlineData(0, -1)]
    public void A_wrong_clock_of_the_leader_makes_a_timer_neither_early_nor_late(int hoursWhenSet, int hoursWhenDue)
    {
        var clock = Cluster[Leader("near").Node.Value].Machine.Clock;
        clock.WallOffset += TimeSpan.FromHours(hoursWhenSet);
        Do("near", "after 30 note a");
        clock.WallOffset += TimeSpan.FromHours(hoursWhenDue - hoursWhenSet);
        Assert.Equal(("", "a"), (Notes("near", after: 29), Notes("near", after: 2)));
    }

    [Fact, Gate]
    public void A_view_of_two_stamps_with_the_later_clock_and_fires_by_the_earlier_one()
    {
        Cluster["n3"].Stop();
        Cluster["n2"].Machine.Clock.WallOffset += TimeSpan.FromSeconds(20);
        Cluster.Wait(10);
        Do("near", "after 10 note a");
        Assert.Equal(("", "a"), (Notes("near", after: 29), Notes("near", after: 2)));
    }

    [Fact, Gate]
    public void After_a_stop_of_days_overdue_timers_fire_and_new_ones_take_their_time()
    {
        Do("near", "after 86400 note old");
        foreach (var member in Cluster.Members)
        {
            member.Machine.Clock.WallOffset += TimeSpan.FromDays(3);
            member.Start();
        }

        Assert.Equal("old", Notes("near", after: 15));
        Do("near", "after 10 note next");
        Assert.Equal(("old", "old next"), (Notes("near", after: 9), Notes("near", after: 2)));
    }

    [Fact]
    public void A_refused_timer_is_parked_until_an_operator_lets_it_run()
    {
        Do("near", "close");
        Do("near", "after 0 note a");
        Cluster.Wait(1);
        Do("near", "open");
        Assert.Equal("", Notes("near", after: 15));
        Assert.Equal(["timer 'note a': closed"], Items("near", BacklogList.Parked));
        Cluster.Await(Admin.RunBacklogAsync("near", BacklogList.Parked));
        Assert.Equal("a", Notes("near"));
    }
}
