using Actors.Backups;
using Actors.Membership;
using Actors.Replication;
using Actors.Replication.KeyValue;
using Actors.Replication.Operations;
using Actors.Sharding;
using Actors.Swarms;
using Actors.Tests.ClusteringTests;
using Actors.Wire;

namespace Actors.Tests.BackupTests;

public sealed class BackupStoryTests : BackupStory
{
    private static readonly BackupOptions OnlyLast = new() { Keep = TimeSpan.FromTicks(1) };
    private static readonly SimSettings Small = SimSettings.Of(3).WithCopies("stock");

    private int Snapshots => Cluster.Running.Sum(member => member.Machine.Disk.OpenSnapshots);

    [Fact, Gate]
    public void A_group_that_is_down_is_named_and_a_backup_without_it_replaces_no_good_one()
    {
        Begin(Small.WithMembers("lonely", [new NodeId("n3")], group => group with { MinInView = 1 }));
        Cluster.Write("saved");
        var good = Cluster.Await(BackUp());
        Cluster["n3"].Stop();
        Cluster.Wait(5);

        ShouldFail(BackUp(), "group 'lonely' is down .*: see 'actors status', or add --skip-unavailable");
        Cluster.Await(BackUp(OnlyLast with { SkipUnavailable = true }));

        ShouldHaveWholeBackups(2);
        Assert.Equal(["lonely"], Bucket.Backups[1].LeftOut);
        Assert.Equal(good.Id, Cluster["n1"].Admin.BackupStatus.LastGoodId);
        Begin(Small);
        ShouldFail(Restore(), "the latest backup, .*, lacks lonely: name it or an earlier one with --backup .*");
        Assert.Equal(["the backup lacks lonely"], Cluster.Await(Restore(new() { Backup = Bucket.Backups[1].Id })).Warnings);
        Cluster.ShouldRead("saved");
    }

    [Fact, Gate]
    public void A_group_and_a_keyspace_that_were_taken_from_all_settings_fail_no_backup()
    {
        Begin(Small.WithCopies("old").WithKeyspace("older", shards: 2));
        Cluster.Write("saved");
        foreach (var member in Cluster.Members)
        {
            member.Settings = Small;
            member.Start();
        }

        Cluster.Wait(10);
        var made = Cluster.Await(BackUp());

        Assert.Equal(["'old'", "'older'"], made.Warnings.Select(line => line.Split(' ')[0]));
        Assert.Equal(["stock"], made.Parts.Select(part => part.Name));
        Assert.Equal(made.Id, Cluster["n1"].Admin.BackupStatus.LastGoodId);
    }

    [Theory, Gate]
    [InlineData("full", "bucket: no space left")]
    [InlineData("denied", "bucket: wrong credentials")]
    [InlineData("slow", "bucket has not answered within 120 s")]
    [InlineData("vanished", "bucket has lost chunks during the backup: check the target, and back up again")]
    public void A_bad_target_ends_the_backup_with_one_line_and_harms_nothing(string trouble, string line)
    {
        BeginAndBackUp();
        Cluster.Write("later");
        var earlier = Chunks;
        Bucket.OnRequest = (verb, _) => (trouble, verb) switch
        {
            ("full", "write") => throw new IOException("no space\nleft"),
            ("denied", _) => throw new UnauthorizedAccessException("wrong credentials"),
            ("slow", "write") => TimeSpan.FromHours(1),
            ("vanished", "list") => LoseNewChunks(),
            _ => TimeSpan.Zero,
        };

        var backup = BackUp(OnlyLast);
        Cluster.Write("meanwhile");
        ShouldFail(backup, line);

        Cluster.Wait(1);
        Assert.Equal((0, ""), (Snapshots, Cluster["n1"].Admin.BackupStatus.Running));
        ShouldHaveWholeBackups(1);
        Cluster.ShouldRead("meanwhile");

        TimeSpan LoseNewChunks()
        {
            Chunks.Except(earlier).ToList().ForEach(path => Bucket.Files.Remove(path));
            return TimeSpan.Zero;
        }
    }

    [Fact, Gate]
    public void A_killed_coordinator_leaves_no_frozen_state_and_no_lock()
    {
        BeginAndBackUp();
        _ = BackUp();
        RunUntilRequest((_, path) => IsChunk(path), seconds: 60);
        ShouldFail(BackUp(at: "n2"), "a backup runs on n1: try again after it");

        Cluster["n1"].Stop();
        Assert.NotEqual(0, Snapshots);
        Cluster.Wait(FrozenStates.Patience.TotalSeconds + 1);

        Assert.Equal(0, Snapshots);
        Cluster.Write("later");
        Cluster.Await(BackUp(at: "n2"));
        ShouldHaveWholeBackups(2);
    }

    [Fact, Gate]
    public void Writes_continue_without_a_release_and_the_backup_names_the_slowest_group()
    {
        Begin();
        Cluster.Await(Cluster["n1"].Admin.HandOverAsync(new GroupId("stock"), new NodeId("n2")));
        Cluster.Simulation.Network.Drops = (_, message) => message is Requests { Group.Value: "stock" } m
            && m.Items.Any(request => request.Payload.Span is [(byte)OperationKind.Release, ..]);
        var backup = BackUp();
        Cluster.Wait(0.3);
        var start = Cluster.Simulation.Now;

        Assert.Equal("", Get("stock"));
        Assert.InRange((Cluster.Simulation.Now - start).TotalSeconds, 0, 0.1);
        Put("stock", "k1", "held");

        Assert.InRange((Cluster.Simulation.Now - start).TotalSeconds, 0.5, 1.1);
        ShouldFail(backup, "the groups did not stand still in 5 tries: the slowest was 'stock' .*");
    }

    [Fact, Gate]
    public void A_split_that_overtakes_the_hold_loses_no_key()
    {
        var shard = new GroupId("orders.s1");
        Begin(SimSettings.Of(4).WithKeyspace("orders", shards: 1));
        Cluster.Write("saved");
        Cluster.Simulation.Network.Drops = (_, message) =>
            message is Requests m && m.Items.Any(request => request.Payload.Span is [(byte)OperationKind.Hold, ..]);
        var backup = BackUp(at: Cluster.Running.First(member => !member.Holds(shard)).Name.Value);
        Cluster.Wait(0.5);

        Cluster.Await(Cluster["n1"].Admin.SplitAsync(shard));
        Cluster.Wait(1);
        Assert.False(backup.IsCompleted);
        Cluster.Simulation.Network.Drops = null;

        Assert.Equal(8, Cluster.Await(backup).Keys);
    }

    [Theory, Gate]
    [InlineData(1, true)]
    [InlineData(15, false)]
    public void The_file_of_a_shard_waits_a_limited_time_for_the_range_after_a_split(int seconds, bool hasNewRange)
    {
        var shard = new GroupId("orders.s1");
        Begin(SimSettings.Of(3).WithKeyspace("orders", shards: 1));
        Cluster.Write("saved");
        Lead(ShardMaps.Group.Value, "n1");
        Lead(shard.Value, "n2");
        var before = Cluster.Await(SaveShard());
        Cluster.Simulation.Network.Drops = (_, message) =>
            message is Requests m && m.Group == shard && m.Items.Any(request => request.Payload.Span is [(byte)RangeStepKind.Decide, ..]);
        Cluster.Await(Cluster["n3"].Admin.SplitAsync(shard));

        var backup = SaveShard();
        Cluster.Wait(seconds);
        Cluster.Simulation.Network.Drops = null;
        Cluster.Wait(15);

        var after = Cluster.Await(SaveShard());
        Assert.NotEqual(before.StateMachine, after.StateMachine);       // this text has the range
        Assert.Equal((hasNewRange ? after : before).StateMachine, Cluster.Await(backup).StateMachine);

        Task<BackupInfo> SaveShard() => Cluster["n3"].Admin.BackupAsync(shard, Stream.Null);
    }

    [Fact]
    public void Each_backup_frees_its_states_sessions_and_clients()
    {
        Begin(SimSettings.Of(3).WithCopies("stock", group => group with { MaxSessions = 2 }));
        Cluster.Write("saved");

        for (var i = 0; i < 5; i++)
        {
            var backup = BackUp();
            Cluster.Wait(0.9);
            Assert.Equal((true, 0), (backup.IsCompletedSuccessfully, Snapshots));
        }

        Assert.DoesNotContain(Cluster["n1"].Machine.CurrentLife!.Actors.Keys, name => name.Contains("backup-", StringComparison.Ordinal));
    }

    [Fact, Gate]
    public void Only_new_chunks_are_uploaded_even_after_a_split()
    {
        Begin();
        Cluster.Await(Task.WhenAll(Enumerable.Range(0, 500).Select(i => Keys("orders").TryPutAsync($"k{i}", "saved"))));
        var first = Cluster.Await(BackUp());
        Cluster.Await(Cluster["n1"].Admin.SplitAsync(new GroupId("orders.s1")));

        Assert.Equal(0, Cluster.Await(BackUp()).UploadedBytes);
        Put("orders", "k7", "later");
        Assert.InRange(Cluster.Await(BackUp()).UploadedBytes, 1, first.UploadedBytes / 10);
    }

    [Fact, Gate]
    public void The_schedule_of_a_second_cluster_removes_only_its_own_backups()
    {
        var lost = BeginAndBackUp();
        Begin(plan: to => new() { To = to, Every = TimeSpan.FromSeconds(10), Keep = TimeSpan.FromSeconds(15) });
        Cluster.Wait(40);

        ShouldHaveWholeBackups(3);
        Assert.Equal(Bucket.Backups[^1].Id, Cluster["n3"].Admin.BackupStatus.LastGoodId);
        Assert.Equal(lost.Id, Cluster.Await(Restore()).Id);
        Cluster.ShouldRead("saved");
        Cluster.Wait(10);
        var child = Bucket.Backups[^1];
        Begin();
        Assert.Equal(child.Id, Cluster.Await(Restore()).Id);
    }

    [Fact, Gate]
    public void A_wrong_clock_at_most_doubles_the_scheduled_backups()
    {
        Begin(Small, to => new() { To = to, Every = TimeSpan.FromSeconds(20) });

        Cluster["n2"].Machine.Clock.WallOffset += TimeSpan.FromHours(1);
        Cluster.Wait(60);

        Assert.InRange(Bucket.Backups.Count, 4, 7);
    }

    [Fact]
    public void A_manifest_that_outlives_its_coordinator_finds_its_chunks()
    {
        Begin(Small);
        Cluster.Write("first");
        _ = BackUp();
        RunUntilRequest((_, path) => path.EndsWith(".json", StringComparison.Ordinal), seconds: 30);
        Cluster["n1"].Start();
        Cluster.Wait(10);
        Cluster.Write("second");

        Cluster.Await(BackUp(new() { Keep = TimeSpan.FromHours(1) }));
        Cluster.Wait(30);

        ShouldHaveWholeBackups(2);
        Cluster.Await(BackUp(OnlyLast));
        Assert.Single(Bucket.Files.Keys.Except(Chunks));
    }

    [Fact, Gate]
    public void A_group_below_level_4_asks_for_the_upgrade()
    {
        var level = GroupLevel.Backups - 1;
        Begin(Small with { Parts = parts => parts with { Environment = shipped => shipped with { LevelKnown = level } } });
        Cluster.Write("saved");

        ShouldFail(BackUp(), $"group 'stock' needs all its nodes up with {VersionNames.Own}.*");

        level++;
        Cluster.Members.ToList().ForEach(member => member.Start());
        Cluster.Wait(10);
        Assert.Equal(8, Cluster.Await(BackUp()).Keys);
    }
}
