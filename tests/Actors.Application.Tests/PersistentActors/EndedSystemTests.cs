using Actors.Broadcast;
using Actors.Hosting;
using Actors.Persistence.Projections;
using Actors.Replication;
using Actors.Replication.KeyValue;
using Actors.Replication.Operations;
using Actors.Typed;
using Akka.Actor;
using Akka.Actor.Dsl;
using Akka.Persistence.Query;
using Akka.Streams;

namespace Actors.Application.Tests;

/// <summary>Each call ends with its actor system, and says truly whether it may have been applied.</summary>
public sealed class EndedSystemTests : JournalNode
{
    private static readonly TimeSpan Hour = TimeSpan.FromHours(1);

    [Fact, Gate]
    public async Task After_the_end_of_a_node_each_call_fails_as_not_applied()
    {
        await StartNodeAsync(() => { });
        var (group, keyspace, admin) = (Replication.Group("keys"), Replication.Keyspace("orders"), HostParts.Of(Sys).Host.Node.Admin);
        var (projections, journal, news) = (Sys.GetProjections(), await JournalAsync("cart"), Sys.GetBroadcast().Group("news"));
        var (typed, entity) = (new TypedGroup<string, string>(Replication.Group("echo")), SilentActor());
        (await new KeyValueClient(keyspace.Keys).TryPutAsync("k", "v")).EnsureSuccess();
        await Sys.Terminate();

        Func<Task>[] calls =
        [
            async () => (await group.TrySubmitAsync(new byte[1], timeout: Hour)).EnsureSuccess(),
            async () => (await group.TryQueryAsync(new byte[1], timeout: Hour)).EnsureSuccess(),
            async () => (await new KeyValueClient(keyspace.Keys).TryPutAsync("k", "v", timeout: Hour)).EnsureSuccess(),
            () => typed.SubmitAsync("a", timeout: Hour),
            () => group.WatchAsync(default, null, default).ToListAsync().AsTask(),
            () => group.WatchAsync(default, 1, default).ToListAsync().AsTask(),
            () => keyspace.WatchAsync(default).ToListAsync().AsTask(),
            () => keyspace.SplitAsync(keyspace.Shards[0]),
            () => admin.HandOverAsync(group.Id, new("n1")),
            () => admin.VerifyAsync(group.Id),
            () => admin.BackupAsync(group.Id, Stream.Null),
            () => admin.SetBalanceAsync(isOn: false),
            () => projections.ListAsync(),
            () => Sys.WaitForProjectionAsync("counts", "cart", Hour),
            () => journal.HighestAsync("cart"),
        ];
        foreach (var (number, call) in calls.Index())
        {
            var failure = await Record.ExceptionAsync(() => call().WaitAsync(Limit));
            Assert.True(failure is OperationFailedException { Outcome: Outcome.Unavailable }, $"call {number}: {failure}");
        }

        Assert.Empty(await Replication.StatusAsync(Hour).WaitAsync(Limit));
        Assert.Equal(BroadcastResult.NotAMember, (await news.TryBroadcastAsync(new byte[1]).WaitAsync(Limit)).Result);
        Assert.Empty((await news.MembersAsync().WaitAsync(Limit)).Members);
        await Assert.ThrowsAsync<ObjectDisposedException>(() => news.ListenAsync().ToListAsync().AsTask().WaitAsync(Limit));
        await Assert.ThrowsAsync<AskTimeoutException>(() => entity.AskRepeating<string>("a", Hour).WaitAsync(Limit));
    }

    [Fact, Gate]
    public async Task The_end_of_a_node_ends_its_watches_queries_and_asks()
    {
        await StartNodeAsync(() => { });
        var keyspace = Replication.Keyspace("orders");
        var watch = Replication.Group("keys").WatchAsync(default, null, default).ToListAsync().AsTask();
        var listening = Sys.GetBroadcast().Group("news").ListenAsync().ToListAsync().AsTask();
        var shardWatch = keyspace.WatchAsync(default, await keyspace.PositionAsync(default)).ToListAsync().AsTask();
        var hasEvent = new TaskCompletionSource();
        var query = Queries.AllEvents(Offset.NoOffset()).RunForeach(_ => hasEvent.TrySetResult(), Sys.Materializer());
        await WriteAsync(JournalPlugins.Replicated, "cart", 1, 1);
        await hasEvent.Task.WaitAsync(Limit);
        var ask = SilentActor().AskRepeating<string>("a", Hour);

        await Sys.Terminate();

        await listening.WaitAsync(Limit);
        Assert.Equal(Outcome.Unavailable, await OutcomeAsync(watch));
        await Assert.ThrowsAsync<OperationFailedException>(() => shardWatch.WaitAsync(Limit));
        Assert.Equal(Outcome.Unavailable, await OutcomeAsync(query));
        await Assert.ThrowsAsync<AskTimeoutException>(() => ask.WaitAsync(Limit));
    }

    [Fact, Gate]
    public async Task At_the_end_of_a_client_node_only_a_write_that_was_sent_is_unknown()
    {
        var (arrived, released) = (new TaskCompletionSource(), new TaskCompletionSource());
        await StartNodeAsync(() =>
        {
            arrived.TrySetResult();
            released.Task.Wait(Limit);
        });
        var address = ((ExtendedActorSystem)Sys).Provider.DefaultAddress;
        var cluster = await ReplicationClient.ConnectAsync($"{address.Host}:{address.Port}");
        var sent = cluster.Group<string, string>("echo").SubmitAsync("a", timeout: Hour);
        var withoutGroup = cluster.Group<string, string>("absent").SubmitAsync("a", timeout: Hour);
        var withoutMap = cluster.Keyspace<string, string>("missing").Of("k").SubmitAsync("a", timeout: Hour);
        await arrived.Task.WaitAsync(Limit);

        await cluster.DisposeAsync();
        released.SetResult();

        Assert.Equal(Outcome.Unknown, await OutcomeAsync(sent));
        Assert.Equal(Outcome.Unavailable, await OutcomeAsync(withoutGroup));
        Assert.Equal(Outcome.Unavailable, await OutcomeAsync(withoutMap));
    }

    [Fact]
    public void A_repetition_that_was_not_sent_leaves_an_earlier_attempt_unknown()
    {
        Assert.Equal(Outcome.Unknown, Outcome.Unavailable.After(Outcome.Unknown));
        Assert.Equal(Outcome.Unavailable, Outcome.Unavailable.After(Outcome.Overloaded));
        Assert.Equal(Outcome.Failed, Outcome.Failed.After(Outcome.Unknown));
    }

    private static async Task<Outcome> OutcomeAsync(Task call) =>
        (await Assert.ThrowsAsync<OperationFailedException>(() => call.WaitAsync(Limit))).Outcome;

    private IActorRef SilentActor() => Sys.ActorOf(actor => actor.ReceiveAny((_, _) => { }));

    private Task StartNodeAsync(Action onCommand)
    {
        Options = options =>
        {
            options.AddGroup("keys", () => new KeyValueMachine());
            options.AddGroup("echo", () => new Echo(onCommand));
            options.AddKeyspace("orders", () => new KeyValueMachine(), keyspace => keyspace with { Shards = 2 });
            options.AddBroadcast("news");
        };
        More = akka => akka.WithProjectionPart<EventCounter>("counts", Persistence.Projections.Source.All);
        return StartAsync();
    }

    private sealed class Echo(Action onCommand) : StateMachine<string, string>
    {
        protected override string Apply(string command)
        {
            onCommand();
            return command;
        }
    }
}
