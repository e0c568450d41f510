using System.Net;
using Actors.HttpCache.Values;
using Microsoft.AspNetCore.Http;

namespace Actors.HttpCache.Forwarding;

/// <summary>What an origin learns about the client of a request. The scheme and the host must be in the key of the response.</summary>
/// <param name="Host">In lower case, and with the port unless that is the default of the scheme.</param>
internal sealed record Viewer(string Scheme, string Host, IPAddress? Address)
{
    /// <summary>Such as <c>https://shop.test</c>.</summary>
    public string Site => $"{Scheme}://{Host}";

    /// <summary>The host without the port.</summary>
    public string Name => new HostString(Host).Host;

    /// <summary>The position of the server to which the viewer sticks, among those of an edge's behavior.</summary>
    public int? StickyOrigin { get; init; }

    public static Viewer Of(HttpRequest request, HostString host) =>
        new(request.Scheme, CacheKey.HostOf(request.Scheme, host), request.HttpContext.Connection.RemoteIpAddress);

    /// <param name="originHost">See <see cref="OriginHosts"/>.</param>
    public void Introduce(HttpRequestMessage request, string originHost)
    {
        var headers = request.Headers;
        if (originHost != OriginHosts.Origin && (originHost == OriginHosts.Viewer ? Host : originHost) is { Length: > 0 } host)
            headers.TryAddWithoutValidation("Host", host);
        headers.TryAddWithoutValidation("X-Forwarded-Host", Host);
        headers.TryAddWithoutValidation("X-Forwarded-Proto", Scheme);
        if (Address is not null)
            headers.TryAddWithoutValidation("X-Forwarded-For", (Address.IsIPv4MappedToIPv6 ? Address.MapToIPv4() : Address).ToString());
    }
}
