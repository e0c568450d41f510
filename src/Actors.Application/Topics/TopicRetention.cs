using Actors.Broadcast;
using Actors.Replication;
using Actors.Replication.Order;

namespace Actors;

/// <summary>Deletes the old messages of a topic. Each node does so.</summary>
/// <param name="log">Null for a topic that is only in memory.</param>
internal sealed class TopicRetention(string name, TimeSpan limit, KeptMessages? log, DeliveryCounter deliveries, TimeProvider time)
{
    private static readonly TimeSpan LongestInterval = TimeSpan.FromMinutes(5);

    private readonly Queue<(DateTimeOffset Time, long Delivered)> _samples = [];

    public string Name => name;

    public TimeSpan Limit => limit;

    /// <inheritdoc cref="TopicRetention" path="/param[@name='log']"/>
    public KeptMessages? Log => log;

    private TimeSpan Interval => limit / 16 < LongestInterval ? limit / 16 : LongestInterval;

    public void Start(Jobs jobs) => jobs.Repeat($"delete the old messages of {name}", TimeSpan.Zero, async stop =>
    {
        await Task.Delay(Interval, time, stop).ConfigureAwait(false);

        // A message goes up to two rounds early, so that none stays too long.
        var before = time.GetUtcNow() - limit + (2 * Interval);
        if (log is null)
            ExpireInMemory(before);
        else
            await log.ExpireAsync(before, stop).ConfigureAwait(false);
    });

    private void ExpireInMemory(DateTimeOffset before)
    {
        _samples.Enqueue((time.GetUtcNow(), deliveries.Value));
        while (_samples.TryPeek(out var oldest) && oldest.Time <= before)
            deliveries.Expired = _samples.Dequeue().Delivered;
    }
}
