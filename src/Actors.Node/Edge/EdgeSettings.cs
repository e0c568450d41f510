using System.Globalization;
using Actors.Edge.Settings;
using Actors.Hosting;
using Actors.Hosting.Configuration;
using Actors.HttpCache;
using Akka.Configuration;
using Microsoft.AspNetCore.Server.Kestrel.Core;

namespace Actors.Node.Edge;

/// <summary>The settings of one edge: those of the block <c>edge</c> in a HOCON file, and the defaults for the others.</summary>
internal sealed class EdgeSettings
{
    public const int DefaultPort = 8090;
    private const long DefaultBody = 100 << 20;

    /// <summary>The management port that 'actors edge purge' expects.</summary>
    public const int DefaultManagementPort = DefaultPort + 1;

    /// <summary>The server whose responses are cached.</summary>
    public Uri? Origin { get; set; }

    public string Host { get; set; } = "127.0.0.1";
    public int Port { get; set; } = DefaultPort;

    /// <summary>The names that clients may ask for, with <c>*</c> for any text. None means all.</summary>
    public IReadOnlyList<string> Hosts { get; private set; } = [];

    /// <summary>For clients. Without it, they connect in plain text.</summary>
    public CertificateFile? Certificate { get; set; }

    /// <summary>For purges and metrics, on the loopback interface. By default the one after <see cref="Port"/>.</summary>
    public int? ManagementPort { get; set; }

    public int ManagementPortInUse => ManagementPort ?? Port + 1;

    public HttpCacheOptions Cache { get; } = ForwardingSettings.DefaultsOfSingleEdge();

    /// <summary>Sets what clients may send.</summary>
    public Action<KestrelServerLimits> Limit { get; private set; } = limits => limits.MaxRequestBodySize = DefaultBody;

    /// <exception cref="ConfigurationException">A setting is wrong; one line that names it.</exception>
    public static EdgeSettings Read(string file, Action<string> notice)
    {
        var edge = SettingsBlock.Of(
            ConfigFile.Read(file, notice), "edge",
            "origin", "http", "hosts", "management-port", "memory", "disk", "max-object", "max-variants", "stale-if-unreachable", "origin-timeout", "max-origin-connections", "max-waiting", "compress", "limits", "behaviors",
            "origin-host", "trusted-proxies");
        var settings = new EdgeSettings();
        if (edge.Has("origin"))
            settings.Origin = TryParseOrigin(edge.Text("origin", ""), out var origin) ? origin : throw edge.Fault("origin", $"= {edge.Text("origin", "")} is not the URL of a server: write such as \"http://127.0.0.1:9000\"");
        var http = edge.Block("http", "host", "port", "certificate", "key");
        (settings.Host, settings.Port) = (http.Host("host"), http.Port("port") ?? settings.Port);
        if (http.Has("certificate") || http.Has("key"))
            settings.Certificate = CertificateFile.Read(http.Text("certificate", "the PEM file with the certificate for clients"), http.Text("key", "the PEM file with the key of the certificate"));
        settings.Hosts = edge.Has("hosts") ? edge.List("hosts") : [];
        settings.ManagementPort = edge.Port("management-port");

        var cache = settings.Cache;
        cache.MemoryBytes = Positive(edge, "memory", edge.Bytes("memory", cache.MemoryBytes));
        cache.MaxObjectBytes = Positive(edge, "max-object", edge.Bytes("max-object", Math.Min(cache.MaxObjectBytes, cache.MemoryBytes)));
        if (cache.MaxObjectBytes > cache.MemoryBytes)
            throw edge.Fault("max-object", $"is larger than edge.memory: a response of {cache.MaxObjectBytes} bytes does not fit into {cache.MemoryBytes}");
        cache.MaxVariants = (int)Positive(edge, "max-variants", edge.Count("max-variants", cache.MaxVariants));
        cache.StaleIfUnreachable = edge.Duration("stale-if-unreachable", cache.StaleIfUnreachable);
        cache.OriginTimeout = Positive(edge, "origin-timeout", edge.Duration("origin-timeout", cache.OriginTimeout));
        cache.MaxOriginConnections = (int)Positive(edge, "max-origin-connections", edge.Count("max-origin-connections", cache.MaxOriginConnections));
        cache.MaxWaiting = (int)Positive(edge, "max-waiting", edge.Count("max-waiting", cache.MaxWaiting));
        ForwardingSettings.Read(edge, cache);
        cache.Compress = edge.Switch("compress", cache.Compress);
        var disk = edge.Block("disk", "folder", "size");
        if (disk.Has("folder"))
            cache.DiskPath = FolderName.Read(disk, "folder", "", folder => File.Exists(Path.Combine(folder, "cache")), []);
        cache.DiskBytes = disk.Bytes("size", cache.DiskBytes);
        if (cache.DiskBytes < HttpCacheOptions.MinDiskBytes)
            throw disk.Fault("size", $"= {cache.DiskBytes} is too small: at least {HttpCacheOptions.MinDiskBytes} bytes");
        var limits = edge.Block("limits", "url", "headers", "body", "header-time", "body-time", "idle-time", "connections");
        settings.Limit = server => ReadLimits(limits, server);
        settings.Limit(new KestrelServerLimits()); // a wrong one is said now
        foreach (var block in edge.Blocks("behaviors", "path", "cache", "min-time", "default-time", "max-time", "query", "cookies"))
            cache.Behaviors.Add(Behavior(block, notice));
        return settings;
    }

    public static bool TryParseOrigin(string? text, out Uri? origin) =>
        Uri.TryCreate(text, UriKind.Absolute, out origin) && origin.Scheme is "http" or "https" && origin.PathAndQuery == "/";

    private static HttpCacheBehavior Behavior(SettingsBlock block, Action<string> notice)
    {
        var behavior = new HttpCacheBehavior { Path = block.Text("path", "the paths that the other settings are for, such as \"/images/*\"") };
        if (behavior.Path[0] is not ('/' or '*'))
            throw block.Fault("path", $"= {behavior.Path} must begin with / or *");
        behavior.IsCached = block.Switch("cache", behavior.IsCached);
        behavior.MinTime = block.Duration("min-time", behavior.MinTime);
        behavior.MaxTime = block.Duration("max-time", behavior.MaxTime);
        if (behavior.MaxTime < behavior.MinTime)
            throw block.Fault("max-time", "is shorter than min-time");
        behavior.DefaultTime = block.Has("default-time") ? block.Duration("default-time", default) : null;
        behavior.QueryParts = block.Has("query") ? block.List("query") : null;
        ForwardingSettings.ReadCookies(block, behavior);
        var query = Spellings.OfNames("query", behavior.QueryParts ?? [], "write [] for none, or leave it out for all");
        foreach (var line in new[] { Spellings.OfPattern(behavior.Path), query }.OfType<string>())
            notice($"warning: {block.Path}.{line}");
        return behavior;
    }

    private static void ReadLimits(SettingsBlock block, KestrelServerLimits limits)
    {
        limits.MaxRequestLineSize = (int)Positive(block, "url", block.SmallBytes("url", limits.MaxRequestLineSize));
        limits.MaxRequestHeadersTotalSize = (int)Positive(block, "headers", block.SmallBytes("headers", limits.MaxRequestHeadersTotalSize));
        limits.MaxRequestBufferSize = Math.Max(limits.MaxRequestBufferSize!.Value, (long)limits.MaxRequestLineSize + limits.MaxRequestHeadersTotalSize);
        limits.MaxRequestBodySize = block.Bytes("body", DefaultBody);
        limits.RequestHeadersTimeout = Positive(block, "header-time", block.Duration("header-time", limits.RequestHeadersTimeout));
        var patience = block.Duration("body-time", limits.MinRequestBodyDataRate!.GracePeriod);
        if (patience <= TimeSpan.FromSeconds(1))
            throw block.Fault("body-time", "must be above 1 s");
        limits.MinRequestBodyDataRate = new MinDataRate(limits.MinRequestBodyDataRate.BytesPerSecond, patience);
        limits.KeepAliveTimeout = Positive(block, "idle-time", block.Duration("idle-time", limits.KeepAliveTimeout));
        if (block.Has("connections"))
            limits.MaxConcurrentConnections = Positive(block, "connections", block.Count("connections", 0));
    }

    private static long Positive(SettingsBlock block, string key, long value) =>
        value > 0 ? value : throw block.Fault(key, string.Create(CultureInfo.InvariantCulture, $"= {value} must be above 0"));

    private static TimeSpan Positive(SettingsBlock block, string key, TimeSpan value) => value > TimeSpan.Zero ? value : throw block.Fault(key, "must be above 0");
}
