using System.Text.RegularExpressions;
using Microsoft.AspNetCore.Http;

namespace Actors.HttpCache.Values;

/// <summary>The parts of a response that edges need from each other and from the origin, and that no viewer gets.</summary>
internal static partial class InternalHeaders
{
    public static HeaderDictionary Without(IHeaderDictionary headers)
    {
        var copy = EndToEnd.Copy(headers);
        Remove(copy);
        return copy;
    }

    public static void Remove(IHeaderDictionary headers)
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
