using Actors.SimulatedBank;

namespace Actors.Simulator.Tests;

public sealed class ListHistoryTests
{
    private readonly ListHistory _history = new();

    [Fact]
    public void Two_transactions_that_each_miss_the_write_of_the_other_are_wrong()
    {
        var first = _history.Begin(new Visit("a", 1, [Read("b")]));
        var second = _history.Begin(new Visit("b", 2, [Read("a")]));
        first(Ending.Stored, [Empty("a", appends: 1), Empty("b")]);
        second(Ending.Stored, [Empty("b", appends: 2), Empty("a")]);

        Assert.Contains(ListHistory.Serializable, FailureOf(a: [1], b: [2]));
    }

    [Theory, InlineData(true), InlineData(false)]
    public void A_read_may_miss_a_write_only_while_that_is_open(bool isOpen)
    {
        var write = _history.Begin(new Visit("a", 1, []));
        if (!isOpen)
            write(Ending.Stored, [Empty("a", appends: 1)]);
        _history.Begin(Read("a"))(Ending.Stored, [Empty("a")]);

        Assert.Equal(isOpen, FailureOf(a: [1], b: []) is null);
    }

    [Fact]
    public void Half_of_a_transaction_is_wrong()
    {
        _history.Begin(new Visit("a", 1, [new Visit("b", 2, [])]));

        Assert.Contains(ListHistory.Atomic, FailureOf(a: [1], b: []));
    }

    private static Visit Read(string list) => new(list, Number: 0, []);

    private static Sight Empty(string list, int appends = 0) => new(list, Length: 0, Hash: 0, Cents: 0, appends);

    private string? FailureOf(int[] a, int[] b) => Record.Exception(() =>
        _history.Check(new Dictionary<string, int[]> { ["a"] = a, ["b"] = b, [Lists.Copies] = [.. a, .. b] }))?.Message;
}
