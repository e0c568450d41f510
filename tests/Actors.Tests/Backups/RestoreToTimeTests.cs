using Actors.Backups;
using Actors.Clustering;
using Actors.Replication;
using Actors.Replication.KeyValue;
using Actors.Swarms;
using Actors.Tests.ClusteringTests;

namespace Actors.Tests.BackupTests;

/// <summary>Which point a restore takes, and what it gets.</summary>
public sealed class RestoreToTimeTests : IncrementStory
{
    [Fact]
    public void A_cluster_of_another_size_returns_to_the_last_point_before_a_time()
    {
        BeginWithIncrements();
        Put("orders", "gone", "x");
        Save("early");
        Cluster.Await(Keys("orders").TryDeleteAsync("gone"));
        var good = Save("good");
        var bad = Save("bad");

        Begin(SimSettings.Of(4).WithCopies("stock").WithKeyspace("orders", shards: 3), from => new()
        {
            RestoreFrom = from,
            Restore = new() { Time = bad.Time.AddMilliseconds(-1) },
        });

        Cluster.ShouldRead("good");
        Assert.Equal("", Get("orders", "gone"));
        Assert.Equal(good.Id, RestoreRecord.In(Cluster.Root, RestoreRecord.First)!.Backup);
    }

    [Fact]
    public void A_restore_without_a_time_takes_the_newest_increment_and_counts_its_keys()
    {
        BeginWithIncrements();
        Save("early");
        var newest = Save("newest");

        var restored = RestoreInNewCluster();

        Cluster.ShouldRead("newest");
        Assert.Equal((newest.Id, newest.Time, 16), (restored.Id, restored.Time, restored.Keys));
    }

    [Fact]
    public void A_point_that_is_much_older_than_the_time_gets_a_warning()
    {
        BeginWithIncrements();
        var last = Save("last");

        var restored = RestoreInNewCluster(new() { Time = last.Time.AddHours(2) });

        Assert.Matches("^the last point before .* is 120 minutes older: ", Assert.Single(restored.Warnings));
    }

    [Fact]
    public void A_clock_that_jumps_during_a_cut_dates_no_backup()
    {
        Begin(Small);
        var hasJumped = false;
        Cluster.Simulation.Network.Arrived += (_, _, message) =>
        {
            if (!hasJumped && (hasJumped = message is Requests { Items: [{ Kind: RequestKind.Operation }, ..] }))
                Cluster["n1"].Machine.Clock.WallOffset += TimeSpan.FromDays(400);
        };

        ShouldFail(BackUp(), "the clock of n1 has jumped during the cut: back up again");
    }

    [Fact]
    public void A_time_before_the_first_point_is_refused_with_a_time_that_works()
    {
        BeginWithIncrements();
        var first = Points[0];
        Begin(Small);

        ShouldFail(
            Restore(new() { Time = first.Time.AddMilliseconds(-1) }),
            $"bucket has no backup of everything at or before .*: name a later time, such as {PointTime.Text(first.Time)}");

        Assert.Equal(first.Id, Cluster.Await(Restore(new() { Time = PointTime.Parse(PointTime.Text(first.Time)) })).Id);
    }

    [Fact, Gate]
    public void A_keyspace_returns_to_a_time_as_a_copy_and_in_place_and_the_increments_follow_it()
    {
        BeginWithIncrements();
        var good = Save("good");
        Put("orders", "later", "x");
        Save("bad");

        Cluster.Await(Restore(new() { Selection = Orders, Time = good.Time, As = "old" }));
        Cluster.Await(Restore(new() { Selection = Orders, Time = good.Time, Replace = true }));

        Assert.Equal(["good", "good", "", "bad"], [Get("old"), Get("orders"), Get("orders", "later"), Get("stock")]);
        NextPoint();
        RestoreInNewCluster();
        Assert.Equal(["good", "good", "", "bad"], [Get("old"), Get("orders"), Get("orders", "later"), Get("stock")]);
    }

    [Fact, Gate]
    public void An_interrupted_restore_of_an_increment_continues_at_another_node()
    {
        BeginWithIncrements();
        Save("early");
        Put("orders", "only", "later");
        var options = new RestoreOptions { Time = NextPoint().Time };
        Begin(Small);
        var restore = Restore(options);
        Cluster.Simulation.RunUntil(() => RestoreRecord.In(Cluster.Root, "restore/everything/") is not null, TimeSpan.FromMinutes(1));
        RunUntilRequest((_, path) => path.Contains("/data/", StringComparison.Ordinal), seconds: 3);
        Cluster.Wait(1);
        Assert.False(restore.IsCompleted);
        Cluster["n1"].Start();
        Cluster.Wait(10);

        Cluster.Await(Restore(options, at: "n2"));

        Cluster.ShouldRead("early");
        Assert.Equal("later", Get("orders", "only"));
    }

    [Fact, Gate]
    public void A_keyspace_that_was_deleted_comes_from_its_last_point()
    {
        BeginWithIncrements();
        var creations = Cluster["n1"].Node.Catalog!.Creations;
        Cluster.Await(creations.CreateAsync(Definition.Named("brief", isKeyspace: true)));
        Put("brief", "k1", "first");
        NextPoint();
        Put("brief", "k1", "last");
        NextPoint();
        Cluster.Await(Cluster["n1"].Node.Catalog!.Deletions.DeleteAsync(new DeletionPlan("brief", IsKeyspace: true)));
        NextPoint();
        NextPoint();

        Cluster.Await(Restore(new() { Selection = new(BackupScope.Keyspace, "brief"), As = "again" }));

        Assert.Equal("last", Get("again"));
    }

    [Fact, Gate]
    public void A_time_that_two_clusters_have_needs_the_id_of_one()
    {
        BeginWithIncrements();
        var first = Save("first");
        BeginWithIncrements();
        var second = Save("second");
        Begin(Small);

        ShouldFail(
            Restore(new() { Time = second.Time }),
            $"bucket has backups of 2 clusters: name one with --cluster .* {first.ClusterId} .*, {second.ClusterId} .*");
        ShouldFail(Restore(new() { Cluster = "other" }), "bucket has no backup of everything of cluster 'other': .*");
        ShouldFail(Restore(new() { Time = first.Time, Cluster = first.ClusterName }), "bucket has backups of 2 clusters: .*");

        Cluster.Await(Restore(new() { Selection = Orders, Time = first.Time, Cluster = first.ClusterId }));
        Cluster.Await(Restore(new() { Selection = Orders, Time = second.Time, Cluster = second.ClusterId, As = "new" }));
        Assert.Equal(["first", "second"], [Get("orders"), Get("new")]);
    }

    [Fact, Gate]
    public void The_increments_of_a_twin_are_taken_only_by_their_ids()
    {
        BeginWithIncrements();
        var clones = TakeImages();
        var ofProduction = Save("production");
        BeginFrom(clones);
        Save("twin");

        Cluster.Await(Restore(new() { Selection = Orders, Time = ofProduction.Time, As = "own" }));
        Assert.Equal("", Get("own"));

        Begin(Small);
        ShouldFail(Restore(new() { Time = ofProduction.Time }), "bucket has backups of cluster .* and of a clone of it: .*");
        Cluster.Await(Restore(new() { Backup = ofProduction.Id }));
        Cluster.ShouldRead("production");
    }

    [Fact, Gate]
    public void A_point_has_the_time_of_most_clocks_and_times_rise_when_all_clocks_go_back_a_little()
    {
        BeginWithIncrements();
        Cluster["n2"].Machine.Clock.WallOffset += TimeSpan.FromSeconds(50);
        var before = Now;
        Assert.InRange(Cluster.Await(BackUp(at: "n2")).Time, before.AddSeconds(-0.1), Now);
        var last = Save("earlier");

        Cluster.Members.ToList().ForEach(member => member.Machine.Clock.WallOffset -= TimeSpan.FromSeconds(50));
        var later = Save("later");

        Assert.InRange(later.Time - last.Time, TimeSpan.FromMilliseconds(1), TimeSpan.FromSeconds(1));
        RestoreInNewCluster();
        Cluster.ShouldRead("later");
    }
}
