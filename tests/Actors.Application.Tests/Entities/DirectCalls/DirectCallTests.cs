using System.Collections.Concurrent;
using System.Diagnostics;
using System.Runtime.Serialization;
using Actors.Calls;
using Actors.Hosting;
using Akka.Actor;
using Akka.Cluster.Hosting;
using Akka.Cluster.Sharding;
using Akka.Hosting;
using Akka.Remote.Transport;
using Google.Protobuf;
using Activity = System.Diagnostics.Activity;

namespace Actors.Application.Tests;

/// <summary>A node calls entities on a client node, over real connections.</summary>
[Gate]
public sealed class DirectCallTests : IAsyncLifetime, IAsyncDisposable
{
    private readonly MixedCluster _cluster = new();
    private DiaryApp _caller = null!;
    private DiaryApp _host = null!;
    private string _near = "";
    private string _far = "";
    private int _sent;

    private Entities<Tally> Tallies => _caller.Get<Entities<Tally>>();

    private CallRoute Route => PeerOf(_caller, _host)!.Route;

    public Task InitializeAsync() => Task.CompletedTask;

    public ValueTask DisposeAsync() => _cluster.DisposeAsync();

    Task IAsyncLifetime.DisposeAsync() => DisposeAsync().AsTask();

    [Fact]
    public async Task Messages_keep_their_order_from_a_closed_port_to_a_connection()
    {
        await StartAsync();
        var port = HostParts.Of(_host.System).SharedPort;
        var accept = port.Accept;
        await ClosePortAsync();

        await SendUntilAsync(() => _sent > 300);
        Assert.False(Route.IsDirect);
        port.Accept = accept;
        await SendUntilAsync(() => Route.IsDirect);

        Assert.Equal(Enumerable.Range(1, _sent), Tally.Of(_far));
    }

    [Fact]
    public async Task The_graceful_shutdown_of_a_node_loses_no_message_and_fails_no_ask()
    {
        await StartAsync();

        var stop = Task.Run(() => _cluster.StopAsync(_host));
        await SendUntilAsync(() => stop.IsCompleted);
        await stop;

        Assert.Equal(Enumerable.Range(1, _sent), Tally.Of(_far));
    }

    [Fact]
    public async Task An_ask_that_a_moving_shard_drops_is_not_applied_and_a_repeating_one_is_answered()
    {
        await StartAsync();
        await Tallies[_far].Ask(new Try("begin to passivate"));
        var once = Tallies[_far].Ask(new Counted(1));
        var repeating = Tallies[_far].AskRepeating(new Counted(2));
        var ofAkka = Tallies.Region.Ask(new ShardingEnvelope(_far, new Counted(3)));
        var forwarded = Tallies[_near].Ask(new Try("forward: persist", _far));
        var nested = Tallies[_near].Ask(new Try("ask: persist", _far));
        await Tallies[_near].Ask(new Where());

        await _cluster.StopAsync(_host);

        Assert.True((await Assert.ThrowsAsync<EntityFailedException>(() => once)).NotApplied);
        Assert.False((await Assert.ThrowsAsync<EntityFailedException>(() => forwarded)).NotApplied);
        Assert.False((await Assert.ThrowsAsync<EntityFailedException>(() => nested)).NotApplied);
        Assert.True((await Assert.ThrowsAsync<EntityFailedException>(() => ofAkka)).IsTransient);
        Assert.Equal(2, await repeating);
        Assert.DoesNotContain(1, Tally.Of(_far));
    }

    [Fact]
    public async Task A_request_or_reply_that_cannot_travel_fails_its_call_with_the_reason()
    {
        await StartAsync();

        await FailsAsync("maximum-frame-size", Tallies[_far].Ask(new Counted(1, Padding: new string('x', 200_000))));
        await FailsAsync("maximum-frame-size", Tallies[_far].AskRepeating(new Try("large")));
        await FailsAsync("maximum-frame-size", Tallies[_near].Ask(new Try("forward: large", _far)));
        await FailsAsync("_hidden", Tallies[_far].Ask(new Try("lossy")));

        Assert.Equal(2, await Tallies[_far].Ask(new Counted(2, Padding: new string('x', 127_000))));
        Assert.Equal(0, HostParts.Of(_caller.System).Calls.Count);

        static async Task FailsAsync(string reason, Task call) =>
            Assert.Contains(reason, (await Assert.ThrowsAsync<SerializationException>(() => call)).Message);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_full_queue_refuses_an_ask_as_not_applied_and_keeps_each_tell(bool hasConnection)
    {
        await StartAsync();
        if (!hasConnection)
            await ClosePortAsync();
        var tells = hasConnection ? 600 : 200;      // the buffers of the sockets do not count for a connection
        var padding = new string('x', 100_000);
        Task refused;

        lock (PeerOf(_host, _caller)!.Receiving)
        {
            for (var number = 1; number <= tells; number++)
                Tallies[_far].Tell(new Counted(number, IsAsked: false, padding));
            refused = Tallies[_far].Ask(new Counted(0));
            ((IAsyncResult)refused).AsyncWaitHandle.WaitOne(DiaryApp.Patience);
        }

        var failure = await Assert.ThrowsAsync<EntityFailedException>(() => refused);
        Assert.Contains("is full", failure.Message);
        await Eventually.TrueAsync("the last tell has arrived", () => Tally.Of(_far).Contains(tells));
        Assert.True(failure.NotApplied);
        Assert.Equal(Enumerable.Range(1, tells), Tally.Of(_far));
        await Eventually.TrueAsync("calls pass", async () => await Record.ExceptionAsync(() => Tallies[_far].Ask(new Where())) is null);
    }

    [Fact]
    public async Task A_bound_for_tells_drops_them_with_a_log_line()
    {
        await StartAsync(hocon: "actors.max-waiting-tells = 1 MiB");
        await ClosePortAsync();
        var padding = new string('x', 100_000);

        lock (PeerOf(_host, _caller)!.Receiving)
        {
            for (var number = 1; number <= 50; number++)
                Tallies[_far].Tell(new Counted(number, IsAsked: false, padding));
            ((IAsyncResult)Tallies[_near].Ask(new Where())).AsyncWaitHandle.WaitOne(DiaryApp.Patience);
        }

        await _caller.LogsAsync("raise actors.max-waiting-tells");
        await Tallies[_far].Ask(new Where());
        Assert.Equal(Enumerable.Range(1, 11), Tally.Of(_far));
    }

    [Fact]
    public async Task Asks_that_wait_for_credit_keep_their_order_with_tells()
    {
        await StartAsync();
        await Tallies[_far].Ask(new Try("page"));
        List<Task> asks = [];

        lock (PeerOf(_host, _caller)!.Receiving)
        {
            asks.AddRange(Enumerable.Range(0, 400).Select(_ => Tallies[_far].Ask(new Try("page"))));
            asks.Add(Tallies[_far].Ask(new Counted(1)));
            Tallies[_far].Tell(new Counted(2, IsAsked: false));
            asks.Add(Tallies[_far].Ask(new Counted(3)));
            ((IAsyncResult)Tallies[_near].Ask(new Where())).AsyncWaitHandle.WaitOne(DiaryApp.Patience);
        }

        await Task.WhenAll(asks);
        Assert.Equal([1, 2, 3], Tally.Of(_far));
    }

    [Fact]
    public async Task A_full_buffer_of_a_region_refuses_an_ask_as_not_applied()
    {
        _caller = await _cluster.StartNodeAsync(app => app.AddEntity<Tally>("tallies", new ShardOptions { Role = "nobody" })
            .ConfigureAkka(akka => akka.AddHocon("akka.cluster.sharding.buffer-size = 10", HoconAddMode.Prepend)));
        for (var number = 1; number <= 10; number++)
            Tallies["a"].Tell(new Counted(number));

        var failure = await Assert.ThrowsAsync<EntityFailedException>(() => Tallies["a"].Ask(new Counted(11)));

        Assert.Contains("buffer-size", failure.Message);
        Assert.True(failure.NotApplied);
    }

    [Fact]
    public async Task A_region_that_stops_with_an_ask_in_its_buffer_refuses_it_as_not_applied()
    {
        _caller = await _cluster.StartNodeAsync(app => app.AddEntity<Tally>("tallies", new ShardOptions { Role = "nobody" }));
        var buffered = Tallies["a"].Ask(new Counted(1));

        Tallies.Region.Tell(PoisonPill.Instance);

        Assert.True((await Assert.ThrowsAsync<EntityFailedException>(() => buffered)).NotApplied);
    }

    [Fact]
    public async Task A_request_that_a_later_one_has_overtaken_is_refused()
    {
        await StartAsync();
        PeerOf(_host, _caller)!.LastSequence = long.MaxValue;

        var failure = await Assert.ThrowsAsync<EntityFailedException>(() => Tallies[_far].Ask(new Counted(1)));

        Assert.True(failure.NotApplied);
        Assert.Empty(Tally.Of(_far));
    }

    [Fact]
    public async Task The_trace_of_a_caller_reaches_the_write_of_an_entity_on_another_node()
    {
        await StartAsync();
        ConcurrentQueue<Activity> spans = [];
        using var request = new Activity("request") { ActivityTraceFlags = ActivityTraceFlags.Recorded }.Start();
        using var listener = new ActivityListener
        {
            ShouldListenTo = source => source.Name == Replication.Tracing.SourceName,
            Sample = (ref span) => span.Parent == request.Context ? ActivitySamplingResult.AllData : ActivitySamplingResult.None,
            ActivityStarted = spans.Enqueue,
        };
        ActivitySource.AddActivityListener(listener);

        await Tallies[_far].Ask(new Try("persist"));
        await Tallies[_near].Ask(new Try("ask: persist", _far));

        Assert.Equal(2, spans.Count(span => span.OperationName == "actors.persist" && span.ParentSpanId == request.SpanId));
    }

    [Fact]
    public async Task A_member_without_direct_calls_asks_and_answers_by_Akka_Remote()
    {
        await StartAsync(isDirect: false);

        await SendUntilAsync(() => _sent > 100);

        Assert.Null(PeerOf(_caller, _host));
        Assert.Equal(Enumerable.Range(1, _sent), Tally.Of(_far));
        Assert.Equal(7, await _host.Get<Entities<Tally>>()[_near].Ask(new Counted(7)));
    }

    [Fact]
    public async Task A_proxy_calls_directly_and_a_process_that_is_no_member_gets_no_connection()
    {
        static void OnNodes(ActorsBuilder app) => app.AddEntity<Tally>("tallies", new ShardOptions { Role = NodeRole.Name });
        _host = await _cluster.StartNodeAsync(OnNodes);
        _caller = await _cluster.StartClientAsync(OnNodes);
        _far = $"{Guid.NewGuid()}";
        await ConnectAsync();
        var stranger = await HostParts.Of(_caller.System).SharedPort.Transport!.Associate(_host.Cluster.SelfAddress);
        var answer = new FirstEvent();
        stranger.ReadHandlerSource.SetResult(answer);

        var greeting = new CallFrame { Sender = $"{_caller.Cluster.SelfAddress}", NodeUid = _caller.Cluster.SelfUniqueAddress.Uid + 1L };
        stranger.Write(ByteString.CopyFrom([.. CallConnection.Title, .. greeting.Encode().Written]));

        Assert.IsType<Disassociated>(await answer.Task.WaitAsync(DiaryApp.Patience));
        Assert.Equal(1, await Tallies[_far].Ask(new Counted(1)));
    }

    [Fact]
    public async Task The_outlet_is_not_installed_in_a_remoting_without_its_field()
    {
        var app = await _cluster.StartNodeAsync(_ => { });
        var parts = HostParts.Of(app.System);
        var node = new CallNode(app.System, transport: null, parts.Calls, parts.Credit);

        Assert.False(new CallOutlet(node, new CallPeers(node), new HashSet<string>()).TryInstall(remoting: new object()));
    }

    [Fact]
    public async Task A_frame_with_JSON_that_may_name_types_is_not_read()
    {
        var app = await _cluster.StartNodeAsync(_ => { });
        var frame = new CallFrame { Serializer = 1, Payload = app.System.Serialization.Serialize(new Unnamed("")) };

        Assert.Contains("is refused", new CallPayloads(app.System).Read(frame, out _)?.Message);
    }

    private static CallPeer? PeerOf(DiaryApp app, DiaryApp other) =>
        HostParts.Of(app.System).Plan.Find<DirectCallsFeature>()!.Peers!.Find(other.Cluster.SelfAddress);

    private async Task StartAsync(bool isDirect = true, string hocon = "")
    {
        // One test holds the host's reader up, for as long as the machine needs to fill a queue. Neither end may close the connection.
        const string Patient = "akka.remote.transport-failure-detector.acceptable-heartbeat-pause = 60 s";
        _caller = await _cluster.StartNodeAsync(app => app.AddEntity<Tally>("tallies", shards: 2).ConfigureAkka(akka =>
            akka.AddHocon($"{Patient}\n{hocon}", HoconAddMode.Prepend)));
        _host = await _cluster.StartClientAsync(app => app.AddEntity<Tally>("tallies", shards: 2).DirectCalls = isDirect, Patient);
        await MixedCluster.UpAsync(_host);
        await Eventually.TrueAsync("both regions are registered", async () =>
            (await Tallies.Region.AskRepeating<CurrentRegions>(GetCurrentRegions.Instance)).Regions.Count == 2);
        _near = await IdOnAsync(_caller);
        _far = await IdOnAsync(_host);
        if (isDirect)
            await ConnectAsync();
    }

    private Task ClosePortAsync()
    {
        HostParts.Of(_host.System).SharedPort.Accept = null;
        PeerOf(_host, _caller)!.Incoming!.Dispose();
        return Eventually.TrueAsync("the connection is closed", () => !Route.IsDirect);
    }

    private Task ConnectAsync() => Eventually.TrueAsync("the calls are direct", async () =>
    {
        await Tallies[_far].AskRepeating(new Where());
        return PeerOf(_caller, _host) is { Route.IsDirect: true };
    });

    private async Task<string> IdOnAsync(DiaryApp app)
    {
        var id = "";
        await Eventually.TrueAsync("an entity is there", async () =>
        {
            id = $"{Guid.NewGuid()}";
            return await Tallies[id].AskRepeating(new Where()) == $"{app.Cluster.SelfAddress}";
        });
        return id;
    }

    /// <summary>Sends in all four ways, with many messages in flight.</summary>
    private async Task SendUntilAsync(Func<bool> isDone)
    {
        var time = Stopwatch.StartNew();
        Queue<Task> asks = [];
        while (!isDone())
        {
            Assert.True(time.Elapsed < DiaryApp.Patience);
            Tallies[_far].Tell(new Counted(++_sent, IsAsked: false));
            asks.Enqueue(Tallies.Region.Ask(new ShardingEnvelope(_far, new Counted(++_sent))));
            Tallies.Region.Tell(new ShardingEnvelope(_far, new Counted(++_sent, IsAsked: false)));
            asks.Enqueue(Tallies[_far].Ask(new Counted(++_sent)));
            while (asks.Count > 20)
                await asks.Dequeue();
        }

        await Task.WhenAll(asks);
    }

    private sealed class FirstEvent() : TaskCompletionSource<IHandleEvent>(TaskCreationOptions.RunContinuationsAsynchronously),
        IHandleEventListener
    {
        public void Notify(IHandleEvent ev) => TrySetResult(ev);
    }
}
