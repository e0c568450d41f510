using Actors.Edge.Hosting;
using Actors.Edge.Peers;
using Actors.Hosting.Http;
using Microsoft.Extensions.DependencyInjection;

namespace Actors.Node.Network;

/// <summary>Adds the delivery network to the HTTP API and the page.</summary>
internal sealed class NetworkFeature(IServiceProvider services) : IApiFeature
{
    public IEnumerable<ApiRoute> Routes => NetworkEndpoints.Routes;

    public IEnumerable<(string Name, object Data)> PageData() => services.GetService<NetworkService>() is { } network
        ? [("network", new { control = NetworkService.Name, NetworkStatus.Of(network.Node).Edges })]
        : [];
}
