using Actors.Hosting.Projections;

namespace Actors.Persistence.Projections;

/// <summary>The task of the first slice at the beginning of a rebuild.</summary>
internal sealed partial class SliceRun
{
    private async Task ClearAsync(string offset, SlicePlan plan)
    {
        if (parts.Target is MachineTarget && plan.EarlierShape is { } shape)
        {
            var projected = await ProjectedAsync(offset, shape, plan).ConfigureAwait(false);
            await parts.TellAsync(NoteOf(SliceNews.Projected) with { Projected = [.. projected] }).ConfigureAwait(false);
        }

        if (plan.FollowsMove && parts.Target is HandlerTarget handler)
            await handler.RewindAsync(_fence).ConfigureAwait(false);
        else
            await parts.Target.ClearAsync(_fence, Stopping).ConfigureAwait(false);
        await NoteAsync(SliceNews.Cleared).ConfigureAwait(false);
    }

    /// <summary>Finds how far each slice has come. It opens them, so that none commits any more.</summary>
    private async Task<List<ProjectedRange>> ProjectedAsync(string ownOffset, ProjectionShape shape, SlicePlan plan)
    {
        var reached = new List<ProjectedRange>();
        for (var slice = 0; slice < shape.Slices; slice++)
        {
            var offset = slice == turn.Slice ? ownOffset : await OpenOtherAsync(slice).ConfigureAwait(false);
            if (offset.Length > 0)
                reached.Add(new ProjectedRange(shape, slice, SliceOffset.Parse(offset).Places));
        }

        // The offsets of another journal say nothing about the events of this one.
        var fitting = new List<ProjectedRange>();
        foreach (var range in plan.ProjectedWith(reached))
        {
            var journal = await parts.Journal.WaitAsync(Stopping).ConfigureAwait(false);
            if (await journal.HasReachedAsync(range.Places).ConfigureAwait(false))
                fitting.Add(range);
        }

        return fitting;
    }

    private async Task<string> OpenOtherAsync(int slice)
    {
        var fence = await _catchUp.MarkAsync(NewFence(slice)).ConfigureAwait(false);
        return await parts.Target.OpenAsync(fence, Stopping).ConfigureAwait(false);
    }
}
