using System.Collections.Frozen;
using System.Text.RegularExpressions;
using Microsoft.AspNetCore.Http;

namespace Actors.HttpCache.Values;

/// <summary>The parts of a response that edges need from each other and from the origin, and that no viewer gets.</summary>
internal static partial class InternalHeaders
{
    /// <summary>Marks a variant that the cache has compressed, if it has no <c>ETag</c> that says so.</summary>
    public const string Compressed = "Actors-Compressed";

    private static readonly FrozenSet<string> Names =
        FrozenSet.Create(StringComparer.OrdinalIgnoreCase, "Cache-Tag", "Surrogate-Key", Freshness.OriginAgeHeader, Compressed);

    /// <summary>A bucket's metadata counts too, because the copies of earlier versions have it.</summary>
    public static bool Contains(string name) => Names.Contains(name) || name.StartsWith("x-goog-meta-", StringComparison.OrdinalIgnoreCase);

    /// <summary>The lines may have a <c>Cache-Status</c> that shows a key.</summary>
    public static bool MayShowKey(ReadOnlySpan<byte> lines) => lines.IndexOf("; key=\""u8) >= 0;

    public static void Remove(IHeaderDictionary headers)
    {
        foreach (var name in headers.Select(header => header.Key).Where(Contains).ToArray())
            headers.Remove(name);
        if (headers.TryGetValue("Cache-Status", out var lines) && Key().IsMatch(lines.ToString()))
            headers["Cache-Status"] = lines.Select(line => Key().Replace(line!, "")).ToArray();
    }

    [GeneratedRegex(@"; key=""(\\.|[^""\\])*""")]
    private static partial Regex Key();
}
