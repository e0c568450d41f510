using System.Globalization;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Primitives;

namespace Actors.HttpCache.Values;

/// <summary><c>Accept-Encoding</c> in one of eight spellings, for the key and for the origin.</summary>
internal static class AcceptedCodings
{
    private static readonly string[] Plain = ["identity", "br", "gzip", "br,gzip", "zstd", "br,zstd", "gzip,zstd", "br,gzip,zstd"];

    /// <summary>Leaves out other codings, and those that the client likes less than gzip.</summary>
    public static string Of(StringValues lines)
    {
        var list = lines.ToString();
        var gzip = Quality(list, "gzip");
        return Plain[(IsWanted("br") ? 1 : 0) + (gzip > 0 ? 2 : 0) + (IsWanted("zstd") ? 4 : 0)];

        bool IsWanted(string coding) => Quality(list, coding) is > 0 and var quality && quality >= gzip;
    }

    public static bool AreInVary(StringValues vary) => HeaderList.Split(vary).Contains("Accept-Encoding", StringComparer.OrdinalIgnoreCase);

    public static void AddToVary(IHeaderDictionary response)
    {
        if (!AreInVary(response.Vary))
            response.Append("Vary", "Accept-Encoding");
    }

    /// <summary>0 if the client does not accept the coding. Hits ask this, so it makes no strings.</summary>
    public static double Quality(ReadOnlySpan<char> list, string coding)
    {
        var ofOthers = 0.0;
        foreach (var range in list.Split(','))
        {
            var element = list[range];
            var end = element.IndexOf(';') is >= 0 and var semicolon ? semicolon : element.Length;
            var name = element[..end].Trim();
            if (name.Equals(coding, StringComparison.OrdinalIgnoreCase))
                return Weight(element[end..]);
            if (name is "*")
                ofOthers = Weight(element[end..]);
        }

        return ofOthers;
    }

    private static double Weight(ReadOnlySpan<char> parameter) => parameter.IsEmpty ? 1
        : double.TryParse(parameter[(parameter.IndexOf('=') + 1)..], CultureInfo.InvariantCulture, out var weight) ? weight : 0;
}
