using System.IO.Enumeration;
using Actors.Edge.Serving;
using Actors.Edge.Settings;
using CsCheck;

namespace Actors.Edge.Tests;

/// <summary>Compares the analysis of patterns with the edge's own matcher, on all short paths.</summary>
public sealed class ShadowingTests
{
    /// <summary>No pattern names an x. Two patterns have at most 6 characters behind their first.</summary>
    private static readonly string[] Paths = [.. Enumerable.Range(0, 7).SelectMany(PathsOf)];

    private static readonly Gen<string> Pattern = Gen.Select(Gen.Char["/*"], Gen.String[Gen.Char["a/*?"], 0, 3], (a, b) => a + b);

    private readonly Dictionary<string, HashSet<string>> _paths = [];

    [Fact]
    public void A_search_finds_a_path_exactly_if_there_is_one()
    {
        Gen.Select(Pattern, Pattern, Pattern.Array[0, 3]).Sample((first, second, excluded) =>
        {
            var found = new GlobSearch(10_000).Find(new(first), new(second), excluded.Select(pattern => new Glob(pattern)));
            var isRight = found is null ? !Fitting(first).Any(IsWanted) : found[0] == '/' && IsWanted(found);
            Assert.True(isRight, $"{first} and {second} without {string.Join(' ', excluded)}: {found}");

            bool IsWanted(string path) => Fits(first, path) && Fits(second, path) && !excluded.Any(other => Fits(other, path));
        }, iter: 2_000);
    }

    [Fact]
    public void Each_path_of_a_guard_is_closed_unless_a_narrower_pattern_before_it_takes_the_path()
    {
        var seen = new HashSet<(bool IsHidden, bool Overlaps)>();
        Gen.Select(Pattern.Array[1, 3], Pattern).Sample((earlier, guarded) =>
        {
            var (site, own) = (SiteOf(earlier, guarded), Fitting(guarded));
            var exceptions = earlier.Select(Fitting).Where(own.IsProperSupersetOf).SelectMany(paths => paths).ToHashSet();
            if (exceptions.SetEquals(own))
                exceptions.Clear();
            var closed = Paths.Where(path => IsClosed(site, path)).ToHashSet();
            Assert.True(closed.SetEquals(own.Except(exceptions)), $"{string.Join(' ', earlier)} before {guarded}");

            var taken = earlier.SelectMany(Fitting).ToHashSet();
            seen.Add((own.IsSubsetOf(taken), closed.Overlaps(taken)));
        }, iter: 300);

        Assert.Equal([(false, false), (false, true), (true, true)], seen.Order());
    }

    [Fact]
    public void An_escaped_star_is_no_wildcard() => Assert.Equal("/a", new GlobSearch(100).Find(new(@"/\a"), Glob.All, [new(@"/\*")]));

    [Fact]
    public void A_guard_acts_when_the_search_gives_up()
    {
        var many = string.Concat(Enumerable.Repeat("*a", 30));
        var site = SiteOf([$"*a{new string('?', 30)}", "*a"], $"/b{many}");
        Assert.Contains("takes too long to compare", Assert.Single(site.Settings.Shadowing.Warnings), StringComparison.Ordinal);
        Assert.True(IsClosed(site, "/b" + new string('a', 30)));
    }

    [Fact]
    public void Hundreds_of_usual_patterns_are_within_the_budget()
    {
        var exceptions = Enumerable.Range(0, 300).Select(i => $"/api/admin/public/reports/{i}/*");
        var site = SiteOf([.. exceptions, .. Enumerable.Range(0, 50).Select(i => $"*.type{i}"), "/api/*"], "/api/admin/*");
        Assert.Contains("is hidden by /api/*", Assert.Single(site.Settings.Shadowing.Warnings), StringComparison.Ordinal);
        Assert.Equal((true, false), (IsClosed(site, "/api/admin/a"), IsClosed(site, "/api/admin/public/reports/299/a")));
    }

    private static Site SiteOf(string[] earlier, string guarded)
    {
        var open = string.Concat(earlier.Select(pattern => $$"""{ path = "{{pattern}}" }, """));
        var config = TestEdge.ConfigOf($$"""behaviors = [{{open}}{ path = "{{guarded}}", allow-addresses = none }]""");
        return new Site(SingleEdgeSettings.Read(SingleEdgeSettings.BlockOf(config, [])).Distribution);
    }

    private static bool IsClosed(Site site, string path) => new ViewerCheck(null).Check(site.RouteOf(path)) is not null;

    private static bool Fits(string pattern, string path) => FileSystemName.MatchesSimpleExpression(pattern, path, ignoreCase: false);

    private static IEnumerable<string> PathsOf(int length) =>
        length == 0 ? ["/"] : PathsOf(length - 1).SelectMany(path => "a/x".Select(next => path + next));

    private HashSet<string> Fitting(string pattern) =>
        _paths.GetValueOrDefault(pattern) ?? (_paths[pattern] = [.. Paths.Where(path => Fits(pattern, path))]);
}
