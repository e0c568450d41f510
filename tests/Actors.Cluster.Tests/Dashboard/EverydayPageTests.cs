using System.Text.RegularExpressions;
using Microsoft.Playwright;
using static Microsoft.Playwright.Assertions;

namespace Actors.Cluster.Tests;

/// <summary>An operator searches, follows links and returns, at a desk and on a phone.</summary>
[Collection(nameof(MostlyWaiting))]
[Gate]
public sealed class EverydayPageTests(EntityLookTests.Shop shop, ITestOutputHelper output) : IClassFixture<EntityLookTests.Shop>
{
    [SkippableFact]
    public Task The_address_holds_the_search_the_entity_the_position_and_the_span() => WithAsync("", async page =>
    {
        foreach (var text in (string[])["one", "café", "three"])
            await shop.Tickets["place/a&b"].Ask(new EntityLookTests.Do("note", text));
        await page.ClickAsync("#span >> text=15 min");
        await page.SelectOptionAsync("#entity-type", "tickets");
        await page.FillAsync("#entity-prefix", "place");
        await page.PressAsync("#entity-prefix", "Enter");
        await page.ClickAsync("#entity-ids >> text=place/a&b");
        await page.ClickAsync("#all-events");
        var numbers = page.Locator("#records tbody th");
        await Expect(numbers).ToHaveTextAsync(["1", "2", "3"]);
        await Expect(page.Locator("#actor-title")).ToBeInViewportAsync();
        await page.FillAsync("#records-from", "2");
        await page.PressAsync("#records-from", "Enter");

        await page.ReloadAsync();

        await Expect(numbers).ToHaveTextAsync(["2", "3"]);
        await Expect(page.Locator("#records tbody tr").First).ToContainTextAsync(new Regex(@"\d\d:\d\d:\d\d UTC.*café"));
        await Expect(page.Locator("#span [value='900']")).ToBeCheckedAsync();
        await Expect(page.Locator("#entity-prefix")).ToHaveValueAsync("place");
        await Expect(page.Locator("#entity-ids [aria-pressed=true]")).ToHaveTextAsync("place/a&b");
        await Expect(page.Locator("#entity .payload").First).ToContainTextAsync("café");
        await page.GoBackAsync();
        await Expect(numbers).ToHaveTextAsync(["1", "2", "3"]);
        await page.GoBackAsync();
        await Expect(page.Locator("#actor")).ToBeHiddenAsync();
        await page.GoBackAsync();
        await Expect(page.Locator("#entity")).ToBeHiddenAsync();
    });

    [SkippableFact]
    public async Task A_page_of_a_list_that_does_not_arrive_is_said_at_its_button_which_tries_again()
    {
        await Task.WhenAll(Enumerable.Range(0, 60).Select(number => shop.Tickets[$"many-{number}"].Ask(new EntityLookTests.Do("note"))));
        await WithAsync("#type=tickets&entities=many", async page =>
        {
            var (rows, more) = (page.Locator("#entity-ids tbody tr"), page.Locator("#entity-ids-more"));
            await Expect(rows).ToHaveCountAsync(50);
            await page.RouteAsync("**/entities?*", route => route.AbortAsync());

            await more.PressAsync("Enter");

            await Expect(page.Locator("#entity-ids-more + .bad")).ToHaveTextAsync("No node answered. The list is not complete.");
            await Expect(more).ToHaveTextAsync("Try again");
            await Expect(more).ToBeFocusedAsync();
            await page.UnrouteAllAsync();
            await more.PressAsync("Enter");
            await Expect(rows).ToHaveCountAsync(60);
            await Expect(more).ToBeHiddenAsync();
            await Expect(page.Locator("#entity-ids")).ToBeFocusedAsync();
        });
    }

    [SkippableFact]
    public async Task On_a_phone_an_opened_entity_comes_into_view_and_no_cell_is_narrow()
    {
        await Task.WhenAll(Enumerable.Range(0, 30).Select(number => shop.Tickets[$"phone-{number}"].Ask(new EntityLookTests.Do("note"))));
        await WithAsync("#type=tickets&entities=phone", async page =>
        {
            await page.SetViewportSizeAsync(375, 667);

            await page.ClickAsync("#entity-ids >> text=phone-0");

            await Expect(page.Locator("#entity .payload").First).ToBeInViewportAsync();
            await Expect(page.Locator("#slices [data-column=Position]").First).ToHaveTextAsync(new Regex(@"\d"));
            var widths = await page.Locator("#slices td, #entity-events td")
                .EvaluateAllAsync<double[]>("all => all.map(td => td.offsetWidth)");
            Assert.All(widths, width => Assert.InRange(width, 250, 375));
            Assert.Equal(375, await page.EvaluateAsync<int>("document.documentElement.scrollWidth"));
            await page.KeepPictureAsync("phone");
        });
    }

    [SkippableFact]
    public Task Stored_JSON_shows_its_characters_and_keeps_the_escapes_that_matter() => WithAsync("", async page =>
    {
        const string Show = "async json => (await import(new URL('page/value.js', location.href))).storedValueOf(json)";

        var shown = await page.EvaluateAsync<string>(Show, """["\u00E9 \uD83C\uDF4E", "\\u00E9", "\u0022\u202E\u000A\uD83C"]""");

        Assert.Equal("""["é 🍎", "\\u00E9", "\u0022\u202E\u000A\uD83C"]""", shown);
    });

    private async Task WithAsync(string place, Func<IPage, Task> test)
    {
        Needs.Chromium();
        await using var browser = await Browser.StartAsync();
        await test(await browser.OpenAsync($"{shop.Url}/{place}", output));
    }
}
