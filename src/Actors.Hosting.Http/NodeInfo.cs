using Actors.Membership;

namespace Actors.Hosting.Http;

/// <summary>The parts of the configuration that the HTTP API needs.</summary>
/// <param name="Name">This node.</param>
/// <param name="Http">The base URL of this node's HTTP API, such as <c>http://127.0.0.1:8081</c>.</param>
/// <param name="Nodes">All nodes, this one included.</param>
/// <param name="DataDirectory">The data folder of this node, for temporary files.</param>
internal sealed record NodeInfo(NodeId Name, string Http, IReadOnlyList<NodeId> Nodes, string DataDirectory)
{
    /// <summary>The region and zone of each node, such as <c>eu/a</c>. Empty when the configuration has no regions.</summary>
    public IReadOnlyDictionary<string, string> Zones { get; init; } = new Dictionary<string, string>();

    /// <summary>The folder with the certificates and the tokens. Empty without TLS.</summary>
    public string TlsFolder { get; init; } = "";

    public HttpAccess Access { get; init; } = HttpAccess.Default;

    /// <summary>The token of the file <c>token</c>, which has all rights. Empty for none.</summary>
    public string Token { get; init; } = "";

    /// <summary>The broadcast groups that only the node itself may send to. The API does not show them.</summary>
    public IReadOnlyList<string> OwnBroadcastGroups { get; init; } = [];
}
