using System.Text.RegularExpressions;

namespace Actors.Cluster.Tests;

/// <summary>Tests when the alarms of <c>config/alarms.yml</c> fire, and that nodes export their series before the first event.</summary>
[Collection(nameof(MostlyWaiting))]
[Gate]
public partial class AlarmTests(ITestOutputHelper output)
{
    private const string Groups = """
        actors.groups.cache { durability = memory, commit = one }
        actors.groups.leased { reads = lease }
        actors.broadcast.news { reliability = uniform, ordering = total }
        """;

    private static readonly string Rules = NodeProgram.ConfigOf("alarms.yml");

    /// <summary>These series exist only after their first event. Alarms on a rate or a quantile do not need that event.</summary>
    private static readonly string[] Later =
    [
        "actors_broadcast_refused_total", "actors_delivery_refused_total", "actors_certificate_remaining_seconds",
        "actors_backlog_age_seconds", "actors_backlog_items", "actors_projection_failing", "actors_projection_lag_seconds",
        "actors_site_certificate_remaining_seconds", "actors_site_certificate_lifetime_seconds", "actors_site_certificate_failures",
        "actors_site_sent_bytes", "actors_site_sent_alarm_bytes", "actors_failover_eviction_duration_seconds",
    ];

    /// <summary>Only an application with an import has these. <c>ImportClusterTests</c> finds them there.</summary>
    private static readonly string[] OfImports = ["actors_import_failing", "actors_import_diverged"];

    /// <summary>Only an application has this. <c>EntityLookTests</c> finds it there.</summary>
    private static readonly string[] OfErasures = ["actors_erasure_overdue_seconds"];

    /// <summary>Only an application with fast failover has these. <c>ApplicationApiTests</c> finds them there.</summary>
    private static readonly string[] OfFailover =
        ["actors_failover_lease_held", "actors_failover_member_lease", "actors_failover_evictions_total"];

    [SkippableFact]
    public async Task Alarms_fire_at_the_first_event_and_at_their_limits()
    {
        Needs.Promtool();
        var tests = ManualPage.FileOf("tests/Actors.Cluster.Tests/alarms.test.yml");
        await NodeProgram.RunAsync(["promtool", "test", "rules", tests], Path.GetTempPath()).SucceedsAsync();
    }

    [Fact, Trait("Part", "manual")]
    public Task Nodes_export_every_series_of_the_alarms_before_its_first_event() => RealCluster.WithAsync(
        output,
        async cluster =>
        {
            Assert.Equal(204, (await cluster.Nodes[0].Http.PutAsync("a", "1")).Status);      // delays are there once something took time
            var scrapes = await Task.WhenAll(cluster.Nodes.Select(async node => (await node.Http.SendAsync(HttpMethod.Get, "/metrics")).Body));
            var exported = string.Concat(scrapes).Split('\n').Where(line => !line.StartsWith('#')).Select(line => Name().Match(line).Value).ToHashSet();
            var watched = Name().Matches(await File.ReadAllTextAsync(Rules)).Select(match => match.Value).Except(Later);
            Assert.Empty(watched.Except(OfFailover).Except(OfImports).Except(OfErasures).Except(exported));
            var scrape = scrapes[0];
            foreach (var group in (string[])["default", "cache", "leased"])
            {
                foreach (var counter in (string[])["actors_lost_entries_total", "actors_kicks_total", "actors_refusals_total", "actors_elections_total"])
                    Assert.Matches($$"""(?m)^{{counter}}\{[^}]*group="{{group}}",node="n1"[^}]*\} \d""", scrape);
            }

            Assert.Matches("""(?m)^actors_broadcast_missed_total\{[^}]*group="news"[^}]*\} 0""", scrape);
            var manual = ManualPage.Read("docs/reference/http-api.md");
            var problems = ProblemCode().Matches(manual);
            Assert.True(problems.Count > 20, $"the manual lists {problems.Count} codes of problems");
            Assert.All(problems, problem => Assert.Matches($$"""(?m)^actors_http_problems_total\{[^}]*code="{{problem.Groups[1].Value}}"[^}]*\} \d""", scrape));
        },
        settings: Groups);

    [GeneratedRegex("actors(_[a-z]+)+")]
    private static partial Regex Name();

    [GeneratedRegex(@"(?m)(?<=^\| [45]\d\d[^|]*\|[^|]*)`([a-z-]+)`")]
    private static partial Regex ProblemCode();
}
