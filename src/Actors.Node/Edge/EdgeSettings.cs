using System.Net.Security;
using System.Text.Json.Nodes;
using Actors.Edge.Certificates;
using Actors.Edge.Settings;
using Actors.Hosting;
using Actors.Hosting.Configuration;
using Actors.HttpCache;
using Akka.Configuration;

namespace Actors.Node.Edge;

/// <summary>The settings of <c>actors edge serve</c>: a single edge, and its listeners.</summary>
internal sealed class EdgeSettings
{
    public const int DefaultPort = 8090;

    /// <summary>The management port that 'actors edge purge' expects.</summary>
    public const int DefaultManagementPort = DefaultPort + 1;

    public required SingleEdgeSettings Edge { get; init; }

    public string Host { get; set; } = "127.0.0.1";
    public int Port { get; set; } = DefaultPort;

    /// <summary>For plain text, beside a <see cref="Port"/> with TLS.</summary>
    public int? PlainPort { get; private set; }

    /// <summary>For the hosts without an ordered certificate.</summary>
    public CertificateFile? Certificate { get; set; }

    /// <summary>Null without the block <c>acme</c>.</summary>
    public FolderCertificates? Ordered { get; private set; }

    public bool HasTls => Certificate is not null || Ordered is not null;

    /// <summary>For purges and metrics, on the loopback interface. By default the one after <see cref="Port"/>.</summary>
    public int? ManagementPort { get; set; }

    public int ManagementPortInUse => ManagementPort ?? Port + 1;

    public HttpCacheOptions Cache => Edge.Cache;

    /// <summary>The hosts that <see cref="Certificate"/> can serve. A star stands for an edge without a list of hosts.</summary>
    public Dictionary<string, SslStreamCertificateContext?> CertificateFiles()
    {
        var hosts = Edge.Distribution.Hosts.Select(host => host.ToLowerInvariant()).Distinct().DefaultIfEmpty("*");
        return Certificate is null ? [] : hosts.ToDictionary(host => host, _ => Certificate?.ServerContext);
    }

    /// <param name="file">Null for the defaults.</param>
    /// <param name="given">The settings of the command line, which go first.</param>
    /// <exception cref="ConfigurationException">A setting is wrong; one line that names it.</exception>
    public static EdgeSettings Read(string? file, JsonObject given, Action<string> notice)
    {
        var config = file is null ? ConfigurationFactory.ParseString($"edge.http.port = {DefaultPort}") : ConfigFile.Read(file, notice);
        return From(config, given, notice);
    }

    /// <inheritdoc cref="Read"/>
    public static EdgeSettings From(Config config, JsonObject given, Action<string> notice)
    {
        var edge = SingleEdgeSettings.BlockOf(config, given, "http", "management-port", "acme");
        var settings = new EdgeSettings { Edge = SingleEdgeSettings.Read(edge), ManagementPort = edge.Port("management-port") };
        var http = edge.Block("http", "host", "port", "plain-port", "certificate", "key");
        (settings.Host, settings.Port, settings.PlainPort) =
            (http.Host("host"), http.Port("port") ?? settings.Port, http.Port("plain-port"));
        if (http.Has("certificate") || http.Has("key"))
            settings.Certificate = CertificateFile.Read(http.Text("certificate", "the PEM file with the certificate for clients"), http.Text("key", "the PEM file with the key of the certificate"));
        if (edge.Has("acme") && settings.PlainPort is null)
            throw http.Fault("plain-port", "is missing: with edge.acme, the authority validates the hosts there, usually at port 80");
        settings.Ordered = FolderCertificates.Open(edge, settings.Edge.Distribution.Hosts, hasFiles: settings.Certificate is not null);
        foreach (var line in settings.Edge.Warnings)
            notice($"warning: {line}");
        return settings;
    }
}
