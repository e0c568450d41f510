using Actors.HttpCache.Values;
using Microsoft.AspNetCore.Http;

namespace Actors.HttpCache.Fetching;

/// <summary>Chooses a compressed variant for a text that the origin sends without a coding, and changes the headers to its own.</summary>
/// <remarks>Each method returns the variant's coding, or null if the body stays as it is.</remarks>
internal static class Compression
{
    /// <summary>A shorter response is hardly worth it.</summary>
    private const int MinLength = 1024;

    /// <summary>A browser adds these also to the requests that another site makes it send.</summary>
    private static readonly string[] Credentials = ["Cookie", "Authorization"];

    /// <summary>A cache has given the response its coding, and not the origin.</summary>
    public static bool IsMade(IHeaderDictionary response) =>
        VariantTags.IsMade(response.ETag) || response.ContainsKey(InternalHeaders.Compressed);

    /// <summary>A stored copy is for everybody, unless credentials are in its key.</summary>
    public static string? ForStored(CompressionScope scope, IHeaderDictionary request, int status, IHeaderDictionary response)
    {
        var isPersonal = HeaderList.Split(response.Vary).Intersect(Credentials, StringComparer.OrdinalIgnoreCase).Any(request.ContainsKey);
        return Allows(scope, isPersonal, status, response) ? Choose(["br", "zstd", "gzip"], request, response) : null;
    }

    /// <summary>Prefers gzip, because each client has an encoder of its own, and gzip does better in little memory.</summary>
    public static string? ForPassing(
        CompressionScope scope, IHeaderDictionary request, bool isPersonal, int status, IHeaderDictionary response)
    {
        var coding = Allows(scope, isPersonal, status, response) ? Choose(["gzip", "zstd", "br"], request, response) : null;
        if (coding is not null)
            response.Remove("Accept-Ranges");       // a later range would have the origin's bytes
        return coding;
    }

    private static bool Allows(CompressionScope scope, bool isPersonal, int status, IHeaderDictionary response)
    {
        if (scope is CompressionScope.None || status != StatusCodes.Status200OK)
            return false;
        if (response.ContentEncoding.Count > 0 || response.ContentLength < MinLength)
            return false;
        var hasDigest = response.ContentMD5.Count > 0 || response["Content-Digest"].Count > 0 || response["Repr-Digest"].Count > 0;
        if (hasDigest || HeaderList.Split(response.CacheControl).Contains("no-transform", StringComparer.OrdinalIgnoreCase))
            return false;
        return isPersonal && scope is CompressionScope.WithoutSecrets
            ? MediaTypes.IsAsset(response.ContentType)
            : MediaTypes.IsCompressible(response.ContentType);
    }

    /// <param name="codings">The first one wins among those that the client likes equally.</param>
    private static string? Choose(string[] codings, IHeaderDictionary request, IHeaderDictionary response)
    {
        AcceptedCodings.AddToVary(response);
        var accepted = request.AcceptEncoding.ToString();
        var coding = codings.MaxBy(coding => AcceptedCodings.Quality(accepted, coding))!;
        if (AcceptedCodings.Quality(accepted, coding) is not > 0)
            return null;
        response.ContentEncoding = coding;
        response.ContentLength = null;
        if (response.ETag.ToString() is { Length: > 0 } tag)
            response.ETag = VariantTags.Of(tag, coding);
        else
            response[InternalHeaders.Compressed] = coding;
        return coding;
    }
}
