using Actors.Membership;
using Actors.Replication;
using Actors.Swarms;
using Actors.TestKit;
using Actors.Tests.BackupTests;
using Actors.Tests.ClusteringTests;
using Actors.Typed;

namespace Actors.Tests.TypedTests;

/// <summary>Changes that are far larger than a frame, in a group with the default time-outs.</summary>
public sealed class LargeChangeTests : BackupStory
{
    private const int MiB = 1 << 20;

    private static readonly GroupId Group = new("bulk");
    private static readonly TimeSpan Limit = TimeSpan.FromMinutes(2);
    private static readonly Bulk Describe = new(BulkVerb.Describe);

    private int _parts;

    public static TheoryData<string> Modes => ["all", "majority", "directed", "chain", "craq", "lossy"];

    public static TheoryData<string> Protocols => ["all", "chain"];

    private SimNetwork Network => Cluster.Simulation.Network;

    private ReplicaStatus Leader => Cluster.Await(Cluster.Running.First().Admin.StatusAsync(Group)).Single(ReplicaStatus.Leads);

    [Theory, Gate]
    [MemberData(nameof(Modes))]
    public void Large_and_small_changes_pass_a_network_that_loses_repeats_and_reorders(string mode)
    {
        Start(mode);
        var before = Membership();
        Network.Faults = new LinkFaults { Loss = 0.05, Duplicate = 0.05, Reorder = 0.2 };

        Cluster.Await(Task.WhenAll(
            Submit(new(BulkVerb.Fill, 3_000, 1_000)),
            Submit(new(BulkVerb.Fill, 1, 10)),
            Submit(new(BulkVerb.Store, Text: new string('x', 60_000))),
            Submit(new(BulkVerb.Fill, 1, 8_380_000))));

        ShouldAllHave(3_003, 11_440_010);
        Assert.Equal(before, Membership());
        Assert.InRange(_parts, 1_400, 1_800);
    }

    [Theory, Gate]
    [InlineData("all", 125_000, 1, false)]
    [InlineData("all", 1_000_000, 1, true)]
    [InlineData("directed", 1_000_000, 50, false)]
    [InlineData("chain", 250_000, 20, false)]
    [InlineData("craq", 1_000_000, 1, true)]
    public void A_slow_link_causes_no_election_and_no_kick(string mode, int bytesPerSecond, int delayMs, bool isOnlyOne)
    {
        Start(mode);
        var before = Membership();
        var follower = Follower().Name;
        var delay = TimeSpan.FromMilliseconds(delayMs);
        Network.Faults = new LinkFaults { MinDelay = delay, MaxDelay = delay, Loss = 0.02 };
        Throttle(bytesPerSecond, to => !isOnlyOne || to == follower);

        Cluster.Await(Submit(new(BulkVerb.Fill, 1, 3 * MiB)));

        ShouldAllHave(1, 3 * MiB);
        Assert.Equal(before, Membership());
        Assert.InRange(_parts, 386, 420);
    }

    [Fact]
    public void A_member_that_takes_parts_too_slowly_does_not_hold_up_the_group()
    {
        Start("all");
        var follower = Follower().Name;
        Throttle(70_000, to => to == follower);

        Assert.True(Cluster.Ends(Submit(new(BulkVerb.Fill, 1, 3 * MiB), Leader.Node.Value), TimeSpan.FromSeconds(3)));
    }

    [Theory, Gate]
    [InlineData("all")]
    [InlineData("majority")]
    [InlineData("directed")]
    [InlineData("chain")]
    public void A_change_is_applied_once_when_its_leader_crashes_between_the_parts(string mode)
    {
        Start(mode);
        var leader = Cluster[Leader.Node.Value];
        var reply = Submit(new(BulkVerb.Fill, 4, MiB), Follower().Name.Value);
        Cluster.Simulation.RunUntil(() => _parts > 100, Limit);

        leader.Machine.Crash();

        Assert.Equal("4", Cluster.Await(reply));
        leader.Start();
        Cluster.Settle();
        ShouldAllHave(4, 4 * MiB);
    }

    [Theory, Gate]
    [MemberData(nameof(Protocols))]
    public void A_follower_catches_up_after_a_restart_between_the_parts_and_with_an_empty_disk(string mode)
    {
        Start(mode);
        var follower = Follower();
        var reply = Submit(new(BulkVerb.Fill, 1, 4 * MiB), Leader.Node.Value);
        Cluster.Simulation.RunUntil(() => _parts > 100, Limit);

        follower.Machine.Crash();
        follower.Start();

        Assert.Equal("1", Cluster.Await(reply));
        ShouldAllHave(1, 4 * MiB);
        follower.StartEmpty();
        Cluster.Settle();
        ShouldAllHave(1, 4 * MiB);
    }

    [Theory, Gate]
    [MemberData(nameof(Protocols))]
    public void Clearing_100_000_items_is_a_small_entry(string mode)
    {
        Start(mode);
        Assert.Equal("100000", Cluster.Await(Submit(new(BulkVerb.Fill, 100_000, 1))));
        _parts = 0;

        Cluster.Await(Submit(new(BulkVerb.Clear)));

        ShouldAllHave(0, 0);
        Assert.Equal(0, _parts);
    }

    [Theory, Gate]
    [InlineData("all", 9, MiB)]
    [InlineData("chain", 1, 8 * MiB)]
    public void A_change_above_the_limit_is_refused_and_changes_nothing(string mode, int rows, int bytes)
    {
        Start(mode);

        ShouldFail(Submit(new(BulkVerb.Fill, rows, bytes)), ".*was not applied: the command changes more than 8 MiB.*");

        Assert.Equal("1", Cluster.Await(Submit(new(BulkVerb.Fill, 1, 5))));
        ShouldAllHave(1, 5);
    }

    [Theory, Gate]
    [InlineData("all", 600, 20_000)]
    [InlineData("chain", 600, 20_000)]
    [InlineData("all", 3, 5 * MiB)]
    public void All_messages_of_a_batch_are_applied_although_together_they_exceed_the_limit(string mode, int messages, int bytes)
    {
        Start(mode);

        Cluster.Await(Shard("sender").SubmitAsync(new(BulkVerb.Send, messages, bytes, Group.Value)));

        ShouldAllHave(messages, messages * bytes);
    }

    [Theory, Gate]
    [MemberData(nameof(Protocols))]
    public void The_batch_of_a_projection_commits_whole_or_not_at_all(string mode)
    {
        Start(mode);
        var group = Cluster["n1"].Node.Replication.Group(Group);
        var fence = new SliceFence("totals", 0, 1);
        Cluster.Await(group.TrySubmitAsync(ProjectedState.Begin(ProjectStep.Open, fence).Memory));

        Assert.Equal(Outcome.Failed, Commit(events: 100));
        Assert.Equal(Outcome.Ok, Commit(events: 50));

        ShouldAllHave(50, 5_000_000);

        Outcome Commit(int events)
        {
            var commit = ProjectedState.Begin(ProjectStep.Commit, fence);
            commit.Block("offset"u8);
            for (var i = 0; i < events; i++)
                commit.Block(JsonCodec.Default.Encode(new Bulk(BulkVerb.Fill, 1, 100_000)));
            return Cluster.Await(group.TrySubmitAsync(commit.Memory)).Outcome;
        }
    }

    [Fact, Gate]
    public void Large_values_survive_a_split_a_backup_and_a_restore()
    {
        Start("chain");
        string[] keys = ["a", "b", "c", "d"];
        Cluster.Await(Submit(new(BulkVerb.Fill, 1, 3 * MiB)));
        foreach (var key in keys)
            Cluster.Await(Shard(key).SubmitAsync(new(BulkVerb.Fill, 1, 2 * MiB)));

        var split = Cluster["n1"].Admin.SplitAsync(new GroupId("orders.s1"));
        foreach (var key in keys)
            Cluster.Await(Shard(key).SubmitAsync(new(BulkVerb.Fill, 256, 1_024)));
        Cluster.Await(split);
        var saved = Contents();
        Assert.Equal(2, keys.Select(key => Cluster.GroupOf("orders", key)).Distinct().Count());
        Assert.All(saved, content => Assert.StartsWith("257 rows, 2359296 bytes", content, StringComparison.Ordinal));
        Cluster.Await(BackUp());
        Start("chain");
        Cluster.Await(Restore());

        ShouldAllHave(1, 3 * MiB);
        Assert.Equal(saved, Contents());

        List<string> Contents() => [.. keys.Select(key => Cluster.Await(Shard(key).QueryAsync(Describe)))];
    }

    private void Start(string mode)
    {
        var group = new GroupSettings { Id = Group, InitialMembers = SimSettings.Names(3), StateMachine = () => new BulkMachine() };
        group = mode switch
        {
            "majority" => group with { Commit = CommitRule.Majority },
            "directed" => group with { Authority = ViewAuthority.Directory },
            "chain" => group with { Protocol = Protocol.Chain },
            "craq" => group with { Protocol = Protocol.Chain, Reads = ReadGuard.Any },
            "lossy" => group with { Durability = Durability.Memory, Commit = CommitRule.One, Reads = ReadGuard.Stale },
            _ => group,
        };
        var settings = SimSettings.Of(3).WithKeyspace("orders", 1);
        Begin(settings with { Groups = [group], Keyspaces = [settings.Keyspaces[0] with { StateMachine = group.StateMachine }] });
        Network.Drops = (_, message) =>
        {
            if (message is Append { Part.Bytes.IsEmpty: false })
                _parts++;
            return false;
        };
    }

    private void Throttle(double bytesPerSecond, Func<NodeId, bool> isSlow) => Network.TransmissionTime = (to, message) =>
        TimeSpan.FromSeconds(isSlow(to) && message is ReplicationMessage sent ? ReplicationCodec.Encode(sent).Length / bytesPerSecond : 0);

    private SimMember Follower()
    {
        var leader = Leader;
        return Cluster[leader.Members.First(node => node != leader.Node).Value];
    }

    // A member that was kicked comes back under another id.
    private string Membership() =>
        $"{Leader.Epoch} {string.Join(' ', Cluster.Members.Select(each => new LogOnDisk(each.Machine, new GroupKeys(Group)).Member))}";

    private TypedGroup<Bulk, string> Client(string at) => new(Cluster[at].Node.Replication.Group(Group));

    private TypedGroup<Bulk, string> Shard(string key) => new(Cluster["n1"].Node.Replication.Keyspace("orders").Of(key));

    private Task<string> Submit(Bulk command, string at = "n1") => Client(at).SubmitAsync(command, timeout: Limit);

    private void ShouldAllHave(int rows, int bytes)
    {
        Cluster.Wait(5);
        Network.Heal();     // a lost request for the status is not repeated
        var contents = Cluster.Members.Select(each => Cluster.Await(Client(each.Name.Value).QueryAsync(Describe, ReadMode.Stale)));
        Assert.StartsWith($"{rows} rows, {bytes} bytes", Assert.Single(contents.ToHashSet()), StringComparison.Ordinal);
    }
}
