using Actors.HttpCache.Storage;
using Microsoft.AspNetCore.Http;

namespace Actors.HttpCache.Values;

/// <summary>Conditional requests (RFC 9110, section 13), answered from the headers of a stored response.</summary>
internal static class Validators
{
    /// <summary>The headers with which a request asks for less than the whole object.</summary>
    public static readonly IReadOnlySet<string> Conditions = new HashSet<string>(StringComparer.OrdinalIgnoreCase)
    {
        "If-Match", "If-None-Match", "If-Modified-Since", "If-Unmodified-Since", "If-Range", "Range",
    };

    /// <summary>The client has this response already. <c>If-None-Match</c> counts before <c>If-Modified-Since</c>.</summary>
    public static bool ClientHas(IHeaderDictionary request, IHeaderDictionary response)
    {
        if (request.IfNoneMatch.Count > 0)
        {
            var tag = Opaque(response.ETag);
            return HeaderList.Split(request.IfNoneMatch).Any(known => known == "*" || (tag.Length > 0 && Opaque(known) == tag));
        }

        return HttpDate.Parse(request.IfModifiedSince) is { } since
            && HttpDate.Parse(response.LastModified.Count > 0 ? response.LastModified : response.Date) is { } modified
            && modified <= since;
    }

    /// <summary>The client's part and the stored response belong together: a strong validator says so, or the client did not ask.</summary>
    public static bool AllowRange(IHeaderDictionary request, IHeaderDictionary response)
    {
        if (request.IfRange.Count == 0)
            return true;
        var wanted = request.IfRange.ToString();
        if (wanted.StartsWith('"'))
            return wanted == response.ETag.ToString();

        // A date is strong only if the response was made at least a second after the change.
        return HttpDate.Parse(wanted) is { } date
            && HttpDate.Parse(response.LastModified) == date
            && HttpDate.Parse(response.Date) - date >= TimeSpan.FromSeconds(1);
    }

    /// <summary>Asks the origin whether one of the known responses still holds.</summary>
    /// <param name="stored">The one that fits the request. Only for this one does a date say enough.</param>
    public static void Ask(IHeaderDictionary request, StoredResponse? stored, IReadOnlyList<StoredResponse> known)
    {
        var tags = known.SelectMany(response => response.Headers["ETag"]).Select(tag => VariantTags.Original(tag!)).Distinct().ToArray();
        if (tags.Length > 0)
            request.IfNoneMatch = string.Join(", ", tags);
        if (stored?.Headers["Last-Modified"] is { Count: > 0 } modified)
            request.IfModifiedSince = modified;
    }

    /// <summary>Which of the stored responses the origin confirms by 304; null if it does not say.</summary>
    public static StoredResponse? Confirmed(IReadOnlyList<StoredResponse> known, IHeaderDictionary confirmation) =>
        known is [var single] ? single : known.FirstOrDefault(response => Opaque(response.Headers["ETag"]) == Opaque(confirmation.ETag));

    /// <summary>Weak comparison ignores the mark of a weak tag.</summary>
    public static string Opaque(string? tag) => tag is null ? "" : tag.StartsWith("W/", StringComparison.Ordinal) ? tag[2..] : tag;
}
