using Actors.Carts;
using Akka.Actor;
using Akka.Coordination;

namespace Actors.Application.Tests;

/// <summary>The lease as Akka.NET uses it. <see cref="PersistenceSwarm"/> tests it under faults.</summary>
[Collection(nameof(Node))]
public sealed class LeaseTests(Node node)
{
    private static readonly TimeSpan Limit = TimeSpan.FromSeconds(30);

    [Fact, Gate]
    public async Task A_lease_has_one_owner_and_each_owner_has_a_higher_token()
    {
        var (first, second) = (LeaseOf("a"), LeaseOf("b"));
        Assert.False(first.CheckLease());
        Assert.True(await first.Acquire());
        Assert.True(first.CheckLease());
        Assert.False(await second.Acquire());
        Assert.False(second.CheckLease());
        var token = first.FencingToken;

        Assert.True(await first.Release());
        Assert.False(first.CheckLease());
        Assert.True(await second.Acquire());
        Assert.True(second.FencingToken > token);
    }

    [Fact]
    public async Task A_shard_that_stops_while_it_waits_for_its_lease_leaves_the_lease_to_others()
    {
        for (var i = 0; i < 20; i++)
        {
            var (stopped, next) = (LeaseOf("a", $"shard-{i}"), LeaseOf("b", $"shard-{i}"));
            var waiting = stopped.Acquire();

            await stopped.Release();
            await waiting;

            Assert.False(stopped.CheckLease());
            Assert.True(await next.Acquire());
            await next.Release();
        }
    }

    [Fact, Gate]
    public async Task A_singleton_and_a_shard_region_start_with_the_lease()
    {
        Assert.Equal("hello", await (await node.ActorAsync<Node.Echo>()).Ask<string>("hello", Limit));
        var contents = await (await node.ActorAsync<Cart>()).Ask<Cart.Contents>(new Cart.Add("1", "apples"), Limit);
        Assert.Equal(["apples"], contents.Items);
    }

    private ReplicatedLease LeaseOf(string owner, string name = "mine") => (ReplicatedLease)LeaseProvider.Get(node.System).GetLease(name, ReplicatedLease.ConfigPath, owner);
}
