using Actors.Edge.Control;
using Actors.Edge.Fetching;
using Actors.Edge.Settings;
using Actors.Hosting;

namespace Actors.Edge.Peers;

/// <summary>The connections from one node to the edges and to origins: sockets, or the simulator's network.</summary>
internal interface IEdgeLinks
{
    /// <summary>The bytes that have come from origins.</summary>
    long OriginBytes { get; }

    /// <summary>Calls <see cref="Serving.EdgeNode.ReportAsync"/>. Null without an answer.</summary>
    Task<EdgeReport?> ReportAsync(EdgeAddress edge, long revision, TimeSpan timeout);

    /// <summary>Calls <see cref="Following.Follower.NewsForAsync"/>. Null without an answer.</summary>
    Task<News?> NewsAsync(EdgeAddress edge, long after, TimeSpan timeout);

    /// <summary>Asks for the edge's health at an address for viewers, on a new connection. False without a 200.</summary>
    Task<bool> ProbeAsync(EdgeAddress edge, NodeAddress address, TimeSpan timeout);

    /// <summary>Opens a new TCP connection, and closes it at once.</summary>
    Task<bool> CanConnectAsync(NodeAddress address, TimeSpan timeout);

    /// <summary>Calls <see cref="Serving.EdgeNode.ServePeerAsync"/>.</summary>
    /// <param name="request">Makes the request for a server such as <c>http://127.0.0.1:8191</c>.</param>
    Task<HttpResponseMessage> SendAsync(EdgeAddress edge, Func<string, HttpRequestMessage> request, CancellationToken cancellation);

    /// <param name="portion">Pays for the bytes that the origin sends. Null without a budget.</param>
    Task<HttpResponseMessage> SendToOriginAsync(HttpRequestMessage request, Portion? portion, CancellationToken cancellation);
}
