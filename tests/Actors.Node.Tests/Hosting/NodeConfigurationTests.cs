using System.Text;
using Actors.Hosting;
using Actors.Hosting.Configuration;
using Actors.Tests.StorageTests;
using Akka.Configuration;
using Microsoft.Extensions.Configuration;

namespace Actors.Tests.HostingTests;

public sealed class NodeConfigurationTests : IDisposable
{
    private const string Node = """
        { "Actors": {
            "Cluster": "shop", "Node": "n1", "Address": "127.0.0.1:4051", "DataDirectory": "data/n1",
            "Seeds": ["127.0.0.1:4051", "127.0.0.1:4052"], "InitialNodes": ["n1", "n2"], "Http": { "Port": 8081 } } }
        """;

    private readonly TemporaryFolder _folder = new();

    public void Dispose() => _folder.Dispose();

    [Theory]
    [InlineData("""{ "Logging": { "LogLevel": { "Default": "Warning" } } }""")]
    [InlineData("""{ "Actors": {} }""")]
    [InlineData("""{ "Actors": { "Node": "", "Seeds": [] }, "ACTORS_CONFIG": "" }""")]
    [InlineData("""{ "ACTORS": "the variable of another program" }""")]
    public void An_application_without_settings_for_a_node_gets_none(string json) => Assert.Null(Read(json));

    [Fact]
    public void Later_arguments_override_the_JSON_file_in_any_letter_case()
    {
        var node = Checked(Read(Node, "ACTORS:NODE=n2", "ACTORS:DATADIRECTORY=data/n2", "actors:seeds:2=127.0.0.1:4053"));

        Assert.Equal(("shop", "n2", 8081), (node.Cluster, node.Node.Value, node.Http?.Port));
        Assert.EndsWith("n2", node.DataDirectory, StringComparison.Ordinal);
        Assert.Equal([4051, 4052, 4053], node.Seeds.Select(seed => seed.Port));
    }

    [Fact, Trait("Part", "checks")]
    public void Each_setting_is_found_with_or_without_its_hyphens()
    {
        var settings = File.ReadLines(ManualPage.FileOf("tests/Actors.Tests/Api/HoconSettings.approved.txt"))
            .Select(line => line.Split(" = ")[0].Replace("NAME", "x", StringComparison.Ordinal))
            .Where(path => !path.StartsWith("actors.edges.", StringComparison.Ordinal)).ToList();
        Assert.NotEmpty(settings);
        foreach (var (path, hyphen) in settings.SelectMany(path => ((string[])["", "-", "_"]).Select(hyphen => (path, hyphen))))
        {
            var names = path.Split('.').Select(name => name == "x" ? name : name.ToUpperInvariant());
            var key = string.Join(':', names).Replace("-", hyphen, StringComparison.Ordinal);
            Assert.True(Read("{}", $"{key}=set")!.HasPath(path), $"{key} is not read as {path}");
        }
    }

    [Fact]
    public void Names_that_the_user_chooses_stay_as_they_are_written()
    {
        var config = Read("""
            { "Actors": {
                "Groups": { "clusterid": { "MinInView": 1 }, "plain": {}, "unset": { "Copies": "" } },
                "Regions": { "euWest": { "zone_a": ["n1"] } } } }
            """)!;

        Assert.Equal(["clusterid", "plain", "unset"], config.GetValue("actors.groups").GetObject().Items.Keys);
        Assert.Equal(1, config.GetInt("actors.groups.clusterid.min-in-view"));
        Assert.Equal(["n1"], config.GetStringList("actors.regions.euWest.zone_a"));
    }

    [Theory]
    [InlineData("0", "n2", "a:3", "::1")]
    [InlineData("1", "n1", "a:1 a:2", null)]
    public void The_section_overrides_the_file_and_actors_up_leaves_it_out(string supervised, string node, string seeds, string? host)
    {
        var file = Path.Combine(_folder.Root, "node.conf");
        File.WriteAllText(file, """actors { node = n1, seeds = ["a:1", "a:2"], http.port = 8081 }, akka.loglevel = DEBUG""");

        var config = Read(
            """{ "Actors": { "Node": "n2", "Seeds": ["a:3"], "Http": { "Host": "::1" } } }""",
            $"ACTORS_CONFIG={file}", $"{Supervisor.Variable}={supervised}")!;

        Assert.Equal((node, seeds), (config.GetString("actors.node"), string.Join(' ', config.GetStringList("actors.seeds"))));
        Assert.Equal((8081, host), (config.GetInt("actors.http.port"), config.GetString("actors.http.host")));
        Assert.Equal("DEBUG", config.GetString("akka.loglevel"));
    }

    [Theory]
    [InlineData("Actors:Memory=much", "actors.memory = much is not a number of bytes", "(Actors:Memory)")]
    [InlineData("Actors:DataDirectroy=data", "actors.data-directroy is not a setting", "data-directory")]
    [InlineData("Actors:Seeds=a:1,a:2", "Actors:Seeds: has the value a:1,a:2", "Actors:Seeds:0")]
    [InlineData("Actors:Directory:Members=n1,n2", "actors.directory.members is not a list", "Actors:Directory:Members:0")]
    [InlineData("Actors:DATA_DIRECTORY=other", "is the same setting as", "Actors:DATA_DIRECTORY")]
    public void A_mistake_is_refused_in_one_line_that_names_the_setting(string argument, string fault, string hint)
    {
        var message = Assert.Throws<ConfigurationException>(() => Checked(Read(Node, argument))).Message;

        Assert.Contains(fault, message, StringComparison.Ordinal);
        Assert.Contains(hint, message, StringComparison.Ordinal);
        Assert.DoesNotContain('\n', message);
    }

    private static Config? Read(string json, params string[] arguments) => new ConfigurationBuilder()
        .AddJsonStream(new MemoryStream(Encoding.UTF8.GetBytes(json))).AddCommandLine(arguments).Build().GetActorsConfig();

    private static NodeSettings Checked(Config? config) => ReplicationOptions.ReadUnchecked(config!, null).Validated();
}
