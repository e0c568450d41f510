using System.Text.RegularExpressions;
using Microsoft.AspNetCore.Http;

namespace Actors.HttpCache.Values;

/// <summary>The parts of a response that edges need from each other and from the origin, and that no viewer gets.</summary>
internal static partial class InternalHeaders
{
    /// <summary>Call it before the cache sees the request, so that it runs after the cache has added its status.</summary>
    public static void HideFrom(HttpResponse response) => response.OnStarting(
        static state =>
        {
            Remove(((HttpResponse)state).Headers);
            return Task.CompletedTask;
        },
        response);

    public static HeaderDictionary Without(IHeaderDictionary headers)
    {
        var copy = EndToEnd.Copy(headers);
        Remove(copy);
        return copy;
    }

    private static void Remove(IHeaderDictionary headers)
    {
        headers.Remove("Cache-Tag");
        headers.Remove("Surrogate-Key");
        headers.Remove(Freshness.OriginAgeHeader);
        if (headers.TryGetValue("Cache-Status", out var lines) && Key().IsMatch(lines.ToString()))
            headers["Cache-Status"] = lines.Select(line => Key().Replace(line!, "")).ToArray();
    }

    [GeneratedRegex(@"; key=""(\\.|[^""\\])*""")]
    private static partial Regex Key();
}
