using System.Collections.Frozen;
using System.Text.RegularExpressions;
using Microsoft.AspNetCore.Http;

namespace Actors.HttpCache.Values;

/// <summary>The parts of a response that edges need from each other and from the origin, and that no viewer gets.</summary>
internal static partial class InternalHeaders
{
    public static readonly FrozenSet<string> Names =
        FrozenSet.Create(StringComparer.OrdinalIgnoreCase, "Cache-Tag", "Surrogate-Key", Freshness.OriginAgeHeader);

    /// <summary>The lines may have a <c>Cache-Status</c> that shows a key.</summary>
    public static bool MayShowKey(ReadOnlySpan<byte> lines) => lines.IndexOf("; key=\""u8) >= 0;

    public static void Remove(IHeaderDictionary headers)
    {
        foreach (var name in Names)
            headers.Remove(name);
        if (headers.TryGetValue("Cache-Status", out var lines) && Key().IsMatch(lines.ToString()))
            headers["Cache-Status"] = lines.Select(line => Key().Replace(line!, "")).ToArray();
    }

    [GeneratedRegex(@"; key=""(\\.|[^""\\])*""")]
    private static partial Regex Key();
}
