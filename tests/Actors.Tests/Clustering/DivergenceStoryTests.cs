using System.Buffers;
using System.Text;
using Actors.Clustering;
using Actors.Membership;
using Actors.Replication;
using Actors.Replication.KeyValue;
using Actors.Replication.Operations;
using Actors.Swarms;
using Actors.TestKit;
using Actors.Tests.BackupTests;
using Actors.Wire;

namespace Actors.Tests.ClusteringTests;

/// <summary>Node n3 runs a release that applies some commands differently, in a group, a chain and a keyspace.</summary>
public sealed class DivergenceStoryTests : BackupStory
{
    private static readonly string[] Groups = ["chain", "orders.s1", "stock"];

    [Theory, Gate]
    [InlineData("other value")]
    [InlineData("other reply")]
    [InlineData("refused")]
    [InlineData("extra key")]
    public void A_different_result_is_reported_within_a_second_and_stops_nothing(string value)
    {
        BeginMixed();
        var index = Submit("stock", "key", value);
        Submit("chain", "key", value);
        Submit("orders", "key", value);
        Cluster.Wait(1);

        ShouldReport(Groups);
        Assert.Matches($"n3.* differ since .* {index};", Examine().Troubles.Single(each => each.Group.Value == "stock").Line);
        Assert.All(Examine().Replicas, replica => Assert.Equal("", replica.Condition + replica.Fault));
        Cluster.Write("later");
        Cluster.ShouldRead("later");
    }

    [Fact, Gate]
    public void The_order_of_the_writes_in_a_command_is_no_difference()
    {
        BeginMixed();
        Cluster.Write("other order");
        Cluster.Wait(5);

        ShouldReport();
    }

    [Fact, Gate]
    public void A_difference_is_still_reported_after_an_idle_time_a_check_and_a_restart_of_all_nodes()
    {
        BeginDiverged();
        Assert.All(Groups, group => Assert.False(Verify(group).Agree));
        Cluster.Wait(30);
        ShouldReport(Groups);

        foreach (var member in Cluster.Members)
            Restart(member, Release(isChanged: false));
        ShouldReport(Groups);
    }

    [Fact, Gate]
    public void A_check_ends_the_report_when_all_replicas_are_equal_again()
    {
        BeginDiverged();
        Cluster.Write("overwritten");
        Cluster.Wait(1);
        ShouldReport(Groups);

        Assert.All(Groups, group => Assert.True(Verify(group).Agree));
        Cluster.Wait(1);
        ShouldReport();

        Cluster.Write("other value");
        Cluster.Wait(1);
        ShouldReport(Groups);
    }

    [Fact, Gate]
    public void A_check_without_the_differing_replica_does_not_end_the_report()
    {
        BeginDiverged();
        Cluster["n3"].Stop();
        Cluster.Wait(10);
        Assert.All(Groups, group => Assert.True(Verify(group).Agree));

        Cluster["n3"].Start();
        Cluster.Wait(15);
        ShouldReport(Groups);
    }

    [Fact, Gate]
    public void After_a_purge_a_node_with_an_empty_folder_gets_the_state_of_the_others_and_the_report_ends()
    {
        BeginDiverged();
        foreach (var group in Groups)
            Cluster.Await(Cluster["n1"].Node.ClientOf(new GroupId(group)).Operations.BeginPurgeAsync(default));
        Cluster.Wait(10);

        Cluster["n3"].StartEmpty();
        Cluster.Wait(15);
        Cluster.Settle();

        ShouldReport();
        Assert.All(Groups, group => Assert.True(Verify(group).Agree));
    }

    [Fact, Gate]
    public void An_upgrade_to_the_level_of_running_hashes_raises_no_alarm()
    {
        Begin(AtLevel(GroupLevel.Backups, Release(isChanged: false)));
        Cluster.Simulation.World.FailsOnDivergence = true;
        foreach (var member in Cluster.Members)
            member.Stop();
        foreach (var member in Cluster.Members)
        {
            member.Settings = Release(isChanged: false);
            member.Start();
        }

        Cluster.Wait(10);
        Cluster.Settle();
        foreach (var member in Cluster.Members)
        {
            Cluster.Write(member.Name.Value);
            Assert.All(Groups, group => Assert.True(Verify(group).Agree));
        }

        Assert.Empty(Examine().LevelWaits);
        ShouldReport();
    }

    [Fact]
    public void A_swarm_fails_when_a_difference_is_reported()
    {
        BeginMixed();
        Cluster.Simulation.World.FailsOnDivergence = true;

        var failure = Assert.Throws<SimulationFailedException>(() =>
        {
            Cluster.Write("other value");
            Cluster.Wait(1);
        });
        Assert.Contains("Equal Running Hashes", failure.Message, StringComparison.Ordinal);
    }

    [Theory, Gate]
    [InlineData("stock", "stock")]
    [InlineData("chain", "chain")]
    [InlineData("orders", "orders.s1")]
    public void A_check_names_the_keys_that_differ_or_are_missing(string name, string group)
    {
        BeginMixed();
        for (var i = 0; i < 8; i++)
            Submit(name, $"large{i}", new string('x', 30_000));
        Submit(name, "zürich", "other value");
        Submit(name, "key", "extra key");

        var found = Verify(group).Differences.OrderBy(each => each.Key, StringComparer.Ordinal).ToList();

        Assert.Equal([@"extra\x00", "zürich"], found.Select(each => each.Key));
        Assert.Equal(["n3"], found[0].Hashes.Where(each => each.Value is not null).Select(each => each.Key.Value));
        Assert.Equal(found[1].Hashes[new("n1")], found[1].Hashes[new("n2")]);
        Assert.NotEqual(found[1].Hashes[new("n1")], found[1].Hashes[new("n3")]);
    }

    [Fact, Gate]
    public void A_check_names_only_the_first_ten_keys()
    {
        BeginMixed();
        var keys = Enumerable.Range(10, 12).Select(i => $"key{i}").ToList();
        keys.ForEach(key => Submit("stock", key, "other value"));

        Assert.Equal(keys[..10], Verify("stock").Differences.Select(each => each.Key));
    }

    [Fact]
    public void A_check_during_an_upgrade_says_why_it_names_no_key()
    {
        Begin(AtLevel(GroupLevel.Backups, Release(isChanged: false)));
        Restart(Cluster["n3"], AtLevel(GroupLevel.Backups, Release(isChanged: true)));
        Cluster.Write("other value");

        Assert.Equal($"the keys were not compared: group 'stock' needs all its nodes up with {VersionNames.Own}", Verify("stock").Remark);
    }

    private static SimSettings Release(bool isChanged)
    {
        var settings = SimSettings.Of(3)
            .WithCopies("chain", group => group with { Protocol = Protocol.Chain, StateMachine = () => new Shop(isChanged) })
            .WithCopies("stock", group => group with { StateMachine = () => new Shop(isChanged) })
            .WithKeyspace("orders", shards: 1);
        return settings with { Keyspaces = [settings.Keyspaces[0] with { StateMachine = () => new Shop(isChanged) }] };
    }

    private void BeginMixed()
    {
        Begin(Release(isChanged: false));
        Restart(Cluster["n3"], Release(isChanged: true));
        Cluster.Write("equal");
        Cluster.Wait(10);
        ShouldReport();
    }

    private void BeginDiverged()
    {
        BeginMixed();
        Cluster.Write("other value");
        Cluster.Wait(10);       // the states are stored
    }

    private void Restart(SimMember member, SimSettings release)
    {
        member.Stop();
        member.Settings = release;
        member.Start();
        Cluster.Wait(10);
        Cluster.Settle();
    }

    /// <summary>Returns the index of the write.</summary>
    private long Submit(string name, string key, string value)
    {
        var node = Cluster["n1"].Node;
        var group = name == "orders" ? node.Balancers[0].Keyspace.Keys : node.Replication.Group(new GroupId(name));
        var command = new KeyValueCommand { Op = KeyValueOp.Put, Key = Encoding.UTF8.GetBytes(key), Value = Encoding.UTF8.GetBytes(value) };
        return Cluster.Await(group.TrySubmitAsync(KeyValueCodec.WriteCommand(command))).Index;
    }

    private ClusterReport Examine() => Cluster.Await(Cluster["n2"].Admin.ExamineAsync());

    private GroupCheck Verify(string group) => Cluster.Await(Cluster["n1"].Admin.VerifyAsync(group));

    private void ShouldReport(params string[] groups) => Assert.Equal(
        groups.Select(group => (group, TroubleKind.Diverged)), Examine().Troubles.Select(each => (each.Group.Value, each.Kind)).Order());

    /// <summary>Keys and values. The end of a value says what the changed release does differently.</summary>
    private sealed class Shop(bool isChanged) : IStateMachine
    {
        private readonly KeyValueMachine _keys = new();

        public void Apply(ReadOnlySpan<byte> command, ApplyContext context, IBufferWriter<byte> reply)
        {
            var bytes = command.ToArray();
            if (Changes("other value"u8))
                bytes[^1]++;
            _keys.Apply(bytes, context, reply);
            if (Changes("other reply"u8))
                reply.Write("!"u8);
            if (Changes("refused"u8))
                throw new CommandRejectedException("refused");
            if (Changes("extra key"u8))
                context.State.Put([.. "extra"u8, 0], new byte[200_000]);
            if (!command.EndsWith("other order"u8))
                return;
            foreach (var key in isChanged ? "ab"u8 : "ba"u8)
                context.State.Put([key], [key]);

            bool Changes(ReadOnlySpan<byte> value) => isChanged && bytes.AsSpan().EndsWith(value);
        }

        public void Query(ReadOnlySpan<byte> query, IStateReader state, IBufferWriter<byte> reply) => _keys.Query(query, state, reply);
    }
}
