using System.Globalization;
using System.Net;
using Microsoft.Playwright;
using static Microsoft.Playwright.Assertions;

namespace Actors.Cluster.Tests;

/// <summary>The page that shows the cluster, in a real browser.</summary>
[Collection(nameof(Undisturbed))]
[Gate]
public sealed class PageTests(PageTests.Cluster cluster, ITestOutputHelper output) : IClassFixture<PageTests.Cluster>, IAsyncLifetime
{
    private const string Leader = "#picture [data-role=leads] .name";

    private IPage? _page;

    public Task InitializeAsync() => Task.CompletedTask;

    /// <summary>An open page would keep drawing during the next tests.</summary>
    public Task DisposeAsync() => _page?.CloseAsync() ?? Task.CompletedTask;

    [SkippableFact]
    public async Task A_node_is_shown_with_its_disk_and_versions_and_no_level_waits_when_all_are_equal()
    {
        var page = await OpenAsync("orders");
        var versions = page.Locator("#node-list .versions").First;
        var release = typeof(ActorsConfig).Assembly.GetName().Version!.ToString(3);
        await Expect(versions).ToContainTextAsync($"library {release}");
        await Expect(versions).ToContainTextAsync($"application {release}");
        await Expect(page.Locator("#node-list .disk").First).ToContainTextAsync("B free · sync ");
        await Expect(page.Locator("#node-list .usage").Last).ToContainTextAsync(" % · memory ");
        await Expect(page.Locator("#cluster-name")).ToContainTextAsync("Cluster ");
        await Expect(page.Locator("#backup")).ToHaveTextAsync("There is no backup yet.");
        await Expect(page.Locator("#application")).ToBeHiddenAsync();
        await Expect(page.Locator("#level-waits")).ToBeEmptyAsync();
    }

    [SkippableFact]
    public async Task Nine_members_with_many_regions_fit_into_the_window_and_the_page_opens_on_the_journal()
    {
        var page = await OpenAsync("none");
        var events = await File.ReadAllTextAsync(ManualPage.FileOf("tests/Actors.Cluster.Tests/nine-members.js"));
        var body = await page.EvaluateAsync<string>(events);
        await page.RouteAsync("**/v1/live", route => route.FulfillAsync(new() { ContentType = "text/event-stream", Body = body }));

        await page.ReloadAsync();

        await Expect(page.Locator("#cluster-title")).ToHaveTextAsync("Group persistence");
        await Expect(page.Locator("#members thead th")).ToHaveCountAsync(1 + 9);
        await Expect(page.Locator("#members tbody tr")).ToHaveCountAsync(5 + 30);
        await Expect(page.Locator("#members tbody tr").Nth(1)).ToContainTextAsync("suspected");
        await Expect(page.Locator("#evictions")).ToContainTextAsync("n2 was evicted");
        await Expect(page.Locator("#imports")).ToHaveTextAsync("the import of <b>sql</b>: ready for the switch");
        Assert.True(await page.Locator("#members").EvaluateAsync<bool>("box => box.scrollWidth <= box.clientWidth"));
    }

    [SkippableFact]
    public async Task A_member_is_behind_the_newest_leader_and_its_lag_is_unknown_without_one()
    {
        var page = await OpenAsync("orders");

        var lags = await page.EvaluateAsync<string>("""
            async () => {
              const { lagOf } = await import(new URL("model.js", document.querySelector("script[src$='main.js']").src));
              const of = (role, epoch, lastIndex) => ({ role, epoch, lastEpoch: epoch, lastIndex, commitIndex: 100 });
              const [deposed, leader] = [of("primary", 1, 900), of("primary", 2, 500)];
              const [slow, diverged] = [of("backup", 2, 300), of("backup", 1, 900)];
              const lag = (...members) => lagOf({ members, entriesPerSecond: 0 }, members.at(-1));
              return JSON.stringify([lag(slow), lag(deposed, leader, slow), lag(deposed, leader, diverged)]);
            }
            """);

        Assert.Equal("[null,200,400]", lags);
    }

    [SkippableFact]
    public async Task A_key_that_looks_like_markup_stays_text()
    {
        const string Key = "<img src=x onerror=document.title='run'>";
        var page = await OpenAsync("orders");
        await page.ClickAsync("#add");
        await page.FillAsync("#edit-key", Key);
        await page.FillAsync("#edit-value", "<script>document.title='run'</script>");
        await page.ClickAsync("#edit >> text=Save");
        await Expect(page.Locator("#keys tbody th", new PageLocatorOptions { HasText = Key })).ToBeVisibleAsync();
        await Expect(page.Locator("#keys tbody td").First).ToHaveTextAsync("<script>document.title='run'</script>");
        Assert.Equal(0, await page.Locator("img, tbody script").CountAsync());
        Assert.NotEqual("run", await page.TitleAsync());
    }

    [SkippableFact]
    public async Task A_page_on_another_port_can_neither_write_nor_include_a_value_as_a_script()
    {
        await cluster.StartAsync();
        var (node, url) = (cluster.Up!.Nodes[0], $"http://127.0.0.1:{Ports.Free()}/");
        const string Keys = "/v1/groups/orders/keys";
        Assert.Equal(204, (await node.SendAsync(HttpMethod.Put, $"{Keys}/script", "document.title = 'included'")).Status);
        using var site = new HttpListener { Prefixes = { url } };
        site.Start();

        var opening = cluster.Browser!.OpenAsync(url, output);
        var answer = (await site.GetContextAsync()).Response;
        answer.ContentType = "text/html";
        answer.Close(
            System.Text.Encoding.UTF8.GetBytes($"<title>other</title><script src='{node.Url}{Keys}/script'></script>"), willBlock: false);
        _page = await opening;
        await _page.EvaluateAsync(
            "url => fetch(url, { method: 'POST', mode: 'no-cors' }).catch(() => 0)", $"{node.Url}{Keys}/posted?op=incr");

        Assert.Equal("other", await _page.TitleAsync());
        Assert.Equal(404, (await node.SendAsync(HttpMethod.Get, $"{Keys}/posted")).Status);
        Assert.Equal(204, (await node.SendAsync(HttpMethod.Delete, $"{Keys}/script")).Status);
    }

    [SkippableFact]
    public async Task When_the_primary_is_killed_another_node_leads_and_no_write_is_lost()
    {
        var page = await OpenAsync("orders");
        await page.ClickAsync("text=Start writing");
        var before = await WritesAsync(page, above: 100);
        var primary = await page.TextContentAsync(Leader);

        await page.ClickAsync($"[aria-label='Kill: {primary}']");       // perhaps the node that served this page

        await Expect(page.Locator(Leader)).Not.ToHaveTextAsync(primary!);
        await Expect(page.Locator("#events")).ToContainTextAsync($"in place of {primary}");
        await WritesAsync(page, above: before + 100);

        await page.ClickAsync("text=Stop writing");
        await page.ClickAsync($"[aria-label='Start again: {primary}']");
        await cluster.Up!.WholeAsync();
    }

    [SkippableFact]
    public async Task The_keyboard_chooses_another_group_and_a_broken_address_shows_the_first_one()
    {
        var page = await OpenAsync("%E0%");
        await Expect(page.Locator("#cluster-title")).ToHaveTextAsync("Group clicks");
        foreach (var key in (string[])["Tab", "ArrowRight", "Enter"])
            await page.Keyboard.PressAsync(key);
        await Expect(page.Locator("#cluster-title")).ToHaveTextAsync("Group ledger");
        await Expect(page.Locator("#space")).ToHaveValueAsync("ledger");
    }

    [LongFact]
    public async Task A_page_that_is_opened_after_a_node_was_cut_off_can_reconnect_it()
    {
        await cluster.StartAsync();
        Assert.Equal(204, (await cluster.Up!.Nodes[0].SendAsync(HttpMethod.Post, "/v1/up/nodes/n3?do=cut")).Status);
        var page = await OpenAsync("orders");

        await page.ClickAsync("[aria-label='Reconnect: n3']");

        await cluster.Up.WholeAsync();
    }

    [LongFact]
    public async Task A_chain_that_loses_its_middle_gets_a_new_arrow()
    {
        var page = await OpenAsync("ledger");
        var picture = page.Locator("#picture svg");
        await Expect(picture).ToHaveAttributeAsync("aria-label", new System.Text.RegularExpressions.Regex("ledger: chain n. to n. to n."));
        var chain = (await picture.GetAttributeAsync("aria-label"))!.Split(' ').Where(word => word.StartsWith('n')).ToList();
        Assert.Equal(2, await page.Locator("#picture .write").CountAsync());

        await page.ClickAsync($"[aria-label='Kill: {chain[1]}']");

        await Expect(picture).ToHaveAttributeAsync("aria-label", $"ledger: chain {chain[0]} to {chain[2]}");
        Assert.Equal(1, await page.Locator("#picture .write").CountAsync());
        await page.ClickAsync($"[aria-label='Start again: {chain[1]}']");
        await cluster.Up!.WholeAsync();
    }

    [LongFact]
    public async Task A_keyspace_and_a_broadcast_group_show_the_loss_of_a_node()
    {
        await cluster.StartAsync();
        using var files = new Scratch();
        await File.WriteAllLinesAsync(files.File("more.conf"), [$"include \"{NodeProgram.ConfigOf("broadcast.conf").Escaped()}\"", "actors.keyspaces.carts.shards = 4"]);
        await RealUp.WithAsync(output, async (up, _) =>
        {
            var page = _page = await cluster.Browser!.OpenAsync($"{up.Urls[0]}/#broadcast=ledger", output);
            await Expect(page.Locator("#picture .peer")).ToHaveCountAsync(3);
            await up.WholeAsync();

            await page.ClickAsync("[aria-label='Kill: n3']");

            await Expect(page.Locator("#picture .peer")).ToHaveCountAsync(1);
            await Expect(page.Locator("#group-facts")).ToContainTextAsync("without n3");
            await page.ClickAsync("#groups >> text=carts");
            await Expect(page.Locator(".squares .missing")).ToHaveTextAsync(["s1", "s2", "s3", "s4"]);
        }, config: files.File("more.conf"));
    }

    private async Task<IPage> OpenAsync(string group)
    {
        await cluster.StartAsync();
        return _page = await cluster.Browser!.OpenAsync($"{cluster.Up!.Urls[0]}/#group={group}", output);
    }

    /// <summary>Waits until the writer has more acknowledged writes, and returns their number.</summary>
    private static async Task<int> WritesAsync(IPage page, int above)
    {
        var text = await RealCluster.UntilAsync($"more than {above} writes", async () =>
            await page.TextContentAsync("#writer .figure") is { } figure && int.TryParse(figure.Split(' ')[0], NumberStyles.AllowThousands, CultureInfo.InvariantCulture, out var writes) && writes > above ? figure : null);
        Assert.EndsWith("writes acknowledged, none lost", text, StringComparison.Ordinal);
        return int.Parse(text.Split(' ')[0], NumberStyles.AllowThousands, CultureInfo.InvariantCulture);
    }

    /// <summary>The cluster and the browser that these tests share.</summary>
    public sealed class Cluster : IAsyncLifetime, IDisposable
    {
        private readonly Scratch _folder = new();

        internal RealUp? Up { get; private set; }

        internal Browser? Browser { get; private set; }

        public Task InitializeAsync() => Task.CompletedTask;

        /// <summary>Starts both, unless they run. Skips the test where there is no browser.</summary>
        public async Task StartAsync()
        {
            Needs.Chromium();
            if (Up is not null)
                return;
            Up = new RealUp(_folder.Path, config: NodeProgram.ConfigOf("groups.conf"));
            Browser = await Actors.Cluster.Tests.Browser.StartAsync();
            await Up.StartAsync();
            await Up.WholeAsync();
        }

        public async Task DisposeAsync()
        {
            if (Browser is not null)
                await Browser.DisposeAsync();
            Up?.Dispose();
        }

        public void Dispose() => _folder.Dispose();
    }
}
