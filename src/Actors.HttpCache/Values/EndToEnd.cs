using Microsoft.AspNetCore.Http;

namespace Actors.HttpCache.Values;

/// <summary>Tells the headers that travel to the other end from those that belong to one connection or one proxy.</summary>
internal static class EndToEnd
{
    private static readonly HashSet<string> OneConnection = new(StringComparer.OrdinalIgnoreCase)
    {
        "Connection", "Keep-Alive", "Proxy-Connection", "Proxy-Authenticate", "Proxy-Authentication-Info", "Proxy-Authorization",
        "TE", "Trailer", "Transfer-Encoding", "Upgrade", "HTTP2-Settings",
    };

    private static readonly HashSet<string> Rewriting = new(StringComparer.OrdinalIgnoreCase)
    {
        "Forwarded", "X-Original-URL", "X-Rewrite-URL", "X-HTTP-Method-Override", "X-HTTP-Method", "X-Method-Override",
        "X-Real-IP", "X-Client-IP", "Client-IP", "True-Client-IP", "X-Cluster-Client-IP", "X-Forwarded", "Forwarded-For",
        "X-Host", "X-Original-Host", "X-Scheme", "X-Url-Scheme", "Front-End-Https",
    };

    /// <summary>The headers that may be stored or sent on; those that <c>Connection</c> names are left out too.</summary>
    public static HeaderDictionary Copy(IHeaderDictionary headers, Func<string, bool>? except = null)
    {
        var copy = new HeaderDictionary(headers.Count);
        var named = headers.Connection.Count == 0 ? [] : HeaderList.Split(headers.Connection).ToHashSet(StringComparer.OrdinalIgnoreCase);

        // These are in the key, so a client must not take them from the fetch.
        named.Remove("Host");
        named.Remove(VaryKey.Site);
        foreach (var (name, value) in headers)
        {
            if (!OneConnection.Contains(name) && !named.Contains(name) && except?.Invoke(name) != true)
                copy[name] = value;
        }

        return copy;
    }

    /// <summary>No origin gets a client's header of this name.</summary>
    public static bool EndsHere(string name) => OneConnection.Contains(name) || IsRewriting(name);

    /// <summary>A client could use this header to change a response that other clients get from the cache, because it is not part of the key.</summary>
    public static bool IsRewriting(string name)
    {
        // Many servers give both characters the same name.
        name = name.Replace('_', '-');
        return Rewriting.Contains(name) || name.StartsWith("X-Forwarded-", StringComparison.OrdinalIgnoreCase);
    }
}
