using Actors.Hosting.Http;
using Actors.Replication;
using Actors.Replication.KeyValue;
using Actors.Typed;
using Akka.Hosting;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using static Microsoft.Playwright.Assertions;

namespace Actors.Cluster.Tests;

/// <summary>An operator looks at the typed state of an application on its page.</summary>
[Collection(nameof(MostlyWaiting))]
[Gate]
public sealed class StatePageTests(ITestOutputHelper output)
{
    private const string Markup = "<img src=x onerror=document.title='run'>&#";

    [SkippableFact]
    public async Task The_page_shows_shard_keys_with_their_collections_messages_and_timers_as_text()
    {
        Needs.Chromium();
        using var folder = new Scratch();
        await using var app = await StartAsync(folder);
        var replication = app.Services.GetRequiredService<IReplication>();
        var customers = replication.Keyspace("customers");
        await Task.WhenAll(Enumerable.Range(0, 70).Select(number => SubmitAsync(customers.Of($"c{number}"), new Buy("tea"))));
        await SubmitAsync(customers.Of(Markup), new Buy(Markup, 60), new Remind(Markup), new Greet("bob"));
        await SubmitAsync(replication.Group("desk"), new Hoard("x", 300_000));
        await using var browser = await Browser.StartAsync();
        var page = await browser.OpenAsync($"{app.Urls.Single()}/actors/", output);
        var (keys, items) = (page.Locator("#shard-keys tbody button"), page.Locator("#items tbody tr"));

        await Expect(page.Locator("#state-space option")).ToHaveTextAsync(["desk", "customers"]);
        await page.SelectOptionAsync("#state-space", "customers");
        await page.ClickAsync("#find-state button");
        await Expect(keys).ToHaveCountAsync(50);
        await page.ClickAsync("#shard-keys-more");
        await Expect(keys).ToHaveCountAsync(71);
        await page.Locator("#shard-keys").GetByText(Markup).ClickAsync();
        await Expect(page.Locator("#state-name")).ToHaveTextAsync(Markup);
        await Expect(page.Locator("#collections tbody tr"))
            .ToHaveTextAsync(["ordersdictionary60", "sizeslist1", "seenset1", "numbercounter60"]);
        await Expect(page.Locator("#waiting tbody tr"))
            .ToContainTextAsync(["message to nowhere 'bob'", $"{Markup}'timers2100-01-02 03:04:05"]);
        await Expect(page.Locator("#waiting tbody .stored").First).ToHaveTextAsync("""{"$type":"buy","Times":1,"Text":"bob"}""");
        await page.Locator("#collections").GetByText("orders").ClickAsync();
        await Expect(items).ToHaveCountAsync(50);
        await page.ClickAsync("#items-more");
        await Expect(items.Last).ToContainTextAsync("02:60");
        Assert.Equal(0, await page.Locator("img").CountAsync());

        await page.FillAsync("#state-key", "nobody");
        await page.PressAsync("#state-key", "Enter");
        await Expect(page.Locator("#collections-note")).ToHaveTextAsync("No collection has items.");
        await Expect(page.Locator("#items-pane")).ToBeHiddenAsync();

        await page.SelectOptionAsync("#state-space", "desk");
        await Expect(page.Locator("#shard-keys-pane")).ToBeHiddenAsync();
        await Expect(page.Locator("#state-key")).ToBeHiddenAsync();
        await page.ClickAsync("#find-state button");
        await page.Locator("#collections").GetByText("orders").ClickAsync();
        await Expect(items).ToContainTextAsync(["Cut: the item has 300"]);
    }

    private static async Task<WebApplication> StartAsync(Scratch folder)
    {
        var port = Ports.Free();
        var builder = WebApplication.CreateSlimBuilder();
        builder.Logging.ClearProviders();
        builder.WebHost.UseUrls("http://127.0.0.1:0");
        var settings = $$"""
            akka.loglevel = OFF
            actors { cluster = shop, node = n1, data-directory = "{{folder.File("n1")}}", nodes.n1 = "127.0.0.1:{{port}}" }
            """;
        builder.Services.AddReplicationApi(api => api.AllowUnauthenticated = true);
        builder.Services.AddAkka("shop", akka => akka.AddHocon(settings, HoconAddMode.Prepend))
            .AddNode(actors => actors.AddKeyspace<Customer>("customers").AddGroup<Customer>("desk").AddGroup<KeyValueMachine>("prices"));
        var app = builder.Build();
        app.MapReplication("/actors");
        await app.StartAsync();
        return app;
    }

    private static async Task SubmitAsync(IReplicatedGroup group, params CustomerCommand[] commands)
    {
        foreach (var command in commands)
            await new TypedGroup<CustomerCommand, long>(group).SubmitAsync(command, timeout: TimeSpan.FromMinutes(1));
    }
}
