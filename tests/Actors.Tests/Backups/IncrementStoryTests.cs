using System.Text;
using Actors.Backups;
using Actors.Membership;
using Actors.Replication;
using Actors.Replication.KeyValue;
using Actors.Storage;
using Actors.Swarms;
using Actors.Tests.ClusteringTests;
using Actors.Wire;

namespace Actors.Tests.BackupTests;

/// <summary>What increments read, and what the replicas keep for them.</summary>
public sealed class IncrementStoryTests : IncrementStory
{
    private static readonly GroupId Stock = new("stock");

    [Fact]
    public void An_increment_has_only_the_changed_rows_also_after_a_rolling_restart()
    {
        BeginWithIncrements();
        Save("many");
        NextPoint();
        var before = Points.Count;

        foreach (var member in Cluster.Members)
        {
            Put("stock", $"before {member}", "x");
            member.Start();
            Cluster.Settle();
        }

        NextPoint();
        Assert.All(Points[before..], point => Assert.False(point.Increment is null || IsWhole(point, "stock") || IsWhole(point, "orders")));
        Assert.InRange(Points[before..].Sum(point => point.Summary.Keys), 3, 6);        // a key next to a cut may be in two increments
    }

    [Fact]
    public void Without_the_setting_a_backup_leaves_no_notes()
    {
        Begin(Small, to => new() { To = to, Every = Interval });
        Cluster.Write("saved");
        Cluster.Wait(5);

        Assert.All(Cluster.Members, member => Assert.Empty(NotesOf(member)));
        Assert.All(Points, point => Assert.Null(point.Cut));
    }

    [Fact]
    public void A_roll_up_keeps_the_chain_short_and_lets_the_old_notes_go()
    {
        BeginWithIncrements(plan => plan with { RollUpAfter = 4 });
        Put("stock", "passing", "x");

        var points = Enumerable.Range(0, 12).Select(number => Save($"{number}")).ToList();

        Assert.InRange(points[^1].Increment!.Depth, 4, 8);
        Assert.DoesNotContain(points, point => point.Increment!.Depth > 1 && IsWhole(point, "stock"));
        Assert.All(Cluster.Members, member => Assert.DoesNotContain("passing", NotesOf(member), StringComparison.Ordinal));
        RestoreInNewCluster();
        Cluster.ShouldRead("11");
    }

    [Fact, Gate]
    public void A_split_saves_only_the_range_that_has_moved_and_keeps_a_deletion_before_it()
    {
        BeginWithIncrements(settings: SimSettings.Of(3).WithKeyspace("orders", shards: 1));
        Save("kept");
        NextPoint();
        var before = Points.Count;

        Cluster.Await(Task.WhenAll(Enumerable.Range(0, 4).Select(key => Keys("orders").TryDeleteAsync($"k{key}"))));
        Cluster.Await(Cluster["n1"].Admin.SplitAsync(new GroupId("orders.s1")));

        Assert.Equal(["k4", "k5", "k6", "k7"], Bucket.EntriesOf(NextPoint().Id).Select(entry => entry.Key).Order());
        var replaced = Points[before..].SelectMany(point => point.Parts[0].Replaced?.OpenRanges(Bucket.Direct.Cipher) ?? []);
        Assert.NotEqual(KeyRange.OfMachine.From, Assert.Single(replaced).From);
    }

    [Fact, Gate]
    public void Increments_continue_during_a_long_full_backup_and_the_next_chain_builds_on_it()
    {
        BeginWithIncrements(plan => plan with { RollUpAfter = 2 });
        Save("before");
        Bucket.OnRequest = (verb, path) => TimeSpan.FromSeconds(verb is "write" && IsChunk(path) ? 40 : 0);
        var backup = Cluster["n1"].Admin.BackupAsync(Cluster["n1"].Admin.Backups!, new());

        var during = Enumerable.Range(0, 6).Select(number => Save($"during {number}")).ToList();
        Assert.False(backup.IsCompleted);
        var full = Cluster.Await(backup);
        NextPoint();
        NextPoint();

        var first = Points.First(point => point.Increment?.Base == full.Id);
        Assert.Equal((full.Id, false, false), (first.Increment!.Parent.Id, IsWhole(first, "stock"), IsWhole(first, "orders")));
        Bucket.OnRequest = (_, _) => TimeSpan.Zero;
        RestoreInNewCluster(new() { Time = during[2].Time });
        Cluster.ShouldRead("during 2");
        RestoreInNewCluster();
        Cluster.ShouldRead("during 5");
    }

    [Fact, Gate]
    public void A_target_that_is_down_for_an_hour_refuses_no_write_and_bounds_the_notes()
    {
        const int NoteBytes = 2_000;
        var settings = Alone with { Groups = [Alone.Groups[0] with { LogLimitBytes = NoteBytes }] };
        BeginWithIncrements(plan => plan with { IncrementEvery = TimeSpan.FromMinutes(1) }, settings);
        var last = Save("before");
        Bucket.OnRequest = (_, _) => throw new TransientTargetException("the target is down");

        var mostBytes = 0;
        for (var minute = 0; minute < 60; minute++)
        {
            Cluster.Write($"{minute}");
            Cluster.Wait(60);
            mostBytes = Math.Max(mostBytes, NotesOf(Cluster["n1"]).Length);
        }

        Assert.InRange(mostBytes, NoteBytes / 2, NoteBytes + 200);
        var status = Cluster["n1"].Admin.BackupStatus;
        Assert.Equal((last.Time, true), (status.LastPointTime, status.IncrementFailure.Contains("is down", StringComparison.Ordinal)));
        Bucket.OnRequest = (_, _) => TimeSpan.Zero;
        Assert.True(IsWhole(NextPoint(), "stock"));
        Assert.Equal([last.Time, Increments.LastGoodTime], Cluster.Await(Bucket.Direct.ListSpansAsync()).Select(span => span.To));
        RestoreInNewCluster(new() { Selection = new(BackupScope.Group, "stock") });
        Assert.Equal("59", Get("stock"));
    }

    [Fact, Gate]
    public void A_purge_removes_the_keys_from_the_notes_and_only_the_next_increment_saves_the_group_whole()
    {
        BeginWithIncrements(plan => plan with { RollUpAfter = 4 });
        Put("stock", "secret", "x");
        Save("kept");
        Cluster.Await(Keys("stock").TryDeleteAsync("secret"));
        Cluster.Wait(1.5);
        Assert.Contains("secret", NotesOf(Cluster["n1"]), StringComparison.Ordinal);
        NextPoint();
        var before = Points.Count;

        Cluster.Await(Cluster["n1"].Node.ClientOf(Stock).Operations.BeginPurgeAsync(default));
        Cluster.Wait(1);

        Assert.All(Cluster.Members, member => Assert.DoesNotContain("secret", NotesOf(member), StringComparison.Ordinal));
        Cluster.Wait(10 * Interval.TotalSeconds);
        Assert.Single(Points[before..], point => IsWhole(point, "stock"));
    }

    [Fact, Gate]
    public void Replicas_that_have_got_their_state_by_a_transfer_leave_the_increment_to_the_other_one()
    {
        BeginWithIncrements(plan => plan with { IncrementEvery = TimeSpan.FromSeconds(90) });
        Save("before");

        foreach (var name in (string[])["n1", "n2"])
        {
            Cluster[name].StartEmpty();
            Cluster.Settle();
        }

        Put("stock", "later", "x");
        var next = NextPoint();
        Assert.False(IsWhole(next, "stock"));
        Assert.Equal(17, Bucket.EntriesOf(next.Id).Count);
    }

    [Fact, Gate]
    public void Nodes_of_the_last_release_make_no_increment_and_no_extra_backup()
    {
        BeginWithIncrements(settings: AtLevel(GroupLevel.Increments - 1, Alone));
        Cluster.Wait(400);

        Assert.Null(Assert.Single(Points).Cut);
        Assert.Equal($"group 'stock' needs all its nodes up with {VersionNames.Own}", Cluster["n1"].Admin.BackupStatus.IncrementFailure);
    }

    [Fact, Gate]
    public void A_chain_stays_whole_while_its_last_point_is_kept_and_then_goes()
    {
        var keep = TimeSpan.FromSeconds(25);
        BeginWithIncrements(plan => plan with { Every = TimeSpan.FromSeconds(20), Keep = keep });
        var early = Save("early");

        Cluster.Wait(60);

        var (points, newestFull) = (Points, Points.Last(point => point.Increment is null));
        Assert.DoesNotContain(Bucket.Files.Keys, path => path.Contains(early.Increment!.Base, StringComparison.Ordinal));
        Assert.InRange(newestFull.Time - points[0].Time, keep, keep + TimeSpan.FromSeconds(22));
        Assert.All(Cluster.Await(Bucket.Direct.CheckAsync()), backup => Assert.Equal("", backup.Damage));
        var span = Assert.Single(Cluster.Await(Bucket.Direct.ListSpansAsync()));
        Assert.Equal((points[0].Time, points[^1].Time, points.Count), (span.From, span.To, span.Points));
        Assert.Equal(span.From, Cluster["n1"].Admin.BackupStatus.FirstPointTime);
    }

    private static string NotesOf(SimMember member)
    {
        var keys = new GroupKeys(Stock).Notes;
        return string.Concat(
            member.Machine.Disk.Scan(Table.State, keys.Of([]), keys.End).Select(row => Encoding.Latin1.GetString(row.Value)));
    }
}
