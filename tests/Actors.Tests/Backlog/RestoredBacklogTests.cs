using Actors.Backups;
using Actors.Membership;
using Actors.Replication;
using Actors.Tests.ClusteringTests;

namespace Actors.Tests.BacklogTests;

public sealed class RestoredBacklogTests : DiaryStory
{
    public RestoredBacklogTests()
    {
        Begin(Diaries());
        foreach (var command in (string[])["tell near note a", "tell near note new", "after 3600 note timer", "emit mail"])
            Do("ann", command);
        Cluster.Wait(1);
        Cluster.Await(BackUp());
        Begin(Diaries(level: 2));
    }

    [Fact]
    public void All_continues_after_the_restore_of_the_whole_cluster()
    {
        Cluster.Await(Restore());
        Assert.Equal(("a new", "timer", 1), (Notes("near", after: 10), Notes("ann"), NextEffect()));
    }

    [Theory, Gate]
    [InlineData(true)]
    [InlineData(false)]
    public void After_the_restore_of_a_keyspace_all_waits_through_a_split_until_it_is_run_or_dropped(bool runs)
    {
        Assert.Contains("are paused", Assert.Single(Cluster.Await(Restore(OnlyDiaries)).Warnings));
        Do("ann", "tell near note later");
        Do("ann", "emit later");
        foreach (var shard in (string[])["diaries.s1", "diaries.s2"])
            Cluster.Await(Admin.SplitAsync(new GroupId(shard)));
        Assert.Equal(("", "", 0), (Notes("near", after: 15), Notes("ann"), NextEffect()));

        var change = runs ? Admin.RunBacklogAsync("diaries", BacklogList.Paused) : Admin.DropBacklogAsync("diaries", BacklogList.Paused);
        Assert.Equal(3, Cluster.Await(change));
        Assert.Equal(runs ? ("new later", "timer") : ("later", ""), (Notes("near", after: 5), Notes("ann")));
        Assert.True(runs ? NextEffect() == 1 : NextEffect() > uint.MaxValue);
    }

    [Fact, Gate]
    public void A_restored_sender_counts_as_a_new_one()
    {
        var first = Bucket.Backups[0].Id;
        Cluster.Await(Restore());
        Cluster.Wait(10);
        var second = Cluster.Await(BackUp()).Id;

        Begin(Diaries(level: 2));
        Cluster.Await(Restore(new() { Backup = second, Selection = new(BackupScope.Group, "near") }));
        Cluster.Await(Restore(OnlyDiaries with { Backup = first }));
        Cluster.Await(Admin.RunBacklogAsync("diaries", BacklogList.Paused));
        Assert.Equal("a new new", Notes("near", after: 5));
    }

    private long NextEffect() => Cluster.Await(GroupOf("ann").PeekAsync())?.Number ?? 0;
}
