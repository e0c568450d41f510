using System.Net;
using Microsoft.AspNetCore.Http;

namespace Actors.Hosting.Http;

/// <summary>Decides which web pages may use the API through a user's browser.</summary>
/// <remarks>
/// Allowed are the node's own page, the pages of <c>actors.http.origins</c>, and those of the other nodes of <c>actors up</c>, which
/// continue here when their own node is killed. Others could use a form, a script element, or a host name that resolves to this node.
/// </remarks>
internal sealed class ForeignPages(NodeInfo node, UpCluster? up = null)
{
    private readonly Uri _own = new(node.Http);

    private string Served => string.Join(
        ", ", node.Access.Hosts.Append(_own.IsLoopback ? "localhost and 127.0.0.1" : $"{_own.Host} and IP addresses"));

    /// <summary>Lets only allowed pages read the answer. True when the request was the preflight of such a page, and is answered.</summary>
    public bool AnswersPreflight(HttpContext context)
    {
        var headers = context.Response.Headers;
        if (PageOf(context.Request) is not { } page || !IsAllowed(page))
        {
            // Over plain HTTP beyond loopback, a browser does not say that it loads a script. These headers make it discard the answer.
            headers.XContentTypeOptions = "nosniff";
            headers["Cross-Origin-Resource-Policy"] = "same-origin";
            return false;
        }

        headers.AccessControlAllowOrigin = page;
        headers.AccessControlExposeHeaders = "*";
        headers.Vary = "Origin, Referer";
        if (!HttpMethods.IsOptions(context.Request.Method))
            return false;
        headers.AccessControlAllowMethods = "GET, PUT, POST, PATCH, DELETE";
        headers.AccessControlAllowHeaders = context.Request.Headers.AccessControlRequestHeaders;
        headers.AccessControlMaxAge = "600";
        context.Response.StatusCode = StatusCodes.Status204NoContent;
        return true;
    }

    /// <summary>Refuses requests for other host names.</summary>
    /// <exception cref="ProblemException">The request is refused.</exception>
    public void RequireHost(HttpContext context)
    {
        var host = context.Request.Host;
        if (!host.HasValue || IsServed(host.Host))      // a browser always sends a host
            return;
        var why = $"this node serves {Served}, not '{host.Host}': add the name to actors.http.hosts, or let a proxy send another Host";
        throw new ProblemException(new Problem(421, "foreign-host", why) { Parameter = "Host" });
    }

    /// <summary>Refuses the requests of all pages that are not allowed.</summary>
    /// <exception cref="ProblemException">The request is refused.</exception>
    public void RequireOwnPage(HttpContext context)
    {
        if (!IsFromAnotherOrigin(context.Request) || (PageOf(context.Request) is { } page && IsAllowed(page)))
            return;
        var why = "this node does not answer web pages of other origins: add the origin of the page to actors.http.origins";
        throw new ProblemException(new Problem(403, "foreign-origin", why) { Parameter = "Origin" });
    }

    /// <summary>The origin of the page that sent the request. For a script or an image, a browser sends only the referrer.</summary>
    private static string? PageOf(HttpRequest request) => request.Headers.Origin is [{ } origin] ? origin
        : Uri.TryCreate(request.Headers.Referer, UriKind.Absolute, out var page) ? HttpAccess.OriginOf(page)
        : null;

    private static bool IsFromAnotherOrigin(HttpRequest request)
    {
        var site = request.Headers["Sec-Fetch-Site"].ToString();
        if (site is "same-origin")
            return false;       // also behind a proxy that changes the host
        if (request.Headers.Origin.ToString() is { Length: > 0 } origin)
            return !Uri.TryCreate(origin, UriKind.Absolute, out var page) || page.Authority != request.Host.Value;
        var isLink = request.Headers["Sec-Fetch-Dest"] == "document" && HttpMethods.IsGet(request.Method);      // only the user sees the answer
        return site is not ("" or "none") && !isLink;
    }

    private static bool IsLoopback(string host) =>
        host.Equals("localhost", StringComparison.OrdinalIgnoreCase) || (IPAddress.TryParse(host, out var ip) && IPAddress.IsLoopback(ip));

    private bool IsAllowed(string origin) =>
        node.Access.Origins.Contains(origin) || (origin != node.Http && IsOfUp(origin));

    private bool IsOfUp(string origin) => up is not null && up.Nodes.Any(other => ClusterRun.OriginsOf(other.Http).Contains(origin));

    // A page of another site was loaded by name, so it cannot send the IP address as its host.
    private bool IsServed(string host) =>
        IsLoopback(host)
        || node.Access.Hosts.Contains(host, StringComparer.OrdinalIgnoreCase)
        || (!_own.IsLoopback && (IPAddress.TryParse(host, out _) || host.Equals(_own.Host, StringComparison.OrdinalIgnoreCase)));
}
