using Actors.Hosting.Http;
using Actors.Hosting.Monitoring;
using Actors.Node.Commands;
using CsCheck;

namespace Actors.Tests.HttpHostingTests;

/// <summary>How the reports of several processes become one document, and the lines of the status.</summary>
public sealed class ApplicationSummaryTests
{
    private const string Client = "10.0.0.9:4051";

    private static readonly MemberLease[] AllHeld = [.. new[] { "n1", "n2", "n10", Client }.Select(name => Lease(name, "held"))];

    [Fact]
    public void Nodes_come_before_client_nodes_and_a_member_of_an_older_version_has_its_lease_from_the_roster()
    {
        var document = ApplicationSummary.Of(
            Members(Client, "n10", "n2", "n1"),
            [
                Report("n1", new(true, "", AllHeld, []), new RegionCount("carts", 3, 40), new RegionCount("users", 1, 2)),
                Report("n10", new(true, "", AllHeld, []), new RegionCount("carts", 4, 50)),
                Report(Client, new(true, "", AllHeld, []), new RegionCount("carts", 5, 60)),
            ]);

        Assert.Equal(
            [
                "member         akka  lease  timeout  shards  entities",
                "n1             up    held   3 s      4       42",
                "n2             up    held   3 s      ?       ?",
                "n10            up    held   3 s      4       50",
                "10.0.0.9:4051  up    held   3 s      5       60",
                "entities/shards  n1    n2  n10   10.0.0.9:4051",
                "carts            40/3  ?   50/4  60/5",
                "users            2/1   ?   -     -",
            ],
            ApplicationLines.Members(document));
        Assert.Equal("n1: 1.5 s of processor time in 10 min, 200.0 MB of memory", ApplicationLines.Processes(document).First());
    }

    [Fact]
    public void A_lease_is_held_only_when_the_roster_and_the_member_agree()
    {
        MemberLease[] roster = [Lease("n1", "held"), Lease("n2", "held"), Lease("n3", "suspected"), Lease("n4", "held")];

        var document = ApplicationSummary.Of(
            [.. Members("n1", "n2", "n3"), Members("n4")[0] with { IsReachable = false }],
            [Report("n1", new(true, "", roster, [])), Report("n2", new(false, "", [], [])), Report("n3", new(true, "", [], []))]);

        Assert.Equal(["held", "missing", "suspected", "unknown"], document.Members.Select(member => member.Lease));
    }

    [Fact]
    public void A_node_that_waits_to_join_is_shown_with_its_reason()
    {
        var document = ApplicationSummary.Of(
            Members("n1"), [Report("n1", new(true, "", AllHeld[..1], [])), Report("n2", new(false, "it does not reach n3", [], []))]);

        var waiting = document.Members[1];
        Assert.Equal(("n2", "outside", "missing", "it does not reach n3"), (waiting.Name, waiting.Status, waiting.Lease, waiting.Trouble));
    }

    [Fact]
    public void Without_a_quorum_the_lease_of_a_silent_member_is_unknown_and_troubles_name_nodes()
    {
        var document = ApplicationSummary.Of(Members("n1", "n2"), [Report("n1", new(false, $"{RunOf("n2")} is slow", [], []))]);

        Assert.Equal([("missing", "n2 is slow"), ("unknown", null)], document.Members.Select(member => (member.Lease, member.Trouble)));
    }

    [Fact]
    public void Without_fast_failover_no_member_lacks_a_lease_and_without_persistence_there_are_no_members()
    {
        var plain = Report("n1", null).Report with { Member = null };

        Assert.All(ApplicationSummary.Of(Members("n1", "n2"), [Report("n1", null)]).Members, each => Assert.Equal("unused", each.Lease));
        Assert.Empty(ApplicationSummary.Of(Members("n1", "n2"), [("n1", plain)]).Members);
    }

    [Fact]
    public void A_restarted_node_shows_its_own_eviction_once_with_the_longest_wait_that_its_peers_have_measured()
    {
        var seen = new Eviction("earlier run", "n1", "unknown", DateTimeOffset.UnixEpoch, 1.2, IsOver: true);

        var document = ApplicationSummary.Of(
            Members("n1", "n2", "n10"),
            [
                Report("n1", new(true, "", AllHeld, [])),
                Report("n2", new(true, "", AllHeld, [seen with { Seconds = 4.25 }])),
                Report("n10", new(true, "", AllHeld, [seen with { Reason = "ended" }])),
            ]);

        var eviction = Assert.Single(document.Evictions);
        Assert.Equal(("n1", "ended", 4.25), (eviction.Member, eviction.Reason, eviction.Seconds));
    }

    [Fact]
    public void Each_reason_has_its_own_sentence_and_a_reason_of_a_later_version_is_left_out()
    {
        Assert.Equal(EvictionReasons.All.Length, EvictionReasons.All.Select(Line).Distinct().Count());
        Assert.Equal("n1 was evicted. Its entities have been away for 2.0 s so far.", Line("later"));

        static string Line(string reason) => EvictionEntry.Of(new Eviction("run", "n1", reason, default, 2, IsOver: false)).Line;
    }

    [Fact]
    public void A_report_with_a_thousand_regions_fits_into_a_frame()
    {
        var regions = Enumerable.Range(0, 1_000).Select(number => new RegionCount($"region-{number}", number, number)).ToArray();

        var packed = PackedJson.Pack(Report("n1", new(true, "", AllHeld, []), regions).Report);

        Assert.Equal(regions, ProcessReports.Unpack(packed!)!.Member!.Regions);
    }

    [Fact]
    public void Other_bytes_are_no_report()
    {
        Assert.Null(ProcessReports.Unpack(PackedJson.Pack(Report("n1", null, [null!]).Report)!));
        Gen.Byte.Array.Sample(bytes => ProcessReports.Unpack(bytes) is null);
    }

    private static string RunOf(string name) => $"akka.tcp://shop@{name}#7";

    private static MemberLease Lease(string name, string state) => new(RunOf(name), state, 0.6, 3);

    private static KnownMember[] Members(params string[] names) =>
        [.. names.Select(name => new KnownMember(RunOf(name), name, "", "up", IsReachable: true, IsNode: name != Client))];

    private static (string Name, ProcessReport Report) Report(string name, FailoverReport? failover, params RegionCount[] regions) =>
        (name, new ProcessReport(new ProcessUsage(1.5, 600, 200_000_000), name == Client, new(RunOf(name), regions, failover)));
}
