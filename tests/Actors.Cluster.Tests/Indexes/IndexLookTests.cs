using Actors.Cluster.Tests.Soak;
using Microsoft.AspNetCore.Builder;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Playwright;
using static Actors.Cluster.Tests.RegistryProgram;
using static Microsoft.Playwright.Assertions;

namespace Actors.Cluster.Tests;

/// <summary>An operator looks into indexes: by command, over HTTP, and on the dashboard.</summary>
[Collection(nameof(MostlyWaiting))]
[Gate]
public sealed class IndexLookTests(IndexLookTests.Registry registry, ITestOutputHelper output) : IClassFixture<IndexLookTests.Registry>
{
    private const long Large = 9_007_199_254_740_993;

    [Fact]
    public async Task The_tool_lists_queries_counts_checks_and_rebuilds()
    {
        await registry.RunAsync("indexes", "rebuild", "registry-by-city").SucceedsAsync();
        await Patiently.UntilAsync(
            "the index is built", async () => (await registry.RunAsync("indexes", "count", "registry-by-city")).ExitCode == 0);

        Assert.Matches(@"^registry-by-city +accounts +City, Cents +ready +62 ", (await LinesAsync())[1]);
        Assert.Equal(["a12", "a11", "a10"], await IdsAsync("registry-by-city", "Rome", "--from", "10", "--below", "13"));
        Assert.Equal(["ann", "bob"], await IdsAsync("registry-by-city", "--prefix", "Os"));
        Assert.Equal(["bob"], await IdsAsync("registry-by-mail", "BOB@X"));
        Assert.Equal([$"2 rows, with the sum {Large + 1}"], await LinesAsync("count", "registry-by-city", "Oslo"));
        Assert.Equal(["0 of 62 entities differ"], await LinesAsync("check", "registry-by-mail"));
    }

    [Fact]
    public async Task The_tool_refuses_what_the_index_does_not_have_in_one_line()
    {
        await registry.RunAsync("indexes", "query", "registry-by-city", "Rome", "much").FailsInOneLineAsync(2, "much");
        await registry.RunAsync("indexes", "query", "registry-by-mail", "a", "b").FailsInOneLineAsync(2, "the key has only Mail");
        await registry.RunAsync("indexes", "drop", "registry-by-mail").FailsInOneLineAsync(2, "remove it first");
        await registry.RunAsync("indexes", "leave-out", "registry-by-mail", "ann").FailsInOneLineAsync(2, "an entity that has failed");
    }

    [Fact]
    public async Task A_cursor_of_another_query_and_an_unknown_index_are_refused_over_HTTP()
    {
        const string Rows = "/v1/journals/persistence/index/rows?name=registry-by-city&limit=1";
        using var http = new HttpNode(registry.Url, null);
        var cursor = System.Text.Json.JsonElement.Parse((await http.SendAsync(HttpMethod.Get, $"{Rows}&key=[%22Oslo%22]")).Body)
            .GetProperty("continueWith").GetString();

        Assert.Contains("\"bob\"", (await http.SendAsync(HttpMethod.Get, $"{Rows}&key=[%22Oslo%22]&after={cursor}")).Body);
        Assert.Equal(400, (await http.SendAsync(HttpMethod.Get, $"{Rows}&key=[%22Rome%22]&after={cursor}")).Status);
        Assert.Equal(400, (await http.SendAsync(HttpMethod.Get, $"{Rows}&key=Rome")).Status);
        Assert.Equal(404, (await http.SendAsync(HttpMethod.Get, "/v1/journals/persistence/index/rows?name=other")).Status);
    }

    [SkippableFact]
    public async Task The_dashboard_queries_an_index_and_leads_to_an_entity()
    {
        Needs.Chromium();
        await using var browser = await Browser.StartAsync();
        var page = await browser.OpenAsync($"{registry.Url}/", output);
        var ids = page.Locator("#index-rows tbody button");
        await Expect(ids).ToHaveCountAsync(50);
        await page.ClickAsync("#index-rows-more");
        await Expect(ids).ToHaveCountAsync(62);

        await page.FillAsync("#index-keys [aria-label=City]", "Oslo");
        await page.PressAsync("#index-keys [aria-label=City]", "Enter");
        await page.ReloadAsync();

        await Expect(ids).ToHaveTextAsync(["ann", "bob"]);
        await Expect(page.Locator("#index-rows .payload").First).ToHaveTextAsync($$"""{"City":"Oslo","Cents":{{Large}}}""");
        await Expect(page.Locator("#index-state")).ToContainTextAsync("had 62 rows");
        if (Environment.GetEnvironmentVariable("ACTORS_SCREENSHOTS") is { Length: > 0 } folder)
            await page.Locator("#indexes").ScreenshotAsync(new LocatorScreenshotOptions { Path = Path.Combine(folder, "indexes.png") });
        await ids.Last.ClickAsync();
        await Expect(page.Locator("#entity-title")).ToHaveTextAsync("accounts bob");
    }

    private async Task<string[]> LinesAsync(params string[] arguments) =>
        (await registry.RunAsync(["indexes", .. arguments]).SucceedsAsync()).Output.TrimEnd('\n').Split('\n');

    private async Task<IEnumerable<string>> IdsAsync(params string[] arguments) =>
        (await LinesAsync(["query", .. arguments])).Skip(1).Select(line => line.Split(' ')[0]);

    /// <summary>One node with two journal groups, and 62 accounts.</summary>
    public sealed class Registry : IAsyncLifetime, IDisposable
    {
        private readonly Scratch _folder = new();
        private readonly int[] _ports = Ports.Free(2);
        private WebApplication _app = null!;

        public string Url => $"http://127.0.0.1:{_ports[1]}";

        public async Task InitializeAsync()
        {
            _app = Build(
            [
                "--environment=Development", "--groups=2", "--urls=http://127.0.0.1:0", "--Logging:LogLevel:Default=None",
                "Actors:Cluster=registry", "Actors:Node=node", "Actors:InitialNodes:0=node", $"Actors:Seeds:0=127.0.0.1:{_ports[0]}",
                $"Actors:Address=127.0.0.1:{_ports[0]}", $"Actors:Http:Port={_ports[1]}", $"Actors:DataDirectory={_folder.File("data")}",
            ]);
            await _app.StartAsync();
            await PutAsync("ann", "Oslo", Large);
            await PutAsync("bob", "Oslo", cents: 1);
            await Task.WhenAll(Enumerable.Range(0, 60).Select(number => PutAsync($"a{number}", "Rome", number)));

            Task PutAsync(string id, string city, long cents) => _app.Services.GetRequiredService<Entities<Account>>()[id]
                .Ask(new Profile($"{id}@x", city, cents), TimeSpan.FromMinutes(1));
        }

        public async Task DisposeAsync()
        {
            await _app.StopAsync();
            await _app.DisposeAsync();
        }

        public void Dispose() => _folder.Dispose();

        internal Task<CommandResult> RunAsync(params string[] arguments) => NodeProgram.RunAsync(_folder.Path, [.. arguments, "--at", Url]);
    }
}
