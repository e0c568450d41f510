using Actors.Edge.Hosting;
using Actors.Edge.Settings;
using Actors.Hosting;
using Akka.Configuration;
using CsCheck;

namespace Actors.Edge.Tests;

public sealed class SettingsTests
{
    private static readonly NetworkSettings Usual = Network("memory = 1 MiB");

    [Theory]
    [InlineData("origin = null", "distribution.origin is missing")]
    [InlineData("origin = \"shop.test\"", "distribution.origin = shop.test is not the URL of a server")]
    [InlineData("origin = \"http://a.edge.localhost:8090\"", "is an edge or node of this network")]
    [InlineData("second-origin = \"http://localhost:8191\"", "is an edge or node of this network")]
    [InlineData("min-time = 2 h, max-time = 1 h", "distribution.min-time is longer than max-time")]
    [InlineData("min-time = -1 s", "is not a duration")]
    [InlineData("mintime = 1 s", "did you mean min-time?")]
    [InlineData("methods = [GET, FETCH]", "distribution.methods has 'FETCH': possible are GET, HEAD")]
    [InlineData("methods = POST", "lacks GET")]
    [InlineData("origin-host = \"http://a.test\"", "write origin, viewer or a host name")]
    [InlineData("shield = asia", "distribution.shield = asia is not known")]
    [InlineData("budget = 1 GB per week", "is not a number of bytes")]
    [InlineData("certificate = \"../n1\"", "is not a name")]
    [InlineData("hosts = [\"http://shop.test\"]", "is not a host name")]
    [InlineData("hosts = [d123456789.edge.localhost]", "only the network gives such names")]
    [InlineData("behaviors = [{ path = images }]", "distribution.behaviors[0].path = images is not a pattern")]
    [InlineData("behaviors = [{ path = \"/a/*\" }, { path = \"/a/b\" }]", "is never used, because /a/* stands before it")]
    [InlineData("behaviors = [{ path = \"/%7Ealice/*\" }]", "without needless escapes")]
    [InlineData("sticky-cookie = on", "distribution.sticky-cookie = on is not the name of a cookie")]
    [InlineData("sticky-cookie = at, second-origin = \"http://b\", behaviors = [{ path = \"/a\", origin = \"http://c\" }]", "another name")]
    [InlineData("bypass-cookies = on", "distribution.bypass-cookies = on is not the name of a cookie")]
    [InlineData("allow-addresses = off", "distribution.allow-addresses has 'off', which is not a network")]
    [InlineData("rate-limit = 0 per second", "distribution.rate-limit = 0 per second is not a rate")]
    [InlineData("redirects = [{ path = \"/a/*\", to = \"/a/b/*\" }]", "distribution.redirects lead from /a/* to redirects without end")]
    [InlineData("hosts = [a.test, b.test], redirects = [{ to = \"https://b.test/*\" }]", "without end")]
    [InlineData("redirects = [{ host = a.test, to = \"https://b.test/*\" }]", "has the host a.test, which is not served")]
    [InlineData("redirects = [{ to = \"https://b.test*\" }]", "distribution.redirects[0].to = https://b.test* is not possible")]
    [InlineData("redirects = [{ path = \"/a?b\", to = \"/b\" }]", "at most one star and no query")]
    [InlineData("redirects = [{ path = \"/a\", to = \"/b\", status = 200 }]", "distribution.redirects[0].status = 200 is not known")]
    [InlineData("rewrites = [{ to = \"/b\" }, { path = \"/a\", to = \"/c\" }]", "is never used, because /* stands before it")]
    [InlineData("rewrites = [{ path = \"/a\", to = \"/b/*\" }]", "has a star, so path needs one too")]
    [InlineData("rewrites = [{ to = \"/../*\" }]", "distribution.rewrites[0].to = /../* is not possible")]
    [InlineData("preset = static, rewrites = [{ path = \"/a/\", to = \"/b/\" }]", "write /a/index.html")]
    [InlineData("include \"other.conf\"", "include is not possible here")]
    [InlineData("shield = ${HOME}", "HOME")]
    public void A_wrong_setting_of_a_distribution_gets_one_line_that_names_it(string setting, string error) => AssertRefused(error, () => Read(setting));

    [Theory]
    [InlineData("control = [n9]", "actors.edges.control names 'n9'")]
    [InlineData("nodes.n9 { viewers = x }", "actors.edges.nodes.n9 is not one of actors.nodes")]
    [InlineData("nodes.n1.peers = \"192.0.2.1:8191\"", "beyond loopback (127.0.0.1) nodes need TLS")]
    [InlineData("nodes.n1.peers = \"127.0.0.1:8090\"", "each listener needs its own address")]
    [InlineData("networks.default = [nowhere]", "is not a network")]
    [InlineData("trusted-proxies = [\"::1\", \"10.0.0.7\", \"10.0.0.0/8\", \"10.1\"]", "has '10.1', which is not a network")]
    [InlineData("edge-lease = 1 s", "must be from 2 s")]
    [InlineData("distributions.shop.cache = off", "actors.edges.distributions.shop.origin is missing")]
    public void A_wrong_setting_of_the_network_gets_one_line_that_names_it(string setting, string error) => AssertRefused(error, () => Network(setting));

    [Fact]
    public void A_behavior_takes_the_settings_that_it_lacks_from_the_distribution()
    {
        var read = Read("""min-time = 1 h, signed-by = readers, query = [], behaviors = [{ path = "/open/*", signed-by = none }]""");

        Assert.Equal([(1.0, null, false), (1.0, "readers", false)], read.Behaviors.Select(each => (each.Cache.MinTime.TotalHours, each.SignedBy, each.Cache.QueryParts!.Contains("a"))));
    }

    [Fact]
    public void Host_among_the_headers_is_misleading_unless_the_origin_gets_another_host()
    {
        Assert.Contains("write origin-host = viewer", Read("headers = [Host]").Misleading.Single(), StringComparison.Ordinal);
        Assert.Empty(Read("headers = [Host], origin-host = viewer").Misleading);
    }

    [Fact]
    public void A_change_adds_changes_and_removes_a_behavior()
    {
        var settings = SettingsDocument.Change([], SettingsDocument.Parse("cache = off, query = a"), "/a");
        SettingsDocument.Change(settings, SettingsDocument.Parse("""{"cache": null}"""), "/a");
        Assert.Equal("""{"behaviors":[{"path":"/a","query":"a"}]}""", settings.ToJsonString());
        Assert.Equal("""{"behaviors":[]}""", SettingsDocument.Change(settings, SettingsDocument.Parse("path = null"), "/a").ToJsonString());
        Assert.Single(Read("behaviors = []").Behaviors);
    }

    [Fact, Gate]
    public void Any_value_of_any_setting_is_read_or_refused() => Gen.Select(
        AnyOf([.. Behavior.Keys, "hosts", "behaviors", "certificate", "when-cut-off", "redirects", "rewrites"]),
        AnyOf("[]", "{}", "[[]]", "[{}]", "[null]", "{a=1}", "\"\"", "\",\"", "null", "0", "1e99 d", "9999999 d", "all", "none", "per day", "[a, [b]]", "\"http://\u00e4\u202e\""))
        .Sample((key, value) => Record.Exception(() => Read($"{key} = {value}")) is null or ConfigurationException, iter: 3_000);

    [Theory]
    [InlineData("listen = 8090", "listen has '8090': write IP addresses")]
    [InlineData("listen = \"[::1]:8090\"", "listen has '[::1]:8090'")]
    [InlineData("publish = \"::\"", "publish has '::'")]
    [InlineData("weight = 10001", "weight = 10001 must be from 0 to 10000")]
    [InlineData("publish = [\"192.0.2.1\", \"192.0.2.2\"]", "publish has two addresses of one kind")]
    [InlineData("peers-listen = \"0.0.0.0\"", "peers-listen = 0.0.0.0 is refused")]
    public void A_wrong_address_of_an_edge_is_refused(string setting, string error) =>
        AssertRefused(error, () => Network($"nodes.n1.{setting}"));

    [Theory]
    [InlineData("[]", "127.0.0.1:8090")]
    [InlineData("[\"0.0.0.0\", \"::\"]", "[::]:8090")]
    [InlineData("[\"10.0.0.1\", \"0.0.0.0\", \"::1\"]", "0.0.0.0:8090 [::1]:8090")]
    public void An_edge_listens_once_at_each_address(string listen, string addresses)
    {
        var edge = Network($"nodes.n1.listen = {listen}").Self!;
        Assert.Equal(addresses, string.Join(' ', EdgeHosts.At(edge.Hosts.Listen, edge.Viewers)));
    }

    [Theory]
    [InlineData("default { latitude = 91, longitude = 0 }", "latitude = 91 must be a number from -90 to 90")]
    [InlineData("default { latitude = NaN, longitude = 0 }", "latitude = NaN must be a number")]
    [InlineData("default { latitude = -1.5 }", "longitude is missing")]
    [InlineData("default { latitude = 1, longitude = 1, country = Germany }", "is not the code of a country")]
    [InlineData("mars { latitude = 1, longitude = 1 }", "is not a region with edges")]
    public void A_wrong_place_of_a_region_is_refused(string setting, string error) =>
        AssertRefused(error, () => Network($"places.{setting}"));

    [Fact]
    public void A_published_address_is_no_origin() => AssertRefused("is an edge or node", () =>
        Distribution.Read("""{"origin": "http://192.0.2.1:8090"}""", Network("nodes.n1.publish = \"192.0.2.1\"")));

    [Fact]
    public void Different_revisions_give_different_ids() => Gen.Select(Gen.Long[0, 1L << 44], Gen.Int[0, 43]).Sample((revision, bit) =>
        DistributionId.IsId(DistributionId.Of(revision)) && DistributionId.Of(revision) != DistributionId.Of(revision + (1L << bit)));

    private static Gen<string> AnyOf(params string[] texts) => Gen.Int[0, texts.Length - 1].Select(i => texts[i]);

    private static Distribution Read(string settings) => Distribution.Read(SettingsDocument.Parse($"origin = \"http://first\"\n{settings}").ToJsonString(), Usual);

    private static NetworkSettings Network(string setting)
    {
        var config = ConfigurationFactory.ParseString($$"""
            actors { cluster = demo, node = n1, data-directory = data, nodes.n1 = "127.0.0.1:4051" }
            actors.edges { control = [n1], nodes.n1 { viewers = "127.0.0.1:8090", peers = "127.0.0.1:8191" } }
            actors.edges.{{setting}}
            """);
        var options = ReplicationOptions.ReadUnchecked(config, NetworkService.StateMachines);
        NetworkService.AddGroups(options, config);
        options.Validated();
        return NetworkSettings.Read(config, options);
    }

    private static void AssertRefused(string error, Action read)
    {
        var message = Assert.Throws<ConfigurationException>(read).Message;
        Assert.Contains(error, message, StringComparison.Ordinal);
        Assert.DoesNotContain('\n', message);
    }
}
