using System.IO.Compression;
using Actors.HttpCache.Values;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.ResponseCompression;

namespace Actors.HttpCache.Fetching;

/// <summary>Makes a br or gzip variant of a text that the origin sends without a coding.</summary>
internal static class Compression
{
    /// <summary>A shorter response is hardly worth it.</summary>
    private const int MinLength = 1024;

    /// <summary>In the <c>ETag</c> of a variant that was made here. Its bytes are not the origin's, so neither is its tag.</summary>
    private const string Mark = "-edge-";

    /// <summary>The best one first.</summary>
    private static readonly string[] Codings = ["br", "gzip"];

    private static readonly HashSet<string> Texts = [.. ResponseCompressionDefaults.MimeTypes, "image/svg+xml", "application/manifest+json"];

    /// <summary>Changes the headers to those of the variant for a client.</summary>
    /// <returns>The variant's coding; null if the body stays as it is.</returns>
    public static string? Choose(IHeaderDictionary request, int status, IHeaderDictionary response)
    {
        if (status != StatusCodes.Status200OK || response.ContentEncoding.Count > 0 || response.ContentLength < MinLength || !IsText(response.ContentType)
            || HeaderList.Split(response.CacheControl).Contains("no-transform", StringComparer.OrdinalIgnoreCase)
            || response.ContentMD5.Count > 0 || response["Content-Digest"].Count > 0 || response["Repr-Digest"].Count > 0)
            return null;
        if (!HeaderList.Split(response.Vary).Contains("Accept-Encoding", StringComparer.OrdinalIgnoreCase))
            response.Append("Vary", "Accept-Encoding");
        var coding = Codings.MaxBy(coding => Quality(request, coding))!;
        if (Quality(request, coding) == 0)
            return null;
        response.ContentEncoding = coding;
        response.ContentLength = null;
        if (response.ETag.ToString() is [var first, ..] tag)
            response.ETag = (first == '"' ? "W/" : "") + tag.Insert(EndOf(tag), Mark + coding);
        return coding;
    }

    public static Stream Create(string coding, Stream target) =>
        coding == "br" ? new BrotliStream(target, CompressionLevel.Optimal) : new GZipStream(target, CompressionLevel.Optimal);

    /// <summary>The tag that the origin gave to the response from which this one was made.</summary>
    public static string OriginalTag(string tag) =>
        IsMade(tag) ? tag[..tag.LastIndexOf(Mark, StringComparison.Ordinal)] + tag[EndOf(tag)..] : tag;

    public static bool IsMade(string? tag) =>
        tag is not null && Codings.Any(coding => tag.AsSpan(..EndOf(tag)).EndsWith(Mark + coding, StringComparison.Ordinal));

    /// <summary>Many origins leave out the quotes.</summary>
    private static int EndOf(string tag) => tag.EndsWith('"') ? tag.Length - 1 : tag.Length;

    private static bool IsText(string? type) => type is not null && (type.StartsWith("text/", StringComparison.OrdinalIgnoreCase) || Texts.Contains(type.Split(';')[0].Trim().ToLowerInvariant()));

    private static double Quality(IHeaderDictionary request, string coding) =>
        AcceptedCodings.Quality(request.AcceptEncoding.ToString(), coding);
}
