using System.Text.Json.Nodes;
using Actors.Edge.Control;
using Actors.Edge.Settings;
using Akka.Configuration;

namespace Actors.Edge.Tests;

/// <summary>Settings that would be read otherwise than they are meant.</summary>
public sealed class SpellingTests
{
    [Theory]
    [InlineData("query = All", "query has 'All'")]
    [InlineData("query = yes", "query has 'yes'")]
    [InlineData("query = \"*\"", "query has '*'")]
    [InlineData("query = [\"a,b\"]", "query has 'a,b'")]
    [InlineData("query = all except a", "query has 'all except a'")]
    [InlineData("cookies = [None]", "cookies has 'None'")]
    [InlineData("cookies = [a, \"wordpress_*\"]", "cookies has 'wordpress_*'")]
    [InlineData("headers = all", "headers has 'all'")]
    [InlineData("signed-by = None", "signed-by = None is read as the name of a key group")]
    [InlineData("behaviors = [{ path = \"/a\", query = OFF }]", "(for /a)")]
    [InlineData("behaviors = [{ path = \"*.jpg,*.png\" }]", "is read as one pattern")]
    [InlineData("behaviors = [{ path = \"/find?q=*\" }]", "fits no query")]
    [InlineData("behaviors = [{ path = \"/find?*\" }]", "fits no query")]
    public void A_misleading_spelling_gets_one_line(string setting, string line) =>
        Assert.Contains(line, Assert.Single(Misleading(setting)), StringComparison.Ordinal);

    [Theory]
    [InlineData("query = all, cookies = none, headers = off, signed-by = none")]
    [InlineData("query = [no], cookies = \"a, b\", signed-by = readers")]
    [InlineData("query = [page, all, \"ids[]\"]")]
    [InlineData("behaviors = [{ path = \"/v?/*.jp?g\" }, { path = \"/w_1,h_2/*\" }, { path = \"*.woff?\" }]")]
    public void A_plain_spelling_gets_none(string setting) => Assert.Empty(Misleading(setting));

    [Fact]
    public void A_new_one_is_refused_and_a_stored_one_keeps_its_meaning_with_a_warning()
    {
        using var network = new TestNetwork();
        Assert.Throws<ConfigurationException>(() => network.Set("signed-by = None"));
        Assert.Throws<ConfigurationException>(() => network.Change(control => control.CreateAsync(Parse("query = All"))));

        network.Change(control => StoreUncheckedAsync(control, $"hosts = {TestNetwork.Host}, signed-by = None"));
        network.Set("min-time = 1 s");
        Assert.Equal("403", network.Get("e1"));
        Assert.Contains("signed-by = None", Assert.Single(Warnings()), StringComparison.Ordinal);

        network.Set("signed-by = none");
        Assert.Equal("old", network.Get("e1"));
        Assert.Empty(Warnings());

        string[] Warnings()
        {
            network.Wait(2);
            return [.. TestNetwork.Edges.SelectMany(edge => network.StatusOf(edge).Warnings)];
        }
    }

    private static async Task<Change> StoreUncheckedAsync(ControlClient control, string settings)
    {
        var latest = await control.FindAsync(TestNetwork.Host);
        var edition = latest.Distribution!.Current! with { Json = Parse(settings).ToJsonString() };
        var request = new ControlRequest(ControlOperation.Set, TestNetwork.Host) { Revision = latest.Revision, Edition = edition };
        return Json.Read<Change>((await control.Group.TrySubmitAsync(Json.Write(request), control.Token, null)).Payload.Span);
    }

    private static JsonObject Parse(string settings) => SettingsDocument.Parse($"origin = \"http://first\"\n{settings}");

    private static IReadOnlyList<string> Misleading(string settings) =>
        Distribution.Read(Parse(settings).ToJsonString(), TestNetwork.Settings).Misleading;
}
