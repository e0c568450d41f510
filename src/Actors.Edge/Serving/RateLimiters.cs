using System.Net;
using System.Threading.RateLimiting;
using Actors.Edge.Settings;

namespace Actors.Edge.Serving;

/// <summary>The token buckets of the recent viewers of one edge, for all its distributions.</summary>
/// <remarks>
/// <see cref="PartitionedRateLimiter"/> has no bound for its partitions. Here, a viewer is forgotten once between
/// <see cref="Generation"/> and twice as many others have come since its last request. A refused request counts as one.
/// </remarks>
internal sealed class RateLimiters
{
    public const int Generation = 20_000;

    private readonly Lock _gate = new();
    private Dictionary<Client, TokenBucketRateLimiter> _recent = [];
    private Dictionary<Client, TokenBucketRateLimiter> _older = [];

    public int Count => _recent.Count + _older.Count;

    /// <param name="address">An IPv6 viewer has a whole /64 to choose from, so that counts as one address.</param>
    public bool TryAcquire(string distribution, RateLimit limit, IPAddress? address)
    {
        var network = address is null ? 0 : AddressList.PrefixOf(address, AddressList.IsV4(address) ? 128 : 64);
        var bucket = BucketOf(new Client(distribution, limit, network));
        bucket.TryReplenish();
        using var lease = bucket.AttemptAcquire();
        return lease.IsAcquired;
    }

    /// <summary>It has neither a timer nor a queue, so it needs no disposal.</summary>
    private static TokenBucketRateLimiter Create(RateLimit limit) => new(new TokenBucketRateLimiterOptions
    {
        TokenLimit = limit.Requests,
        TokensPerPeriod = limit.Requests,
        ReplenishmentPeriod = limit.Period,
        AutoReplenishment = false,
    });

    private TokenBucketRateLimiter BucketOf(Client client)
    {
        lock (_gate)
        {
            if (_recent.TryGetValue(client, out var bucket))
                return bucket;
            _older.Remove(client, out bucket);
            if (_recent.Count == Generation)
            {
                (_older, _recent) = (_recent, _older);
                _recent.Clear();
            }

            return _recent[client] = bucket ?? Create(client.Limit);
        }
    }

    private readonly record struct Client(string Distribution, RateLimit Limit, UInt128 Network);
}
