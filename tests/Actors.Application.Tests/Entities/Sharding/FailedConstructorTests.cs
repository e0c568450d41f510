using Actors.Application.Tests.Durable;
using Actors.Persistence.Projections;
using Actors.TestKit;
using Akka.Actor;
using Akka.Persistence.Query;
using Microsoft.Extensions.DependencyInjection;

namespace Actors.Application.Tests;

/// <summary>The constructor of an entity throws for a while, because one of its services is away.</summary>
[Gate]
public sealed class FailedConstructorTests
{
    private const string Away = "away";

    private readonly Outage _outage = new();

    public static TheoryData<string, bool> Asks => new()
    {
        { nameof(Ordinary), false },
        { nameof(Ordinary), true },
        { nameof(Stored), false },
        { nameof(Stored), true },
    };

    [Theory]
    [MemberData(nameof(Asks))]
    public async Task A_projection_without_retries_waits_for_the_entity_and_then_runs_its_step(string kind, bool repeats)
    {
        _outage.FailuresLeft = 3;
        await using var app = await StartAsync(new Step(kind, repeats));

        await app["ann"].Ask(new Write("order"));

        await app.System.WaitForProjectionAsync("saga", "diary-ann", DiaryApp.Patience);
        Assert.Equal(0, _outage.FailuresLeft);
        Assert.NotEqual(0, _outage.Steps);
    }

    [Fact]
    public async Task The_ask_of_an_entity_with_a_state_is_transient_and_not_applied()
    {
        _outage.FailuresLeft = 1;
        await using var app = await StartAsync(new Step(nameof(Stored), Repeats: false));
        var entity = app.Get<Entities<Stored>>()[Away];

        var failure = await Assert.ThrowsAsync<EntityFailedException>(() => entity.Ask(new Where()));

        Assert.Equal("Stored 'away' could not answer Where: its start threw IOException: a service is away", failure.Message);
        Assert.Equal((true, true, 0), (failure.IsTransient, failure.NotApplied, _outage.Steps));
        Assert.Equal(Away, await entity.Ask(new Where()));
    }

    [Fact]
    public async Task A_constructor_that_throws_before_a_second_replay_is_transient_too()
    {
        await using var app = await StartAsync(new Step(nameof(Stored), Repeats: false));
        var entity = app.Get<Entities<Stored>>()[Away];
        await Assert.ThrowsAsync<EntityFailedException>(() => entity.Ask(new Try("throw")));
        _outage.FailuresLeft = 1;

        var failure = await Assert.ThrowsAsync<EntityFailedException>(() => entity.Ask(new Where()));

        Assert.Equal((true, true), (failure.IsTransient, failure.NotApplied));
        Assert.Equal(Away, await entity.Ask(new Where()));
    }

    [Fact]
    public async Task A_stashed_request_may_have_counted_when_the_constructor_throws_at_a_restart()
    {
        await using var app = await StartAsync(new Step(nameof(Ordinary), Repeats: false));
        var entity = app.Get<Entities<Ordinary>>()[Away];
        await entity.Ask(new Where());
        _outage.FailuresLeft = int.MaxValue;

        var stashed = entity.Ask(new Try("stash"));
        entity.Tell(new Try("throw"));

        var failure = await Assert.ThrowsAsync<EntityFailedException>(() => stashed);
        Assert.Equal((true, false), (failure.IsTransient, failure.NotApplied));
    }

    private async Task<DiaryApp> StartAsync(Step step)
    {
        var settings = new ProjectionSettings { Retries = 0, OnFailure = OnFailure.Skip };
        var app = new DiaryApp("Production", [], builder => builder
            .AddActors("diary", all => DiaryApp.Declare(all
                .AddEntity<Ordinary>("ordinary", shards: 1)
                .AddEntity<Stored>("stored", shards: 1)
                .AddProjection<Saga>("saga", settings: settings)))
            .Services.AddTestNode().AddSingleton(_outage).AddSingleton(step));
        await app.StartAsync();

        // The start of a shard may take so long that a call is repeated.
        await app.Get<Entities<Stored>>()["other"].Ask(new Where(), DiaryApp.Patience);
        await app.Get<Entities<Ordinary>>()["other"].Ask(new Where(), DiaryApp.Patience);
        return app;
    }

    private sealed record Step(string Kind, bool Repeats);

    private sealed class Outage
    {
        public int FailuresLeft { get; set; }

        public int Steps { get; private set; }

        public void Connect(string id)
        {
            if (id is not Away || FailuresLeft == 0)
                return;
            FailuresLeft--;
            throw new IOException("a service is away");
        }

        public string Run(string id)
        {
            if (id is Away)
                Steps++;
            return id;
        }
    }

    private sealed class Ordinary : ReceiveActor, IWithUnboundedStash
    {
        public Ordinary(string id, Outage outage)
        {
            outage.Connect(id);
            Receive<Where>(_ => Sender.Tell(outage.Run(id)));
            Receive<Try>(request => request.Kind is "stash", _ => Stash.Stash());
            Receive<Try>(Throw);
        }

        public IStash Stash { get; set; } = null!;

        private static void Throw(Try request) => throw new SeatTakenException();
    }

    private sealed class Stored : Entity<Notes>, IHandles<Where, string>, IHandles<Try, object?>
    {
        private readonly Outage _outage;

        public Stored(string id, Outage outage)
        {
            outage.Connect(id);
            _outage = outage;
        }

        protected override Notes Initial => new([]);

        public string Handle(Where request) => _outage.Run(Id);

        public object? Handle(Try request) => throw new SeatTakenException();

        protected override Notes Apply(Notes state, object change) => state;
    }

    private sealed class Saga(Entities<Ordinary> ordinary, Entities<Stored> stored, Step step) : AtLeastOnceProjection
    {
        protected override Task HandleAsync(EventEnvelope envelope, CancellationToken cancellation)
        {
            var entity = step.Kind is nameof(Stored) ? stored[Away] : ordinary[Away];
            return step.Repeats ? entity.AskRepeating(new Where(), cancellation) : entity.Ask(new Where(), cancellation);
        }
    }
}
