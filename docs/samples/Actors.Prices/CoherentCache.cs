using Microsoft.Extensions.Caching.Hybrid;

namespace Actors.Prices;

/// <summary>A <see cref="HybridCache"/> without Redis. It drops each key that a topic names, and all keys after a gap.</summary>
/// <remarks>
/// The name of an entry has a version, which an invalidation raises. Removing the entry would not be enough: a read that is under way
/// would store its old value afterwards, and share it with later reads. Entries of old versions expire.
/// </remarks>
public sealed class CoherentCache(HybridCache cache, Topic<Invalidated> topic) : BackgroundService
{
    private readonly IAsyncEnumerable<TopicItem<Invalidated>> _heard = topic.ListenAsync();      // from before the first read on
    private readonly long[] _invalidations = new long[1 << 16];        // by the hash of the key
    private long _gaps;

    public async Task<T> GetOrCreateAsync<T>(string key, Func<Task<T>> read) =>
        await cache.GetOrCreateAsync(EntryOf(key), async _ => await read());

    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        await foreach (var item in _heard.WithCancellation(stoppingToken))
        {
            if (item.IsGap)
            {
                Interlocked.Increment(ref _gaps);
                continue;
            }

            var outdated = EntryOf(item.Message.Key);
            Interlocked.Increment(ref InvalidationsOf(item.Message.Key));
            await cache.RemoveAsync(outdated, stoppingToken);
        }
    }

    private ref long InvalidationsOf(string key) => ref _invalidations[(uint)key.GetHashCode() % _invalidations.Length];

    private string EntryOf(string key) => $"{Interlocked.Read(ref InvalidationsOf(key)) + Interlocked.Read(ref _gaps)}:{key}";
}
