using Actors.Delivery;
using Actors.Edge.Settings;
using Actors.Hosting.Configuration;
using Actors.Node.Edge;
using Akka.Configuration;

namespace Actors.Tests.Api;

/// <summary>The settings of the blocks <c>actors</c> and <c>edge</c>, and the words that some of them take.</summary>
/// <remarks>The list comes from the code itself: from its error messages about unknown settings and words.</remarks>
[Trait("Part", "checks")]
public sealed class HoconSettingsTests
{
    private const string Unknown = "zzzzzzzzzzzz";
    private const string Known = "; known are ";
    private const string AnyName = "NAME";

    /// <summary>The smallest delivery network. The settings inside a block are read only after the required ones.</summary>
    private const string Network = """
        actors.nodes { n1 = "127.0.0.1:1", any = "127.0.0.1:2" }
        actors.groups.default.commit = all
        actors.edges.nodes.any { viewers = "127.0.0.1:3", peers = "127.0.0.1:4" }
        actors.edges.distributions.any.origin = "http://origin.test"
        """;

    [Fact]
    public void The_settings_and_their_words_are_the_approved_ones() =>
        Approved.Require("HoconSettings", Settings("actors").Order(StringComparer.Ordinal), "A configuration that a release accepts must still start a node.");

    [Fact]
    public void The_settings_of_a_single_edge_are_the_approved_ones()
    {
        var settings = Settings(SingleEdgeSettings.Path).ToList();

        Approved.Require(
            "EdgeSettings",
            settings.Concat(settings.SelectMany(SettingsOfItems)).Order(StringComparer.Ordinal),
            "A configuration that a release accepts must still start an edge.");
    }

    /// <summary>Empty unless the setting is a list of blocks.</summary>
    private static IEnumerable<string> SettingsOfItems(string path)
    {
        var isWord = path.Contains('=', StringComparison.Ordinal);
        var keys = isWord ? null : Listed(path, $"[{{ {Unknown} = 1 }}]", $"{path}[0].{Unknown} is not a setting");
        return keys?.Select(key => $"{path}[].{key}") ?? [];
    }

    private static IEnumerable<string> Settings(string path)
    {
        if (KnownIn(path) is { } keys)
            return keys.SelectMany(key => Settings($"{path}.{key}")).Concat(TakesValue(path) ? [path] : []);
        var named = $"{path}.{AnyName}";
        if (KnownIn(named) is not null)
            return Settings(named);
        return Listed(path, Unknown, $"{path} = {Unknown} is not known") is { } words ? words.Select(word => $"{path} = {word}") : [path];
    }

    private static bool TakesValue(string block) => Complaint($"{block} = 0".Replace(AnyName, "any", StringComparison.Ordinal)) is "";

    private static string[]? KnownIn(string block) => Listed($"{block}.{Unknown}", "1", $"{block}.{Unknown} is not a setting");

    /// <summary>The names that the error about a setting lists. Null when the error is not <paramref name="answer"/>.</summary>
    private static string[]? Listed(string path, string value, string answer)
    {
        var complaint = Complaint($"{path} = {value}".Replace(AnyName, "any", StringComparison.Ordinal));
        var expected = (answer + Known).Replace(AnyName, "any", StringComparison.Ordinal);
        return complaint.StartsWith(expected, StringComparison.Ordinal) ? complaint[expected.Length..].Split(" | ")[0].Split(", ") : null;
    }

    private static string Complaint(string setting)
    {
        try
        {
            if (setting.StartsWith(SingleEdgeSettings.Path, StringComparison.Ordinal))
                ReadEdge(setting);
            else
                ReadNode(setting);
            return "";
        }
        catch (ConfigurationException e)
        {
            return e.Message;
        }
    }

    private static void ReadNode(string setting)
    {
        var isOfNetwork = setting.StartsWith(NetworkSettings.Path, StringComparison.Ordinal);
        var config = ConfigurationFactory.ParseString($$"""
            actors { cluster = demo, node = n1, data-directory = data }
            {{(isOfNetwork ? Network : "")}}
            {{setting}}
            """);
        var node = ActorsBlock.Read(config, new Dictionary<string, Func<Replication.IStateMachine>>());
        LinksBlock.Read(config, "any", new DeliverySettings());
        if (isOfNetwork)
            NetworkSettings.Read(config, node);
    }

    private static void ReadEdge(string setting)
    {
        var config = ConfigurationFactory.ParseString($$"""
            edge { origin = "http://origin.test", http.plain-port = 80 }
            {{setting}}
            """);
        EdgeSettings.From(config, given: [], notice: _ => { });
    }
}
