using Actors.Membership;
using Actors.Replication;
using Actors.Replication.KeyValue;
using Actors.Swarms;
using static Actors.Tests.SimulationTests.TestActors;

namespace Actors.Tests.ReplicationTests;

/// <summary>The members of a group have different settings for leases. The story fails when a removed member answers too late.</summary>
public sealed class UnequalLeaseTests
{
    private const int Long = 3_000;
    private const int Short = 150;
    private const int ReadEveryMs = 9;
    private static readonly NodeId[] Directory = [new("d1"), new("d2"), new("d3")];
    private static readonly byte[] Query = KeyValueCodec.WriteQuery(new KeyValueQuery { Op = KeyValueOp.Get, Key = "begin"u8.ToArray() });

    private readonly Dictionary<NodeId, (int Ms, ReadGuard Reads)> _settings = [];

    [Theory, Gate]
    [InlineData(ReadGuard.Lease, 3)]
    [InlineData(ReadGuard.Any, 3)]
    [InlineData(ReadGuard.Any, 2)]
    [InlineData(ReadGuard.Any, 1)]
    public void A_link_with_a_longer_lease_than_the_others_is_silent_before_they_continue(ReadGuard reads, int holder)
    {
        using var story = Begin(node => (node == holder ? Long : Short, reads));

        Assert.InRange(ReadWhileRemoved(story, N(holder)), 0, Short / ReadEveryMs);
    }

    [Theory, Gate]
    [InlineData(ReadGuard.Lease, ReadGuard.Barrier, 3)]
    [InlineData(ReadGuard.Any, ReadGuard.Lease, 2)]
    public void A_link_has_no_lease_that_the_others_would_not_wait_for(ReadGuard own, ReadGuard others, int holder)
    {
        using var story = Begin(node => (Long, node == holder ? own : others));

        Assert.Equal(0, ReadWhileRemoved(story, N(holder)));
    }

    [Fact]
    public void A_link_that_restarts_with_a_shorter_time_waits_for_the_lease_that_it_has_allowed()
    {
        using var story = Begin(_ => (Long, ReadGuard.Lease));

        Assert.True(ReadWhileRemoved(story, N(3), afterTheCut: () => Restart(story, N(2))) > 0);
    }

    [Fact, Gate]
    public void After_a_rolling_change_a_failover_waits_only_for_the_new_time()
    {
        using var story = Begin(_ => (Long, ReadGuard.Lease), nodes: 4);
        foreach (var node in new[] { N(1), N(2), N(3), N(4) })
        {
            Restart(story, node);
            story.Simulation.RunFor(Seconds(5));
        }

        Assert.Equal("", story.Change(N(4), join: false));
        story.Simulation.RunFor(Seconds(5));

        Assert.Equal("", story.Change(N(3), join: false));

        Assert.InRange(story.Ended(story.Put(N(1), "begin", "2")).Took, TimeSpan.Zero, Ms(Long / 3));
    }

    /// <summary>Cuts a link off from all other nodes, which remove it. Returns how many reads it has answered by itself.</summary>
    private static int ReadWhileRemoved(Story story, NodeId holder, Action? afterTheCut = null)
    {
        var outside = story.Outside();
        var others = story.Settings.InitialMembers.Where(node => node != holder).ToArray();
        Part(story, holder, [.. others, .. Directory]);
        afterTheCut?.Invoke();
        var change = story.Put(others[0], "begin", "2");
        for (var i = 0; i < 1_000; i++)
        {
            outside.Send(holder, LogPosition.Zero, new Request(RequestKind.Read, i, default, Query));
            story.Simulation.RunFor(Ms(ReadEveryMs));
        }

        Assert.Equal(Outcome.Ok, change.Outcome);
        return outside.Replies.Count(reply => reply.Kind is RequestKind.Read);
    }

    private static void Part(Story story, NodeId one, NodeId[] others)
    {
        foreach (var other in others)
        {
            story.Simulation.Network.CutOneWay(one, other);
            story.Simulation.Network.CutOneWay(other, one);
        }
    }

    private void Restart(Story story, NodeId node)
    {
        story.Node(node).Crash();
        _settings[node] = (Short, ReadGuard.Lease);
        story.Node(node).Restart();
    }

    private Story Begin(Func<int, (int Ms, ReadGuard Reads)> settingsOf, int nodes = 3)
    {
        for (var node = 1; node <= nodes; node++)
            _settings[N(node)] = settingsOf(node);
        var wiring = new SimGroupOptions { SettingsAt = (context, settings) => With(settings, _settings[context.Id]) };
        var story = new Story(nodes, settings => With(settings, (Long, _settings.Values.Max(node => node.Reads))), wiring: wiring).Begin();
        story.Simulation.RunFor(Seconds(2));
        return story;

        static GroupSettings With(GroupSettings settings, (int Ms, ReadGuard Reads) node) => settings with
        {
            Protocol = Protocol.Chain,
            Authority = ViewAuthority.Directory,
            Reads = node.Reads,
            LeaseDuration = Ms(node.Ms),
            ElectionTimeout = Ms(node.Ms + 150),
            KickAfter = Ms(node.Ms + 150),
        };
    }
}
