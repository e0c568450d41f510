using System.Diagnostics;
using Actors.Hosting.Projections;
using Actors.Persistence.Projections;
using Actors.Replication;
using Actors.Replication.Operations;
using Actors.Typed;
using Akka.Persistence.Query;

namespace Actors.Application.Tests;

/// <summary>A new or rebuilt read model answers no query before it has the events that the journal had at its beginning.</summary>
public sealed class CatchUpTests : ProjectionNode
{
    private const string Poison = "poison";

    private static readonly TimeSpan ShortTimeout = TimeSpan.FromSeconds(2);

    private IReplicatedGroup Group => GroupOf<Counts>();

    [Fact]
    public async Task The_first_answer_of_a_new_and_of_a_rebuilt_projection_is_complete()
    {
        await StartAsync(groups: 2);
        await WriteTenAsync(1, 60);
        More = akka => akka.WithProjectionPart<Counts>(Name, Source.All, new() { Slices = 3, BatchSize = 3 });
        await StartAsync(groups: 2);

        Assert.Equal(600, await CountAsync(Limit));
        await Admin.RebuildAsync(Name);
        Assert.Equal(600, await CountAsync(Limit));
    }

    [Theory, Gate]
    [InlineData(ReadMode.Linearizable)]
    [InlineData(ReadMode.Stale)]
    public async Task A_query_waits_for_its_timeout_and_fails_with_the_offset_also_after_a_restart(ReadMode mode)
    {
        await StopBeforeTheEndAsync();
        await StartAsync();
        await SliceAsync(slice => slice.State is ProjectionState.Stopped);
        var clock = Stopwatch.StartNew();

        var failure = await Assert.ThrowsAsync<OperationFailedException>(() => CountAsync(ShortTimeout, mode));

        Assert.InRange(clock.Elapsed, ShortTimeout * 0.9, Limit);
        Assert.Equal(Outcome.Unavailable, failure.Outcome);
        Assert.EndsWith("projection 'counts' is still catching up, at offset 4: see 'actors projections'", failure.Message);
        var waiting = CountAsync(Limit, mode);
        await Admin.SkipAsync(Name, "a", 5);
        Assert.Equal(6, await waiting);
    }

    [Fact, Gate]
    public async Task A_projection_that_has_caught_up_once_answers_while_it_is_behind()
    {
        More = akka => akka.WithProjectionPart<Counts>(Name, Source.All, Hasty);
        await StartAsync();
        Assert.Equal(0, await CountAsync(Limit));
        await WriteWithPoisonAsync();
        await SliceAsync(slice => slice.State is ProjectionState.Stopped);

        await StartAsync();

        await SliceAsync(slice => slice.State is ProjectionState.Stopped);
        Assert.Equal(4, await CountAsync(Limit));
    }

    [Fact, Gate]
    public async Task A_slice_with_the_fence_of_an_earlier_release_counts_as_caught_up()
    {
        await StopBeforeTheEndAsync();
        await Admin.PauseAsync(Name);
        await UntilAsync(() => Admin.StatusAsync(Name), status => !status.Slices[0].IsLagUnknown);

        await new OffsetsInGroup(Group).OpenAsync(new SliceFence(Name, 0, (long.MaxValue / 2) - 1_000));
        await StartAsync();

        Assert.Equal(4, await CountAsync(Limit));
    }

    [Fact, Gate]
    public async Task The_late_mark_of_a_stale_instance_goes_without_a_new_event()
    {
        More = akka => akka.WithProjectionPart<Counts>(Name, Source.All);
        await StartAsync();
        await CountAsync(Limit);

        await new OffsetsInGroup(Group).OpenAsync(CatchUpMark.AddTo(new SliceFence(Name, 0, 7), slices: 1, isCatchingUp: true));

        Assert.Equal(0, await CountAsync(Limit));
    }

    private async Task StopBeforeTheEndAsync()
    {
        await StartAsync();
        await WriteWithPoisonAsync();
        More = akka => akka.WithProjectionPart<Counts>(Name, Source.All, Hasty);
        await StartAsync();
        await SliceAsync(slice => slice.State is ProjectionState.Stopped);
    }

    private async Task WriteWithPoisonAsync()
    {
        await WriteAsync("a", 1, 4);
        await WriteAsync("a", 5, 1, Poison);
        await WriteAsync("a", 6, 2);
    }

    private async Task<long> CountAsync(TimeSpan timeout, ReadMode mode = ReadMode.Linearizable)
    {
        await Eventually.TrueAsync("the group has a leader", async () =>
            ReplicaStatus.LeaderIn(await Replication.StatusAsync(new(Name), Limit)) is not null);
        return await new TypedGroup<string, long>(Group).QueryAsync(new Total(), mode, timeout);
    }

    private sealed record Total : IQuery<long>;

    private sealed class Counts : StateMachine<string, long>, IProjection<string>, IAnswers<Total, long>
    {
        public string? CommandOf(EventEnvelope envelope) =>
            $"{envelope.Event}".StartsWith(Poison, StringComparison.Ordinal) ? throw new FormatException(Poison) : "count";

        public long Answer(Total query) => Counter("events").Value;

        protected override long Apply(string command) => Counter("events").Add(1);
    }
}
