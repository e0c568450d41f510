using System.Net;
using Actors.Hosting;
using Actors.Persistence.EntityStore;
using Actors.Replication;
using Actors.TestKit;
using Actors.Typed;
using Akka.Configuration;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.TestHost;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Logging;

namespace Actors.Application.Tests.Durable;

/// <summary>What an operator sees of entities whose work stands still, and how it goes on.</summary>
[Gate]
public sealed class EntityOperatorTests : NotebookTest
{
    private const string Paused = "actors.pause-inboxes = on";

    [Theory]
    [InlineData(true, "c a b")]
    [InlineData(false, "c b")]
    public async Task A_message_that_has_killed_three_processes_holds_back_its_sender_until_it_is_run_or_dropped(bool runs, string lines)
    {
        Hocon = Paused;
        await StartAsync();
        await RunAsync("send bob record a; send bob record b");
        await RunAsync("send bob record c", "cy");
        await DieInFirstMessageOfBobAsync(ParcelMarks.Limit);
        Assert.Empty(await RunAsync(id: "bob"));
        Assert.Contains("without actors.pause-inboxes", await HealthBecomesAsync(HealthStatus.Degraded));

        Hocon = "";
        await StartAsync();

        await BecomesAsync("bob", "c");
        Assert.Equal(["'book-bob': message from 'book-ann': 3 processes have died in its handler"], await BacklogAsync(BacklogList.Parked));
        await (runs ? Admin.RunBacklogAsync(Group, BacklogList.Parked) : Admin.DropBacklogAsync(Group, BacklogList.Parked));
        await BecomesAsync("bob", lines.Split(' '));
        await HealthBecomesAsync(HealthStatus.Healthy);
    }

    [Fact]
    public async Task A_graceful_shutdown_during_a_handler_is_no_death()
    {
        Hocon = Paused;
        await StartAsync();
        await RunAsync("send bob see begun, wait, record a");
        await DieInFirstMessageOfBobAsync(ParcelMarks.Limit - 1);
        Hocon = "akka.coordinated-shutdown.phases { cluster-sharding-shutdown-region.timeout = 0.2 s, cluster-exiting.timeout = 0.2 s }";
        await StartAsync();
        await Eventually.TrueAsync("the handler runs", () => !Knobs.Seen.IsEmpty);

        Knobs = new Knobs();
        Knobs.Go.SetResult();
        await StartAsync();

        await BecomesAsync("bob", "a");
    }

    [Fact]
    public async Task A_pause_that_is_neither_on_nor_off_is_refused()
    {
        Hocon = "actors.pause-inboxes = soon";

        var refusal = await Assert.ThrowsAsync<ConfigurationException>(() => StartAsync());

        Assert.StartsWith("actors.pause-inboxes = soon", refusal.Message);
    }

    [Fact]
    public async Task A_client_node_takes_the_pause_from_its_configuration_and_sees_what_is_parked()
    {
        await using var cluster = new MixedCluster { Service = Knobs };
        var node = await cluster.StartNodeAsync(Declare);
        await node.Get<Entities<Notebook>>()["ann"].Ask(new Script("soon a throw"));
        await Eventually.TrueAsync("the timer is parked", async () => (await DescribeAsync(node))?.Contains("1 parked") is true);

        var client = await cluster.StartProgramAsync(isNode: false, builder =>
        {
            builder.Configuration["Actors:Address"] = $"127.0.0.1:{Ports.Free()}";
            builder.Configuration["Actors:PauseInboxes"] = "true";
            builder.AddActors("diary", Declare).Services.AddSingleton(Knobs);
        });

        await Eventually.TrueAsync("the client sees it", async () => (await DescribeAsync(client))?.Contains("1 parked") is true);
        Assert.EndsWith("without actors.pause-inboxes", await DescribeAsync(client));

        static void Declare(ActorsBuilder app) => app.AddEntity<Notebook>("books", shards: 2);

        static async Task<string?> DescribeAsync(DiaryApp app) => (await MixedCluster.HealthAsync(app, "backlog")).Description;
    }

    [Fact]
    public async Task A_parked_timer_degrades_the_health_and_fails_no_probe()
    {
        await StartAsync();
        await RunAsync("soon a throw");

        Assert.Equal("persistence: 1 parked: run or drop each with 'actors backlog'", await HealthBecomesAsync(HealthStatus.Degraded));

        using var http = App.Web.GetTestClient();
        Assert.Equal("Degraded", await http.GetStringAsync("/healthz"));
        Assert.Equal(HttpStatusCode.OK, (await http.GetAsync("/healthz/ready")).StatusCode);
        Assert.Equal(HttpStatusCode.OK, (await http.GetAsync("/healthz/live")).StatusCode);
        await Admin.DropBacklogAsync(Group, BacklogList.Parked);
        await HealthBecomesAsync(HealthStatus.Healthy);
    }

    [Fact]
    public async Task An_effect_without_a_handler_logs_an_error_and_degrades_the_health_until_one_is_added()
    {
        UseClusterNode();
        await StartAsync();
        await HealthBecomesAsync(HealthStatus.Healthy);

        await RunAsync("emit key record a");

        var trouble = await HealthBecomesAsync(HealthStatus.Degraded);
        Assert.Equal("the effects of 'books' have no handler: call AddEffectHandler on a member", trouble);
        await LogsErrorAsync(trouble!);
        await StartAsync(AddErrands);
        await HealthBecomesAsync(HealthStatus.Healthy);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task An_effect_of_a_state_machine_without_a_handler_logs_an_error_and_degrades_the_health_too(bool isKeyspace)
    {
        UseClusterNode();
        await StartAsync(app => _ = isKeyspace ? app.AddKeyspace<Mailroom>("mail") : app.AddGroup<Mailroom>("mail"));

        await (isKeyspace
            ? App.Get<TypedKeyspace<string, long>>().Of("ann").SubmitAsync("hello")
            : App.Get<TypedGroup<string, long>>().SubmitAsync("hello"));

        Assert.StartsWith("the effects of 'mail' have no handler", await HealthBecomesAsync(HealthStatus.Degraded));
        await LogsErrorAsync("the effects of 'mail' have no handler");
    }

    [Theory]
    [InlineData("Production")]
    [InlineData("Development")]
    public async Task A_test_node_and_a_development_node_do_not_start_without_the_handlers_of_their_effects(string environment)
    {
        var folder = Directory.CreateTempSubdirectory("actors-handlers-");
        var ports = Ports.Free(2);
        string[] settings = [$"Actors:DataDirectory={folder}", $"Actors:Address=127.0.0.1:{ports[0]}", $"Actors:Http:Port={ports[1]}"];
        await using (var app = new DiaryApp(environment, environment is "Development" ? settings : [], Declare))
        {
            var refusal = await Assert.ThrowsAsync<ConfigurationException>(app.StartAsync);

            string[] names = ["books", "group", "keyspace"];
            var lines = names.Select(name =>
                $"nothing would carry out the effects of '{name}': call AddEffectHandler<YourHandler>(\"{name}\")");
            Assert.Equal(string.Join("; ", lines), refusal.Message);
        }

        folder.Delete(recursive: true);

        void Declare(WebApplicationBuilder builder)
        {
            builder.Services.AddSingleton(Knobs);
            builder.AddActors("diary", all => all
                .AddEntity<Notebook>("books").AddGroup<Mailroom>("group").AddKeyspace<Mailroom>("keyspace"));
            if (environment is not "Development")
                builder.Services.AddTestNode();
        }
    }

    [Fact]
    public async Task A_message_to_the_name_of_an_actor_of_Akka_fails_its_request()
    {
        await StartAsync();

        var failure = await Assert.ThrowsAsync<EntityFailedException>(() => RunAsync("record a; send HandOffStopper record b"));
        await RunAsync("send RememberEntitiesStore record c");

        Assert.Contains(nameof(ArgumentException), failure.Message);
        Assert.Empty(await RunAsync());
        await BecomesAsync("RememberEntitiesStore", "c");
    }

    [Fact]
    public async Task The_view_of_the_journal_has_the_automatic_snapshot()
    {
        await StartAsync();
        await RunAsync("times 120 record line#");
        var view = HostParts.Of(App.System).JournalViews.All().Single();

        var page = await view.RecordsAsync(RecordKind.Snapshot, "book-ann", from: 0, limit: 1, default);

        var snapshot = Assert.Single(page.Records);
        Assert.Equal(120, snapshot.Number);
        Assert.Null(page.Next);
        Assert.True(snapshot.Payload!.Value.Span.IndexOf("line119"u8) >= 0);
        Assert.Equal(snapshot.Size, (await view.PayloadAsync(RecordKind.Snapshot, "book-ann", 120, default))?.Size);
        Assert.Empty((await view.RecordsAsync(RecordKind.Snapshot, "book-ann", from: 121, limit: 1, default)).Records);
        Assert.Equal(120, (await view.IdsAsync("book-", after: "", limit: 1, onlyWithSkipped: false, default)).Ids.Single().Snapshot);
    }

    private async Task DieInFirstMessageOfBobAsync(int deaths)
    {
        for (var process = 1; process <= deaths; process++)
            await Journal.Unchecked[0].Entities.MarkAsync(new ParcelMark("book-bob", Number: 1, process));
    }

    private Task LogsErrorAsync(string text) => Eventually.TrueAsync(
        "the log has the error", () => App.Log.Any(line => line.Level is LogLevel.Error && line.Text.Contains(text)));

    private async Task<string?> HealthBecomesAsync(HealthStatus status)
    {
        await Eventually.TrueAsync($"the backlog is {status}", async () => (await CheckAsync()).Status == status);
        return (await CheckAsync()).Description;

        Task<HealthReportEntry> CheckAsync() => MixedCluster.HealthAsync(App, "backlog");
    }

    private sealed class Mailroom : MessagingStateMachine<string, long, string>
    {
        protected override long Apply(string command)
        {
            Emit(command);
            return 0;
        }
    }
}
