using System.Text.Json;
using Actors.Cluster.Tests.Soak;
using Akka.Hosting;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Microsoft.Playwright;
using static Microsoft.Playwright.Assertions;

namespace Actors.Cluster.Tests;

/// <summary>An operator looks into entities: by command, and on the dashboard.</summary>
[Collection(nameof(MostlyWaiting))]
[Gate]
public sealed class EntityLookTests(EntityLookTests.Shop shop, ITestOutputHelper output) : IClassFixture<EntityLookTests.Shop>
{
    [Fact]
    public async Task The_tool_shows_the_state_the_events_and_all_that_waits()
    {
        await shop.PrepareStuckAsync("stuck");

        var shown = await LinesAsync("entity", "show", "tickets", "stuck");

        Assert.Matches("^entity +tickets 'stuck', stored as 'tickets.stuck' in group persistence", shown[0]);
        Assert.Matches("^node +[a-z]+", shown[1]);
        Assert.Matches("""^state +\{"Notes":\["<img src=x>"\],"Number":9007199254740993\}$""", shown[2]);
        Assert.Contains(shown, Has("""^1 .* look-noted +\{"user":"eve"\} +\{"Text":"<img src=x>"\}$"""));
        Assert.Contains(shown, Has("""^timers +\w{16} .* timer 'reminder' +look-do +\{"user":"eve"\} +\{"What":"note","Text":"late"\}$"""));
        Assert.Contains(shown, Has("""^parked +\w{16} .* timer 'broken' """));
        Assert.Contains(shown, Has("^timer 'broken': no such step"));
        Assert.Contains(shown, Has("""^effects +\w{16} .* effect 'mail-1' +look-mail .*\{"To":"eve"\}$"""));
        Assert.Contains(shown, Has("""^effects +- .* effect 'mail-2' """));
        Assert.Contains(shown, Has("""^messages +\w{16} .* message to desks 'stuck' +look-do """));
        Assert.Contains(await LinesAsync("entity", "show", "desks", "stuck"), Has("message from tickets 'stuck'"));

        var parked = Array.Find(shown, Has("^parked"))!.Split(' ', StringSplitOptions.RemoveEmptyEntries);
        var group = shown[0].Split(' ')[^1];
        Assert.Equal(["1"], await LinesAsync("backlog", "drop", "parked", "--group", group, "--id", parked[1]));
    }

    [Fact]
    public async Task The_tool_lists_the_types_and_the_ids_and_a_look_creates_nothing()
    {
        await Task.WhenAll(Enumerable.Range(0, 12).Select(number => shop.Tickets[$"listed-{number:00}"].Ask(new Do("note"))));
        await shop.Tickets["listed-01"].Ask(new Do("erase"));

        await shop.RunAsync("entity", "show", "tickets", "listed-no").FailsInOneLineAsync(1, "tickets 'listed-no' has stored nothing");
        await shop.RunAsync("entity", "list", "ticket").FailsInOneLineAsync(2, "there are desks, tickets");

        Assert.Equal(["desks", "tickets"], await LinesAsync("entity", "list"));
        var ids = await LinesAsync("entity", "list", "tickets", "--prefix", "listed-");
        Assert.Equal(13, ids.Length);
        Assert.Matches(@"^listed-01 +2 \(erased\)$", ids[2]);
        var erased = JsonElement.Parse(string.Concat(await LinesAsync("entity", "show", "tickets", "listed-01", "--json")));
        Assert.Equal("erasure", erased.GetProperty("events").EnumerateArray().Single().GetProperty("name").GetString());
    }

    [Fact]
    public async Task A_purge_names_a_projection_that_may_not_have_heard_of_an_erasure()
    {
        await shop.Tickets["purged"].Ask(new Do("note"));
        await shop.Tickets["purged"].WaitForProjectionAsync("archive", TimeSpan.FromMinutes(1));
        await LinesAsync("projections", "pause", "archive");
        await shop.Tickets["purged"].Ask(new Do("erase"));

        var shown = await LinesAsync("entity", "show", "tickets", "purged");
        var failure = await shop.RunAsync("purge");

        Assert.Contains(shown, Has("^waits +projection 'archive' is paused"));
        Assert.Contains("the purge is not complete: projection 'archive' is paused", failure.Error, StringComparison.Ordinal);
    }

    [Fact]
    public async Task The_series_of_the_alarm_for_erasures_is_there_without_an_overdue_one()
    {
        using var http = new HttpNode(shop.Url, null);

        var scrape = (await http.SendAsync(HttpMethod.Get, "/metrics")).Body;

        Assert.Matches("""(?m)^actors_erasure_overdue_seconds\{[^}]*node="node"[^}]*\} 0""", scrape);
    }

    [Fact]
    public async Task An_entity_that_cannot_start_shows_its_events_and_the_reason()
    {
        await shop.Tickets["poisoned"].Ask(new Do("note", "poison"));
        Ticket.Poisoned = true;

        var shown = await LinesAsync("entity", "show", "tickets", "poisoned");

        Assert.Matches("^fails +its Apply threw FormatException for Noted, event 1 of 'tickets.poisoned'", shown[2]);
        Assert.Contains(shown, Has("""^1 .*\{"Text":"poison"\}$"""));
    }

    [Fact]
    public async Task Dropping_the_messages_of_one_entity_stops_its_loop_and_leaves_the_others()
    {
        await shop.Tickets["bystander"].Ask(new Do("desk"));
        await shop.Tickets["looping"].Ask(new Do("loop"));

        await shop.RunAsync("backlog", "drop", "messages", "--entity", "tickets", "looping", "--to", "desks")
            .FailsInOneLineAsync(2, "--entity and --to cannot both be given");
        Assert.Equal(["1"], await LinesAsync("backlog", "drop", "messages", "--entity", "tickets", "looping"));

        Assert.Contains("nothing waits", await LinesAsync("entity", "show", "tickets", "looping"));
        Assert.Matches("^messages .*'desks.bystander'", (await LinesAsync("backlog", "--entity", "tickets", "bystander"))[1]);
    }

    [SkippableFact]
    public async Task The_dashboard_shows_an_entity_as_text()
    {
        Needs.Chromium();
        await shop.PrepareStuckAsync("page");
        await using var browser = await Browser.StartAsync();
        var page = await browser.OpenAsync($"{shop.Url}/", output);

        await page.SelectOptionAsync("#entity-type", "tickets");
        await page.FillAsync("#entity-prefix", "page");
        await page.PressAsync("#entity-prefix", "Enter");
        await Expect(page.Locator("#entity-ids tbody button")).ToHaveTextAsync(["page"]);
        await page.ClickAsync("#entity-ids tbody button");

        await Expect(page.Locator("#entity .payload").First).ToHaveTextAsync("""{"Notes":["<img src=x>"],"Number":9007199254740993}""");
        await Expect(page.Locator("#entity-waiting tbody tr")).ToHaveCountAsync(5);
        await Expect(page.Locator("#entity-events")).ToContainTextAsync("""with the context {"user":"eve"}""");
        Assert.Equal(0, await page.Locator("img").CountAsync());
        if (Environment.GetEnvironmentVariable("ACTORS_SCREENSHOTS") is { Length: > 0 } folder)
            await page.Locator("#entities").ScreenshotAsync(new LocatorScreenshotOptions { Path = Path.Combine(folder, "entities.png") });
    }

    private static Predicate<string> Has(string pattern) => line => System.Text.RegularExpressions.Regex.IsMatch(line, pattern);

    private async Task<string[]> LinesAsync(params string[] arguments) =>
        (await shop.RunAsync(arguments).SucceedsAsync()).Output.TrimEnd('\n').Split('\n');

    [Name("look-do")] public sealed record Do(string What, string Text = "") : IRequest<TicketState>;
    [Name("look-noted")] public sealed record Noted(string Text);
    [Name("look-mail")] public sealed record Mail(string To);
    [Name("look-ticket")] public sealed record TicketState(string[] Notes, long Number = 9_007_199_254_740_993);

    /// <summary>A development node with two journal groups. No member runs the desks, so their messages wait.</summary>
    public sealed class Shop : IAsyncLifetime, IDisposable
    {
        private readonly Scratch _folder = new();
        private readonly int[] _ports = Ports.Free(2);
        private WebApplication _app = null!;

        public string Url => $"http://127.0.0.1:{_ports[1]}";

        public Entities<Ticket> Tickets => _app.Services.GetRequiredService<Entities<Ticket>>();

        public async Task InitializeAsync()
        {
            const string Hocon = "akka.actor.ask-timeout = 60 s, akka.persistence.journal.replicated.groups = 2";

            // A development node would not start without a handler for the mails.
            string[] settings =
            [
                "Actors:Cluster=shop", "Actors:Node=node", "Actors:InitialNodes:0=node", $"Actors:Seeds:0=127.0.0.1:{_ports[0]}",
                $"Actors:Address=127.0.0.1:{_ports[0]}", $"Actors:Http:Port={_ports[1]}", $"Actors:DataDirectory={_folder.File("data")}",
            ];
            var builder = WebApplication.CreateBuilder(new WebApplicationOptions { EnvironmentName = "Development", Args = settings });
            builder.Logging.ClearProviders();
            builder.WebHost.UseUrls("http://127.0.0.1:0");
            builder.AddActors("shop", shop => shop
                .AddEntity<Ticket>("tickets")
                .AddProjection<Archive>("archive")
                .AddEntity<Desk>("desks", new() { Role = "nobody" })
                .ConfigureAkka(akka => akka.AddHocon(Hocon, HoconAddMode.Prepend)));
            _app = builder.Build();
            await _app.StartAsync();
        }

        public async Task DisposeAsync()
        {
            await _app.StopAsync();
            await _app.DisposeAsync();
        }

        public void Dispose() => _folder.Dispose();

        public async Task PrepareStuckAsync(string id)
        {
            using (CallerContext.Of("user", "eve").Enter())
                await Tickets[id].Ask(new Do("stuck"));
            await Patiently.UntilAsync("a parked timer", HasParkedAsync);

            async Task<bool> HasParkedAsync() =>
                (await RunAsync("backlog", "--entity", "tickets", id).SucceedsAsync()).Output.Contains("parked", StringComparison.Ordinal);
        }

        internal Task<CommandResult> RunAsync(params string[] arguments) => NodeProgram.RunAsync(_folder.Path, [.. arguments, "--at", Url]);
    }

    public class Ticket : Entity<TicketState, Mail>, IHandles<Do, TicketState>
    {
        public static bool Poisoned { get; set; }

        protected override TicketState Initial => new([]);

        public TicketState Handle(Do request)
        {
            switch (request?.What)
            {
                case "note": Record(new Noted(request.Text)); break;
                case "erase": Erase(); break;
                case "loop": Send<Ticket>(Id, request); break;
                case "desk": Send<Desk>(Id, new Do("note")); break;
                case "stuck":
                    Record(new Noted("<img src=x>"));
                    Send<Desk>(Id, new Do("note"));
                    Schedule("reminder", TimeSpan.FromDays(1), new Do("note", "late"));
                    Schedule("broken", TimeSpan.Zero, new Do("unknown"));
                    Emit(new Mail("eve"), "mail-1");
                    Emit(new Mail("joe"), "mail-2");
                    break;
                default: throw Refuse("no such step");
            }

            return State;
        }

        protected override TicketState Apply(TicketState state, object change) => change is Noted { Text: "poison" } && Poisoned
            ? throw new FormatException("poison")
            : new([.. state!.Notes, ((Noted)change!).Text]);
    }

    public sealed class Desk : Ticket;

    public sealed class Archive : AtLeastOnceProjection<Ticket>
    {
        private readonly HashSet<string> _ids = [];

        protected override Task HandleAsync(ProjectedEvent change, CancellationToken cancellation)
        {
            _ = change.Event is EntityErased ? _ids.Remove(change.EntityId) : _ids.Add(change.EntityId);
            return Task.CompletedTask;
        }
    }
}
