using Actors.Edge.Hosting;
using Actors.Edge.Peers;
using Actors.Edge.Settings;
using Actors.Hosting.Http;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.DependencyInjection;

namespace Actors.Node.Network;

/// <summary>Adds the delivery network to the HTTP API and the page.</summary>
internal sealed class NetworkFeature(IServiceProvider services, NetworkSettings? settings = null) : IApiFeature
{
    public IEnumerable<ApiRoute> Routes => NetworkEndpoints.Routes;

    public IEnumerable<(string Name, object Data)> PageData() => services.GetService<NetworkService>() is { } network
        ? [("network", new { control = NetworkService.Name, NetworkStatus.Of(network.Node).Edges })]
        : [];

    /// <summary>A distribution must not show this API to its viewers, under whichever name its origin leads here.</summary>
    public void Check(HttpContext context)
    {
        if (settings?.LoopMark is { } mark && context.Request.Headers["CDN-Loop"].ToString().Contains(mark, StringComparison.Ordinal))
            throw new ProblemException(new Problem(403, "foreign-origin", "the HTTP API of a node cannot be the origin of a distribution"));
    }
}
