using Actors.HttpCache.Values;
using CsCheck;
using Microsoft.AspNetCore.Http;

namespace Actors.HttpCache.Tests;

public sealed class CacheControlTests
{
    [Theory]
    [InlineData("max-age=60", 60L)]
    [InlineData("MAX-AGE=60", 60L)]
    [InlineData("max-age=\"60\"", 60L)]
    [InlineData("private=\"a, max-age=5\" , max-age=60", 60L)]
    [InlineData("max-age=60, max-age=5", 60L)]
    [InlineData("max-age=99999999999999999999", 1L << 31)]
    [InlineData("max-age=-1", 0L)]
    [InlineData("max-age=1.5", 0L)]
    [InlineData("max-age", 0L)]
    [InlineData("x-max-age=60", null)]
    [InlineData(",,", null)]
    public void Seconds_are_read_tolerantly_and_an_invalid_number_means_stale(string text, long? seconds) =>
        Assert.Equal(seconds, (long?)CacheControl.Parse(text).MaxAge?.TotalSeconds);

    [Theory]
    [InlineData("max-age=60", 60)]
    [InlineData("max-age=60;note=\"why\", public", 60)]
    [InlineData("max-age=5, max-age=60", 60)]
    [InlineData("list=(a \"b\" 1.5);x, max-age=60", 60)]
    [InlineData("bytes=:aGk=:, flag=?0, max-age=60", 60)]
    [InlineData("max-age=\"60\"", null)] // no integer: this directive does not count
    [InlineData("max-age=60,", 7)]        // from here on unreadable: Cache-Control counts
    [InlineData("max-age=60 public", 7)]
    [InlineData("Max-Age=60", 7)]
    [InlineData("max-age=60, other=\"open", 7)]
    [InlineData("max-age=60, n=1.2345", 7)]
    [InlineData("", 7)]
    public void The_structured_field_for_caches_counts_as_a_whole_or_not_at_all(string text, int? seconds)
    {
        var headers = new HeaderDictionary { ["CDN-Cache-Control"] = text, ["Cache-Control"] = "max-age=7" };
        Assert.Equal(seconds, (int?)CacheControl.OfResponse(headers).MaxAge?.TotalSeconds);
    }

    [Fact]
    public void The_parsers_accept_any_text_without_an_exception() =>
        Gen.String[Gen.Char["\"\\,;=()?:*-. a1m"], 0, 30].Sample(text =>
        {
            _ = CacheControl.Parse(text).MaxAge;
            _ = StructuredDictionary.Parse(text);
            _ = ByteRange.Of("bytes=" + text, 100);
        });
}
