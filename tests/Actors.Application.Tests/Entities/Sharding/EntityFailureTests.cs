using System.Collections.Concurrent;
using Actors.Persistence.Projections;
using Actors.TestKit;
using Akka.Actor;
using Akka.Persistence;
using Akka.Persistence.Query;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;

namespace Actors.Application.Tests;

/// <summary>What follows a failed request: repetitions, the log, the next request and a projection that has asked.</summary>
[Gate]
public sealed class EntityFailureTests
{
    private readonly Calls _calls = new();

    [Fact]
    public async Task A_throwing_handler_fails_its_ask_for_good_and_the_entity_restarts_as_before()
    {
        await using var app = await EntityApp.StartAsync<Faulty>(service: _calls);
        var entity = app.Get<Entities<Faulty>>()["ann"];

        var failure = await Assert.ThrowsAsync<EntityFailedException>(() => entity.Ask(new Try("throw")));

        Assert.False(failure.IsTransient);
        Assert.Equal(0L, await entity.Ask(new Try("count")));
        Assert.Equal(["start", "throw", "start", "count"], _calls);
        await app.LogsAsync("the seat is taken (in /system/sharding/entities/0/ann)");
    }

    [Fact]
    public async Task A_tell_gets_no_reply_to_a_failure_and_a_missing_handler_is_a_warning()
    {
        await using var app = await EntityApp.StartAsync<Faulty>(service: _calls);
        var (entities, inbox) = (app.Get<Entities<Faulty>>(), Inbox.Create(app.System));

        foreach (var message in (object[])[new Try("throw"), new UnknownRequest(), new Try("count")])
            inbox.Send(entities.Region, new Akka.Cluster.Sharding.ShardingEnvelope("ann", message));

        Assert.Equal(0L, await inbox.ReceiveAsync(DiaryApp.Patience));
        await app.LogsAsync($"Faulty 'ann' has no handler for {typeof(UnknownRequest)}");
        Assert.Equal(LogLevel.Warning, app.Log.Single(line => line.Text.Contains("no handler")).Level);
    }

    [Fact]
    public async Task The_request_after_a_refused_event_reaches_a_new_actor()
    {
        await using var app = await EntityApp.StartAsync<Faulty>(service: _calls);
        var entity = app.Get<Entities<Faulty>>()["ann"];

        for (var round = 1L; round <= 50; round++)
        {
            await Assert.ThrowsAsync<EntityFailedException>(() => entity.Ask(new Try("unnamed")));
            Assert.Equal(round, await entity.Ask(new Try("persist")));
        }
    }

    [Fact]
    public async Task An_entity_that_stops_itself_during_a_write_fails_that_ask_at_once()
    {
        await using var app = await EntityApp.StartAsync<Faulty>(service: _calls);
        var entity = app.Get<Entities<Faulty>>()["ann"];

        for (var round = 1L; round <= 50; round++)
        {
            Assert.True((await Assert.ThrowsAsync<EntityFailedException>(() => entity.Ask(new Try("persist and stop")))).IsTransient);
            Assert.Equal(round, await entity.Ask(new Try("count")));
        }
    }

    [Fact]
    public async Task A_request_behind_a_refused_event_is_repeated_and_the_refused_one_is_not()
    {
        await using var app = await EntityApp.StartAsync<Faulty>(service: _calls);
        var entity = app.Get<Entities<Faulty>>()["ann"];

        var refused = entity.AskRepeating(new Try("unnamed"));
        var innocent = entity.AskRepeating(new Try("persist"));

        await Assert.ThrowsAsync<EntityFailedException>(() => refused);
        Assert.Equal(1L, await innocent);
    }

    [Fact]
    public async Task After_a_failure_of_the_journal_an_ask_fails_at_once_and_a_repeating_ask_gets_its_reply()
    {
        await using var app = await EntityApp.StartAsync<Faulty>(service: _calls);
        var entities = app.Get<Entities<Faulty>>();

        await OvertakeAsync("first");
        var failure = await Assert.ThrowsAsync<EntityFailedException>(() => entities["ann"].Ask(new Try("persist")));
        await OvertakeAsync("second");

        Assert.True(failure.IsTransient);
        Assert.Equal(3L, await entities["ann"].AskRepeating(new Try("persist")));

        // All have one persistence id, so the journal refuses the next event of the entity that has recovered earlier.
        async Task OvertakeAsync(string rival)
        {
            await entities["ann"].Ask(new Try("count"));
            await entities[rival].Ask(new Try("persist"));
        }
    }

    [Theory]
    [InlineData("repeating", new[] { "timeout", "timeout", "timeout", "answered", "answered" })]
    [InlineData("plain", new[] { "timeout", "answered" })]
    public async Task A_projection_waits_for_an_entity_only_if_its_request_may_be_repeated(string ask, string[] expected)
    {
        var settings = new ProjectionSettings { Retries = 0, BatchSize = 1, OnFailure = OnFailure.Skip };
        await using var app = new DiaryApp("Production", [], builder => builder
            .AddActors("diary", all => DiaryApp.Declare(all.AddProjection<Saga>("saga", settings: settings)))
            .Services.AddTestNode().AddSingleton(_calls));
        await app.StartAsync();

        await app["ann"].Ask(new Write(ask));
        await app["ann"].Ask(new Write("last"));

        await app.System.WaitForProjectionAsync("saga", "diary-ann", DiaryApp.Patience);
        Assert.Equal(expected, _calls);
    }

    private sealed class Calls : ConcurrentQueue<string>;

    private sealed class Faulty : ReceivePersistentActor
    {
        public Faulty(Calls calls)
        {
            calls.Enqueue("start");
            RecoverAny(_ => { });
            Command<Try>(request =>
            {
                calls.Enqueue(request.Kind);
                switch (request.Kind)
                {
                    case "count": Sender.Tell(LastSequenceNr); break;
                    case "persist": Persist(new Written(""), _ => Sender.Tell(LastSequenceNr)); break;
                    case "persist and stop": Persist(new Written(""), _ => Sender.Tell(LastSequenceNr)); Context.Stop(Self); break;
                    case "unnamed": Persist(new Unnamed(""), _ => { }); break;
                    default: throw new SeatTakenException();
                }
            });
        }

        public override string PersistenceId => "faulty";
    }

    /// <summary>The entity that it asks is silent three times.</summary>
    private sealed class Saga(Entities<Diary> diaries, Calls calls) : AtLeastOnceProjection
    {
        private static readonly TimeSpan Short = TimeSpan.FromMilliseconds(1);

        protected override async Task HandleAsync(EventEnvelope envelope, CancellationToken cancellation)
        {
            var ask = ((Written)envelope.Event).Text;
            var isSilent = ask is not "last!" && calls.Count < 3;
            calls.Enqueue(isSilent ? "timeout" : "answered");
            if (isSilent && ask is "plain!")
                await diaries["bob"].Ask(new Knock(), Short, cancellation);
            else if (isSilent)
                await diaries["bob"].AskRepeating(new Knock(), Short, cancellation);
        }
    }
}
