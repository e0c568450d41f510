using System.Net;
using Actors.Edge.Peers;
using Actors.Edge.Settings;
using Actors.Node.Network;
using Akka.Configuration;
using ARSoft.Tools.Net;
using ARSoft.Tools.Net.Dns;

namespace Actors.Tests.NodeTests;

/// <summary>Which edges DNS names. Those of eu have the addresses 192.0.2.1 and .2, and those of us 192.0.2.129 and .130.</summary>
public sealed class EdgeZoneTests : IDisposable
{
    private const string Europe = "192.0.2.1 192.0.2.2";
    private const string America = "192.0.2.129 192.0.2.130";

    private static readonly (string, Dictionary<string, object>)[] EdgeCities =
        [("192.0.2.0/25", LocationFile.City(50.1, 8.7)), ("192.0.2.128/25", LocationFile.City(37.8, -122.4))];

    private readonly string _file = Path.GetTempFileName();
    private readonly Dictionary<string, string> _states = [];
    private readonly Dictionary<string, Place> _places = [];

    public void Dispose() => File.Delete(_file);

    [Theory]
    [InlineData(NetworkStatus.Leaving)]
    [InlineData(NetworkStatus.Joining)]
    [InlineData(NetworkStatus.Unreachable)]
    [InlineData(NetworkStatus.OtherDomain)]
    public void An_edge_that_takes_no_viewers_is_not_named_even_by_its_own_name(string state)
    {
        _states["e1"] = state;

        Assert.DoesNotContain("192.0.2.1", Answer(Zone(null), "10.0.0.1").Split(' '));
        Assert.DoesNotContain("192.0.2.1", Answer(Zone(null), "10.0.0.1", "a.e1.cdn.test").Split(' '));
    }

    [Theory]
    [InlineData("198.51.100.7", 38.7, -9.1, Europe)]
    [InlineData("198.51.100.7", 40.7, -74.0, America)]
    [InlineData("2001:db8::7", -36.8, 174.8, America)]      // across the date line
    [InlineData("::ffff:198.51.100.7", 19.1, 72.9, Europe)]
    public void A_file_of_cities_sends_a_viewer_to_the_nearest_region(string viewer, double latitude, double longitude, string edges)
    {
        var city = LocationFile.City(latitude, longitude);
        LocationFile.Write(_file, [.. EdgeCities, ("198.51.100.0/24", city), ("2001:db8::/32", city)]);

        Assert.Equal(edges, Answer(Zone(Open()), viewer));
    }

    [Fact]
    public void A_file_of_countries_sends_a_viewer_to_its_continent()
    {
        LocationFile.Write(
            _file, ("192.0.2.0/25", LocationFile.Country("EU", "DE")), ("192.0.2.128/25", LocationFile.Country("NA", "US")),
            ("198.51.100.0/24", LocationFile.Country("NA", "CA")), ("203.0.113.0/24", LocationFile.Country("EU", "PT")));

        Assert.Equal((America, Europe), (Answer(Zone(Open()), "198.51.100.7"), Answer(Zone(Open()), "203.0.113.7")));
    }

    [Theory]
    [InlineData("AF", "NG", Europe)]
    [InlineData("SA", "BR", America)]
    [InlineData("OC", "AU", America)]
    public void A_viewer_on_a_continent_without_edges_gets_the_nearest_continent(string continent, string country, string edges)
    {
        LocationFile.Write(
            _file, ("192.0.2.0/25", LocationFile.Country("EU", "DE")), ("192.0.2.128/25", LocationFile.Country("NA", "US")),
            ("198.51.100.0/24", LocationFile.Country(continent, country)));

        Assert.Equal(edges, Answer(Zone(Open()), "198.51.100.7"));
    }

    [Fact]
    public void The_place_that_a_region_states_goes_before_the_file()
    {
        LocationFile.Write(
            _file, EdgeCities[0], ("198.51.100.0/24", LocationFile.City(35.7, 139.7)),
            ("203.0.113.0/24", LocationFile.Country("EU", "PT")));
        (_places["eu"], _places["us"]) = (new Place(1.3, 103.8, null, null), new Place(39, -77.5, null, null));

        Assert.Empty(Zone(Open()).Unplaced);
        Assert.Equal((Europe, America), (Answer(Zone(Open()), "198.51.100.7"), Answer(Zone(Open()), "203.0.113.7")));
    }

    [Theory]
    [InlineData(NetworkStatus.Serving, "192.0.2.2")]
    [InlineData(NetworkStatus.Silent, America)]
    [InlineData("slow", America)]
    public void A_far_region_is_named_only_when_no_near_edge_serves(string ofSecond, string edges)
    {
        (_states["e1"], _states["e2"]) = (NetworkStatus.Silent, ofSecond);

        Assert.Equal(edges, Answer(Zone(null), "10.0.0.1"));
    }

    [Fact]
    public void Two_regions_in_one_country_share_its_viewers()
    {
        var country = LocationFile.Country("NA", "US");
        LocationFile.Write(_file, ("192.0.2.0/24", country), ("198.51.100.0/24", country));
        var zone = Zone(Open());

        var answers = Enumerable.Range(0, 100).Select(_ => Answer(zone, "198.51.100.7")).ToList();

        Assert.All(answers, answer => Assert.True(answer is Europe or America, answer));
        Assert.InRange(answers.Count(answer => answer is Europe), 30, 70);
    }

    [Fact]
    public void Written_networks_come_first_and_an_answer_holds_only_for_the_network_that_the_file_has()
    {
        var coast = LocationFile.City(34, -118);
        LocationFile.Write(_file, [.. EdgeCities, ("10.0.0.0/8", coast), ("198.51.100.0/26", coast)]);
        var query = Query("a.cdn.test");
        query.EDnsOptions = new OptRecord { Options = { new ClientSubnetOption(24, IPAddress.Parse("198.51.100.0")) } };

        Assert.Equal(Europe, Answer(Zone(Open()), "10.0.0.1"));
        var subnet = Zone(Open()).Answer(query, IPAddress.Loopback).EDnsOptions!.Options.OfType<ClientSubnetOption>().Single();
        Assert.Equal(26, subnet.ScopeNetmask);
    }

    [Fact]
    public void A_new_file_counts_and_a_broken_one_is_reported_once_while_the_earlier_one_stays()
    {
        LocationFile.Write(_file, EdgeCities[0], ("198.51.100.0/24", LocationFile.City(34, -118)));
        var locations = Open();
        Assert.Equal(["e129", "e130"], Zone(locations).Unplaced);
        Assert.Equal(Europe, Answer(Zone(locations), "198.51.100.7"));

        LocationFile.Write(_file, [.. EdgeCities, ("198.51.100.0/24", LocationFile.City(34, -118))]);
        File.SetLastWriteTimeUtc(_file, DateTime.UnixEpoch);
        locations.Renew();
        File.WriteAllText(_file, "an archive");
        Assert.Contains("an unpacked file", Assert.Throws<ConfigurationException>(locations.Renew).Message, StringComparison.Ordinal);
        locations.Renew();

        Assert.Equal(America, Answer(Zone(locations), "198.51.100.7"));
    }

    [Fact]
    public void Each_beginning_of_a_file_is_refused_with_one_line()
    {
        LocationFile.Write(_file, EdgeCities);
        var whole = File.ReadAllBytes(_file);

        foreach (var length in Enumerable.Range(0, whole.Length).Where(length => length < 20 || length > whole.Length - 200))
        {
            File.WriteAllBytes(_file, whole[..length]);
            Assert.StartsWith("--locations = ", Assert.Throws<ConfigurationException>(Open).Message, StringComparison.Ordinal);
        }
    }

    private static DnsMessage Query(string name) =>
        new() { IsQuery = true, Questions = { new DnsQuestion(DomainName.Parse(name), RecordType.A, RecordClass.INet) } };

    private static string Answer(EdgeZone zone, string viewer, string name = "a.cdn.test") => string.Join(
        ' ', zone.Answer(Query(name), IPAddress.Parse(viewer)).AnswerRecords.OfType<ARecord>().Select(each => $"{each.Address}").Order());

    private Locations Open() => new(_file, "--locations");

    private EdgeZone Zone(Locations? locations)
    {
        var edges =
            from number in (int[])[1, 2, 129, 130]
            let name = $"e{number}"
            select new EdgeStatus(
                name, number < 128 ? "eu" : "us", $"192.0.2.{number}:80", _states.GetValueOrDefault(name, NetworkStatus.Serving),
                1, null, 0, default, new Dictionary<string, double>(), [], []);
        var status = new NetworkStatus("cdn.test", [new("10.0.0.0/8", "eu")], [.. edges]) { Places = _places };
        return new EdgeZone(status, [], new Random(1), locations);
    }
}
