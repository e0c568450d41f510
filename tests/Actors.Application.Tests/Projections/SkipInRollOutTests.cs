using System.Collections.Concurrent;
using System.Text.Json.Serialization;
using Actors.Hosting.Monitoring;
using Actors.Persistence.Members;
using Actors.Persistence.Projections;
using Akka.Actor;
using Akka.Persistence;
using Akka.Persistence.Query;

namespace Actors.Application.Tests;

/// <summary><see cref="OnFailure.Skip"/> with an event that only a newer program can read.</summary>
public sealed class SkipInRollOutTests
{
    private static readonly ProgramReport Own = new("shop", "1.0.0+aaaaaaa", ["ordered"], Entities: [], IsAdmitted: true);

    [JsonDerivedType(typeof(Novel), "novel")]
    public interface INewEvent;

    [Fact, Gate]
    public async Task An_old_node_leaves_a_new_event_to_a_new_member_and_skips_it_only_when_none_is_left()
    {
        await using var cluster = new MixedCluster();
        var old = await cluster.StartNodeAsync(Declare);
        await MixedCluster.UpAsync(old);
        var writer = await cluster.StartClientAsync(DeclareType);
        await MixedCluster.UpAsync(writer);
        var author = writer.System.ActorOf(Props.Create<Author>());

        await author.Ask<string>(new Novel("first"));
        await old.LogsAsync("event 1 of 'author' is unreadable here, and is not skipped while 127.0.0.1");
        var reader = await cluster.StartClientAsync(app =>
        {
            Declare(app);
            DeclareType(app);
        });
        await Eventually.TrueAsync("the new member has the event", () => Reviews.Titles.Contains("first"));
        Assert.DoesNotContain(old.Log, line => line.Text.Contains("skips an event"));

        await cluster.StopAsync(reader);
        await author.Ask<string>(new Novel("second"));
        await cluster.StopAsync(writer);
        await old.LogsAsync("skips an event: event 2 of 'author'");

        static void Declare(ActorsBuilder app) =>
            app.AddProjection<Reviews>("reviews", settings: new() { OnFailure = OnFailure.Skip, Retries = 0 });

        static void DeclareType(ActorsBuilder app) => app.ConfigureAkka(akka => akka.WithNamesOf<INewEvent>());
    }

    [Theory]
    [InlineData("shop", "1.0.0+aaaaaaa", 0, false)]
    [InlineData("shop", "1.0.0+bbbbbbb", 0, true)]
    [InlineData("shop", "1.1.0", 1, true)]
    [InlineData("shop", "0.9.0", -1, false)]
    [InlineData("reports", "7.0.0", 1, false)]
    public void An_event_of_any_serializer_waits_for_a_version_that_may_be_newer(string application, string version, int order, bool waits)
    {
        var peer = new Peer("n2", Own with { Application = application, Version = version }) { AppVersionOrder = order };

        Assert.Equal(waits, SkipGuard.Obstacle(Own, [peer], typeName: null) is not null);
        Assert.Equal(waits, SkipGuard.Obstacle(Own, [peer], "ordered") is not null);
    }

    [Fact]
    public void An_event_waits_for_a_silent_member_and_for_one_of_an_earlier_release_with_a_higher_version()
    {
        var withoutReport = new Peer("n2", Program: null);

        Assert.Null(SkipGuard.Obstacle(Own, [withoutReport], "novel"));
        Assert.NotNull(SkipGuard.Obstacle(Own, [withoutReport with { HasAnswered = false }], "novel"));
        Assert.NotNull(SkipGuard.Obstacle(Own, [withoutReport with { AppVersionOrder = 1 }], "novel"));
    }

    public sealed record Novel(string Title) : INewEvent;

    private sealed class Author : ReceivePersistentActor
    {
        public Author() => Command<Novel>(novel => Persist(novel, _ => Sender.Tell("stored")));

        public override string PersistenceId => "author";
    }

    private sealed class Reviews : AtLeastOnceProjection
    {
        public static ConcurrentQueue<string> Titles { get; } = [];

        protected override Task HandleAsync(EventEnvelope envelope, CancellationToken cancellation)
        {
            Titles.Enqueue(((Novel)envelope.Event).Title);
            return Task.CompletedTask;
        }
    }
}
