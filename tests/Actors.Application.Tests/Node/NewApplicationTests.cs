using System.Collections.Concurrent;
using System.Net;
using System.Runtime.Serialization;
using Actors.Hosting;
using Actors.Membership;
using Actors.Persistence.Projections;
using Actors.Replication;
using Actors.Replication.KeyValue;
using Actors.Replication.Operations;
using Actors.TestKit;
using Actors.Typed;
using Akka.Actor;
using Akka.Configuration;
using Akka.Persistence.Hosting;
using Akka.Persistence.Journal;
using Akka.Persistence.Query;
using Akka.Streams.Dsl;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.TestHost;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.DependencyInjection.Extensions;

namespace Actors.Application.Tests;

/// <summary><c>AddActors</c> on a development node, and on the node of a test.</summary>
[Gate]
public sealed class NewApplicationTests : IDisposable
{
    private readonly string _folder = Directory.CreateTempSubdirectory("actors-application-").FullName;

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Fact]
    public async Task A_development_node_keeps_all_that_is_declared_over_a_restart_and_logs_no_election()
    {
        foreach (var run in (int[])[1, 2])
        {
            var port = Ports.Free();
            await using var app = new DiaryApp("Development", [$"Actors:DataDirectory={_folder}", $"Actors:Http:Port={port}"], builder =>
                builder.AddActors("diary", DiaryApp.Declare));
            await app.StartAsync();

            Assert.Equal(Enumerable.Repeat("tea!", run), await app["ann"].Ask(new Write("tea")));
            await app.System.WaitForProjectionAsync("lines", "diary-ann", DiaryApp.Patience);
            Assert.Equal(run, await app.Get<TypedGroup<Written, long>>().QueryAsync(new AllLines()));
            Assert.Equal($"{run}!", await app.Get<TypedGroup<string, string>>().SubmitAsync("home"));
            Assert.Equal($"{run}!", await app.Get<TypedKeyspace<string, string>>().Of("ann").SubmitAsync("home"));
            using var http = new HttpClient();
            Assert.Contains("visits", await http.GetStringAsync($"http://127.0.0.1:{port}/v1/status"));
            await app.LogsAsync($"with its data in {_folder}");
            Assert.DoesNotContain(app.Log, line => line.Text.Contains(" epoch ") || line.Text.Contains("] view "));
        }
    }

    [Theory]
    [InlineData("Production", false, HttpStatusCode.Forbidden)]
    [InlineData("Production", true, HttpStatusCode.OK)]
    [InlineData("Development", false, HttpStatusCode.OK)]
    public async Task Without_a_token_Production_serves_only_health_and_metrics(string environment, bool isInsecure, HttpStatusCode status)
    {
        var ports = Ports.Free(2);
        string[] own = [$"Actors:Http:Port={ports[1]}", $"Actors:Insecure={isInsecure}"];
        string[] settings = [.. DiaryApp.NodeSettings(0, ports[..1], _folder), .. own];
        await using var app = new DiaryApp(environment, settings, builder => builder.AddActors("diary", _ => { }));
        await app.StartAsync();
        using var http = new HttpClient { BaseAddress = new Uri($"http://127.0.0.1:{ports[1]}") };

        Assert.Equal(status, (await http.GetAsync("/v1/status")).StatusCode);
        Assert.Equal(status, (await http.GetAsync("/v1/groups")).StatusCode);
        Assert.Equal(HttpStatusCode.OK, (await http.GetAsync("/metrics")).StatusCode);
        Assert.Equal(HttpStatusCode.OK, (await http.GetAsync("/healthz/live")).StatusCode);
    }

    [Theory]
    [InlineData("Production", "Actors:Cluster=diary", "a development node is refused in the environment 'Production'")]
    [InlineData("Development", "Actors:Cluster=diary Actors:Node=n1", "actors.data-directory is missing")]
    [InlineData("Production", "Actors:Cluster=diary Actors:Seeds:0=127.0.0.1:1", "the entity 'diaries' needs an Akka cluster")]
    public async Task Missing_settings_fail_the_start(string environment, string settings, string why)
    {
        await using var app = new DiaryApp(environment, settings.Split(' '), builder => builder.AddActors("diary", DiaryApp.Declare));

        Assert.Contains(why, (await Assert.ThrowsAsync<ConfigurationException>(app.StartAsync)).Message);
    }

    [Fact]
    public async Task A_service_that_an_entity_lacks_fails_the_start()
    {
        await using var app = new DiaryApp("Production", [], builder =>
            builder.AddActors("diary", all => all.AddEntity<Diary>("diaries")).Services.AddTestNode().RemoveAll<Signature>());

        var refusal = await Assert.ThrowsAsync<ConfigurationException>(app.StartAsync);

        Assert.Equal("the entity 'diaries': Diary needs a Signature: add one to the services", refusal.Message);
    }

    [Fact]
    public async Task A_route_that_asks_for_an_entity_that_is_not_added_fails_the_start()
    {
        await using var app = new DiaryApp("Production", [], builder => builder.AddActors("diary").Services.AddTestNode());
        app.Web.MapGet("/", (Entities<Diary> diaries) => "");

        var refusal = await Assert.ThrowsAsync<ConfigurationException>(app.StartAsync);

        Assert.Equal($"parameter 'diaries' in {typeof(NewApplicationTests)}: call AddEntity<Diary>(name)", refusal.Message);
        await app.Web.StopAsync();
    }

    [Fact]
    public async Task A_request_from_before_the_start_waits_and_each_instance_of_an_entity_has_a_scope_that_ends_with_it()
    {
        ConcurrentQueue<Pen> pens = [];
        await using var app = new DiaryApp("Development", [], builder =>
            builder.AddActors("diary", all => all.AddEntity<Writer>("writers")).Services.AddTestNode().AddScoped(_ => new Pen(pens)));
        var writer = app.Get<Entities<Writer>>()["ann"];

        var early = writer.Ask(new Knocks(), DiaryApp.Patience);
        await app.StartAsync();
        Assert.Equal(1, await early);
        writer.Tell("fail");
        Assert.Equal(2, await writer.AskRepeating(new Knocks(), DiaryApp.Patience));
        Assert.Equal([true, false], pens.Select(pen => pen.IsDisposed));
        writer.Tell(PoisonPill.Instance);

        await Eventually.TrueAsync("the second scope ends", () => pens.All(pen => pen.IsDisposed));
    }

    [Fact]
    public async Task Tests_share_no_events_and_take_only_the_groups_from_the_settings_of_production()
    {
        string[] production =
        [
            .. DiaryApp.NodeSettings(0, [1, 2, 3], _folder), "Actors:Tls:Folder=missing", "Actors:Http:Port=1",
            $"Actors:Backup:To={Path.Combine(_folder, "backups")}", "Actors:Groups:stock:Commit=majority",
        ];
        await using var first = await StartAsync(settings: production);
        await using var second = await StartAsync(settings: production);

        Assert.Equal(["tea!"], await first["ann"].Ask(new Write("tea")));
        Assert.Equal(["milk!"], await second["ann"].Ask(new Write("milk")));
        (await first.System.GetReplication().KeyValue("stock").TryPutAsync("tea", "1")).EnsureSuccess();
        Assert.Empty(Directory.GetFileSystemEntries(_folder));
    }

    [Fact]
    public async Task Groups_answer_at_once_after_the_start_and_the_calls_of_Akka_configure_the_journal()
    {
        await using var app = await StartAsync(all => all
            .AddGroup<KeyValueMachine>("stock")
            .ConfigureJournal(group => group with { Commit = CommitRule.Majority })
            .ConfigureAkka(akka => akka.WithReplicatedLease().WithJournal(
                new ReplicatedJournalOptions(), journal => journal.AddWriteEventAdapter<Tagger>("tags", [typeof(Written)]))));

        var visit = app.Get<TypedKeyspace<string, string>>().Of("ann").SubmitAsync("home");
        (await app.System.GetReplication().KeyValue("stock").TryPutAsync("tea", "1")).EnsureSuccess();
        Assert.Equal("1!", await visit);
        await app["ann"].Ask(new Write("tea"));

        var queries = PersistenceQuery.Get(app.System).ReadJournalFor<ReplicatedReadJournal>(ReplicatedReadJournal.Identifier);
        var tagged = await queries.CurrentEventsByTag("diary", Offset.NoOffset()).RunWith(Sink.First<EventEnvelope>(), app.System);
        Assert.Equal(new Written("tea!"), tagged.Event);
        Assert.Equal(CommitRule.Majority, HostParts.Of(app.System).Host.Node.SettingsOf(new GroupId("persistence"))!.Commit);
    }

    [Fact]
    public async Task An_event_without_a_name_stays_readable_and_a_new_one_is_refused()
    {
        var store = new TestStore();
        await using (var earlier = await StartAsync(all => all.RequireNames = all.RestrictRemoting = false, store))
            await earlier["ann"].Ask(new StoreUnnamed());
        await using var app = await StartAsync(store: store);

        Assert.Equal(["unnamed"], await app["ann"].Ask(new Read()));
        app["ann"].Tell(new StoreUnnamed());
        await app.LogsAsync($"{typeof(Unnamed)} has no declared name");
        Assert.Equal(["unnamed"], await app["ann"].AskRepeating(new Read()));
    }

    [Fact]
    public async Task A_message_that_could_not_reach_another_node_is_refused_on_a_single_one()
    {
        await using var app = await StartAsync();

        Assert.Contains(
            "Unnamed has no declared name", Assert.Throws<SerializationException>(() => app["ann"].Tell(new Unnamed(""))).Message);
        Assert.Contains("has no declared name", (await RefusalAsync(new ReplyUnnamed())).Message);
        Assert.Contains("SubLossy has no declared name", (await RefusalAsync(new SubLossy())).Message);
        Assert.Contains("'lossy' cannot be written", (await RefusalAsync(new Lossy().With(1))).Message);
        Assert.Contains(
            "maximum-frame-size", Assert.Throws<SerializationException>(() => app["ann"].Tell(new string('x', 128_000))).Message);
        var atStart = Assert.Throws<ConfigurationException>(
            () => HostParts.Of(app.System).MessageCheck.RequireNames([typeof(Generic<int>)]));
        Assert.Matches("^the request .*Generic.* give it .Name.*; the reply of .*, List<Int32>, has no declared name", atStart.Message);

        Task<SerializationException> RefusalAsync(IRequest<object> request) =>
            Assert.ThrowsAsync<SerializationException>(() => app["ann"].Ask(request));
    }

    [Fact]
    public async Task Any_text_is_an_id()
    {
        await using var app = await StartAsync();

        foreach (var id in (string[])["a/b", "a%2Fb", "$x", "..", " ", "Ann", "ann", "日本 #1?"])
            Assert.Equal([$"{id}!"], await app[id].Ask(new Write(id)));
        Assert.Throws<ArgumentException>(() => app[""]);
        Assert.Equal(Outcome.TooLarge, Assert.Throws<OperationFailedException>(() => app[new string('ä', 257)]).Outcome);
    }

    [Fact]
    public async Task Only_a_repeating_request_arrives_again()
    {
        await using var app = await StartAsync();
        using var stop = new CancellationTokenSource();

        Task[] waiting = [app["once"].Ask(new Knock(), stop.Token), app["again"].AskRepeating(new Knock(), stop.Token)];
        await Eventually.TrueAsync("a repetition", async () => await app["again"].Ask(new Knocks()) > 1);

        Assert.Equal(1, await app["once"].Ask(new Knocks()));
        await stop.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => Task.WhenAll(waiting));
    }

    [Theory]
    [InlineData("Production", false)]
    [InlineData("Development", false)]
    [InlineData("Production", true)]
    public async Task A_failed_request_gets_its_status(string environment, bool hasOwnHandlers)
    {
        await using var app = new DiaryApp(environment, [], builder => builder.AddActors("diary", DiaryApp.Declare).Services.AddTestNode());
        if (hasOwnHandlers)
        {
            app.Web.UseExceptionHandler();
            app.Web.MapGet("/healthz", () => "own");
        }

        app.Web.MapGet("/silent", (Entities<Diary> diaries) => diaries["ann"].Ask(new Knock(), TimeSpan.FromMilliseconds(1)));
        app.Web.MapGet("/refused", (TypedGroup<string, string> visits) => visits.SubmitAsync(""));
        app.Web.MapGet("/bug", string () => throw new InvalidOperationException());
        await app.StartAsync();
        using var client = app.Web.GetTestClient();

        await Eventually.TrueAsync("the node is healthy", async () => (await client.GetAsync("/healthz")).IsSuccessStatusCode);
        Assert.Equal(hasOwnHandlers, await client.GetStringAsync("/healthz") == "own");
        Assert.Equal(HttpStatusCode.ServiceUnavailable, (await client.GetAsync("/silent")).StatusCode);
        Assert.Equal(HttpStatusCode.UnprocessableEntity, (await client.GetAsync("/refused")).StatusCode);
        Assert.Equal(HttpStatusCode.InternalServerError, (await client.GetAsync("/bug")).StatusCode);
    }

    private static async Task<DiaryApp> StartAsync(Action<ActorsBuilder>? more = null, TestStore? store = null, string[]? settings = null)
    {
        var app = new DiaryApp("Production", settings ?? [], builder =>
            builder.AddActors("diary", DiaryApp.Declare + more).Services.AddTestNode(store));
        await app.StartAsync();
        return app;
    }

    private sealed class Pen : IDisposable
    {
        public Pen(ConcurrentQueue<Pen> all)
        {
            all.Enqueue(this);
            Number = all.Count;
        }

        public int Number { get; }

        public bool IsDisposed { get; private set; }

        public void Dispose() => IsDisposed = true;
    }

    private sealed class Writer(Pen pen) : UntypedActor
    {
        protected override void OnReceive(object message) => Sender.Tell(message is Knocks ? pen.Number : throw new IOException());
    }

    private sealed class Tagger : IWriteEventAdapter
    {
        public string Manifest(object evt) => "";

        public object ToJournal(object evt) => new Tagged(evt, ["diary"]);
    }

    [Name("lossy")]
    private class Lossy : IRequest<object>
    {
        private int _hidden;

        public int Shown { get; set; }

        public Lossy With(int hidden)
        {
            _hidden += hidden;
            return this;
        }
    }

    private sealed class SubLossy : Lossy;

    private sealed record Generic<T> : IRequest<List<T>>;
}
