using Actors.Tests.NodeTests;
using Microsoft.AspNetCore.Routing;

namespace Actors.Tests.Api;

/// <summary>The methods and paths that a node answers.</summary>
[Trait("Part", "checks")]
public sealed class HttpRoutesTests
{
    [Fact]
    public async Task The_routes_are_the_approved_ones()
    {
        await using var node = await NodeServer.StartAsync();
        var routes = node.Endpoints.OfType<RouteEndpoint>()
            .SelectMany(route => (route.Metadata.GetMetadata<HttpMethodMetadata>()?.HttpMethods ?? ["ANY"]).Select(method => $"{method} {route.RoutePattern.RawText}"));
        Approved.Require("HttpRoutes", routes.OrderBy(route => route.Split(' ')[1], StringComparer.Ordinal).ThenBy(route => route, StringComparer.Ordinal), "Clients that were written for a release must still be served.");
    }
}
