using Actors.Membership;
using Actors.Storage;
using Akka.Actor;
using Akka.Configuration;

namespace Actors.Hosting.Http;

/// <summary>The parts of the configuration that the HTTP API needs.</summary>
/// <param name="Name">This node.</param>
/// <param name="Http">The base URL of this node's HTTP API, such as <c>http://127.0.0.1:8081</c>.</param>
/// <param name="DataDirectory">The data folder of this node, for temporary files.</param>
internal sealed record NodeInfo(NodeId Name, string Http, string DataDirectory)
{
    private const int MaxUrlLength = 256;       // the status carries it as a label

    /// <summary>In the server of an application, it gets its port and prefix when that server listens.</summary>
    public string Http { get; set; } = Http;

    /// <summary>The name of the cluster.</summary>
    public string Cluster { get; init; } = "";

    /// <summary>The zones in the configuration, such as <c>eu/a</c>. They count for nodes that have not named their own.</summary>
    public IReadOnlyDictionary<string, string> Zones { get; init; } = new Dictionary<string, string>();

    /// <summary>The folder with the certificates and the tokens. Empty without TLS.</summary>
    public string TlsFolder { get; init; } = "";

    public MemoryBudget Memory { get; init; } = MemoryBudget.Default;

    public HttpAccess Access { get; init; } = HttpAccess.Default;

    /// <summary>The token of the file <c>token</c>, which has all rights. Empty for none.</summary>
    public string Token { get; init; } = "";

    /// <summary>The broadcast groups that only the node itself may send to. The API does not show them.</summary>
    public IReadOnlyList<string> OwnBroadcastGroups { get; init; } = [];

    /// <summary>True when a request without a token gets only the health checks and the metrics.</summary>
    public bool IsOnlyForMonitoring { get; init; }

    /// <inheritdoc cref="NodeSettings.LoopMark"/>
    public string? LoopMark { get; init; }

    /// <summary>Describes a node that serves at <paramref name="url"/>, unless the options name another URL.</summary>
    /// <exception cref="ConfigurationException">An option is not valid.</exception>
    public static NodeInfo Of(NodeSettings settings, string url, ReplicationApiOptions options)
    {
        var added = HttpAccess.Of(options.Hosts, options.Origins, (name, why) => new ConfigurationException($"the option {name} {why}"));
        url = options.Url is null ? url : Checked(options.Url);
        return new NodeInfo(settings.Node, url, settings.DataDirectory)
        {
            Cluster = settings.Cluster,
            Memory = settings.Memory,
            Zones = settings.Zones,
            OwnBroadcastGroups = settings.OwnBroadcastGroups,
            LoopMark = settings.LoopMark,
            TlsFolder = settings.TlsFolder,
            Token = settings.Tls?.Token ?? "",
            Access = new HttpAccess([.. settings.HttpAccess.Hosts, .. added.Hosts], [.. settings.HttpAccess.Origins, .. added.Origins])
            {
                TokensFile = options.TokensFile ?? settings.HttpAccess.TokensFile,
            },
        };
    }

    /// <summary>The host under which other nodes reach this one.</summary>
    public static string HostOf(ActorSystem system) => ((ExtendedActorSystem)system).Provider.DefaultAddress.Host ?? "127.0.0.1";

    /// <summary>The URL of a server. One that listens on all addresses gets the host of the node.</summary>
    public static string UrlOf(ActorSystem system, string scheme, NodeAddress address) =>
        $"{scheme}://{(address.IsWildcard || address.Host is "*" or "+" ? address with { Host = HostOf(system) } : address)}";

    private static string Checked(Uri url) =>
        url is { IsAbsoluteUri: true, Scheme: "http" or "https", Query: "", Fragment: "", UserInfo: "" }
            && url.AbsoluteUri.Length <= MaxUrlLength
            ? url.AbsoluteUri.TrimEnd('/')
            : throw new ConfigurationException($"the option Url = {url} is not a base URL: write such as https://n1.shop.example/actors");
}
