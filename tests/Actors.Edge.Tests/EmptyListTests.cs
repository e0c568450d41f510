using System.Net;
using System.Text;
using Actors.Edge.Settings;
using Actors.Hosting.Configuration;
using Akka.Configuration;
using Microsoft.Extensions.Configuration;

namespace Actors.Edge.Tests;

/// <summary>Empty lists in appsettings.json and in variables.</summary>
public sealed class EmptyListTests : IDisposable
{
    private const string Shop = "Actors:Edges:distributions:shop";

    private readonly string _file = Path.GetTempFileName();

    public void Dispose() => File.Delete(_file);

    [Theory]
    [InlineData(""" "allow-addresses": [] """, null, false)]
    [InlineData(""" "behaviors": [{ "path": "/admin*", "allow-addresses": [] }] """, null, false)]
    [InlineData("", "allow-addresses=", false)]
    [InlineData(""" "allow-addresses": ["10.0.0.0/8"] """, "allow-addresses=", false)]
    [InlineData(""" "allow-addresses": [] """, "allow-addresses:0=10.0.0.0/8", true)]
    [InlineData(""" "allow-addresses": null """, null, true)]
    [InlineData(""" "deny-addresses": ["10.0.0.0/8"], "behaviors": [{ "path": "/a" }] """, "behaviors:0:deny-addresses=", false)]
    public void An_empty_list_of_allowed_addresses_closes_a_path_and_no_empty_value_opens_one(string json, string? later, bool isOpen)
    {
        var limits = BehaviorOf(json, later is null ? [] : [$"{Shop}:{later}"]).Limits;
        Assert.Equal(isOpen, limits?.Allows(IPAddress.Parse("10.0.0.1")) ?? true);
    }

    [Theory]
    [InlineData(""" "preset": "application", "methods": [] """, "methods lacks GET")]
    [InlineData(""" "AllowAddresses": [] """, "AllowAddresses is not a setting")]
    public void An_empty_guard_that_cannot_act_is_refused_as_in_HOCON(string json, string line) =>
        Assert.Contains(line, Assert.Throws<ConfigurationException>(() => BehaviorOf(json)).Message, StringComparison.Ordinal);

    [Fact]
    public void Other_empty_values_count_as_not_set()
    {
        var behavior = BehaviorOf("""
            "signed-by": "readers", "response-headers": { "set": { "Methods": "" } },
            "behaviors": [{ "path": "/a", "signed-by": "", "cookies": [], "origin": "" }]
            """);
        Assert.Equal(("readers", null, "http://first"), (behavior.SignedBy, behavior.Cookies, behavior.Origins.Single()));
    }

    [Theory]
    [InlineData("edges", "trusted-proxies")]
    [InlineData("http", "hosts")]
    [InlineData("http", "origins")]
    public void An_empty_list_withdraws_what_the_file_grants_but_turns_nothing_on(string block, string key)
    {
        File.WriteAllText(_file, $"actors.{block}.{key} = [granted]");
        var json = $$"""{ "Actors:{{block}}:{{key}}": [] }""";
        Assert.Empty(SettingsBlock.Of(Read(json, $"ACTORS_CONFIG={_file}")!, $"actors.{block}").List(key));
        Assert.Null(Read(json));
    }

    private static Behavior BehaviorOf(string json, params string[] arguments)
    {
        var config = Read($$"""{ "{{Shop}}": { "origin": "http://first", {{json}} } }""", arguments)!;
        var stored = SettingsDocument.Of(config.GetValue("actors.edges.distributions.shop")).ToJsonString();
        return Distribution.Read(stored, TestNetwork.Settings).Behaviors[0];
    }

    private static Config? Read(string json, params string[] arguments)
    {
        using var configuration = new ConfigurationManager();
        configuration.AddJsonStream(new MemoryStream(Encoding.UTF8.GetBytes(json))).AddCommandLine(arguments);
        return configuration.GetActorsConfig();
    }
}
