using Microsoft.Extensions.Caching.Hybrid;

namespace Actors.Prices;

/// <summary>A <see cref="HybridCache"/> without Redis. It drops each key that a topic names, and all keys after a gap.</summary>
public sealed class CoherentCache(HybridCache cache, Topic<Invalidated> topic) : IHostedService
{
    private readonly long[] _invalidations = new long[1024];        // by the hash of the key
    private long _gaps;

    public async Task<T> GetOrCreateAsync<T>(string key, Func<Task<T>> read)
    {
        var before = VersionOf(key);
        var value = await cache.GetOrCreateAsync(key, async _ => await read());

        // An invalidation during the read has found nothing to remove.
        if (VersionOf(key) != before)
            await cache.RemoveAsync(key);
        return value;
    }

    // A BackgroundService would begin to listen a moment later, perhaps after the first request.
    public Task StartAsync(CancellationToken cancellationToken)
    {
        _ = ListenAsync();
        return Task.CompletedTask;
    }

    public Task StopAsync(CancellationToken cancellationToken) => Task.CompletedTask;       // the loop ends with the actor system

    private ref long InvalidationsOf(string key) => ref _invalidations[(uint)key.GetHashCode() % _invalidations.Length];

    private long VersionOf(string key) => Interlocked.Read(ref InvalidationsOf(key)) + Interlocked.Read(ref _gaps);

    private async Task ListenAsync()
    {
        await foreach (var item in topic.ListenAsync())
        {
            if (item.IsGap)
            {
                Interlocked.Increment(ref _gaps);
                await cache.RemoveByTagAsync("*");
            }
            else
            {
                Interlocked.Increment(ref InvalidationsOf(item.Message.Key));
                await cache.RemoveAsync(item.Message.Key);
            }
        }
    }
}
