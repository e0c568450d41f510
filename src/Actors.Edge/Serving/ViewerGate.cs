using Actors.Edge.Fetching;
using Actors.Edge.Settings;
using Actors.Edge.Signing;
using Actors.HttpCache.Forwarding;
using Actors.HttpCache.Values;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;

namespace Actors.Edge.Serving;

/// <summary>Checks one viewer's request before the cache sees it, and removes the parts that are not for the cache or the origin.</summary>
internal sealed class ViewerGate
{
    /// <summary>Some origins read these as another path than the edge does.</summary>
    private static readonly string[] Ambiguous = ["//", "%2F", "%5C", ";"];

    private readonly IEdge _edge;
    private readonly HttpRequest _request;
    private readonly Arrival _arrival;
    private readonly TimeProvider _time;
    private readonly Signature? _signature;
    private readonly MethodOverride[] _overrides;
    private readonly string[] _cookies;     // as the viewer has sent them; empty unless a rule reads them
    private readonly ViewerCheck? _limits;
    private (Route Route, string Target) _admitted;
    private bool _usesSignature;

    public ViewerGate(IEdge edge, HttpRequest request, Arrival arrival, MethodOverride[] overrides, TimeProvider time)
    {
        (_edge, _request, _arrival, _overrides, _time) = (edge, request, arrival, overrides, time);
        (AskedPath, AskedQuery) = (UrlText.Path(request), UrlText.Query(request));
        (Route, Target) = (arrival.Site.RouteOf(AskedPath), AskedPath);
        _signature = arrival.Site.HasPrivatePaths ? new Signature(request) : null;
        _cookies = arrival.Site.ReadsCookies ? [.. CookieFilter.CookiesOf(request)] : [];
        _limits = arrival.Site.LimitsViewers ? new ViewerCheck(arrival.Viewer.Address) : null;
    }

    public string AskedPath { get; }
    public string AskedQuery { get; }

    /// <summary>Of <see cref="Target"/>.</summary>
    public Route Route { get; private set; }

    /// <summary>The path and query that were admitted last, as they are in the key.</summary>
    public string Target { get; private set; }

    /// <summary>The request only reads, so another object may answer it.</summary>
    public bool IsRead => _request.Method is "GET" or "HEAD" && _request.Headers.SecWebSocketKey.Count == 0
        && _request.HttpContext.Features.Get<IHttpRequestBodyDetectionFeature>()?.CanHaveBody != true;

    /// <summary>A WebSocket over HTTP/2 comes as <c>CONNECT</c> (RFC 8441), and reaches the origin as <c>GET</c>.</summary>
    private string MethodAtOrigin => HttpMethods.IsConnect(_request.Method) && IsWebSocket ? HttpMethods.Get : _request.Method;

    private bool IsWebSocket =>
        "websocket".Equals(_request.HttpContext.Features.Get<IHttpExtendedConnectFeature>()?.Protocol, StringComparison.OrdinalIgnoreCase);

    private bool IsGetOrHeadAtOrigin => HttpMethods.IsGet(MethodAtOrigin) || HttpMethods.IsHead(MethodAtOrigin);

    public static string ServerOf(HttpRequest request) => $"{request.Scheme}://{request.Host.ToUriComponent()}";

    /// <summary>The path and query in the viewer's spelling, which a signature needs.</summary>
    public static string RawTarget(HttpRequest request) =>
        RawPath(request) is ['/', ..] raw ? raw + request.QueryString : UrlText.Of(request);

    /// <returns>Null when the request may pass.</returns>
    public OwnAnswer? Admit()
    {
        var (asked, behavior) = (Route, Route.Behavior);
        if ((CheckViewer(asked, AskedPath) ?? Redirect()) is { } answer)
            return answer;
        var index = AskedPath.EndsWith('/') ? behavior.Pages.Index : null;
        var route = index is null ? asked : asked.Site.RouteOf(AskedPath + index);
        if ((asked.IsHttpsOnly || route.IsHttpsOnly) && !_request.IsHttps)
            return ToHttps();
        if (IsOwnPreflight(asked))
            return new(200, "This path allows requests from other sites.");
        Route[] readings = [asked, .. asked.Site.OtherReadingsOf(asked, AskedPath)];
        var refusal = CheckPath(asked, AskedPath) ?? CheckSignature(asked, null) ?? CheckAccessOfReadings(asked, AskedPath, null)
            ?? CheckRewrite(asked, AskedPath, null) ?? FirstRefusal(readings, CheckMethod) ?? CheckSize(readings);
        if (index is not null)
            refusal ??= CheckViewer(route, AskedPath + index) ?? CheckPath(route, AskedPath + index)
                ?? (route.SignedBy == asked.SignedBy ? null : CheckSignature(route, null))
                ?? CheckAccessOfReadings(route, AskedPath + index, null) ?? CheckRewrite(route, AskedPath + index, null);
        if (refusal is not null)
            return refusal;
        var signature = _usesSignature ? _signature : null;
        if (behavior.Redirects && !HasRuleByHost(AskedPath + index) && _edge.NearerUrl(_request, asked.Site, signature) is { } url)
            return new(307, "Another edge is nearer.", ("Location", url));
        _request.QueryString = signature?.OtherQuery ?? _request.QueryString;

        // Another method keeps its path. It still needs the signature of the index object, with which the origin may answer.
        if (!IsGetOrHeadAtOrigin)
            (route, index) = (asked, null);
        route.Behavior.Cache.Apply(_request);
        Enter(route, AskedPath + index + UrlText.Query(_request));
        _admitted = (Route, Target);
        return null;
    }

    /// <summary>For the object that was admitted last.</summary>
    public Visit Visit()
    {
        var arrival = Route.Behavior.StickyCookie?.PositionIn(_cookies) is { } position
            ? _arrival with { Viewer = _arrival.Viewer with { StickyOrigin = position } }
            : _arrival;
        var visit = _edge.Visit(_request, arrival, Route, Target);
        visit.MethodOverrides = _overrides;
        visit.Bypasses = Route.Behavior.Cache.IsCached && Bypasses();
        return visit;
    }

    /// <summary>Goes back to the object that <see cref="Admit"/> has let pass.</summary>
    public void LeavePage() => (Route, Target) = _admitted;

    /// <summary>Admits another object in place of the asked one. The viewer must be allowed to ask for that object itself.</summary>
    public OwnAnswer? AdmitPage(string path)
    {
        var route = _arrival.Site.RouteOf(path);
        var refusal = route.IsHttpsOnly && !_request.IsHttps
            ? ToHttps()
            : CheckViewer(route, path) ?? CheckPath(route, path) ?? CheckSignature(route, path)
                ?? CheckAccessOfReadings(route, path, path) ?? CheckRewrite(route, path, path);
        if (refusal is null)
            Enter(route, path);
        return refusal;
    }

    private static string RawPath(HttpRequest request) =>
        request.HttpContext.Features.GetRequiredFeature<IHttpRequestFeature>().RawTarget.Split('?')[0];

    private static OwnAnswer? FirstRefusal(Route[] routes, Func<Route, OwnAnswer?> check) =>
        routes.Select(check).FirstOrDefault(refusal => refusal is not null);

    private void Enter(Route route, string target)
    {
        (Route, Target) = (route, target);
        var (behavior, headers) = (route.Behavior, _request.Headers);
        headers.Remove(PeerRequest.Header);
        behavior.OriginHeaders.RemoveFrom(headers);
        route.CookiesFor(_request.Method).Apply(_request);
        if (behavior is { Cache.IsCached: true, ObeysReloads: false })
            (headers.CacheControl, headers.Pragma) = (default, default);

        // A bucket gets none of these, so they must not keep its answer from being shared.
        if (behavior.HasOnlyBuckets && IsRead)
        {
            var unsent = headers.Keys.Where(name => !HarmlessHeaders.Common.IsHarmless(name) && !Validators.Conditions.Contains(name));
            foreach (var name in unsent.ToArray())
                headers.Remove(name);
        }
    }

    /// <summary>A change must reach the cache, which drops its copy. The <c>CONNECT</c> of a WebSocket must not.</summary>
    private bool Bypasses()
    {
        if (!IsGetOrHeadAtOrigin)
            return false;
        if (HttpMethods.IsConnect(_request.Method) || SkipsCache(Route, Target))
            return true;
        foreach (var (target, rewritten) in RewrittenObjectsOf(Route, Target))
        {
            if (SkipsCache(target, rewritten))
                return true;
        }

        return false;
    }

    private bool SkipsCache(Route route, string path) =>
        route.SkipsCache(_cookies) || Array.Exists(route.Site.OtherReadingsOf(route, path), other => other.SkipsCache(_cookies));

    private (Route Route, string Path)[] RewrittenObjectsOf(Route route, string target) =>
        _arrival.Site.Settings.Rewrites.IsEmpty ? [] : _arrival.Site.RewrittenObjectsOf(route, _arrival.Viewer.Name, target);

    /// <summary>Under the name of a nearer edge, a rewrite would no longer fit, or a redirect would send the viewer back.</summary>
    private bool HasRuleByHost(string path) => _arrival.Site.Settings.Rewrites.Find(_arrival.Viewer.Name, path)?.Host is not null
        || _arrival.Site.Settings.Redirects.Find(_arrival.Site.Host, AskedPath) is not null;

    private OwnAnswer? Redirect()
    {
        var rules = _arrival.Site.Settings.Redirects;
        if (rules.IsEmpty || rules.Find(_arrival.Viewer.Name, AskedPath) is not { } rule)
            return null;
        var location = _signature is not null && rule.ServerFor(AskedPath) is { } server
            ? server + RawTarget(_request)
            : rule.LocationOf(AskedPath, AskedQuery);
        return new(rule.Status ?? (IsRead ? 301 : 308), "This URL has moved.", ("Location", location));
    }

    /// <summary>A viewer at the default port may have come through a port mapping, so it goes to the default port again.</summary>
    private OwnAnswer ToHttps()
    {
        var port = _request.Host.Port is null or 80 || _edge.TlsPort is null or 443 ? "" : $":{_edge.TlsPort}";
        return new(IsRead ? 301 : 308, "This path needs HTTPS.",
            ("Location", $"https://{_arrival.Viewer.Name}{port}{RawTarget(_request)}"));
    }

    /// <summary>The settings allow other sites, and the origin gets no <c>OPTIONS</c>.</summary>
    private bool IsOwnPreflight(Route route) => HttpMethods.IsOptions(_request.Method)
        && _request.Headers.AccessControlRequestMethod.Count > 0 && route.Behavior.ResponseHeaders.Adds("Access-Control-Allow-Origin")
        && (route.Behavior.HasOnlyBuckets || route.Methods?.Contains("OPTIONS") == false);

    /// <summary>Another spelling of a path escapes no limit.</summary>
    private OwnAnswer? CheckViewer(Route route, string path) => _limits?.Check(route) ?? CheckReadings(route, path);

    private OwnAnswer? CheckReadings(Route route, string path) =>
        _limits is null ? null : FirstRefusal(route.Site.OtherReadingsOf(route, path), _limits.Check);

    /// <param name="page">See <see cref="CheckSignature"/>.</param>
    private OwnAnswer? CheckAccessOfReadings(Route route, string path, string? page) =>
        route.Site.OtherReadingsOf(route, path) is [_, ..] others ? FirstRefusal(others, other => CheckAccess(other, page)) : null;

    private OwnAnswer? CheckAccess(Route route, string? page) =>
        route.IsHttpsOnly && !_request.IsHttps ? ToHttps() : CheckSignature(route, page);

    /// <summary>A rewrite opens nothing. The viewer must also pass the checks of the new path, if that has the same server.</summary>
    /// <param name="page">See <see cref="CheckSignature"/>.</param>
    private OwnAnswer? CheckRewrite(Route route, string path, string? page)
    {
        foreach (var (target, rewritten) in RewrittenObjectsOf(route, path))
        {
            var refusal = UrlRule.HasDotSegment(rewritten)
                ? new(400, "A rewritten path may not contain the segments '.' and '..'.")
                : CheckPath(route.Site.RouteOf(rewritten), rewritten) ?? CheckReadings(target, rewritten);
            if (!ReferenceEquals(target, route))
                refusal ??= _limits?.Check(target) ?? CheckAccess(target, page);
            refusal ??= CheckAccessOfReadings(target, rewritten, page);
            if (refusal is not null)
                return refusal;
        }

        return null;
    }

    private OwnAnswer? CheckPath(Route route, string path) =>
        _signature is not null && !IsPlain(route, path)
            ? new(403, "This distribution has private paths, so a path may not contain .., //, %2F, %5C, a semicolon or needless escapes.")
        : (route.Behavior.HasFolder || route.Site.GuardsSomePaths) && OriginAddress.MayLeaveFolder(path)
            ? new(400, "A path may not contain an escaped '..'.")
        : null;

    /// <summary>The origin decodes the path. The decoded path must need the same keys as the path that chose the route.</summary>
    private bool IsPlain(Route route, string path) =>
        Uri.UnescapeDataString(RawPath(_request)) == _request.PathBase.Value + _request.Path.Value && !Ambiguous.Any(path.Contains)
        && route.Site.DecodedRouteOf(path).SignedBy == route.SignedBy;

    /// <param name="page">The path that the signature must cover. Null for the URL of the request.</param>
    private OwnAnswer? CheckSignature(Route route, string? page)
    {
        var (signature, hasLease) = (route.SignedBy is null ? null : _signature, _arrival.TrustedFrom is null);
        _usesSignature |= signature is not null;
        if (signature?.Refusal(
            SignedServers(route).Select(server => server + (page ?? RawPath(_request) + signature.OtherQuery.Value)),
            _arrival.Viewer.Address, _time.GetUtcNow(), id => _arrival.KeyOf(id, route.SignedBy!)) is { } refusal)
            return new(403, refusal);
        if (signature is not null && !hasLease && !route.Site.Settings.TrustsKeysWhenCutOff)
            return new(503, "This edge is cut off, so it does not know whether the key is still valid.", ("Retry-After", "1"));
        return null;
    }

    private IEnumerable<string> SignedServers(Route route)
    {
        var isUpgraded = _request.IsHttps && (route.IsHttpsOnly || route.Site.RouteOf(AskedPath).IsHttpsOnly);
        var sources = new RedirectSources(_request, _arrival.Viewer.Name, AskedPath, isUpgraded);
        return _edge.SignedServers(_request, route.Site).Concat(sources.In(route.Site.Settings.Redirects, _edge.PlainPorts));
    }

    private OwnAnswer? CheckMethod(Route route)
    {
        var isAllowed = route.Allows(MethodAtOrigin);
        foreach (var named in _overrides)
            isAllowed &= named.IsOneMethod && route.Allows(named.Method.ToUpperInvariant());
        if (isAllowed)
            return null;
        var allowed = string.Join(", ", route.Methods ?? Behavior.UsualMethods);
        var text = route.Methods is null ? "This path does not allow the method of the request." : $"This path allows {allowed}.";
        return new(405, text, ("Allow", allowed));
    }

    private OwnAnswer? CheckSize(Route[] routes)
    {
        var size = _request.HttpContext.Features.Get<IHttpMaxRequestBodySizeFeature>();
        var limit = routes.Min(route => route.MaxUpload(size?.MaxRequestBodySize));
        var isHttp1 = !HttpProtocol.IsHttp2(_request.Protocol) && !HttpProtocol.IsHttp3(_request.Protocol);

        // Without a limit of its own, the server reads a refused body for some seconds. Else a reset could overtake the answer.
        if (size is { IsReadOnly: false })
            size.MaxRequestBodySize = isHttp1 ? null : limit;
        if (isHttp1 && limit is { } most && _request.Headers.TransferEncoding.Count > 0)
            _request.Body = new LimitedUpload(_request.Body, most);
        var isTooLong = _request.ContentLength > limit;
        if (!isTooLong)
            return null;

        // The server drops the connection if the body takes too long. A client that reused it would lose its next request.
        var text = $"An upload to this path may have at most {limit} bytes (max-upload).";
        return HttpProtocol.IsHttp11(_request.Protocol) ? new(413, text, ("Connection", "close")) : new(413, text);
    }
}
