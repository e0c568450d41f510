using Actors.Hosting;
using Actors.Hosting.Projections;
using Actors.Persistence.Projections;
using Actors.Replication;
using Actors.Replication.Operations;

namespace Actors.Application.Tests;

/// <summary>The base of tests that run a projection named "counts".</summary>
public abstract class ProjectionNode : JournalNode
{
    protected const string Name = "counts";

    protected static ProjectionSettings Hasty { get; } = new() { Retries = 2, RetryAfter = TimeSpan.FromMilliseconds(1) };

    protected ProjectionAdmin Admin => Sys.GetProjections();

    protected Task WriteAsync(string id, int first, int count, string? text = null) =>
        WriteAsync(JournalPlugins.Replicated, id, first, count, text);

    /// <summary>Writes so many events for each of ten ids.</summary>
    protected Task WriteTenAsync(int first, int count) =>
        Task.WhenAll(Enumerable.Range(0, 10).Select(id => WriteAsync($"{id}", first, count)));

    protected Task RestoredAsync() =>
        Eventually.TrueAsync("the restore is complete", () => !HostParts.Of(Sys).Host.Node.Root!.Local.MayAwaitRestore);

    protected async Task<SliceStatus> SliceAsync(Func<SliceStatus, bool> holds) =>
        (await UntilAsync(SlicesAsync, slices => slices.Any(holds))).First(holds);

    protected async Task<T> UntilAsync<T>(Func<Task<T>> read, Func<T, bool> holds)
    {
        try
        {
            return await new Poller(Limit).UntilAsync(read, holds, "the expected state of the projection");
        }
        catch (TimeoutException e)
        {
            throw new TimeoutException($"{e.Message}\nslices: {string.Join(", ", await SlicesAsync())}", e);
        }
    }

    /// <summary>Empty while the group of the projections has no primary. The start of a host does not wait for one.</summary>
    private async Task<List<SliceStatus>> SlicesAsync()
    {
        try
        {
            return [.. (await Admin.ListAsync()).SelectMany(projection => projection.Slices)];
        }
        catch (OperationFailedException e) when (e.Outcome is Outcome.Unavailable)
        {
            return [];
        }
    }
}
