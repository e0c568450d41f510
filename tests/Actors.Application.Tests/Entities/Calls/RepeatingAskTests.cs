using System.Collections.Concurrent;
using Akka.Actor;
using Akka.Actor.Dsl;
using AkkaCluster = Akka.Cluster.Cluster;

namespace Actors.Application.Tests;

public sealed class RepeatingAskTests
{
    private const string Quiet = "akka { loglevel = OFF, stdout-loglevel = OFF }\n";

    private const string Clustered = Quiet + """
        akka.actor.provider = cluster
        akka.remote.dot-netty.tcp { hostname = "127.0.0.1", port = 0 }
        akka.cluster { gossip-interval = 100 ms, leader-actions-interval = 100 ms }
        """;

    private static readonly TimeSpan Limit = TimeSpan.FromSeconds(60);

    private readonly ConcurrentQueue<(object Message, IActorRef Sender)> _attempts = [];

    [Fact, Gate]
    public async Task A_late_reply_to_the_first_attempt_counts()
    {
        using var system = ActorSystem.Create("shop", Quiet);
        var reply = SilentActor(system).AskRepeating<string>("question");
        await Eventually.TrueAsync("the request is repeated", () => _attempts.Count > 1);
        _attempts.First().Sender.Tell("late");

        Assert.Equal("late", await reply);
        Assert.Single(_attempts.Distinct());
    }

    [Fact, Gate]
    public async Task The_time_out_of_Akka_and_a_cancellation_end_the_wait()
    {
        using var system = ActorSystem.Create("shop", Quiet + "akka.actor.ask-timeout = 100 ms");
        using var stop = new CancellationTokenSource();
        var actor = SilentActor(system);
        var cancelled = actor.AskRepeating<string>("question", Limit, stop.Token);
        await stop.CancelAsync();

        await Assert.ThrowsAsync<TaskCanceledException>(() => cancelled);
        await Assert.ThrowsAsync<AskTimeoutException>(() => actor.AskRepeating<string>("question").WaitAsync(Limit / 2));
        await Assert.ThrowsAsync<ArgumentOutOfRangeException>(() => actor.AskRepeating<string>("question", TimeSpan.Zero));
        await Assert.ThrowsAsync<ArgumentException>(() => ActorRefs.Nobody.AskRepeating<string>("question"));
    }

    [Fact, Gate]
    public async Task The_removal_of_a_member_repeats_more_requests_than_a_silence_could()
    {
        const int Requests = 1000;
        using var staying = ActorSystem.Create("shop", Clustered);
        using var leaving = ActorSystem.Create("shop", Clustered);
        var seed = AkkaCluster.Get(staying).SelfAddress;
        await AkkaCluster.Get(staying).JoinAsync(seed).WaitAsync(Limit);
        var actor = SilentActor(staying);
        var replies = Enumerable.Range(0, Requests).Select(number => actor.AskRepeating<int>(number)).ToList();
        await AkkaCluster.Get(leaving).JoinAsync(seed).WaitAsync(Limit);
        Assert.InRange(_attempts.Count, 0, Requests * 3 / 2);

        await AkkaCluster.Get(leaving).LeaveAsync().WaitAsync(Limit);

        await Eventually.TrueAsync("all are repeated", () => _attempts.CountBy(each => each).Count(sent => sent.Value > 1) == Requests);
        foreach (var (message, sender) in _attempts)
            sender.Tell(message);
        Assert.Equal(Enumerable.Range(0, Requests), await Task.WhenAll(replies));
    }

    private IActorRef SilentActor(ActorSystem system) =>
        system.ActorOf(actor => actor.ReceiveAny((message, context) => _attempts.Enqueue((message, context.Sender))));
}
