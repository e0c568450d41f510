using Actors.Persistence.Projections;
using Actors.Replication;
using Actors.Typed;
using Akka.Persistence.Query;

namespace Actors.Application.Tests;

public sealed class SlowEventTests : ProjectionNode
{
    private const int Events = 40;

    [Fact, Gate]
    public Task The_leader_ends_a_batch_of_slow_events_when_its_time_is_over() => ShouldApplyInSmallEntriesAsync<SlowOnce>(most: 3);

    [Fact, Gate]
    public Task A_class_that_runs_on_every_replica_gets_small_batches_of_slow_events() => ShouldApplyInSmallEntriesAsync<Slow>(most: 4);

    // An event takes at least its time, so a slow machine only makes the entries smaller.
    private async Task ShouldApplyInSmallEntriesAsync<T>(int most) where T : Slow, new()
    {
        await StartAsync();
        await WriteAsync("a", 1, Events);
        More = akka => akka.WithProjectionPart<T>(Name, Source.All);
        await StartAsync();

        await SliceAsync(slice => slice.Offset == $"{Events}");

        var entries = await new TypedGroup<string, int[]>(GroupOf<T>()).QueryAsync("");
        Assert.Equal(Events, entries.Sum());
        Assert.InRange(entries.Max(), 1, most);
    }

    /// <summary>The empty command asks for the number of events in each entry.</summary>
    private class Slow : StateMachine<string, int[]>, IProjection<string>
    {
        private StateDictionary<long, int> Entries => Dictionary<long, int>("entries");

        public string? CommandOf(EventEnvelope envelope) => "count";

        protected override int[] Apply(string command)
        {
            if (command.Length == 0)
                return [.. Entries.Values];
            Thread.Sleep(BatchSizer.TimeBudget / 2);
            Entries[Context.Index] = Entries.TryGetValue(Context.Index, out var count) ? count + 1 : 1;
            return [];
        }
    }

    private sealed class SlowOnce : Slow
    {
        protected override bool RunsOnce => true;
    }
}
