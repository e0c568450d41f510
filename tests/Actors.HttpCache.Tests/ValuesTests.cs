using Actors.HttpCache.Values;
using CsCheck;
using Microsoft.AspNetCore.Http;

namespace Actors.HttpCache.Tests;

public sealed class ValuesTests
{
    private static readonly DateTimeOffset Now = new(2026, 1, 2, 3, 4, 5, TimeSpan.Zero);

    [Theory]
    [InlineData("", "Cache-Control: max-age=9", true)]
    [InlineData("", "Cache-Control: no-store, max-age=9", false)]
    [InlineData("", "Cache-Control: private, max-age=9", false)]
    [InlineData("", "Cache-Control: max-age=9|Set-Cookie: a=b", false)]
    [InlineData("", "Cache-Control: max-age=9|Vary: Accept, *", false)]
    [InlineData("", "Content-Type: text/plain", false)]
    [InlineData("", "ETag: \"a\"", true)]
    [InlineData("Cache-Control: no-store", "Cache-Control: max-age=9", false)]
    [InlineData("Authorization: Basic eA==", "Cache-Control: max-age=9", false)]
    [InlineData("Authorization: Basic eA==", "Cache-Control: max-age=9, public", true)]
    [InlineData("Authorization: Basic eA==", "Cache-Control: s-maxage=9", true)]
    [InlineData("Authorization: Basic eA==", "Cache-Control: max-age=9, must-revalidate", true)]
    [InlineData("Cookie: a=b", "ETag: \"a\"", false)]
    [InlineData("Cookie: a=b", "Cache-Control: max-age=9", true)]
    public void Only_responses_for_everybody_are_stored(string request, string response, bool allowed)
    {
        var headers = Headers(response);
        Assert.Equal(allowed, Storability.Allows(Headers(request), 200, headers, Freshness.Of(200, headers, Now, Now)));
    }

    [Theory]
    [InlineData(200, "max-age=9, no-store, must-understand", true)]
    [InlineData(599, "max-age=9, no-store, must-understand", false)]
    [InlineData(599, "max-age=9, must-understand", false)]
    [InlineData(599, "max-age=9", true)]
    [InlineData(206, "max-age=9", false)]
    [InlineData(304, "max-age=9", false)]
    public void With_must_understand_only_a_known_status_is_stored(int status, string control, bool allowed)
    {
        var headers = Headers("Cache-Control: " + control);
        Assert.Equal(allowed, Storability.Allows(new HeaderDictionary(), status, headers, Freshness.Of(status, headers, Now, Now)));
    }

    [Theory]
    [InlineData("Accept", "Accept: a, b", "Accept: a,b", true)]
    [InlineData("accept", "Accept: a, b", "Accept: b, a", false)]
    [InlineData("Accept", "", "Accept: ", false)]
    [InlineData("Accept-Encoding", "Accept-Encoding: gzip, BR", "Accept-Encoding: br,gzip", true)]
    [InlineData("Accept-Language", "Accept-Language: de-AT, en", "Accept-Language: de-at,EN", true)]
    [InlineData("Accept-Language", "Accept-Language: de, en", "Accept-Language: en, de", false)]
    [InlineData("Accept, Foo", "Accept: a|Foo: 1", "Accept: a|Foo: 2", false)]
    [InlineData("Foo", "Accept: a|Foo: 1", "Accept: b|Foo: 1", true)]
    [InlineData("*", "", "", false)]
    public void A_variant_answers_requests_with_the_same_values(string vary, string first, string second, bool matches) =>
        Assert.Equal(matches, VaryKey.Of(Headers("Vary: " + vary), Headers(first)).Matches(Headers(second)));

    [Theory]
    [InlineData("If-None-Match: \"a\"", true)]
    [InlineData("If-None-Match: W/\"a\"", true)]
    [InlineData("If-None-Match: \"b\", \"a\"", true)]
    [InlineData("If-None-Match: *", true)]
    [InlineData("If-None-Match: \"b\"|If-Modified-Since: Fri, 02 Jan 2026 03:04:05 GMT", false)]
    [InlineData("If-Modified-Since: Fri, 02 Jan 2026 03:04:05 GMT", true)]
    [InlineData("If-Modified-Since: Thu, 01 Jan 2026 03:04:05 GMT", false)]
    [InlineData("If-Modified-Since: yesterday", false)]
    [InlineData("", false)]
    public void A_client_that_has_the_response_is_told_so(string request, bool has) =>
        Assert.Equal(has, Validators.ClientHas(Headers(request), Headers("ETag: \"a\"|Last-Modified: Fri, 02 Jan 2026 03:04:05 GMT")));

    [Fact]
    public void Ranges_select_the_bytes_that_plain_filters_select() =>
        Gen.Select(Gen.Select(Gen.Int[-1, 12], Gen.Int[-1, 12]).Array[1, 4], Gen.Int[0, 10]).Sample((specs, size) =>
        {
            var all = Enumerable.Range(0, size).ToList();
            var text = string.Join(", ", specs.Select(spec => $"{(spec.Item1 < 0 ? "" : spec.Item1)}-{(spec.Item2 < 0 ? "" : spec.Item2)}"));
            var ranges = ByteRange.Of("bytes=" + text, size);
            var isUnreadable = specs.Any(spec => spec is ( < 0, < 0) || (spec is ( >= 0, >= 0) && spec.Item2 < spec.Item1));
            var asksForEndOfEmptyBody = size == 0 && specs.Any(spec => spec is ( < 0, > 0));
            if (isUnreadable || asksForEndOfEmptyBody)
            {
                Assert.Null(ranges);
                return;
            }

            var expected = specs.SelectMany(spec => spec.Item1 < 0 ? all.TakeLast(spec.Item2) : all.Where(i => i >= spec.Item1 && (spec.Item2 < 0 || i <= spec.Item2)));
            var actual = ranges!.SelectMany(range => all.Skip((int)range.From).Take((int)range.Length)).ToList();
            Assert.Equal(expected.Distinct().Order(), actual.Order()); // no byte twice
        });

    [Theory]
    [InlineData("bytes=5-6,0-1", "5-6 0-1")]
    [InlineData("bytes=0-3, 2-5", "0-5")]
    [InlineData("bytes=0-1,2-3", "0-3")]
    [InlineData("bytes=50-,-2", "8-9")]
    [InlineData("bytes=10-", "")]
    [InlineData("lines=0-1", null)]
    [InlineData("bytes=", null)]
    [InlineData("bytes=0-0,2-2,4-4,6-6,8-8,0-0,2-2,4-4,6-6,8-8,0-0,2-2,4-4,6-6,8-8,0-0", "2-2 4-4 6-6 8-8 0-0")]
    [InlineData("bytes=0-0,2-2,4-4,6-6,8-8,0-0,2-2,4-4,6-6,8-8,0-0,2-2,4-4,6-6,8-8,0-0,2-2", null)] // 17
    public void Ranges_that_touch_are_joined_and_too_many_mean_the_whole(string header, string? ranges) =>
        Assert.Equal(ranges, ByteRange.Of(header, 10) is { } found ? string.Join(' ', found.Select(range => $"{range.From}-{range.End - 1}")) : null);

    [Fact]
    public void The_key_is_a_string_of_a_structured_field() =>
        Assert.Equal("""actors; fwd=method; key="http://a/?\"\\" """.Trim(), new CacheStatus("method") { Key = new CacheKey("""http://a/?"\""") }.ToString());

    [Theory, Gate]
    [InlineData("/a/b?c=d&e=%7E", "/a/b?c=d&e=%7E")]
    [InlineData("/%7Ea%2fb", "/~a%2Fb")]
    [InlineData("/a%252Fb%2541", "/a%252Fb%2541")]
    [InlineData("/a/%2E%2E/b", "/b")] // as the server reads it
    [InlineData("/a\\b|%5c", "/a%5Cb%7C%5C")]
    [InlineData("/100%", "/100%25")]
    [InlineData("/%C3%a4", "/%C3%A4")]
    public async Task Equal_urls_have_one_spelling_and_different_urls_stay_different(string target, string spelling)
    {
        var asked = "";
        await using var site = await Site.StartRawAsync((head, stream) =>
        {
            asked = head.Split(' ')[1];
            return stream.WriteAsync("HTTP/1.1 200 OK\r\nContent-Length: 0\r\n\r\n"u8.ToArray()).AsTask();
        });
        var answer = await site.SendRawAsync($"GET {target} HTTP/1.1\r\nHost: HOST\r\nConnection: close\r\n\r\n");
        Assert.Equal(spelling, asked);
        Assert.Contains($"key=\"{site.Client.BaseAddress!.ToString().TrimEnd('/')}{spelling}\"", answer, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("POST", 200, "Location: /b|Content-Location: http://Shop.test:80/c", "http://shop.test/a http://shop.test/b http://shop.test/c")]
    [InlineData("DELETE", 204, "Location: http://other.test/b", "http://shop.test/a")]
    [InlineData("PUT", 302, "", "http://shop.test/a")]
    [InlineData("POST", 500, "Location: /b", "")]
    [InlineData("GET", 200, "Location: /b", "")]
    public void A_successful_change_invalidates_its_own_urls(string method, int status, string response, string urls) =>
        Assert.Equal(urls, string.Join(' ', Invalidation.By(method, new CacheKey("http://shop.test/a"), status, Headers(response)).Select(key => key.Url)));

    private static HeaderDictionary Headers(string lines)
    {
        var headers = new HeaderDictionary();
        foreach (var line in lines.Split('|', StringSplitOptions.RemoveEmptyEntries))
            headers[line[..line.IndexOf(':')]] = line[(line.IndexOf(':') + 1)..].Trim();
        return headers;
    }
}
