using Actors.HttpCache.Values;
using CsCheck;
using Microsoft.AspNetCore.Http;

namespace Actors.HttpCache.Tests;

public sealed class FreshnessTests
{
    private static readonly DateTimeOffset Now = new(2026, 1, 2, 3, 4, 5, TimeSpan.Zero);
    private static readonly string[] Strictness = ["", "", "no-cache", "must-revalidate", "proxy-revalidate"];

    [Fact]
    public void Age_lifetime_and_decision_are_those_of_the_plain_model()
    {
        var seconds = Gen.Int[-1, 20];
        Gen.Select(
            Gen.Select(seconds, seconds, seconds, seconds),
            Gen.Select(seconds, seconds, Gen.Int[0, 4].Select(i => Strictness[i]), Gen.Int[0, 60]))
            .Select((a, b) => new PlainModel(a.Item1, a.Item2, a.Item3, a.Item4, b.Item1, b.Item2, b.Item3, b.Item4))
            .Sample(model =>
            {
                var headers = new HeaderDictionary { ["Cache-Control"] = model.CacheControl(), ["Date"] = Now.ToString("r") };
                if (model.Expires != -1)
                    headers["Expires"] = Now.AddSeconds(model.Expires).ToString("r");
                if (model.AgeHeader != -1)
                    headers["Age"] = model.AgeHeader.ToString(System.Globalization.CultureInfo.InvariantCulture);
                var freshness = Freshness.Of(200, headers, Now, Now);
                var later = Now.AddSeconds(model.Elapsed);

                Assert.Equal(model.Age, freshness.AgeAt(later).TotalSeconds);
                Assert.Equal(model.Lifetime, freshness.Lifetime.TotalSeconds);
                Assert.Equal(model.StandInLeft, freshness.StandInLeftAt(later, TimeSpan.FromSeconds(30)).TotalSeconds);
                Assert.Equal(model.Decide(), Decisions.For("GET", CacheControl.Parse(""), freshness, standsInUntil: null, later));
            });
    }

    [Theory]
    [InlineData("10", 10)]
    [InlineData("10, 20", 10)]
    [InlineData("-10", 0)]
    [InlineData("ten", 0)]
    [InlineData("99999999999999999999", 1L << 31)]
    public void The_age_on_arrival_starts_from_the_header(string age, long seconds) =>
        Assert.Equal(seconds, Freshness.Of(200, new HeaderDictionary { ["Age"] = age }, Now, Now).InitialAge.TotalSeconds);

    [Fact]
    public void The_time_on_the_way_counts_as_age()
    {
        var headers = new HeaderDictionary { ["Age"] = "10", ["Date"] = Now.AddSeconds(-3).ToString("r") };
        Assert.Equal(12, Freshness.Of(200, headers, Now.AddSeconds(-2), Now).InitialAge.TotalSeconds);
    }

    [Theory]
    [InlineData("Fri, 02 Jan 2026 03:05:05 GMT", 60)]
    [InlineData("Friday, 02-Jan-26 03:05:05 GMT", 60)]
    [InlineData("Fri Jan  2 03:05:05 2026", 60)]
    [InlineData("fri, 02 jan 2026 03:05:05 gmt", 60)]
    [InlineData("Mon, 02 Jan 2026 03:05:05 GMT", 60)] // it was a Friday
    [InlineData("Friday, 02-Jan-99 03:05:05 GMT", 0)] // 1999
    [InlineData("Fri 02 Jan 2026 03:05:05 GMT", 0)]
    [InlineData("02 Jan 2026 03:05:05 GMT", 0)]
    [InlineData("Fri, 02 Jan 2026 03:05:05 UTC", 0)]
    [InlineData("0", 0)]
    [InlineData("Fri, 02 Jan 2026 03:05:05", 0)]
    [InlineData("Fri, 02 Jan 2026 03:00:00 GMT", 0)]
    public void Expires_is_read_in_the_date_formats_of_HTTP_and_any_other_text_means_stale(string expires, int seconds) =>
        Assert.Equal(seconds, Freshness.Of(200, new HeaderDictionary { ["Expires"] = expires, ["Date"] = Now.ToString("r") }, Now, Now).Lifetime.TotalSeconds);

    [Theory]
    [InlineData(200, "", 100)]
    [InlineData(404, "", 100)]
    [InlineData(302, "", 0)]
    [InlineData(302, "public", 100)]
    [InlineData(500, "", 0)]
    public void Without_a_stated_time_the_lifetime_is_a_tenth_of_the_time_since_the_last_change(int status, string control, int seconds)
    {
        var headers = new HeaderDictionary
        {
            ["Last-Modified"] = Now.AddSeconds(-1000).ToString("r"),
            ["Date"] = Now.ToString("r"),
            ["Cache-Control"] = control,
        };
        Assert.Equal(seconds, Freshness.Of(status, headers, Now, Now).Lifetime.TotalSeconds);
    }

    [Theory]
    [InlineData("GET", "", 5, nameof(Decision.Serve))]
    [InlineData("HEAD", "", 5, nameof(Decision.Serve))]
    [InlineData("POST", "", 5, nameof(Decision.Pass))]
    [InlineData("GET", "no-store", 5, nameof(Decision.Pass))]
    [InlineData("GET", "no-cache", 5, nameof(Decision.Validate))]
    [InlineData("GET", "max-age=4", 5, nameof(Decision.Validate))]
    [InlineData("GET", "max-age=5", 5, nameof(Decision.Serve))]
    [InlineData("GET", "min-fresh=5", 5, nameof(Decision.Serve))]
    [InlineData("GET", "min-fresh=6", 5, nameof(Decision.Validate))]
    [InlineData("GET", "only-if-cached", 5, nameof(Decision.Serve))]
    [InlineData("GET", "only-if-cached", 50, nameof(Decision.Refuse))]
    public void A_request_can_ask_for_more_than_freshness(string method, string control, int age, string decision)
    {
        var freshness = Freshness.Of(200, new HeaderDictionary { ["Cache-Control"] = "max-age=10" }, Now, Now);
        Assert.Equal(decision, Decisions.For(method, CacheControl.Parse(control), freshness, standsInUntil: null, Now.AddSeconds(age)).ToString());
    }
}
