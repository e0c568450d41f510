using System.Net.Http.Headers;

namespace Actors.Edge.Tests;

/// <summary>A random URL of an origin. Each byte of a body names its viewer, and all viewers get the same validators.</summary>
internal sealed class PersonalObject
{
    private const string Past = "Thu, 01 Jan 1970 00:00:00 GMT";
    private const char Anonymous = '-';

    private static readonly string[] Allowing =
        ["Cache-Control: max-age=2", "Cache-Control: public, max-age=60", "CDN-Cache-Control: s-maxage=2"];

    private static readonly string[] NotAllowing =
    [
        "", "Cache-Control: public", "Cache-Control: public, max-age=0", "Cache-Control: max-age=0, must-revalidate",
        "Cache-Control: no-cache", "Cache-Control: public, no-cache, max-age=60", "Cache-Control: max-age=60, s-maxage=0",
        "Cache-Control: max-age=0, stale-while-revalidate=60", "Cache-Control: public, max-age=0, stale-if-error=60",
        "Cache-Control: private, max-age=60", "CDN-Cache-Control: max-age=0", "Expires: -1", $"Expires: {Past}",
    ];

    private readonly Random _random;
    private readonly string _credential;
    private readonly string[] _headers;
    private readonly int _size;
    private readonly int _status;
    private readonly bool _needsLogin;
    private readonly bool _isForAll;

    public PersonalObject(Random random)
    {
        _random = random;
        _credential = Any("Cookie", "Authorization", "X-Api-Key");
        _size = random.Next(8) == 0 ? 7 << 20 : 20;
        _status = Any(200, 200, 200, 200, 404, 500);
        _needsLogin = Any(true, false);
        var lifetime = Any([.. Allowing, .. NotAllowing]);
        var vary = Any("", "", "Vary: Accept-Language", $"Vary: {_credential}");
        string[] lines = [lifetime, vary, Any("ETag: \"1\"", "ETag: \"1\"", "ETag: W/\"1\"", ""), Any($"Last-Modified: {Past}", "")];
        _headers = [.. lines.Where(line => line.Length > 0)];
        _isForAll = Allowing.Contains(lifetime) && vary != $"Vary: {_credential}";
    }

    public Outage Outage { get; private set; }

    /// <summary>Draws the requests that come at the same time, and the condition of the origin.</summary>
    public (char Viewer, string[] Headers)[] NextCrowd()
    {
        Outage = Any(Outage.None, Outage.None, Outage.None, Outage.None, Outage.Unreachable, Outage.Error);
        return [.. _random.GetItems(['a', 'b', Anonymous], Any(1, 1, 5)).Select(viewer => (viewer, HeadersOf(viewer).ToArray()))];
    }

    /// <param name="header">Reads a header of the request.</param>
    public (int Status, string[] Headers, byte[] Body) Answer(Func<string, string?> header)
    {
        var viewer = header(_credential)?[^1] ?? Anonymous;
        if (Outage is Outage.Error)
            return (503, [], []);
        if (viewer == Anonymous && _needsLogin)
            return (401, [], []);
        if ((header("If-None-Match") ?? header("If-Modified-Since")) is not null)
            return (304, _headers, []);
        if (_status != 200 || header("Range") is not { } text)
            return (_status, _headers, BodyOf(viewer, _size));
        var range = RangeHeaderValue.Parse(text).Ranges.Single();
        var (from, to) = (range.From!.Value, range.To!.Value);
        return (206, [.. _headers, $"Content-Range: bytes {from}-{to}/{_size}"], BodyOf(viewer, to - from + 1));
    }

    /// <returns>Whether a user has got a body of their own.</returns>
    public bool Check(char viewer, HttpResponseMessage response, string settings)
    {
        using var bytes = new MemoryStream();
        response.Content.ReadAsStream().CopyTo(bytes);
        var body = bytes.GetBuffer();
        var hasLeaked = "ab".Any(user => user != viewer && body.Contains(MarkOf(user)));
        Assert.False(hasLeaked && !_isForAll,
            $"'{viewer}' got another's body with '{settings}', by {_credential}, with the outage {Outage}: {response}");
        return viewer != Anonymous && body.Contains(MarkOf(viewer));
    }

    /// <summary>No text of an edge has this byte.</summary>
    private static byte MarkOf(char viewer) => (byte)(viewer + 128);

    private static byte[] BodyOf(char viewer, long length) => [.. Enumerable.Repeat(MarkOf(viewer), (int)length)];

    private IEnumerable<string> HeadersOf(char viewer)
    {
        if (viewer != Anonymous)
            yield return $"{_credential}: user={viewer}";
        if (_size > 20 || _random.Next(4) == 0)
        {
            var from = Any(_size - 10, _size * 3 / 4);
            yield return $"Range: bytes={from}-{from + 4}";
        }

        yield return $"Accept-Language: {Any("en", "en", "de")}";
    }

    private T Any<T>(params T[] choices) => choices[_random.Next(choices.Length)];
}

internal enum Outage
{
    None,
    Unreachable,
    Error,
}
