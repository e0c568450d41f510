using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Actors.Hosting;
using Actors.Hosting.Configuration;
using Actors.HttpCache;
using Actors.HttpCache.Forwarding;
using Actors.HttpCache.Telemetry;
using Actors.HttpCache.Values;
using Microsoft.AspNetCore.Server.Kestrel.Core;

namespace Actors.Edge.Settings;

/// <summary>The settings of one edge that belong to no distribution, from the block <c>edge</c> or <c>actors.edges</c>.</summary>
internal sealed record LocalSettings
{
    public static readonly string[] Keys =
    [
        "memory", "disk", "max-object", "max-variants", "stale-if-unreachable", "max-origin-connections", "max-origin-streams",
        "max-waiting", "limits", "trusted-proxies", "trusted-headers", "harmless-headers", "buckets", "origin-authority", "access-log",
        "proxy-protocol", "origin-idle-time",
    ];

    private const long DefaultBody = 100 << 20;

    /// <summary>Over HTTP/2, each cookie is a field, and browsers keep 180 for a site. The server joins them in quadratic time.</summary>
    private const int MaxHeaderFields = 1000;

    private static readonly TimeSpan DefaultOriginIdleTime = TimeSpan.FromMinutes(1);

    /// <summary>Sets the sizes and limits of the cache, except those of its disk.</summary>
    public Action<HttpCacheOptions> Size { get; private init; } = _ => { };

    /// <summary>Sets what viewers may send.</summary>
    public Action<KestrelServerLimits> Limit { get; private init; } = limits => limits.MaxRequestBodySize = DefaultBody;

    public AccessLogSettings? AccessLog { get; private init; }

    public TrustedProxies TrustedProxies { get; init; } = TrustedProxies.None;

    /// <summary>Each connection from one of the <see cref="TrustedProxies"/> begins with a header of the PROXY protocol.</summary>
    public bool RequiresProxyHeader { get; private init; }

    /// <summary>No request goes on a connection to an origin that was idle for longer.</summary>
    public TimeSpan OriginIdleTime { get; private init; } = DefaultOriginIdleTime;

    public HarmlessHeaders Harmless { get; init; } = HarmlessHeaders.Common;

    public IReadOnlyDictionary<string, BucketSettings> Buckets { get; init; } = new Dictionary<string, BucketSettings>();

    /// <summary>The edge trusts these authorities for origins, besides those of the system.</summary>
    public X509Certificate2Collection Authorities { get; private init; } = [];

    /// <param name="maxObject">The default of <c>max-object</c> for a size of the memory.</param>
    /// <param name="isEdge">False on another node of a network, which need not have the files.</param>
    public static LocalSettings Read(SettingsBlock block, Func<long, long> maxObject, bool isEdge = true)
    {
        var limits = block.Block("limits", "url", "headers", "body", "header-time", "body-time", "idle-time", "connections");
        var usesProxyProtocol = block.Switch("proxy-protocol", false);
        var settings = new LocalSettings
        {
            Size = cache => ReadSizes(block, cache, maxObject),
            Limit = server => ReadLimits(limits, server),
            TrustedProxies = ForwardingSettings.ReadTrustedProxies(block, usesProxyProtocol),
            RequiresProxyHeader = usesProxyProtocol,
            OriginIdleTime = block.PositiveTime("origin-idle-time", DefaultOriginIdleTime),
            Harmless = ForwardingSettings.ReadHarmlessHeaders(block),
            AccessLog = ReadAccessLog(block.Block("access-log", "file", "format"), isEdge),
            Buckets = block.Block("buckets").Names.ToDictionary(name => name, name => BucketSettings.Read(block.Block("buckets"), name)),
            Authorities = isEdge && block.Has("origin-authority") ? ReadAuthorities(block, "origin-authority") : [],
        };

        if (settings is { RequiresProxyHeader: true, TrustedProxies.Networks: [] })
            throw block.Fault("proxy-protocol", "needs trusted-proxies: list the addresses of the balancers there");

        // A wrong value is reported now.
        settings.CreateCache();
        settings.Limit(new KestrelServerLimits());
        return settings;
    }

    public HttpCacheOptions CreateCache()
    {
        var cache = new HttpCacheOptions
        {
            TrustedProxies = TrustedProxies,
            Harmless = Harmless,
            HidesInternalHeaders = true,
            AccessLog = AccessLog,
        };
        Size(cache);
        return cache;
    }

    private static AccessLogSettings? ReadAccessLog(SettingsBlock block, bool isEdge)
    {
        if (!block.Has("file") && !block.Has("format"))
            return null;
        var file = block.Text("file", "the file for the lines, such as \"/var/log/actors/access.log\"");
        if (file.Length == 0 || (isEdge && (Directory.Exists(file) || !Directory.Exists(Path.GetDirectoryName(Path.GetFullPath(file))))))
            throw block.Fault("file", $"= {file} must name a file in a folder that exists");
        return new AccessLogSettings(Path.GetFullPath(file), block.Has("format") && block.Word("format", ["combined", "json"]) == "json");
    }

    private static X509Certificate2Collection ReadAuthorities(SettingsBlock block, string key)
    {
        var file = block.Text(key, "");
        try
        {
            return CertificateFile.ReadAll(file) is { Count: > 0 } all
                ? all
                : throw block.Fault(key, $"= {file} contains no PEM certificate, which begins with -----BEGIN CERTIFICATE-----");
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException or CryptographicException)
        {
            throw block.Fault(key, $"= {file} must be a PEM file with certificates: {e.Message}");
        }
    }

    private static void ReadSizes(SettingsBlock block, HttpCacheOptions cache, Func<long, long> maxObject)
    {
        cache.MemoryBytes = Positive(block, "memory", block.Bytes("memory", cache.MemoryBytes));
        cache.MaxObjectBytes = Positive(block, "max-object", block.Bytes("max-object", maxObject(cache.MemoryBytes)));
        if (cache.MaxObjectBytes > cache.MemoryBytes)
        {
            throw block.Fault("max-object",
                $"is larger than {block.Path}.memory: a response of {cache.MaxObjectBytes} bytes does not fit into {cache.MemoryBytes}");
        }

        cache.MaxVariants = Count("max-variants", cache.MaxVariants);
        cache.MaxOriginConnections = Count("max-origin-connections", cache.MaxOriginConnections);
        cache.MaxOriginStreams = Count("max-origin-streams", cache.MaxOriginStreams);
        cache.MaxWaiting = Count("max-waiting", cache.MaxWaiting);
        cache.StaleIfUnreachable = block.Duration("stale-if-unreachable", cache.StaleIfUnreachable);

        int Count(string key, int otherwise) => (int)Positive(block, key, block.Count(key, otherwise));
    }

    private static void ReadLimits(SettingsBlock block, KestrelServerLimits limits)
    {
        var line = limits.MaxRequestLineSize = (int)Positive(block, "url", block.SmallBytes("url", limits.MaxRequestLineSize));
        limits.MaxRequestHeadersTotalSize = (int)Positive(block, "headers", block.SmallBytes("headers", limits.MaxRequestHeadersTotalSize));
        limits.MaxRequestHeaderCount = MaxHeaderFields;
        limits.MaxRequestBufferSize = Math.Max(limits.MaxRequestBufferSize!.Value, (long)line + limits.MaxRequestHeadersTotalSize);
        limits.MaxRequestBodySize = block.Bytes("body", DefaultBody);
        limits.RequestHeadersTimeout = block.PositiveTime("header-time", limits.RequestHeadersTimeout);
        var patience = block.Duration("body-time", limits.MinRequestBodyDataRate!.GracePeriod);
        if (patience <= TimeSpan.FromSeconds(1))
            throw block.Fault("body-time", "must be above 1 s");
        limits.MinRequestBodyDataRate = new MinDataRate(limits.MinRequestBodyDataRate.BytesPerSecond, patience);
        limits.KeepAliveTimeout = block.PositiveTime("idle-time", limits.KeepAliveTimeout);
        if (block.Has("connections"))
            limits.MaxConcurrentConnections = Positive(block, "connections", block.Count("connections", 0));
    }

    private static long Positive(SettingsBlock block, string key, long value) =>
        value > 0 ? value : throw block.Fault(key, FormattableString.Invariant($"= {value} must be above 0"));
}
