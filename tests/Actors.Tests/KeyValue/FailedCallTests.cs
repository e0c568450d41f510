using Actors.Replication;
using Actors.Replication.KeyValue;
using Actors.Replication.Operations;

namespace Actors.Tests.KeyValue;

/// <summary>A failed call of the map or of an untyped group never looks like an answer.</summary>
public sealed class FailedCallTests
{
    [Theory]
    [InlineData(Outcome.Unavailable)]
    [InlineData(Outcome.Unknown)]
    public async Task Each_call_throws_the_outcome_of_its_failure(Outcome outcome)
    {
        var group = new DirectGroup { Canned = new GroupReply(outcome, Payload: default, Index: 0, TimeSpan.Zero, "why") };
        var map = new KeyValueClient(group);
        var stop = CancellationToken.None;
        Func<Task>[] calls =
        [
            () => map.PutAsync("k", "v"),
            () => map.PutAsync("k", "v", stop),
            () => map.PutExpiringAsync("k", "v", TimeSpan.FromHours(1)),
            () => map.DeleteAsync("k"),
            () => map.DeletePrefixAsync("k"),
            () => map.CompareAndSetAsync("k", "v", "w"),
            () => map.IncrementAsync("k"),
            () => map.CommitAsync(new KeyValueTransaction().Put("k", "v")),
            () => map.GetAsync("k"),
            () => map.GetAsync("k"u8.ToArray(), stop),
            () => map.GetWithExpiryAsync("k"),
            () => map.GetRecentAsync("k"u8.ToArray(), ReadMode.Stale),
            () => map.ScanAsync("k"),
            () => group.SubmitAsync(new byte[1]),
            () => group.SubmitAsync(new byte[1], stop),
            () => group.QueryAsync(new byte[1]),
            () => group.QueryAsync(new byte[1], stop),
        ];

        foreach (var call in calls)
            Assert.Equal(outcome, (await Assert.ThrowsAsync<OperationFailedException>(call)).Outcome);
        Assert.Equal(outcome, (await map.TryGetAsync("k")).Outcome);
    }

    [Fact]
    public async Task A_failed_condition_and_a_missing_key_are_answers_and_an_oversized_put_is_none()
    {
        var map = new KeyValueClient(new DirectGroup());
        var first = await map.PutAsync("k", "v");

        var second = await map.PutAsync("k", "w", Precondition.IfMissing);
        var large = await Assert.ThrowsAsync<OperationFailedException>(() => map.PutAsync("k", new string('x', 70_000)));

        Assert.Equal((true, first.Revision), (second.ConditionFailed, second.Revision));
        Assert.Equal(Outcome.Failed, Assert.Throws<OperationFailedException>(() => second.EnsureSuccess()).Outcome);
        Assert.Equal(Outcome.TooLarge, large.Outcome);
        Assert.False((await map.GetAsync("missing")).Found);
        Assert.Equal("v", (await map.GetAsync("k")).Value.ToText());
        Assert.Equal(1, await map.DeletePrefixAsync("k"));
    }

    [Fact]
    public void Without_a_quorum_the_map_throws_and_does_not_deny_a_stored_key()
    {
        using var nodes = new SimulatedNodes(seed: 1, Protocol.PrimaryBackup, _ => new KeyValueMachine());
        var map = new KeyValueClient(nodes.Client(SimulatedNodes.Names[0]));
        nodes.Await(map.PutAsync("banned/bob", "yes"));

        foreach (var name in SimulatedNodes.Names[1..])
            nodes.Simulation.Node(name).Crash();
        nodes.Simulation.RunFor(TimeSpan.FromSeconds(30));

        Assert.Throws<OperationFailedException>(() => nodes.Await(map.GetAsync("banned/bob")));
        Assert.Throws<OperationFailedException>(() => nodes.Await(map.IncrementAsync("invoice")));
    }
}
