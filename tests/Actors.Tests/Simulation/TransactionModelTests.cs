using Actors.Replication.KeyValue;
using Actors.Swarms;
using Actors.TestKit;
using static Actors.Swarms.TransactionModel;
using KeyValueResult = Actors.Swarms.KeyValueResult;

namespace Actors.Tests.SimulationTests;

public sealed class TransactionModelTests
{
    private const string A = "0/a";
    private const string B = "0/b";

    private static readonly TimeSpan Second = TimeSpan.FromSeconds(1);

    private readonly History<KeyValueOperation, KeyValueResult> _history = new(() => TimeSpan.Zero);

    private bool IsLinearizable => Linearizability.Check(new TransactionModel(), _history).IsLinearizable;

    [Fact]
    public async Task Transactions_and_expiry_are_linearizable_under_faults() =>
        await (await Sweeps.RunAsync(Swarm.Transactions, 100)).ShouldCoverAllCasesAsync(20);

    [Theory]
    [InlineData(null, null, true)]
    [InlineData(null, "1", true)]
    [InlineData("1", "1", true)]
    [InlineData("1", null, false)]
    public void A_transaction_without_an_answer_changes_all_its_keys_at_once_or_none(string? first, string? second, bool expected)
    {
        _history.Begin(0, new Transaction("0/", 1, [], [new(StepOp.Put, A, "1"), new(StepOp.Put, B, "1")]));
        Done(new KeyValueOperation.Get(A), new(true, first));
        Done(new KeyValueOperation.Get(B), new(true, second));
        Assert.Equal(expected, IsLinearizable);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void Of_two_transactions_that_exclude_each_other_only_one_commits(bool commitBoth)
    {
        var first = _history.Begin(0, new Transaction("0/", 1, [(A, null)], [new(StepOp.Put, B, "1")]));
        Done(new Transaction("0/", 2, [(B, null)], [new(StepOp.Put, A, "2")]), Committed(1));
        _history.Done(first, commitBoth ? Committed(1) : Refused(0));
        Assert.Equal(!commitBoth, IsLinearizable);
    }

    [Theory]
    [InlineData("due there gone", true)]
    [InlineData("gone due", false)]
    [InlineData("due gone there", false)]
    [InlineData("increment due gone", true)]
    [InlineData("put due gone", false)]
    [InlineData("extend due gone", false)]
    public void A_key_expires_only_after_the_time_that_was_set_last(string story, bool expected)
    {
        Done(new Transaction("0/", 1, [], [new(StepOp.Put, A, "1", Second)]), Committed(1));
        var steps = new Dictionary<string, Action>
        {
            ["due"] = () => _history.Begin(0, new Expiry(A, 1)),
            ["there"] = () => Done(new GetWithExpiry(A), new(true, "1")),
            ["gone"] = () => Done(new Scan("0/"), Scanned([])),
            ["increment"] = () => Done(new KeyValueOperation.Increment(A, 1), new(true, "2")),
            ["put"] = () => Done(new KeyValueOperation.Put(A, "2"), new(true)),
            ["extend"] = () => Done(new Transaction("0/", 2, [], [new(StepOp.Expire, A, null, Second)]), Committed(1)),
        };
        foreach (var step in story.Split(' '))
            steps[step]();
        Assert.Equal(expected, IsLinearizable);
    }

    private void Done(KeyValueOperation operation, KeyValueResult result) => _history.Done(_history.Begin(0, operation), result);
}
