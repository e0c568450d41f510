using Actors.Membership;
using Actors.Replication;
using Actors.Replication.Backlog;
using Actors.Replication.Operations;
using Actors.Tests.ClusteringTests;
using Actors.Typed.Messaging;
using Actors.Wire;

namespace Actors.Tests.BacklogTests;

public sealed class ClosingChannelTests : EffectStory
{
    private List<RowKind> MessageRows =>
    [
        .. from row in Bucket.RowsOf(Cluster.Await(BackUp()).Id)
           let kind = RowKeys.KindOf(row.Key.AsSpan(row.Part.Order?.SpaceLengthIn(row.Key) ?? 0))
           where kind is not RowKind.Other && row.Part.Name is "diaries" or "near" or "far"
           select kind,
    ];

    [Fact, Gate]
    public void Settled_messages_and_refusals_leave_no_row_at_either_end()
    {
        Begin(Diaries());
        Do("k0", "close");
        for (var key = 0; key < 50; key++)
            Do("near", $"send k{key} note a");
        Cluster.Wait(0.5);
        Assert.Contains(RowKind.Received, MessageRows);

        Assert.Equal("back-a", Notes("near", after: 3));
        Assert.Empty(MessageRows);
    }

    [Fact, Gate]
    public void A_channel_that_is_never_idle_keeps_only_its_last_refusals()
    {
        Begin(Diaries());
        Do("bob", "close");
        for (var i = 0; i < 50; i++)
        {
            Do("ann", "send bob note a");
            Cluster.Wait(0.2);
        }

        Assert.Single(MessageRows, RowKind.Refusal);
    }

    [Fact, Gate]
    public void The_idle_channels_of_an_earlier_level_close_after_the_upgrade()
    {
        var level = GroupLevel.Backups;
        BeginWithHandlers(Diaries() with { Parts = parts => AtLevel(level, Diaries()).Parts(parts) });
        Do("k0", "close");
        for (var key = 0; key < 450; key++)
        {
            Do("ann", $"send k{key} note a");
            Cluster.Wait(0.05);
        }

        Cluster.Wait(5);
        Assert.Equal(901, MessageRows.Count);

        level = GroupLevel.Newest;
        RestartAll();

        Assert.Empty(MessageRows);
    }

    [Theory, Gate]
    [InlineData(false)]
    [InlineData(true)]
    public void The_delivery_of_a_frozen_leader_is_not_applied_after_its_target_has_forgotten_the_channel(bool splits)
    {
        var settings = Diaries();
        settings = settings with { Keyspaces = [settings.Keyspaces[0] with { Shards = 1 }] };
        Begin(settings);
        var (old, network) = (new NodeId("n3"), Cluster.Simulation.Network);
        Lead("near", "n3");
        Lead("diaries.s1", Leader("diaries.s1").Members.First(node => node != old).Value);
        string[] targets = [.. Enumerable.Range(0, 4).Select(i => $"k{i}")];
        Assert.All(targets, target => Do("near", $"send {target} look"));
        Cluster.Wait(3);

        var (isFrozen, late) = (true, 0);
        network.Drops = (_, message) => isFrozen && IsOldDelivery(message);
        network.Arrived += (_, _, message) => late += IsOldDelivery(message) ? 1 : 0;
        Do("near", "each k0,k1,k2,k3 note once");
        Cluster.Wait(0.2);
        Cluster["n3"].Machine.Pause(TimeSpan.FromHours(1), clockStops: true);
        Assert.All(targets, target => Assert.Equal("once", Notes(target, after: 10)));
        if (splits)
            Cluster.Await(Admin.SplitAsync(new GroupId("diaries.s1")));

        isFrozen = false;
        network.Drops = (_, message) => message is ReplicaMessage { Group.Value: "near" };
        Cluster.Simulation.After(TimeSpan.Zero, Cluster["n3"].Machine.Resume);
        Cluster.Wait(3);
        network.Drops = null;

        Assert.NotEqual(0, late);
        Assert.All(targets, target => Assert.Equal("once", Notes(target, after: 5)));
        Assert.Empty(MessageRows);

        static bool IsOldDelivery(object message) =>
            message is Requests m && m.ReplyTo.Contains("n3", StringComparison.Ordinal) && m.Items.Any(Delivers);

        static bool Delivers(Request request)
        {
            if (Operation.KindOf(request) is not OperationKind.BacklogSteps)
                return false;
            var steps = new ByteReader(Operation.Decode(request.Payload).Content);
            return BacklogStep.Read(ref steps).Kind is StepKind.Deliver;
        }
    }

    [Fact]
    public void A_late_message_arrives_once_although_its_target_has_forgotten_newer_channels()
    {
        Begin(Diaries());
        Lead("near", "n2");
        var cut = Cluster.Simulation.Network.CutOneWay(new NodeId("n2"), new NodeId("n4"));
        Do("near", "tell far note late");
        Cluster.Wait(2);
        Do("chain", "tell far note early");
        Cluster.Wait(3);

        cut.End();

        Assert.Equal("early late", Notes("far", after: 15));
        Assert.Empty(MessageRows);
    }

    [Theory, Gate]
    [InlineData(true)]
    [InlineData(false)]
    public void Ten_thousand_messages_to_a_mistyped_target_go_with_one_request(bool returns)
    {
        Begin(Diaries());
        StopFar();
        Do("ann", "tell far note kept");
        Do("ann", "times 10000 tell nearr count");
        Assert.Equal(Outcome.Overloaded, Assert.Throws<OperationFailedException>(() => Do("ann", "tell near note a")).Outcome);

        var change = returns ? Admin.ReturnMessagesAsync("diaries", "nearr") : Admin.DropMessagesAsync("diaries", "nearr");

        Assert.Equal(10_000, Cluster.Await(change));
        Assert.Equal(returns ? "10001" : "1", Do("ann", "count"));
        Assert.Equal(["'ann': message to far"], Items("diaries", BacklogList.Messages));
        Cluster["n4"].Start();
        Cluster.Wait(90);
        Assert.Empty(MessageRows);
    }
}
