using Actors.Persistence;
using Actors.Persistence.IndexStore;

namespace Actors.Indexes;

/// <summary>Removes the claims of released keys, and those that have never become a key. A rival does not wait for that.</summary>
internal sealed class ClaimSweeper(IndexGroups index, JournalClient group)
{
    /// <summary>To settle a claim fences its owner, so the owner gets time for its commit.</summary>
    private static readonly TimeSpan Grace = TimeSpan.FromMinutes(1);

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
    public async Task SweepAsync(long upTo, CancellationToken stop)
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
