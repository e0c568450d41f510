using Actors.Hosting.Projections;
using Actors.Persistence.Projections;
using Actors.Typed;

namespace Actors.Application.Tests;

/// <summary>A request waits for its own write, and a new projection begins from now.</summary>
public sealed class ProjectionWaitTests : ProjectionNode
{
    [Fact]
    public async Task After_the_wait_the_read_model_has_the_write()
    {
        More = akka => akka.WithProjectionPart<EventCounter>(Name, Source.All, new() { Slices = 3, BatchSize = 7 });
        await StartAsync(groups: 2);

        for (var round = 1; round <= 30; round++)
        {
            await WriteAsync($"{round}", 1, 50);
            await Sys.WaitForProjectionAsync(Name, $"{round}", Limit);
            Assert.Equal(50 * round, await CountAsync());
        }
    }

    [Fact, Gate]
    public async Task Nobody_waits_for_events_that_the_projection_does_not_read_or_for_those_of_other_ids()
    {
        More = akka => akka.WithProjectionPart<EventCounter>(Name, Source.Tag("7"));
        await StartAsync();
        await SliceAsync(slice => slice.State is ProjectionState.Running);
        await WriteAsync("own", 1, 7);
        await Sys.WaitForProjectionAsync(Name, "own", Limit);
        await Admin.PauseAsync(Name);
        await WriteAsync("other", 1, 7);
        await WriteAsync("own", 8, 6);

        await Sys.WaitForProjectionAsync(Name, "own");

        using var cancellation = new CancellationTokenSource(TimeSpan.FromMilliseconds(300));
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => Sys.WaitForProjectionAsync(Name, "other", Limit, cancellation.Token));
        var unknown = await Assert.ThrowsAsync<KeyNotFoundException>(() => Sys.WaitForProjectionAsync("count", "own"));
        Assert.Contains("counts", unknown.Message);
    }

    [Fact, Gate]
    public async Task A_wait_at_an_id_whose_events_all_lack_the_tag_throws()
    {
        More = akka => akka.WithProjectionPart<EventCounter>(Name, Source.Tag("7"), new() { AcceptGaps = true });
        await StartAsync();
        await WriteAsync("untagged", 1, 6);
        await WriteAsync("trimmed", 1, 9);
        await (await JournalAsync("trimmed")).DeleteAsync("trimmed", 7);

        var refusal = await Assert.ThrowsAsync<InvalidOperationException>(() => Sys.WaitForProjectionAsync(Name, "untagged", Limit));

        Assert.Contains("none of its events has the tag '7': wait at one that it reads", refusal.Message);
        await Sys.WaitForProjectionAsync(Name, "trimmed", Limit);
        await Sys.WaitForProjectionAsync(Name, "new", Limit);
    }

    [Fact, Gate]
    public async Task A_projection_from_now_keeps_its_beginning_through_a_restart_and_a_rebuild()
    {
        await StartAsync(groups: 2);
        await WriteTenAsync(1, 5);
        More = akka => akka.WithProjectionPart<EventCounter>(Name, Source.All, new() { Slices = 3, StartFrom = StartFrom.Now });
        await StartAsync(groups: 2);
        await SliceAsync(slice => slice.State is ProjectionState.Running);
        await Admin.PauseAsync(Name);
        await WriteTenAsync(6, 2);

        await StartAsync(groups: 2);
        await Admin.ResumeAsync(Name);
        Assert.Equal(20, await CountTenAsync());
        await Admin.RebuildAsync(Name);
        Assert.Equal(20, await CountTenAsync());

        More = akka => akka.WithProjectionPart<EventCounter>(Name, Source.All, new() { Slices = 3 });
        await StartAsync(groups: 2);
        await Admin.RebuildAsync(Name);
        Assert.Equal(70, await CountTenAsync());
    }

    private async Task<long> CountTenAsync()
    {
        await Task.WhenAll(Enumerable.Range(0, 10).Select(id => Sys.WaitForProjectionAsync(Name, $"{id}", Limit)));
        return await CountAsync();
    }

    private Task<long> CountAsync() =>
        new TypedGroup<string, long>(GroupOf<EventCounter>()).QueryAsync(EventCounter.Ask);
}
