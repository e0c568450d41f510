using Microsoft.AspNetCore.Http;

namespace Actors.HttpCache.Values;

/// <summary>The <c>ETag</c> of a variant that the cache has compressed. Its bytes are not the origin's, so neither is its tag.</summary>
/// <remarks>
/// <c>"1"</c> becomes <c>W/"1-edge-br"</c>, and <c>W/"1"</c> becomes <c>W/"1-edge-weak-br"</c>.
/// The mark tells the two apart, because <c>If-Match</c> needs a strong tag back.
/// </remarks>
internal static class VariantTags
{
    private const string Weak = "W/";

    private static readonly (string Text, bool IsOfWeak)[] Marks =
    [
        ("-edge-br", false), ("-edge-zstd", false), ("-edge-gzip", false),
        ("-edge-weak-br", true), ("-edge-weak-zstd", true), ("-edge-weak-gzip", true),
    ];

    private static readonly string[] Conditions = ["If-Match", "If-None-Match"];

    /// <param name="coding"><c>br</c>, <c>zstd</c> or <c>gzip</c>.</param>
    public static string Of(string tag, string coding)
    {
        var mark = tag.StartsWith(Weak, StringComparison.Ordinal) ? "-edge-weak-" : "-edge-";
        return (tag.StartsWith('"') ? Weak : "") + tag.Insert(EndOf(tag), mark + coding);
    }

    public static bool IsMade(string? tag) => tag is not null && MarkOf(tag).Text is not null;

    /// <summary>The tag that the origin gave to the response from which the variant was made. Any other tag stays as it is.</summary>
    public static string Original(string tag)
    {
        var (mark, isOfWeak) = MarkOf(tag);
        if (mark is null)
            return tag;
        var unmarked = tag.Remove(EndOf(tag) - mark.Length, mark.Length);
        return (isOfWeak ? Weak : "") + Validators.Opaque(unmarked);
    }

    /// <summary>Gives the conditions of a request the origin's own tags.</summary>
    public static void RestoreConditions(IHeaderDictionary request)
    {
        // The origin's bytes do not continue a compressed body, so such a client gets the whole object.
        if (IsMade(request.IfRange) || HeaderList.Split(request.IfMatch).Any(IsMade))
        {
            request.Remove("Range");
            request.Remove("If-Range");
        }

        foreach (var name in Conditions)
        {
            if (HeaderList.Split(request[name]).Any(IsMade))
                request[name] = string.Join(", ", HeaderList.Split(request[name]).Select(Original).Distinct());
        }
    }

    /// <summary>Gives the origin's 304 the tag of the variant that the client has.</summary>
    public static void RestoreConfirmed(IHeaderDictionary request, int status, IHeaderDictionary response)
    {
        if (status != StatusCodes.Status304NotModified)
            return;
        var confirmed = Validators.Opaque(response.ETag);
        var held = HeaderList.Split(request.IfNoneMatch).FirstOrDefault(tag => Validators.Opaque(Original(tag)) == confirmed);
        if (!IsMade(held))
            return;
        response.ETag = held;
        AcceptedCodings.AddToVary(response);
    }

    private static (string? Text, bool IsOfWeak) MarkOf(string tag) =>
        Array.Find(Marks, mark => tag.AsSpan(..EndOf(tag)).EndsWith(mark.Text, StringComparison.Ordinal));

    /// <summary>Many origins leave out the quotes.</summary>
    private static int EndOf(string tag) => tag.EndsWith('"') ? tag.Length - 1 : tag.Length;
}
