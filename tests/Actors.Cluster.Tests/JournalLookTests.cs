using System.Net;
using System.Text;
using System.Text.Json;
using Microsoft.Playwright;
using static Actors.Cluster.Tests.JournalApplication;
using static Microsoft.Playwright.Assertions;

namespace Actors.Cluster.Tests;

/// <summary>An operator looks into the journal of an application: by command, over HTTP and on the page.</summary>
[Collection(nameof(MostlyWaiting))]
[Gate]
public sealed class JournalLookTests(JournalApplication app, ITestOutputHelper output) : IClassFixture<JournalApplication>
{
    private const string Time = @"\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d\.\d{3}Z";

    [Fact]
    public async Task The_commands_print_ids_events_and_snapshots_with_one_line_for_each()
    {
        const string Odd = "shown/../a&b=%2F +\u001b[2J\n";
        var large = new string('x', 300_000);
        var json = "{\n\t\"n\": 12345678901234567890123 }"u8.ToArray();
        object[] events = [new Added("pears"), json, "a\nb\u001b"u8.ToArray(), new byte[] { 255 }];
        await app.RunActorAsync(Odd, [.. events, Encoding.UTF8.GetBytes(large)], snapshot: new Added("all"));
        await app.RunActorAsync("shown-long", [.. Enumerable.Range(1, 1_200).Select(number => new Added($"item {number}"))]);

        Assert.Matches(@"^persistence +persistence persistence-2 +akka\.persistence\.journal\.replicated ", (await LinesAsync("list"))[1]);
        Assert.Equal(
            ["id highest deleted to snapshot skipped", "shown-long 1200 0 - 0", @"shown/../a&b=%2F +\u001b[2J\n 5 0 5 0"],
            (await LinesAsync("ids", "shown")).Select(line => string.Join(' ', line.Split(' ', StringSplitOptions.RemoveEmptyEntries))));
        Assert.Collection(
            await LinesAsync("events", Odd),
            line => Assert.Matches("^number +time +manifest +tags +bytes +payload$", line),
            line => Assert.Matches($@"^1 +{Time} +v2 +added +\d+ +\{{.*""Item"":""pears"".*\}}$", line),
            line => Assert.EndsWith("""  {  "n": 12345678901234567890123 }""", line, StringComparison.Ordinal),
            line => Assert.EndsWith(@"  a\nb\u001b", line, StringComparison.Ordinal),
            line => Assert.EndsWith("  base64:/w==", line, StringComparison.Ordinal),
            line => Assert.Matches(@" 300000 +\(too large", line));
        Assert.Equal([large], await LinesAsync("payload", Odd, "5"));
        Assert.Matches($@"^5 +{Time} .*""Item"":""all""", (await LinesAsync("snapshots", Odd))[1]);
        var items = (await LinesAsync("events", "shown-long", "--from", "100", "--limit", "1050", "--json"))
            .Select(line => JsonSerializer.Deserialize<JsonElement>(line).GetProperty("payload").GetProperty("Item").GetString());
        Assert.Equal(Enumerable.Range(100, 1_050).Select(number => $"item {number}"), items);
    }

    [Fact]
    public async Task An_operator_skips_an_unreadable_event_and_takes_that_back()
    {
        await app.RunActorAsync("stuck", [new Added("apples"), new Coupon("spring"), new Added("pears")]);
        Assert.StartsWith("event 2 of 'stuck' cannot be read", await app.RunActorAsync("stuck", []), StringComparison.Ordinal);
        string[] skip = ["journal", "skip", "stuck", "2", "--reason", "old\ncoupon"];

        await app.RunAsync(app.Reader, skip).FailsInOneLineAsync(2, "needs the right to operate");
        var mark = (await app.RunAsync(app.Operator, skip).SucceedsAsync()).Output;

        Assert.Matches($@"^skipped by token 'ops' at {Time}: old\\ncoupon\n$", mark);
        Assert.Equal("recovered 2", await app.RunActorAsync("stuck", []));
        Assert.Equal($"  {mark.TrimEnd()}", (await LinesAsync("events", "stuck"))[3]);
        Assert.Matches("^stuck +3 +0 +- +1$", (await LinesAsync("ids", "st", "--skipped"))[1]);
        await app.RunAsync(app.Operator, "journal", "unskip", "stuck", "4").FailsInOneLineAsync(1, "'stuck' has no event 4");
        await app.RunAsync(app.Operator, "journal", "unskip", "stuck", "2").SucceedsAsync();
        Assert.StartsWith("event 2 of 'stuck' cannot be read", await app.RunActorAsync("stuck", []), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("GET", "other/ids", 404, "there is no journal 'other': there are persistence")]
    [InlineData("GET", "persistence/events", 400, "id is missing")]
    [InlineData("GET", "persistence/events?id=%FF", 400, "id must be UTF-8 text of at most 1024 bytes")]
    [InlineData("GET", "persistence/ids?prefix=LONG", 400, "prefix must be UTF-8 text of at most 1024 bytes")]
    [InlineData("GET", "persistence/snapshots?id=a&limit=1001", 400, "limit must be a whole number from 1 to 1000")]
    [InlineData("GET", "persistence/snapshots/9223372036854775807/payload?id=a", 404, "'a' has no snapshot 9223372036854775807")]
    [InlineData("GET", "persistence/events/-1/payload?id=a", 400, "number must be a sequence number")]
    [InlineData("PUT", "persistence/events/1/skipped?id=a&reason=+", 400, "reason is missing")]
    [InlineData("PUT", "persistence/events/1/skipped?id=a&reason=LONG", 400, "reason must be UTF-8 text of at most 500 bytes")]
    [InlineData("PUT", "persistence/events/1/skipped?id=a&reason=why", 404, "'a' has no event 1")]
    public async Task A_wrong_request_is_refused_with_its_reason(string method, string path, int status, string detail)
    {
        var answer = await SendAsync(method, $"journals/{path.Replace("LONG", new string('x', 1_025), StringComparison.Ordinal)}");

        Assert.Equal((HttpStatusCode)status, answer.Status);
        Assert.StartsWith(detail, answer.Body.GetProperty("detail").GetString(), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Only_a_payload_that_is_one_JSON_value_becomes_part_of_the_answer()
    {
        var (deep, tooDeep) = (new string('[', 60) + new string(']', 60), new string('[', 61) + new string(']', 61));
        string[] json = ["null", " 1e999 ", "\"\\ud800\"", deep];
        string[] text = ["", " ", "1 2", "{}, \"skipped\": true", "{", "[1,]", "\uFEFF{}", tooDeep];
        await app.RunActorAsync("payloads", [.. json.Concat(text).Select(Encoding.UTF8.GetBytes)]);

        var answer = (await SendAsync("GET", "journals/persistence/events?id=payloads")).Body;

        var events = answer.GetProperty("events").EnumerateArray().ToList();
        Assert.Equal(json.Select(value => value.Trim()), events.Take(json.Length).Select(item => item.GetProperty("payload").GetRawText()));
        Assert.Equal(text, events.Skip(json.Length).Select(item => item.GetProperty("payloadText").GetString()));
    }

    [SkippableFact]
    public async Task The_page_shows_an_actor_as_text_and_skips_its_event()
    {
        Needs.Chromium();
        const string Markup = "<img src=x onerror=document.title='run'>", Id = $"page {Markup}", Number = "12345678901234567890123";
        var json = Encoding.UTF8.GetBytes($$"""{"note":"{{new string('x', 200)}}","n":{{Number}}}""");
        object[] first = [new Added(Markup), new Coupon("spring"), json, new byte[] { 255 }];
        var others = Enumerable.Range(5, 100).Select(number => new Added($"item {number}"));
        await app.RunActorAsync(Id, [.. first, .. others], new Added("all"));
        await using var browser = await Browser.StartAsync();
        var page = await OpenAsync(browser);
        var (rows, numbers) = (page.Locator("#records tbody tr"), page.Locator("#records tbody th"));

        await page.FillAsync("#id-prefix", "page");
        await page.PressAsync("#id-prefix", "Enter");
        await Expect(page.Locator("#ids tbody button")).ToHaveTextAsync([Id]);
        await page.ClickAsync("#ids tbody button");
        await Expect(rows).ToHaveCountAsync(50);
        await Expect(rows.First).ToContainTextAsync(Markup);
        await rows.Nth(2).Locator("summary").ClickAsync();
        await Expect(rows.Nth(2).Locator("pre")).ToContainTextAsync($"\"n\": {Number}");
        var download = await page.RunAndWaitForDownloadAsync(() => rows.Nth(3).GetByText("Download").ClickAsync());
        Assert.Equal([255], await File.ReadAllBytesAsync(await download.PathAsync()));

        await page.ClickAsync("[aria-label='Skip: event 2']");
        await page.FillAsync("#mark-reason", Markup);
        await page.ClickAsync("#mark-save");
        await Expect(rows.Nth(1).Locator(".skipped")).ToContainTextAsync(Markup);
        await Expect(page.Locator("#ids .skipped")).ToHaveTextAsync("1 skipped");
        await page.RunAndWaitForResponseAsync(() => page.CheckAsync("#only-skipped"), "**/ids?*");
        await Expect(page.Locator("#ids tbody button")).ToHaveTextAsync([Id]);
        await page.ClickAsync("[aria-label='Take back: event 2']");
        await page.ClickAsync("#mark-save");
        await Expect(rows.Nth(1).Locator(".skipped")).ToContainTextAsync(["Skipped by token 'ops'", "Taken back by token 'ops'"]);
        await Expect(page.Locator("#ids .skipped")).ToHaveTextAsync("");
        Assert.Equal(0, await page.Locator("img").CountAsync());

        await page.ClickAsync("#records-more");
        await Expect(numbers.Last).ToHaveTextAsync("100");
        await page.ClickAsync("#records-latest");
        await Expect(numbers.Last).ToHaveTextAsync("104");
        await page.SelectOptionAsync("#record-kind", "snapshots");
        await Expect(numbers).ToHaveTextAsync(["104"]);
        await Expect(page.Locator("#space option")).ToHaveTextAsync(["prices"]);       // the groups of the journal have no keys
    }

    [SkippableFact]
    public async Task No_node_has_the_hue_of_a_state_in_light_or_dark()
    {
        Needs.Chromium();
        await using var browser = await Browser.StartAsync();
        var page = await OpenAsync(browser);
        foreach (var scheme in (ColorScheme[])[ColorScheme.Light, ColorScheme.Dark])
        {
            await page.EmulateMediaAsync(new PageEmulateMediaOptions { ColorScheme = scheme });
            var hues = await page.EvaluateAsync<double[]>("""
                () => [...Array(8).fill("node"), "good", "info", "warn", "bad"].map((name, n) => {
                  const probe = document.body.appendChild(document.createElement("i"));
                  probe.dataset.colour = n;
                  probe.style.color = `var(--${name})`;
                  probe.style.color = `oklch(from ${getComputedStyle(probe).color} l c h)`;
                  return parseFloat(getComputedStyle(probe).color.split(" ")[2]);
                })
                """);

            var degrees = from node in hues[..8] from state in hues[8..] select Math.Abs(Math.IEEERemainder(node - state, 360));
            Assert.All(degrees, apart => Assert.InRange(apart, 25, 180));
        }
    }

    private async Task<IPage> OpenAsync(Browser browser)
    {
        var page = await browser.OpenAsync($"{app.Url}/", output);
        await page.FillAsync("#token", app.Operator);
        await page.PressAsync("#token", "Enter");
        await Expect(page.Locator("#journal")).ToBeVisibleAsync();
        return page;
    }

    private async Task<string[]> LinesAsync(params string[] arguments)
    {
        var token = arguments is ["list"] ? app.Operator : app.Reader;
        return (await app.RunAsync(token, ["journal", .. arguments]).SucceedsAsync()).Output.TrimEnd('\n').Split('\n');
    }

    private async Task<(HttpStatusCode Status, JsonElement Body)> SendAsync(string method, string path)
    {
        using var client = new HttpClient(new SocketsHttpHandler { UseProxy = false });
        using var request = new HttpRequestMessage(new HttpMethod(method), $"{app.Url}/v1/{path}");
        request.Headers.Authorization = new("Bearer", app.Operator);
        using var response = await client.SendAsync(request);
        return (response.StatusCode, JsonSerializer.Deserialize<JsonElement>(await response.Content.ReadAsStringAsync()));
    }
}
