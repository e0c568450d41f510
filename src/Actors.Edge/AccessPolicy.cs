using System.IO.Enumeration;
using System.Net;
using System.Text;
using System.Text.Json;
using Actors.HttpCache.Values;

namespace Actors.Edge;

/// <summary>The URLs that a signature opens, for which time and for which viewers. Its JSON is that of a CloudFront policy.</summary>
/// <param name="Resource">A URL. <c>*</c> stands for any text, and <c>?</c> for one character, within scheme, host, path or query. A <c>*</c> at the end also covers the parts after it.</param>
/// <param name="Until">The signature is valid before this time.</param>
public sealed record AccessPolicy(string Resource, DateTimeOffset Until)
{
    /// <summary>The signature is valid after this time. Null for at once.</summary>
    public DateTimeOffset? From { get; init; }

    /// <summary>The addresses of the viewers. Null for all.</summary>
    public IPNetwork? Viewers { get; init; }

    /// <summary>A resource with its letters beyond ASCII as a browser sends them.</summary>
    internal static string AsSent(string resource) => PathForm.Escape(resource);

    /// <summary>Null if the bytes are no policy, or if the policy has a condition that this code cannot check.</summary>
    internal static AccessPolicy? TryRead(byte[] json)
    {
        try
        {
            using var document = JsonDocument.Parse(WithValidEscapes(json));
            var statement = document.RootElement.GetProperty("Statement").EnumerateArray().Single();
            var condition = statement.GetProperty("Condition");
            if (condition.EnumerateObject().Any(part => part.Name is not ("DateLessThan" or "DateGreaterThan" or "IpAddress")))
                return null;
            return new AccessPolicy(statement.TryGetProperty(nameof(Resource), out var resource) ? resource.ToString() : "*", Time(condition.GetProperty("DateLessThan")))
            {
                From = condition.TryGetProperty("DateGreaterThan", out var from) ? Time(from) : null,
                Viewers = condition.TryGetProperty("IpAddress", out var address) ? NetworkOf(address.GetProperty("AWS:SourceIp").ToString()) : null,
            };
        }
        catch (Exception e) when (e is JsonException or KeyNotFoundException or InvalidOperationException or FormatException or ArgumentException)
        {
            return null;
        }

        static DateTimeOffset Time(JsonElement condition) => DateTimeOffset.FromUnixTimeSeconds(condition.GetProperty("AWS:EpochTime").GetInt64());
    }

    /// <summary>Reads a network or a single address.</summary>
    /// <exception cref="FormatException">The text is neither.</exception>
    internal static IPNetwork NetworkOf(string text) => IPAddress.TryParse(text, out var one) ? new IPNetwork(one, 8 * one.GetAddressBytes().Length) : IPNetwork.Parse(text);

    /// <summary>Each part of the URL must fit by itself. Otherwise a viewer could make <c>/*.jpg</c> cover <c>/secret?.jpg</c>.</summary>
    internal bool Covers(string url)
    {
        var pattern = Resource.Contains("://", StringComparison.Ordinal) ? Resource : "*://" + Resource;
        var isOnlyServer = !pattern.EndsWith('*') && !pattern.Split("://", 2)[1].Contains('/', StringComparison.Ordinal);
        return Fits(pattern, url, "://", "/", "?") || (isOnlyServer && Fits(pattern + "/", url, "://", "/", "?"));
    }

    /// <summary>CloudFront takes a single backslash before a question mark, although JSON needs two.</summary>
    private static byte[] WithValidEscapes(byte[] json)
    {
        var parts = Encoding.Latin1.GetString(json).Split(@"\\").Select(part => part.Replace(@"\?", @"\\?", StringComparison.Ordinal));
        return Encoding.Latin1.GetBytes(string.Join(@"\\", parts));
    }

    private static bool Fits(string pattern, string text, params ReadOnlySpan<string> separators)
    {
        // A question mark may also stand for one character, unless a backslash marks it as the separator.
        if (separators is ["?"] && pattern.Split("\\?", 2) is [var ofPath, var ofQuery])
            return text.Split('?', 2) is [var path, var query] && Fits(ofPath, path) && Fits(ofQuery, query);
        if (separators.IsEmpty || text.Split(separators[0], 2) is not [var part, var rest])
            return pattern == text || pattern == "*" || FileSystemName.MatchesSimpleExpression(pattern, text, ignoreCase: false);
        var separator = separators[0];
        return (pattern.Split(separator, 2) is [var first, var later] && Fits(first, part) && Fits(later, rest, separators[1..])) || (pattern.EndsWith('*') && Fits(pattern, part));
    }

    /// <summary>The signed bytes. A URL with <c>Expires</c> does not carry them, so signer and edge must write exactly the same bytes.</summary>
    internal byte[] ToJson()
    {
        var resource = Resource.Replace("\\", "\\\\", StringComparison.Ordinal).Replace("\"", "\\\"", StringComparison.Ordinal);
        var viewers = Viewers is null ? "" : $$""","IpAddress":{"AWS:SourceIp":"{{Viewers}}"}""";
        var from = From is null ? "" : $$""","DateGreaterThan":{"AWS:EpochTime":{{From.Value.ToUnixTimeSeconds()}}}""";
        var until = $$"""{"AWS:EpochTime":{{Until.ToUnixTimeSeconds()}}}""";
        return Encoding.UTF8.GetBytes("{\"Statement\":[{\"Resource\":\"" + resource + "\",\"Condition\":{\"DateLessThan\":" + until + viewers + from + "}}]}");
    }
}
