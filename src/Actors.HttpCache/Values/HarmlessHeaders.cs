using System.Buffers;
using System.IO.Enumeration;
using Microsoft.AspNetCore.Http;

namespace Actors.HttpCache.Values;

/// <summary>The request headers that browsers, players and proxies send by themselves. Any other header may say who the user is.</summary>
/// <param name="patterns">The operator's further names, in which <c>*</c> stands for any text.</param>
internal sealed class HarmlessHeaders(IReadOnlyList<string> patterns)
{
    /// <summary>Marks a request from a trusted proxy. HTTP allows no such name, so neither a client nor an origin has it.</summary>
    private const string ByProxy = ":by-proxy";

    public static readonly HarmlessHeaders Common = new([]);

    private static readonly HashSet<string> Names = new(StringComparer.OrdinalIgnoreCase)
    {
        VaryKey.Site, "Host", "Accept", "Accept-Charset", "Accept-Encoding", "Accept-Language", "User-Agent", "Referer", "Origin",
        "Cache-Control", "Pragma", "Range", "If-Range", "If-None-Match", "If-Modified-Since", "Priority", "Upgrade-Insecure-Requests",
        "DNT", "Sec-GPC", "Save-Data", "Purpose", "Sec-Purpose", "Alt-Used", "Icy-MetaData", "X-Playback-Session-Id",
        "Via", "CDN-Loop", "traceparent", "tracestate", "X-Request-ID", "X-Request-Start", "X-Amzn-Trace-Id", "X-Cloud-Trace-Context",
        "b3", "X-B3-TraceId", "X-B3-SpanId", "X-B3-ParentSpanId", "X-B3-Sampled", "X-B3-Flags", "uber-trace-id", ByProxy,

        // Not by their prefixes: these balancers also pass on logins, in headers such as CF-Access-Jwt-Assertion.
        "X-Envoy-Expected-Rq-Timeout-Ms", "X-Envoy-Attempt-Count", "X-Envoy-Decorator-Operation",
        "X-AppGW-Trace-Id", "X-Azure-Ref", "X-Azure-FDID", "X-Azure-RequestChain", "CF-Ray",
    };

    /// <summary>Harmless only from a trusted proxy. Else one viewer could choose the answer that all later ones get.</summary>
    private static readonly HashSet<string> AboutViewer = new(StringComparer.OrdinalIgnoreCase)
    {
        "X-Original-Forwarded-For", "X-Envoy-External-Address", "X-Azure-ClientIP", "X-Azure-SocketIP",
        "CF-Visitor", "CF-IPCountry", "CF-Connecting-IP",
    };

    private static readonly SearchValues<char> InName =
        SearchValues.Create("-._*0123456789ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz");

    /// <summary>The name needs no quotes in a header or a line.</summary>
    public static bool IsPlainName(string name) => name.Length is > 0 and <= 100 && !name.AsSpan().ContainsAnyExcept(InName);

    public static void MarkAsByProxy(IHeaderDictionary request) => request[ByProxy] = "1";

    public static bool IsByProxy(IHeaderDictionary request) => request.ContainsKey(ByProxy);

    /// <summary>No answer to this request is for one user alone, unless it says so.</summary>
    public bool AreAllOf(IHeaderDictionary request) => request.Keys.All(name => IsHarmlessIn(request, name));

    /// <summary>Each header that the origin has seen is harmless, or in the key of its response.</summary>
    public bool AreAllOutsideKey(IHeaderDictionary request, IHeaderDictionary response) => PersonalOutsideKey(request, response) is null;

    /// <summary>Names a personal header of the request that is not in the key of the response. Null for none.</summary>
    public string? PersonalOutsideKey(IHeaderDictionary request, IHeaderDictionary response)
    {
        var isForOneSite = response.AccessControlAllowOrigin is { Count: > 0 } allowed && allowed == request.Origin;
        return request.Keys.FirstOrDefault(name => !IsHarmlessIn(request, name) && !IsInKey(name))
            ?? (isForOneSite && !IsInKey("Origin") ? "Origin" : null);

        bool IsInKey(string name) => HeaderList.Split(response.Vary).Contains(name, StringComparer.OrdinalIgnoreCase);
    }

    /// <summary>From any sender.</summary>
    public bool IsHarmless(string name) => Names.Contains(name)
        || name.StartsWith("Sec-Fetch-", StringComparison.OrdinalIgnoreCase)
        || name.StartsWith("Sec-CH-", StringComparison.OrdinalIgnoreCase)
        || EndToEnd.EndsHere(name)
        || FitsPattern(name);

    private bool IsHarmlessIn(IHeaderDictionary request, string name) =>
        IsHarmless(name) || (AboutViewer.Contains(name) && IsByProxy(request));

    /// <summary>A method of its own, so that the common names cost no closure.</summary>
    private bool FitsPattern(string name) => patterns.Any(pattern => FileSystemName.MatchesSimpleExpression(pattern, name));
}
