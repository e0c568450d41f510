using Actors.Backups;
using Actors.Clustering;
using Actors.Membership;
using Actors.Replication;
using Actors.Replication.KeyValue;
using Actors.Swarms;
using Actors.Tests.BackupTests;

namespace Actors.Tests.ClusteringTests;

/// <summary>A release takes the group or keyspace "old" from the program.</summary>
public sealed class RetiredGroupStoryTests : BackupStory
{
    private static readonly SimSettings Without = SimSettings.Of(3).WithCopies("stock");
    private static readonly BackupOptions OnlyLast = new() { Keep = TimeSpan.FromSeconds(1) };

    public static TheoryData<string> Kinds => ["group", "chain", "keyspace"];

    private ClusterReport Report => Cluster.Await(Cluster["n1"].Admin.ExamineAsync());

    [Theory, Gate]
    [MemberData(nameof(Kinds))]
    public void The_release_passes_all_probes_and_backups_and_a_rollback_brings_the_data_back(string kind)
    {
        BeginWith(kind);
        foreach (var member in Cluster.Members)
        {
            Assert.Empty(Cluster.Await(member.Node.NewProbes().WhyNeededAsync()));
            member.Stop();
            Cluster.Wait(5);
            Assert.Empty(Cluster.Await(BackUp(at: Cluster.Running.Last().Name.Value)).LeftOut);
            Release(Without, member.Name.Value);
            Assert.All(Cluster.Members, each => Assert.Empty(Cluster.Await(each.Node.NewProbes().WhyNotServingAsync())));
            Assert.DoesNotContain(Cluster.Await(Cluster["n3"].Admin.ExamineAsync()).Troubles, trouble => trouble.MayNeedLoss);
        }

        Assert.True(Report is { Retired: [{ Name: "old", IsRetired: true, Bytes: > 0 }], Troubles: [] });
        Release(With(kind), "n1", "n2", "n3");
        Assert.Empty(Report.Retired);
        Cluster.ShouldRead("saved");
    }

    [Theory, Gate]
    [MemberData(nameof(Kinds))]
    public void A_deletion_frees_every_disk_also_that_of_a_node_that_was_down(string kind)
    {
        BeginWith(kind);
        Release(Without, "n1", "n2", "n3");
        var groups = Report.Retired.Single().Records.Select(record => record.Group).ToList();
        Cluster["n3"].Stop();
        Cluster.Wait(5);

        Cluster.Await(Delete(kind));

        Assert.All(groups, group => Assert.True(Cluster["n3"].Holds(group)));
        Release(Without, "n3");
        Assert.DoesNotContain(Cluster.Members, member => groups.Exists(member.Holds));
        Assert.Empty(Report.Retired);
        Cluster.ShouldRead("saved");
    }

    [Theory, Gate]
    [MemberData(nameof(Kinds))]
    public void A_decommission_names_the_command_and_ends_after_it(string kind)
    {
        BeginWith(kind);
        Release(Without, "n1", "n2", "n3");
        Cluster.Add("n4", Without);
        Cluster.Wait(5);
        Cluster.Await(Cluster["n1"].Admin.DecommissionAsync(["n3"]));
        Cluster.Wait(30);

        var command = $"'actors {(kind is "keyspace" ? kind : "group")} delete old --yes'";
        Assert.Contains(command, Assert.Single(Cluster.Await(Cluster["n1"].Admin.GetDecommissionAsync("n3")).Waiting));
        Assert.Contains(command, Assert.Single(Report.Troubles).Line);
        Cluster.Await(Delete(kind));
        Cluster.Retire("n3");
    }

    [Fact, Gate]
    public void A_silent_node_keeps_the_group_from_retiring_until_it_is_declared_dead()
    {
        BeginWith("group");
        Cluster["n3"].Stop();
        Release(Without, "n1", "n2");
        Cluster.Add("n4", Without);
        Cluster.Wait(60);

        ShouldFail(Delete(), "group 'old' is not retired: start n3 with a program that lacks it; .*");
        Cluster.Retire("n3");
        Cluster.Await(Delete());
    }

    [Fact]
    public void Nodes_that_still_start_do_not_count_even_if_their_last_program_lacked_the_group()
    {
        BeginWith("group");
        Release(Without, "n1", "n2", "n3");
        Release(Without with { LateGroups = [With("group").Groups[^1]], StartTime = TimeSpan.FromSeconds(30) }, "n1", "n2", "n3");

        Assert.Empty(Report.Retired);
        ShouldFail(Delete(), "group 'old' is not retired: start n1, n2, n3 .*");
        Cluster.Wait(30);
        Assert.Equal("saved", Get("old"));
    }

    [Fact]
    public void A_node_takes_its_report_back_when_it_adds_the_group_after_its_start()
    {
        BeginWith("group");
        Release(Without, "n1", "n2", "n3");

        Cluster["n2"].Node.AddDeclaredGroup(With("group").Groups[^1]);
        Cluster.Wait(3);

        Assert.Equal([new NodeId("n2")], Report.Retired.Single().Awaited);
    }

    [Fact, Gate]
    public void A_group_that_the_program_starts_later_is_not_retired()
    {
        Begin(Without.WithCopies("tenant").WithCopies("old"));
        Cluster.Started += (member, _) => member.Node.Root!.Absences.Expect("tenant");

        Release(Without, "n1", "n2", "n3");

        Assert.Equal("old", Assert.Single(Report.Retired).Name);
    }

    [Theory, Gate]
    [MemberData(nameof(Kinds))]
    public void The_release_gets_through_a_cluster_with_more_nodes_than_copies(string kind)
    {
        var five = SimSettings.Names(5);
        Begin(With(kind) with { InitialNodes = five });
        foreach (var member in Cluster.Members)
        {
            Assert.Empty(Cluster.Await(member.Node.NewProbes().WhyNeededAsync()));
            Release(Without with { InitialNodes = five }, member.Name.Value);
            Assert.Empty(Cluster.Await(BackUp(at: "n5")).LeftOut);
        }

        var groups = Report.Retired.Single().Records.Select(record => record.Group).ToList();
        Cluster.Await(Delete(kind));
        Cluster.Wait(5);
        Assert.DoesNotContain(Cluster.Members, member => groups.Exists(member.Holds));
    }

    [Fact]
    public void A_group_stays_while_a_node_without_a_copy_has_it()
    {
        BeginWith("group");
        Release(Without, "n1", "n2", "n3");
        Cluster.Add("n4");
        Cluster.Wait(10);

        ShouldFail(Delete(), "group 'old' stays: it is still in the program of n4");
    }

    [Theory, Gate]
    [InlineData("group")]
    [InlineData("keyspace")]
    public void The_last_backup_that_has_it_stays_until_it_is_deleted(string kind)
    {
        BeginWith(kind);
        Cluster.Await(BackUp());
        Put("old", "k1", "last");
        var last = Cluster.Await(BackUp());
        Release(Without, "n1", "n2", "n3");
        Cluster["n2"].Stop();
        Cluster.Wait(5);

        Cluster.Await(BackUp(OnlyLast));
        Cluster.Wait(5);
        var newest = Cluster.Await(BackUp(OnlyLast));

        Assert.Equal([last.Id, newest.Id], Bucket.Backups.Select(backup => backup.Id));
        ShouldHaveWholeBackups(2);
        ShouldFail(BackUp(new() { Selection = BackupSelection.Of("old", kind is "keyspace") }), $"{kind} 'old' is retired: .*");
        Cluster.Await(Delete(kind));
        Cluster.Wait(5);
        Assert.Empty(Cluster.Await(BackUp(OnlyLast)).Warnings);
        ShouldHaveWholeBackups(1);
    }

    [Theory, Gate]
    [InlineData("group")]
    [InlineData("chain")]
    public void A_deleted_group_that_returns_begins_empty_also_on_a_node_that_missed_the_deletion(string kind)
    {
        BeginWith(kind);
        var revision = Put("old", "k1", "first");
        Release(Without, "n1", "n2", "n3");
        Cluster["n3"].Stop();
        Cluster.Wait(5);
        Cluster.Await(Delete());

        Release(With(kind), "n1", "n2");
        Cluster["n3"].Settings = Cluster.Settings;
        Cluster["n3"].Start();
        var early = Keys("old", at: "n3");
        Cluster.Settle();

        Assert.Equal("", Get("old"));
        Assert.True(Put("old", "k1", "second") > revision);
        Assert.Equal("second", Cluster.Await(early.TryGetAsync("k1")).Value.ToText());
        Cluster.Await(BackUp());
        Release(Without, "n1", "n2", "n3");
        Cluster.Await(Delete());
        Release(With(kind), "n1", "n2", "n3");
        Assert.Equal("", Get("old"));
        Cluster.Await(Restore(new() { Selection = BackupSelection.Of("old", false) }));
        Assert.Equal("second", Get("old"));
    }

    [Fact, Gate]
    public void A_call_of_a_group_that_most_programs_lack_says_that_it_waits_for_a_release()
    {
        BeginWith("group");

        Release(Without, "n1", "n3");

        Assert.Equal("group old waits for nodes with a release that has it: the program of n1, n3 lacks it", Get("old"));
    }

    [Fact, Gate]
    public void A_call_of_a_new_group_says_that_it_waits_for_more_nodes_with_its_release()
    {
        BeginWith("group");

        Release(With("group").WithCopies("new"), "n2");

        Assert.Matches("^group new .*waits for .*nodes with a release that has it", Get("new"));
    }

    [Fact]
    public void A_deleted_keyspace_can_be_created_again_but_not_declared()
    {
        BeginWith("keyspace");
        Release(Without, "n1", "n2", "n3");
        Cluster.Await(Delete("keyspace"));

        Release(With("keyspace"), "n1", "n2", "n3");
        Assert.Empty(Cluster["n1"].Node.Replication.Keyspaces);
        Cluster.Await(Cluster["n1"].Node.Catalog!.Creations.CreateAsync(Definition.Named("old", isKeyspace: true)));
        Cluster.Settle();
        Assert.Equal("", Get("old"));
    }

    [Fact, Gate]
    public void A_purge_includes_the_groups_that_only_other_nodes_have()
    {
        BeginWith("keyspace");
        var added = Cluster.Add("n4", Without);
        Cluster.Wait(10);

        var scope = Cluster.Await(added.Node.Replication.CompletePurge(new([], [])));

        Assert.Equal(["old.s1", "old.s2", "stock"], scope.Groups.Select(group => group.Id.Value));
        Assert.Empty(scope.Obstacles);
    }

    private static SimSettings With(string kind) => kind is "keyspace"
        ? Without.WithKeyspace("old", shards: 2)
        : Without.WithCopies("old", group => kind is "chain" ? group with { Protocol = Protocol.Chain } : group);

    private void BeginWith(string kind)
    {
        Begin(With(kind));
        Cluster.Write("saved");
        foreach (var member in Cluster.Members)
            member.Machine.Disk.ReportsSizes = true;
    }

    private Task Delete(string kind = "group") => Cluster["n1"].Admin.DeleteRetiredAsync("old", kind is "keyspace");

    private void Release(SimSettings program, params string[] nodes)
    {
        foreach (var node in nodes)
        {
            Cluster[node].Settings = program;
            Cluster[node].Start();
        }

        Cluster.Wait(12);
    }
}
