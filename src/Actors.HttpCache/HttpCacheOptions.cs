using Actors.HttpCache.Fetching;
using Actors.HttpCache.Forwarding;
using Actors.HttpCache.Values;

namespace Actors.HttpCache;

/// <summary>Settings of the HTTP cache.</summary>
public sealed class HttpCacheOptions
{
    /// <summary>The smallest <see cref="DiskBytes"/>.</summary>
    public const long MinDiskBytes = 16 << 20;

    /// <summary>Memory for stored responses in bytes, headers included. The default is 256 MiB.</summary>
    public long MemoryBytes { get; set; } = 256L << 20;

    /// <summary>A larger response is kept on the disk alone. Without a disk it passes through and is not stored. The default is 16 MiB.</summary>
    public long MaxObjectBytes { get; set; } = 16L << 20;

    /// <summary>Responses kept for one URL that differ by the headers that <c>Vary</c> names. The default is 32.</summary>
    public int MaxVariants { get; set; } = 32;

    /// <summary>A folder for stored responses, used by this cache alone. They are there again after a restart. Without it, responses are in memory only.</summary>
    public string? DiskPath { get; set; }

    /// <summary>Space for stored responses in <see cref="DiskPath"/>. The default is 10 GiB.</summary>
    public long DiskBytes { get; set; } = 10L << 30;

    /// <summary>The owner of the responses in <see cref="DiskPath"/>, such as the URL of the origin. A folder with those of another owner is refused.</summary>
    public string DiskOwner { get; set; } = "";

    /// <summary>
    /// How stale a response may be that answers while the origin cannot be reached. The default is a day. It does not count for responses with
    /// <c>stale-if-error</c>, which states its own time, nor with <c>must-revalidate</c>, <c>proxy-revalidate</c>, <c>no-cache</c> or <c>s-maxage</c>, which forbid it.
    /// </summary>
    public TimeSpan StaleIfUnreachable { get; set; } = TimeSpan.FromDays(1);

    /// <summary>
    /// Compresses texts that the origin sends without a coding, once for each stored response: as br, zstd or gzip.
    /// Texts of a cached origin that only pass are compressed too. Without it, the cache never changes content.
    /// </summary>
    public bool Compress { get; set; }

    /// <summary>
    /// Lets <see cref="Compress"/> act on all texts for a request with a cookie or a login, and not only on scripts, styles and fonts.
    /// The length of a compressed page can betray a secret in it, if the page also repeats a part of the request (BREACH).
    /// </summary>
    public bool CompressPersonal { get; set; }

    /// <summary>Clients that wait for the same response to begin. Further ones get 503. The default is 10,000.</summary>
    public int MaxWaiting { get; set; } = 10_000;

    /// <summary>Connections to one origin, without those of streams. Further requests wait for a free one. The default is 1,024.</summary>
    public int MaxOriginConnections { get; set; } = 1024;

    /// <summary>
    /// WebSockets, event streams and other long responses from one origin. Further WebSockets and event streams get 503.
    /// The default is 20,000, which fits into the ports that Linux has for connections to one address.
    /// </summary>
    public int MaxOriginStreams { get; set; } = 20_000;

    /// <summary>An origin that sends nothing for this long has failed. The default is 60 s.</summary>
    public TimeSpan OriginTimeout { get; set; } = TimeSpan.FromSeconds(60);

    /// <summary>The <c>Host</c> that a cached origin gets: <c>origin</c> (the default), <c>viewer</c>, or a name in lower case.</summary>
    public string OriginHost { get; set; } = OriginHosts.Origin;

    /// <summary>Changes how the cache connects to its origins, for example which certificates it trusts.</summary>
    public Action<SocketsHttpHandler>? ConfigureOrigin { get; set; }

    /// <summary>What is special about some paths. The first that fits a path counts, and the others do not.</summary>
    public IList<HttpCacheBehavior> Behaviors { get; } = [];

    /// <summary>What the application is told.</summary>
    public HttpCacheEvents Events { get; } = new();

    /// <summary>The clock by which responses age.</summary>
    public TimeProvider TimeProvider { get => Clock.Time; set => Clock = new SteadyClock(value); }

    internal SteadyClock Clock { get; private set; } = new(TimeProvider.System);

    /// <summary>The server sees each of their requests, because the scheme and host of its key may stand in other headers.</summary>
    internal TrustedProxies TrustedProxies { get; set; } = TrustedProxies.None;

    internal HarmlessHeaders Harmless { get; set; } = HarmlessHeaders.Common;

    /// <summary>See <see cref="InternalHeaders"/>. An application does not, because an edge in front of it needs its tags.</summary>
    internal bool HidesInternalHeaders { get; set; }

    internal Telemetry.AccessLogSettings? AccessLog { get; set; }

    /// <summary>Null unless the cache is that of an edge.</summary>
    internal IEdgeRules? Edge { get; set; }

    /// <summary>Begins a fetch without the client's execution context: it holds the client's HttpContext, which the fetch may outlive. The simulator has its own way.</summary>
    internal Action<Func<Task>> Begin { get; set; } = fetch => ThreadPool.UnsafeQueueUserWorkItem(static run => _ = run(), fetch, preferLocal: false);

    /// <summary>Ends a fetch that nobody needs. The caller holds a lock, so callbacks run later. The simulator has its own way.</summary>
    internal Action<CancellationTokenSource> Cancel { get; set; } = fetch => _ = fetch.CancelAsync();

    internal HttpCacheBehavior? BehaviorFor(CacheKey key)
    {
        if (Behaviors.Count == 0)
            return Edge?.BehaviorFor(key);
        foreach (var behavior in Behaviors)
        {
            if (behavior.Matches(key.Path))
                return behavior;
        }

        return null;
    }

    internal CompressionScope CompressionFor(HttpCacheBehavior? behavior)
    {
        if (!(behavior?.Compresses ?? Compress))
            return CompressionScope.None;
        return behavior?.CompressesPersonal ?? CompressPersonal ? CompressionScope.All : CompressionScope.WithoutSecrets;
    }

    /// <summary>The freshness of a response within the times of its path. Its arrival changes from the wall clock to <see cref="Clock"/>.</summary>
    internal Freshness Adjust(CacheKey key, int status, Freshness freshness, bool isPersonal = false) =>
        (BehaviorFor(key)?.Limit(status, freshness, isPersonal) ?? freshness).Shifted(Clock.Ahead);

    internal void Check()
    {
        foreach (var behavior in Behaviors)
            behavior.Check();
        if (!OriginHosts.IsValid(OriginHost ?? ""))
            throw new ArgumentException($"{nameof(OriginHost)} is '{OriginHost}'; it must be origin, viewer or a host name in lower case.");
        if (MemoryBytes <= 0)
            throw new ArgumentException($"{nameof(MemoryBytes)} is {MemoryBytes}; it must be above 0.");
        if (MaxObjectBytes <= 0 || MaxObjectBytes > MemoryBytes)
            throw new ArgumentException($"{nameof(MaxObjectBytes)} is {MaxObjectBytes}; it must be from 1 to {nameof(MemoryBytes)}, {MemoryBytes}.");
        if (DiskPath is { Length: 0 })
            throw new ArgumentException($"{nameof(DiskPath)} is empty; it must be a folder, or null for a cache in memory only.");
        if (DiskBytes < MinDiskBytes)
            throw new ArgumentException($"{nameof(DiskBytes)} is {DiskBytes}; it must be at least {MinDiskBytes}.");
        if (MaxVariants <= 0)
            throw new ArgumentException($"{nameof(MaxVariants)} is {MaxVariants}; it must be above 0.");
        if (StaleIfUnreachable < TimeSpan.Zero)
            throw new ArgumentException($"{nameof(StaleIfUnreachable)} is {StaleIfUnreachable}; it must be 0 or more.");
        if (MaxWaiting <= 0)
            throw new ArgumentException($"{nameof(MaxWaiting)} is {MaxWaiting}; it must be above 0.");
        if (MaxOriginConnections <= 0)
            throw new ArgumentException($"{nameof(MaxOriginConnections)} is {MaxOriginConnections}; it must be above 0.");
        if (MaxOriginStreams <= 0)
            throw new ArgumentException($"{nameof(MaxOriginStreams)} is {MaxOriginStreams}; it must be above 0.");
        if (CompressPersonal && !Compress)
            throw new ArgumentException($"{nameof(CompressPersonal)} needs {nameof(Compress)}; set both or neither.");
        if (OriginTimeout <= TimeSpan.Zero)
            throw new ArgumentException($"{nameof(OriginTimeout)} is {OriginTimeout}; it must be above 0.");
    }
}
