using System.Runtime.Serialization;
using Akka.Actor;
using Akka.Persistence;
using Akka.Serialization;

namespace Actors.Application.Tests;

public sealed class RequestMemoryTests : IAsyncLifetime
{
    private const int Capacity = 5;

    private readonly Clock _clock = new();
    private MemoryApp _fixture = null!;
    private IActorRef _counter = null!;

    public async Task InitializeAsync()
    {
        _fixture = await MemoryApp.StartAsync();
        StartCounter();
    }

    public async Task DisposeAsync() => await _fixture.DisposeAsync();

    [Fact]
    public async Task A_duplicate_gets_the_first_reply_during_the_write_and_from_events_and_snapshots()
    {
        var (first, second) = (NewId(), NewId());
        Assert.All(await Task.WhenAll(CountAsync(first), CountAsync(first)), total => Assert.Equal(1, total));
        await SnapshotAsync();
        await CountAsync(second);
        await RestartAsync();

        Assert.Equal(3, await CountAsync(NewId()));
        Assert.Equal(1, await CountAsync(first));
        Assert.Equal(2, await CountAsync(second));
        Assert.Equal(3, await CountEventsAsync());
    }

    [Fact]
    public async Task A_full_memory_answers_duplicates_and_refuses_new_requests_until_old_ones_expire()
    {
        var ids = Enumerable.Range(0, Capacity).Select(_ => NewId()).ToList();
        await Task.WhenAll(ids.Select(CountAsync));
        _clock.Now += TimeSpan.FromMinutes(2);
        var refused = NewId();

        var full = await Assert.ThrowsAsync<RequestMemoryFullException>(() => CountAsync(refused));
        Assert.Contains("takes 5 requests in 120 s", full.Message);
        RequireSameAtAnotherNode(full);
        Assert.Equal(1, await CountAsync(ids[0]));
        _clock.Now += TimeSpan.FromSeconds(1);
        Assert.Equal(Capacity + 1, await CountAsync(refused));
    }

    [Fact]
    public async Task A_forgotten_request_is_refused_also_on_a_node_whose_clock_is_behind()
    {
        var id = NewId();
        await CountAsync(id);
        _clock.Now += TimeSpan.FromHours(1);
        await SnapshotAsync();
        _clock.Now -= TimeSpan.FromHours(1);
        await RestartAsync();

        await Assert.ThrowsAsync<InvalidRequestIdException>(() => CountAsync(id));
        Assert.Equal(2, await CountAsync(NewId(seconds: 1)));
    }

    [Fact]
    public async Task An_id_needs_a_time_near_that_of_the_entity()
    {
        foreach (var id in new[] { Guid.Empty, Guid.NewGuid(), NewId(-121), NewId(121) })
            RequireSameAtAnotherNode(await Assert.ThrowsAsync<InvalidRequestIdException>(() => CountAsync(id)));

        Assert.Equal(1, await CountAsync(NewId(120)));
        Assert.Equal(2, await CountAsync(NewId(-120)));
    }

    [Theory, Gate]
    [InlineData(1)]
    [InlineData(2)]
    public async Task No_request_counts_twice_through_restarts_snapshots_and_jumps_of_the_clock(int seed)
    {
        var random = new Random(seed);
        List<Guid> ids = [];
        Dictionary<Guid, int> replies = [];
        for (var step = 0; step < 400; step++)
        {
            _clock.Now += TimeSpan.FromSeconds(random.Next(-80, 100));
            if (random.Next(5) == 0)
                await (random.Next(2) == 0 ? SnapshotAsync() : RestartAsync());
            ids.Add(NewId(random.Next(-60, 60)));
            var id = ids[^random.Next(1, Math.Min(ids.Count, 6) + 1)];
            var reply = CountAsync(id);
            if (await Record.ExceptionAsync(() => reply) is InvalidRequestIdException or RequestMemoryFullException)
                continue;
            replies.TryAdd(id, replies.Count + 1);
            Assert.Equal(replies[id], await reply);
        }

        Assert.InRange(replies.Count, 30, 400);
        Assert.Equal(replies.Count, await CountEventsAsync());
    }

    [Fact]
    public async Task The_stored_layout_stays_and_other_bytes_are_refused()
    {
        const string Id = "01B8DAC5B40070008000000000000001";
        var released = Bytes($"01 0700000000000000 01000000 {Id} 09000000 04000000 00000000 2A");      // version 0.2.0 reads only this
        byte[] stored = [.. released, .. Bytes("01000000 0700000000000000 0700000000000000")];
        Assert.Null(await InActorAsync(context =>
        {
            var memory = new RequestMemory(context, Capacity, _clock);
            memory.Restore(null);
            memory.Remember(Guid.Empty, "an event from before the ids");
            memory.Remember(Guid.CreateVersion7(DateTimeOffset.FromUnixTimeMilliseconds(7)), "forgotten");
            memory.Remember(new Guid(Id), "replaced");
            memory.Remember(new Guid(Id), "*"u8.ToArray());
            Assert.Equal(stored, memory.ToSnapshot());
            memory.Restore(stored);
            Assert.Equal(stored, memory.ToSnapshot());
            Assert.Throws<SerializationException>(() => memory.Restore([2, .. stored[1..]]));
            foreach (var length in Enumerable.Range(1, stored.Length - 1).Except([released.Length]))
                Assert.Throws<SerializationException>(() => memory.Restore(stored[..length]));
            foreach (var ranges in (string[])["00000000", "01000000 0800000000000000 0700000000000000"])
                Assert.Throws<SerializationException>(() => memory.Restore([.. released, .. Bytes(ranges)]));
            memory.Restore(released);
            Assert.Equal([.. released, .. Bytes("01000000 0000000000000000 0700000000000000")], memory.ToSnapshot());
        }));

        static byte[] Bytes(string hex) => Convert.FromHexString(hex.Replace(" ", ""));
    }

    [Fact]
    public async Task The_retention_must_outlast_the_repetitions() => Assert.IsType<ArgumentOutOfRangeException>(
        await InActorAsync(context => _ = new RequestMemory(context, retention: AskRepeater.Window)));

    private Guid NewId(int seconds = 0) => Guid.CreateVersion7(_clock.Now.AddSeconds(seconds));

    private async Task<int> CountAsync(Guid id) => (await _counter.Ask<Total>(id, PluginOptionsTests.Patience)).Value;

    private async Task SnapshotAsync() => await _counter.Ask<SaveSnapshotSuccess>("snapshot", PluginOptionsTests.Patience);

    private void StartCounter() => _counter = _fixture.System.ActorOf(Props.Create(() => new Counter(_clock)));

    private async Task RestartAsync()
    {
        await _counter.GracefulStop(PluginOptionsTests.Patience);
        StartCounter();
    }

    private async Task<int> CountEventsAsync()
    {
        var journal = new PluginClient(_fixture.System, JournalPlugins.Replicated, CancellationToken.None);
        return (await journal.ReplayAsync("counter", 1, long.MaxValue, long.MaxValue)).Events.Count;
    }

    private async Task<object?> InActorAsync(Action<IActorContext> action) =>
        (await _counter.Ask<Status.Success>(action, PluginOptionsTests.Patience)).Status;

    private void RequireSameAtAnotherNode(Exception error)
    {
        var (all, failure) = (_fixture.System.Serialization, new Status.Failure(error));
        var serializer = all.FindSerializerFor(failure);
        var read = (Status.Failure)all.Deserialize(
            all.Serialize(failure), serializer.Identifier, Serialization.ManifestFor(serializer, failure));
        Assert.Equal((error.GetType(), error.Message), (read.Cause.GetType(), read.Cause.Message));
    }

    private sealed record Counted(Guid RequestId);

    private sealed record Total(int Value);

    private sealed record Saved(int Value, byte[] Requests);

    private sealed class Clock : ITimeProvider
    {
        public DateTimeOffset Now { get; set; } = new(2030, 1, 1, 0, 0, 0, TimeSpan.Zero);

        public TimeSpan MonotonicClock => throw new NotSupportedException();

        public TimeSpan HighResMonotonicClock => throw new NotSupportedException();
    }

    private sealed class Counter : ReceivePersistentActor
    {
        private readonly RequestMemory _requests;
        private IActorRef? _saver;
        private int _value;

        public Counter(Clock clock)
        {
            _requests = new RequestMemory(Context, Capacity, clock);
            Recover<Counted>(counted => Apply(counted));
            Recover<SnapshotOffer>(offer =>
            {
                (_value, var requests) = (Saved)offer.Snapshot;
                _requests.Restore(requests);
            });
            Command<Guid>(id =>
            {
                if (_requests.Admit(id))
                    Persist(new Counted(id), counted => Sender.Tell(Apply(counted)));
            });
            Command<string>(_ =>
            {
                _saver = Sender;
                SaveSnapshot(new Saved(_value, _requests.ToSnapshot()));
            });
            Command<SaveSnapshotSuccess>(saved => _saver.Tell(saved));
            Command<Action<IActorContext>>(action => Sender.Tell(new Status.Success(Record.Exception(() => action(Context)))));
        }

        public override string PersistenceId => "counter";

        private Total Apply(Counted counted)
        {
            var reply = new Total(++_value);
            _requests.Remember(counted.RequestId, reply);
            return reply;
        }
    }
}
