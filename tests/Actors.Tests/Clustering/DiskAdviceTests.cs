using Actors.Clustering;
using Actors.Membership;
using Actors.Replication;
using Actors.Replication.KeyValue;
using Actors.Swarms;

namespace Actors.Tests.ClusteringTests;

/// <summary>What an operator is told about slow, hanging and full disks, and about state transfers.</summary>
public sealed class DiskAdviceTests
{
    private static readonly SimSettings Majority =
        SimSettings.Of(3).WithCopies("stock", group => group with { Commit = CommitRule.Majority });

    private static readonly GroupId Stock = new("stock");
    private static readonly ReplicaStatus N1 = Replica("n1") with { Role = ReplicaRole.Primary };
    private static readonly ReplicaStatus N2 = Replica("n2");
    private static readonly ReplicaStatus N3 = Replica("n3");

    [Theory]
    [InlineData(4)]
    [InlineData(15)]
    public void With_one_hanging_disk_no_failure_is_survived_and_only_its_node_may_stop(int seconds)
    {
        using var cluster = new SimCluster(1, Majority).Begin();
        cluster["n3"].Machine.Disk.Stall(TimeSpan.FromHours(1));
        cluster.Write("a");
        cluster.Wait(seconds);

        var report = cluster.Await(cluster["n1"].Admin.ExamineAsync());

        Assert.Equal(0, report.Weakest!.Survives);
        Assert.Empty(report.Troubles);
        Assert.StartsWith("the disk of n3 takes no writes", Assert.Single(report.Warnings));
        Assert.Contains("group stock would stop without n1", cluster.Await(cluster["n1"].Node.NewProbes().WhyNeededAsync()));
        Assert.Empty(cluster.Await(cluster["n3"].Node.NewProbes().WhyNeededAsync()));
    }

    [Theory]
    [InlineData(Protocol.PrimaryBackup)]
    [InlineData(Protocol.Chain)]
    public void Hanging_disks_are_named_and_no_loss_is_advised(Protocol protocol)
    {
        using var cluster = new SimCluster(1, SimSettings.Of(3).WithCopies("stock", group => group with { Protocol = protocol })).Begin();
        cluster["n2"].Machine.Disk.Stall(TimeSpan.FromHours(1));
        cluster["n3"].Machine.Disk.Stall(TimeSpan.FromHours(1));
        _ = new KeyValueClient(cluster["n1"].Node.Replication.Group(Stock)).TryPutAsync("a", "1");
        cluster.Wait(20);

        var troubles = cluster.Await(cluster["n1"].Admin.ExamineAsync()).Troubles;

        Assert.DoesNotContain(troubles, trouble => trouble.MayNeedLoss);
        Assert.Contains("the disk of n2 takes no writes", troubles.Single(trouble => trouble.Group == Stock).Line);
    }

    [Fact]
    public void A_trailing_member_and_little_space_are_only_warnings()
    {
        ReplicaStatus[] answers =
        [
            N1 with { Trailing = [N3.Node], Space = new(300_000_000, 1_000_000_000, 100_000_000) },
            N2 with { Space = new(200_000_000, 1_000_000_000, 100_000_000) },
            N3 with { Conditions = ReplicaCondition.DiskSlow, SyncTime = TimeSpan.FromMilliseconds(80) },
        ];

        Assert.Equal(1, Diagnose(answers).Health!.Survives);
        Assert.Collection(
            new ClusterReport([], answers, [], []).Warnings,
            line => Assert.StartsWith("the disk of n2 has room for only 100.0 MB more: enlarge", line),
            line => Assert.StartsWith("the disk of n3 is slow (a sync takes 80 ms)", line),
            line => Assert.StartsWith("writes of stock do not wait for n3", line));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_member_that_is_full_or_trails_far_behind_is_no_spare(bool isFull)
    {
        var behind = isFull
            ? N3 with { Conditions = ReplicaCondition.DiskFull, Space = new(Free: 10, Total: 1_000, Reserve: 100) }
            : N3 with { Conditions = ReplicaCondition.DiskSlow };

        Assert.Equal(0, Diagnose(N1 with { CommitIndex = isFull ? 9 : 9_000 }, N2, behind).Health!.Survives);
        Assert.False(Diagnose(N1, N2 with { Conditions = ReplicaCondition.DiskDamaged }, behind).HasEnoughGoodDisks);
    }

    [Fact]
    public void An_election_on_slow_disks_is_not_blamed_on_the_network()
    {
        var line = Diagnose(Replica("n1"), N2 with { SyncTime = TimeSpan.FromMilliseconds(600) }, N3).Trouble!.Line;

        Assert.StartsWith("group stock has no leader yet, and the disk of n2 is slow (a sync takes 600 ms)", line);
    }

    [Fact]
    public void A_group_that_refuses_data_names_the_full_disks_and_still_counts_its_members()
    {
        var group = Diagnose(
            N1 with { Conditions = ReplicaCondition.RefusesData | ReplicaCondition.DiskFull },
            N2 with { Conditions = ReplicaCondition.DiskFull },
            N3);

        Assert.Equal(1, group.Health!.Survives);
        Assert.StartsWith("group stock refuses writes that add data, for lack of space on n1, n2: enlarge", group.LackOfSpace!.Line);
    }

    [Fact]
    public void A_loss_is_advised_only_when_the_members_with_full_disks_would_be_no_quorum()
    {
        foreach (var group in (GroupDiagnosis[])[Diagnose(Full(N1), N3), Diagnose(Full(N1), Full(N2), Full(N3))])
        {
            Assert.False(group.Trouble!.MayNeedLoss);
            Assert.StartsWith("group stock waits, because the disk of n1 is full", group.Trouble.Line);
        }

        Assert.True(Diagnose(Full(N1), N3 with { Members = SimSettings.Names(5) }).Trouble!.MayNeedLoss);
    }

    [Fact]
    public void The_plan_for_a_loss_warns_of_a_trailing_survivor_and_of_data_on_a_full_disk()
    {
        var plan = LossPlan.Choose(Stock, ViewAuthority.Self, [Full(N1), N3 with { Trailing = [N3.Node] }], null);

        Assert.Contains("Writes did not wait for n3", plan.Warning);
        Assert.Contains("n1 still has its data", plan.Warning);
    }

    [Fact, Gate]
    public void The_progress_of_a_state_transfer_rises_until_it_ends()
    {
        var settings = SimSettings.Of(3).WithCopies(
            "stock", group => group with { LogLimitBytes = 64 << 10, TransferChunkBytes = 4096, TransferBytesPerSecond = 64 << 10 });
        using var cluster = new SimCluster(1, settings).Begin();
        foreach (var node in cluster.Members)
            node.Machine.Disk.ReportsSizes = true;
        cluster.Write(new string('a', 50_000));
        cluster.Wait(70);
        cluster["n3"].StartEmpty();

        List<long> seen = [];
        for (var second = 0; second < 30; second++)
        {
            cluster.Wait(1);
            seen.AddRange(Transfers().Select(transfer => transfer.Percent));
        }

        Assert.Equal(seen.Order(), seen);
        Assert.True(seen is [< 40, .., > 60], string.Join(' ', seen));
        Assert.Empty(Transfers());

        IReadOnlyList<TransferProgress> Transfers() => cluster.Await(cluster["n1"].Admin.ExamineAsync(Stock)).Transfers;
    }

    private static ReplicaStatus Replica(string node) =>
        new(Stock, new(node), ReplicaRole.Backup, new(1), 9, 9, 9, default, SimSettings.Names(3), [], "", new Dictionary<string, string>())
        {
            Nodes = SimSettings.Names(3),
        };

    private static ReplicaStatus Full(ReplicaStatus replica) =>
        replica with
        {
            Role = ReplicaRole.OutOfService,
            Epoch = default,
            Members = [],
            LastIndex = 0,
            Conditions = ReplicaCondition.DiskFull,
        };

    private static GroupDiagnosis Diagnose(params ReplicaStatus[] answers) => new(Majority.Groups[0], null, answers, false);
}
