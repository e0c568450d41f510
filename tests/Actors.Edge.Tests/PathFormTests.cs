using Actors.Edge.Settings;
using CsCheck;

namespace Actors.Edge.Tests;

/// <summary>Guards and rules match each spelling of a path, and the origin still gets the viewer's.</summary>
public sealed class PathFormTests
{
    [Theory]
    [InlineData("/@ann*", "/%40ann/a", "405")]
    [InlineData("/%40ann*", "/@ann/a", "405")]
    [InlineData("/a?b", "/a%2bb", "405")]
    [InlineData("/café/*", "/caf%c3%a9/a", "405")]
    [InlineData("/a/b", "/a%2Fb", "405")]
    [InlineData("/@ann", "/%2540ann", "405")]
    [InlineData("/a/b", "/A/b", "405")]
    [InlineData("/a/b", "/a/bc", "200")]
    public void A_guard_acts_on_each_spelling(string pattern, string path, string status)
    {
        using var network = new TestNetwork($$"""methods = all, behaviors = [{ path = "{{pattern}}", methods = [GET] }]""");

        Assert.Equal(status, $"{(int)network.Send("e1", "POST", path).StatusCode}");
    }

    [Fact]
    public async Task A_rewrite_keeps_the_spelling_of_the_star_and_a_hit_escapes_no_rule()
    {
        await using var edge = await TestEdge.StartAsync("""
            default-time = 1 h, rewrites = [{ path = "/@*", to = "/users/*" }], redirects = [{ path = "/café+", to = "/thé" }]
            behaviors = [{ path = "/a,b", response-headers.set.X-Rule = yes }]
            """);

        await edge.GetAsync("/%40a%2Bb+c?q=%40");
        Assert.StartsWith("/users/a%2Bb+c?q=%40\n", Assert.Single(edge.Asked), StringComparison.Ordinal);
        Assert.Contains("Location: /th%C3%A9\n", await edge.HeadersAsync("GET", "/caf%C3%A9%2B"), StringComparison.Ordinal);
        for (var i = 0; i < 3; i++)
            Assert.Contains("X-Rule: yes", await edge.HeadersAsync("GET", "/a%2Cb"), StringComparison.Ordinal);
    }

    [Fact]
    public void Settings_that_name_both_spellings_keep_working()
    {
        using var network = new TestNetwork("""
            redirects = [{ path = "/%40*", to = "/@*" }, { path = "/a+b", to = "/c" }, { path = "/a%2Bb", to = "/c" }]
            behaviors = [{ path = "/@*", cache = off }, { path = "/%40*", cache = off }]
            """);

        Assert.Equal("/@ann", network.Send("e1", "GET", "/%40ann").Headers.Location!.OriginalString);
        Assert.Equal(("old", "301"), (network.Get("e1", "/@ann"), network.Get("e1", "/a%2Bb")));
    }

    [Fact]
    public void A_pattern_fits_any_spelling_and_its_star_takes_the_rest_as_it_is_written()
    {
        string[][] spellings = [["@", "%40"], ["+", "%2B"], ["a"], ["/"], ["%2F"], ["%25"], ["40"], ["%C3%A9"]];
        var text = Gen.Select(Gen.Int[0, spellings.Length - 1], Gen.Int[0, 1], Gen.Int[0, 1]).Array[0, 5].Select(parts => (
            One: string.Concat(parts.Select(part => Spell(part.Item1, part.Item2))),
            Other: string.Concat(parts.Select(part => Spell(part.Item1, part.Item3)))));

        Gen.Select(text, text, text).Sample((start, star, end) =>
        {
            var (pattern, path) = (new PathPattern(start.One, end.One), start.Other + star.One + end.Other);
            Assert.True(pattern.Fits(path));
            Assert.Equal(star.One, pattern.StarIn(path).ToString());
        });

        string Spell(int part, int choice) => spellings[part][choice % spellings[part].Length];
    }
}
