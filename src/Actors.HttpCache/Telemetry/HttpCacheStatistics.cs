using System.Diagnostics.Metrics;
using Actors.HttpCache.Storage;

namespace Actors.HttpCache;

/// <summary>How a request was answered.</summary>
public enum HttpCacheResult
{
    /// <summary>From the cache.</summary>
    Hit,

    /// <summary>From the origin. The cache had no response for the request.</summary>
    Miss,

    /// <summary>After the origin confirmed or replaced a stale response.</summary>
    Stale,

    /// <summary>From the fetch that another client had started.</summary>
    Collapsed,

    /// <summary>By the origin alone: the request or its response is not for a cache.</summary>
    Bypass,
}

/// <summary>What a cache has done since its start, and what it holds. Get it from the application's services.</summary>
/// <remarks>The meter <c>Actors.HttpCache</c> has the same figures.</remarks>
public sealed class HttpCacheStatistics
{
    /// <summary>Of the meter and of the activity source.</summary>
    internal const string Name = "Actors.HttpCache";

    private readonly long[] _answers = new long[Enum.GetValues<HttpCacheResult>().Length];
    private readonly ResponseStore _store;
    private readonly Histogram<double> _originDuration;
    private readonly Counter<long> _refusals;
    private long _sent;
    private long _received;

    internal HttpCacheStatistics(ResponseStore store, HttpCacheOptions options, IMeterFactory meters)
    {
        _store = store;
        var meter = meters.Create(Name);
        _originDuration = meter.CreateHistogram<double>("http_cache.origin.duration", "s", "Time until the headers of an origin's response");
        _refusals = meter.CreateCounter<long>("http_cache.refusals", "{response}", "Requests that the rules of an edge have refused");
        meter.CreateObservableCounter(
            "http_cache.responses",
            () => Enum.GetValues<HttpCacheResult>().Select(result => Tagged(Answers(result), "http_cache.result", result)),
            "{response}", "Responses to clients");
        meter.CreateObservableCounter("http_cache.sent", () => BytesSent, "By", "Bodies sent to clients");
        meter.CreateObservableCounter("http_cache.received", () => BytesReceived, "By", "Bodies received from origins");
        meter.CreateObservableUpDownCounter(
            "http_cache.objects", () => new[] { Tagged(MemoryObjects, "http_cache.storage", "memory"), Tagged(DiskObjects, "http_cache.storage", "disk") },
            "{object}", "URLs with stored responses");
        meter.CreateObservableUpDownCounter(
            "http_cache.usage", () => new[] { Tagged(MemoryBytes, "http_cache.storage", "memory"), Tagged(DiskBytes, "http_cache.storage", "disk") },
            "By", "Space that responses take");
        meter.CreateObservableUpDownCounter(
            "http_cache.limit",
            () => new[] { Tagged(options.MemoryBytes, "http_cache.storage", "memory"), Tagged(options.DiskPath is null ? 0 : options.DiskBytes, "http_cache.storage", "disk") },
            "By", "Space that responses may take");
    }

    /// <summary>Bytes of bodies that were sent to clients.</summary>
    public long BytesSent => Volatile.Read(ref _sent);

    /// <summary>Bytes of bodies that came from origins.</summary>
    public long BytesReceived => Volatile.Read(ref _received);

    /// <summary>URLs with responses in memory.</summary>
    public int MemoryObjects => _store.MemoryCount;

    /// <summary>Memory for responses that are stored or are sent at the moment.</summary>
    public long MemoryBytes => _store.MemoryBytes;

    /// <summary>URLs with responses on the disk.</summary>
    public int DiskObjects => _store.DiskCount;

    /// <summary>Space that responses take on the disk.</summary>
    public long DiskBytes => _store.DiskBytes;

    /// <summary>Responses to clients that were made in this way.</summary>
    public long Answers(HttpCacheResult result) => Volatile.Read(ref _answers[(int)result]);

    internal void Answered(HttpCacheResult result) => Interlocked.Increment(ref _answers[(int)result]);

    internal void Refused(int status) => _refusals.Add(1, new KeyValuePair<string, object?>("http.response.status_code", status));

    internal void Sent(long bytes) => Interlocked.Add(ref _sent, bytes);

    internal void Received(long bytes) => Interlocked.Add(ref _received, bytes);

    internal void OriginAnswered(TimeSpan duration, int status) =>
        _originDuration.Record(duration.TotalSeconds, new KeyValuePair<string, object?>("http.response.status_code", status));

    private static Measurement<long> Tagged(long value, string name, object tag) =>
        new(value, new KeyValuePair<string, object?>(name, tag.ToString()!.ToLowerInvariant()));
}
