using Actors.Typed;
using CsCheck;

namespace Actors.Tests.TypedTests;

/// <summary>Reads of a collection from a key onward.</summary>
public sealed class RangeReadTests
{
    [Fact, Gate]
    public Task A_read_from_any_key_gives_the_later_items_in_the_order_of_their_numbers() =>
        Gen.Select(Gen.Int[-120, 120].Array[0, 30], Gen.Int[-130, 130]).SampleAsync(async (numbers, from) =>
        {
            var group = new TypedGroup<int[], int>(new AppliedGroup(new Numbers()));
            await group.SubmitAsync(numbers);
            int[] later = [.. numbers.Distinct().Order().Where(number => number >= from)];

            Assert.Equal(later, await group.QueryAsync(new InDictionary(OrderedKey.Of(from), 100)));
            Assert.Equal(later.Select(number => OrderedKey.Of(number)), await group.QueryAsync(new InSet(OrderedKey.Of(from), 100)));
            Assert.Equal(numbers.Skip(Math.Abs(from) / 4), await group.QueryAsync(new InList(Math.Abs(from) / 4, 100)));
        });

    [Fact]
    public async Task A_late_page_reads_only_its_own_rows()
    {
        var machine = new CountedMachine(new Numbers());
        var group = new TypedGroup<int[], int>(new AppliedGroup(machine));
        await group.SubmitAsync([.. Enumerable.Range(0, 5_000)]);

        Assert.Equal(Enumerable.Range(4_900, 3), await group.QueryAsync(new InDictionary(OrderedKey.Of(4_900), 3)));
        Assert.InRange(machine.ScannedRows, 3, 4);      // one more for the check of the stored keys
        Assert.Equal(3, (await group.QueryAsync(new InSet(OrderedKey.Of(4_900), 3))).Length);
        Assert.InRange(machine.ScannedRows, 3, 4);
        Assert.Equal(Enumerable.Range(4_900, 3), await group.QueryAsync(new InList(4_900, 3)));
        Assert.Equal(3, machine.ScannedRows);
    }

    [Fact]
    public async Task Keys_of_other_types_keep_the_order_of_their_JSON()
    {
        var group = new TypedGroup<int[], int>(new AppliedGroup(new Numbers()));
        await group.SubmitAsync([1, 9, 10, 20]);

        Assert.Equal("10 20 9", string.Join(' ', await group.QueryAsync(new InJsonOrder(1))));
    }

    private sealed record InDictionary(OrderedKey From, int Count) : IQuery<int[]>;

    private sealed record InSet(OrderedKey From, int Count) : IQuery<OrderedKey[]>;

    private sealed record InList(int From, int Count) : IQuery<int[]>;

    private sealed record InJsonOrder(int After) : IQuery<int[]>;

    private sealed class Numbers : StateMachine<int[], int>,
        IAnswers<InDictionary, int[]>, IAnswers<InSet, OrderedKey[]>, IAnswers<InList, int[]>, IAnswers<InJsonOrder, int[]>
    {
        public int[] Answer(InDictionary query) =>
            [.. Dictionary<OrderedKey, int>("all").From(query.From).Take(query.Count).Select(pair => pair.Value)];

        public OrderedKey[] Answer(InSet query) => [.. Set<OrderedKey>("all").From(query.From).Take(query.Count)];

        public int[] Answer(InList query) => [.. List<int>("all").From(query.From).Take(query.Count)];

        public int[] Answer(InJsonOrder query) => [.. Set<int>("json").After(query.After)];

        protected override int Apply(int[] command)
        {
            foreach (var number in command)
            {
                Dictionary<OrderedKey, int>("all")[OrderedKey.Of(number)] = number;
                Set<OrderedKey>("all").Add(OrderedKey.Of(number));
                List<int>("all").Add(number);
                Set<int>("json").Add(number);
            }

            return 0;
        }
    }
}
