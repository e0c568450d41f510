using Actors.Hosting.Projections;
using Actors.Replication;

namespace Actors.Persistence.Projections;

/// <summary>Tells each group of the journal that a slice runs, and how far it has come. The groups keep deleted events for it.</summary>
internal sealed class SliceSubscription(ProjectionParts parts, Turn turn, Jobs jobs)
{
    private volatile long[]? _committed;
    private (long Place, long At)?[] _told = [];       // by group; null until it has accepted the subscription
    private bool _hasBegun;

    public Subscriber Subscriber => new(parts.Name, turn.Generation, new IdSlice(turn.Slice, parts.Settings.Slices));

    /// <summary>For each group, the place of the slice's offset.</summary>
    public void Report(long[] committed) => _committed = committed;

    /// <summary>Subscribes at the first call, and renews that until the turn ends.</summary>
    public async Task BeginAsync(JournalGroups journal)
    {
        if (_hasBegun || turn.Generation == 0)
            return;
        _told = new (long, long)?[journal.Count];
        await RenewAsync(journal).ConfigureAwait(false);
        _hasBegun = true;
        jobs.Repeat($"renew the subscription of {parts.Name}", ProjectionControl.BeatInterval, _ => RenewAsync(journal));
    }

    private Task RenewAsync(JournalGroups journal)
    {
        return Task.WhenAll(Enumerable.Range(0, journal.Count).Select(RenewInAsync));

        async Task RenewInAsync(int group)
        {
            var place = _committed?[group] ?? Subscriptions.UnknownPlace;
            var isTold = _told[group]?.Place == place;
            if (isTold && parts.Time.GetElapsedTime(_told[group]!.Value.At) < Subscription.RenewalInterval)
                return;
            var client = await journal.ReaderAsync(group).ConfigureAwait(false);
            var isAtRest = isTold && await client.IsAtRestAsync(Subscriber).ConfigureAwait(false);
            var (tag, keepsFor) = (parts.Source.TagName, parts.KeepsDeletedEventsFor);
            if (!isAtRest)
                await client.SubscribeAsync(Subscriber, tag, keepsFor, place, mayRest: true).ConfigureAwait(false);
            _told[group] = (place, parts.Time.GetTimestamp());
        }
    }
}
