using Actors.Backups;
using Actors.Tests.ClusteringTests;

namespace Actors.Tests.BackupTests;

/// <summary>Which history a restore follows, after other restores, beside other clusters, and with wrong clocks.</summary>
public sealed class TimelineTests : IDisposable
{
    private readonly TimelineWorld _world = new();
    private readonly Manifest _good;
    private readonly Manifest _spoiled;

    public TimelineTests()
    {
        _world.Start();
        _good = _world.Save("good");
        _spoiled = _world.Save("spoiled");
    }

    private IReadOnlyList<BackupTimeline> Timelines => _world.Cluster.Await(_world.Bucket.Direct.ListTimelinesAsync());

    [Fact]
    public void A_running_cluster_takes_the_point_of_another_one_only_when_that_is_named()
    {
        _world.Start();
        _world.Save("production");

        Assert.Contains("or another cluster with --cluster", _world.Replace(new() { Time = _good.Time }));
        Assert.Equal("production", _world.Read());
        Assert.Equal("good", _world.Replace(new() { Time = _good.Time, Cluster = _good.ClusterId }));
    }

    [Fact, Gate]
    public void A_restored_cluster_inherits_the_points_before_its_restore_and_refuses_the_undone_ones()
    {
        _world.RestoreInNewCluster(new() { Time = _good.Time });
        var mended = _world.Save("mended");

        Assert.Equal([("", ""), (_good.ClusterId, _good.Id)], Timelines.Select(each => (each.ParentClusterId, each.ParentPoint)));
        Assert.Contains($"cluster {mended.ClusterId} has left", _world.Replace(new() { Time = _spoiled.Time }));
        Assert.Equal("good", _world.Replace(new() { Time = _good.Time }));
        Assert.Contains($"name {_good.ClusterId} with --cluster", _world.RestoreInNewCluster(new() { Time = _spoiled.Time }));
        Assert.Equal("spoiled", _world.RestoreInNewCluster(new() { Time = _spoiled.Time, Cluster = _good.ClusterId }));
    }

    [Theory, Gate]
    [InlineData(false, "child")]
    [InlineData(true, "has backups of 2 clusters")]
    public void An_empty_cluster_follows_a_child_only_if_its_parent_has_saved_nothing_since(bool hasContinued, string result)
    {
        var parent = _world.Stop();
        _world.RestoreInNewCluster(new() { Time = _good.Time });
        _world.Save("child");
        if (hasContinued)
            _world.Start(parent);
        _world.Start();     // a successor without keys

        Assert.Equal(hasContinued, Timelines[1].HasParentContinued);
        Assert.Contains(result, _world.RestoreInNewCluster(new()));
    }

    [Fact, Gate]
    public void The_empty_points_of_a_cluster_from_before_its_restore_hide_nothing()
    {
        _world.Start();
        var whileEmpty = _world.TrueTime;
        _world.Cluster.Await(_world.Admin.RestoreAsync(_world.Admin.Backups!, new()));
        _world.Save("later");

        Assert.Equal("spoiled", _world.Replace(new() { Time = whileEmpty }));
    }

    [Fact, Gate]
    public void A_setting_is_quiet_after_its_own_restore_and_reported_when_it_has_changed()
    {
        _world.RestoreInNewCluster(new() { Time = _spoiled.Time });

        Assert.Equal("", IgnoredAfterRestart(new() { Time = _spoiled.Time }));
        Assert.Equal("", IgnoredAfterRestart(new()));
        Assert.Equal("", IgnoredAfterRestart(new() { Backup = _spoiled.Id }));
        Assert.Matches("^actors.restore-time = .* not carried out, .* empty data", IgnoredAfterRestart(new() { Time = _good.Time }));
        Assert.StartsWith("actors.restore-skip", IgnoredAfterRestart(new() { Skip = ["orders"] }));
    }

    [Fact]
    public void A_restore_that_is_ordered_for_the_old_data_folders_is_reported() => Assert.StartsWith(
        "actors.restore-from = bucket was not carried out, because the cluster has data of its own", IgnoredAfterRestart(new()));

    [Theory, Gate]
    [InlineData(2)]
    [InlineData(-2)]
    [InlineData(400 * 24)]
    public void True_dates_return_with_the_clock_and_the_wrong_ones_are_marked(int hours)
    {
        _world.SetClock(TimeSpan.FromHours(hours));
        var wrong = _world.Save("wrong");
        _world.SetClock(TimeSpan.Zero);
        var corrected = _world.Save("corrected");

        Assert.InRange(corrected.Time, _world.TrueTime.AddSeconds(-5), _world.TrueTime);
        Assert.Equal(corrected.Time, _world.Admin.BackupStatus.LastPointTime);
        Assert.True(Timelines[0].WrongDates > 0);
        var spans = _world.Cluster.Await(_world.Bucket.Direct.ListSpansAsync());
        Assert.DoesNotContain(spans, span => span.From <= wrong.Time && wrong.Time <= span.To);
        Assert.Equal("corrected", _world.RestoreInNewCluster(new()));
        Assert.Equal("good", _world.Replace(new() { Time = _good.Time }));
        Assert.Equal("corrected", _world.Replace(new() { Time = corrected.Time }));
    }

    [Fact, Gate]
    public void The_age_of_a_point_that_is_dated_ahead_grows_while_the_target_is_down()
    {
        _world.SetClock(TimeSpan.FromHours(2));
        _world.Save("ahead");
        _world.Bucket.OnRequest = (_, _) => throw new IOException("away");
        _world.SetClock(TimeSpan.Zero);

        _world.Cluster.Wait(100);

        Assert.InRange((_world.TrueTime - _world.Admin.BackupStatus.LastPointTime!.Value).TotalSeconds, 98, 104);
    }

    [Fact, Gate]
    public void A_schedule_without_increments_makes_one_backup_when_the_clock_is_corrected()
    {
        using var world = new TimelineWorld { IncrementEvery = null };
        world.Start();
        world.SetClock(TimeSpan.FromHours(2));
        world.BackUp();

        world.SetClock(TimeSpan.Zero);
        world.Cluster.Wait(60);

        Assert.Equal([false, true, false], world.Bucket.Backups.Select(backup => backup.HasWrongDate));
    }

    [Fact, Gate]
    public void A_cluster_that_has_died_with_its_clock_ahead_is_restored_by_the_id_in_the_refusal()
    {
        _world.SetClock(TimeSpan.FromHours(2));
        var last = _world.Save("ahead");

        Assert.Contains($"name the point {last.Id} with --backup", _world.RestoreInNewCluster(new()));
        Assert.Equal("ahead", _world.RestoreInNewCluster(new() { Backup = last.Id }));
    }

    [Fact, Gate]
    public void A_cluster_that_has_died_with_its_clock_behind_gives_no_later_data_for_an_earlier_time()
    {
        _world.SetClock(TimeSpan.FromHours(-2));
        var last = _world.Save("behind");

        var refusal = _world.RestoreInNewCluster(new() { Time = _good.Time });

        Assert.Contains($"name the earlier point {_good.Id} or the later point {last.Id}", refusal);
        Assert.Equal("behind", _world.RestoreInNewCluster(new()));
    }

    [Fact, Gate]
    public void A_time_that_has_not_come_is_refused_also_when_the_cluster_has_waited_for_it()
    {
        Assert.Contains("had not come yet", _world.Replace(new() { Time = _world.TrueTime.AddSeconds(70) }));
        Assert.Equal("spoiled", _world.Replace(new() { Time = _world.TrueTime.AddSeconds(50) }));

        _world.RestoreInNewCluster(new() { Time = _world.TrueTime.AddSeconds(100) });
        _world.Cluster.Wait(120);

        Assert.Contains("had not come yet", _world.Read());
    }

    [Fact, Gate]
    public void Damage_after_the_wanted_time_stops_nothing()
    {
        var newest = _world.BackUp();
        _world.CutOff(Manifest.PathOf(newest.ClusterId, newest.Id));
        _world.Bucket.Files.Remove(_spoiled.Chain!.PointOf(_spoiled.Increment!.Previous).Path);

        Assert.Equal("good", _world.RestoreInNewCluster(new() { Time = _good.Time.AddSeconds(2), Cluster = _good.ClusterName }));
    }

    public void Dispose() => _world.Dispose();

    private string IgnoredAfterRestart(RestoreOptions settings)
    {
        _world.Start(_world.Stop(), settings);
        return _world.Admin.BackupStatus.IgnoredRestore;
    }
}
