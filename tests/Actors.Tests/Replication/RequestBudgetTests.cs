using Actors.Replication;
using Actors.Replication.KeyValue;
using Actors.Storage;
using Actors.Swarms;
using Actors.Tests.ClusteringTests;

namespace Actors.Tests.ReplicationTests;

/// <summary>A node with the least memory, which has 4 MiB for each stage of its requests.</summary>
public sealed class RequestBudgetTests : IDisposable
{
    private const int Fitting = 70;

    private static readonly byte[] Value = new byte[60_000];
    private static readonly byte[] Key = [1];

    private readonly RequestBudget _budget = new(new MemoryBudget(MemoryBudget.Least));
    private readonly SimCluster _cluster;

    public RequestBudgetTests()
    {
        var settings = SimSettings.Of(1).WithKeyspace("orders", 1).WithKeyspace("stock", 1) with
        {
            Parts = parts => parts with { Environment = shipped => parts.Environment(shipped) with { RequestBudget = _budget } },
        };
        _cluster = new SimCluster(1, settings).Begin();
        Assert.All(Ended([Put(0), Put(1)]), outcome => Assert.Equal(Outcome.Ok, outcome));
    }

    public void Dispose() => _cluster.Dispose();

    [Fact]
    public void Calls_beyond_the_budget_are_refused_and_all_bytes_come_back()
    {
        var outcomes = Ended(Flood(0));

        Assert.Equal([.. Enumerable.Repeat(Outcome.Ok, Fitting), .. Enumerable.Repeat(Outcome.Overloaded, Fitting)], outcomes);
        Assert.Equal((0, 0, 0), (_budget.Calls.Used, _budget.Mailboxes.Used, _budget.Uncommitted.Used));
    }

    [Fact]
    public void A_flood_of_writes_leaves_room_for_reads_and_for_other_groups()
    {
        var flood = Flood(0);
        var (read, other) = (Keys(0).TryGetAsync(Key), Put(1));

        Assert.Contains(Outcome.Overloaded, Ended(flood));
        Assert.Equal(Outcome.Ok, _cluster.Await(read).Outcome);
        Assert.Equal(Outcome.Ok, _cluster.Await(other).Outcome);
    }

    [Fact]
    public void The_groups_of_a_node_share_one_budget() =>
        Assert.InRange(Ended([.. Flood(0), .. Flood(1)]).Count(outcome => outcome is Outcome.Ok), Fitting, Fitting + 4);

    [Fact]
    public void A_leader_refuses_writes_while_those_of_other_groups_fill_the_budget()
    {
        _budget.Uncommitted.Add(2 * _budget.Uncommitted.Limit);

        var put = _cluster.Await(Keys(0).TryPutAsync("new"u8.ToArray(), Value));

        Assert.Equal((Outcome.Overloaded, RequestBudget.Refusal), (put.Outcome, put.Error));
        Assert.False(_cluster.Await(Keys(0).TryGetAsync("new"u8.ToArray())).Found);
    }

    [Fact]
    public void A_write_that_finds_the_mailboxes_full_is_sent_again()
    {
        _budget.Mailboxes.Add(2 * _budget.Mailboxes.Limit);
        var put = Put(0);
        _cluster.Wait(1);
        Assert.False(put.IsCompleted);

        _budget.Mailboxes.Add(-2 * _budget.Mailboxes.Limit);

        Assert.Equal(Outcome.Ok, _cluster.Await(put).Outcome);
    }

    [Fact]
    public void The_groups_of_the_cluster_itself_need_no_room() => Assert.Null(_budget.Calls.Open(ReservedGroups.Root));

    private KeyValueClient Keys(int keyspace) => new(_cluster["n1"].Node.Balancers[keyspace].Keyspace.Keys);

    private Task<WriteResult> Put(int keyspace) => Keys(keyspace).TryPutAsync(Key, Value);

    private Task<WriteResult>[] Flood(int keyspace) => [.. Enumerable.Range(0, 2 * Fitting).Select(_ => Put(keyspace))];

    private Outcome[] Ended(Task<WriteResult>[] puts) => Array.ConvertAll(puts, put => _cluster.Await(put).Outcome);
}
