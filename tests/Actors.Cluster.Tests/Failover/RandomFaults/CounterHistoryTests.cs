using Actors.Swarms;
using Actors.TestKit;

namespace Actors.Cluster.Tests.Failover.RandomFaults;

public sealed class CounterHistoryTests
{
    [Fact]
    public void The_check_agrees_with_the_search_on_small_random_histories()
    {
        var verdicts = Enumerable.Range(0, 300).Select(Compare).ToHashSet();

        Assert.Equal(2, verdicts.Count);
    }

    private static LinearizabilityVerdict Compare(int seed)
    {
        var random = new Random(seed);
        var counts = new History<KeyValueOperation, int>(() => default);
        var values = new History<KeyValueOperation, KeyValueResult>(() => default);
        int[] results = [1, 2, random.Next(3), random.Next(3)];       // two writes, and two reads
        KeyValueOperation write = new KeyValueOperation.Increment("a", 1), read = new KeyValueOperation.Get("a");
        var ends = new Action?[results.Length];
        int[] moments = [0, 0, 1, 1, 2, 2, 3, 3];
        random.Shuffle(moments);
        foreach (var request in moments)
        {
            if (ends[request] is { } end)
                end();
            else
                ends[request] = Begin(request < 2 ? write : read, results[request]);
        }

        var verdict = CounterHistory.Check(counts).Verdict;
        Assert.True(verdict == Linearizability.Check(new KeyValueModel(), values).Verdict, $"seed {seed}");
        return verdict;

        Action Begin(KeyValueOperation operation, int result)
        {
            var (count, value) = (counts.Begin(0, operation), values.Begin(0, operation));
            return () =>
            {
                counts.Done(count, result);
                values.Done(value, new(true, result == 0 ? null : $"{result}"));
            };
        }
    }
}
