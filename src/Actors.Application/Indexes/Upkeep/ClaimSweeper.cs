using Actors.Persistence;
using Actors.Persistence.IndexStore;

namespace Actors.Indexes;

/// <summary>Removes the claims of released keys, and those that have never become a key. A rival does not wait for that.</summary>
internal sealed class ClaimSweeper(IndexGroups index, JournalClient group)
{
    /// <summary>To settle a claim fences its owner, so the owner gets time for its commit.</summary>
    private static readonly TimeSpan Grace = TimeSpan.FromMinutes(1);

    /// <summary>Removes the claims of all released keys now, also in the indexes that this program lacks. A hash can be guessed.</summary>
    public static Task SweepAllAsync(JournalGroups groups, CancellationToken stop) => Task.WhenAll(groups.Unchecked.Select(async group =>
    {
        if (groups.Count == 1 || !await group.Indexes.HasLevelAsync().ConfigureAwait(false))
            return;
        var present = await group.PresentAsync().ConfigureAwait(false);
        var status = await group.Indexes.StatusAsync(index: null).ConfigureAwait(false);
        foreach (var each in status.Catalog.All.Where(each => each.Definition.UsesClaims))
            await new ClaimSweeper(new IndexGroups(each.Definition, each.Code, groups), group)
                .SweepAsync(present, stop).ConfigureAwait(false);
    }));

    public async Task RunAsync(JournalNews.Listener news, CancellationToken stop)
    {
        if (!await group.Indexes.HasLevelAsync().ConfigureAwait(false))
            return;
        var change = news.NextAsync();
        if ((await group.Indexes.ReadReviewsAsync(index.Definition.Id).ConfigureAwait(false)).Items.Count == 0)
            await change.WaitAsync(stop).ConfigureAwait(false);
        var present = await group.PresentAsync().ConfigureAwait(false);
        await Task.Delay(Grace, stop).ConfigureAwait(false);
        await SweepAsync(upTo: present, stop).ConfigureAwait(false);
    }

    /// <param name="upTo">A revision of the group.</param>
    private async Task SweepAsync(long upTo, CancellationToken stop)
    {
        while (true)
        {
            stop.ThrowIfCancellationRequested();
            var reviews = await group.Indexes.ReadReviewsAsync(index.Definition.Id).ConfigureAwait(false);
            if (reviews.Items.FindAll(review => review.Revision <= upTo) is not [_, ..] due)
                return;
            await Task.WhenAll(due.Select(ReviewAsync)).ConfigureAwait(false);
        }
    }

    private async Task ReviewAsync(Claim review)
    {
        await index.Keys.ReviewAsync(review).ConfigureAwait(false);
        await group.Indexes.TakeStepAsync(ClaimStep.EndReview, review).ConfigureAwait(false);
    }
}
