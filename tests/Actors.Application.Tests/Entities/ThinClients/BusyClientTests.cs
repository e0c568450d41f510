using System.IO.Pipelines;
using Actors.Application.Tests.Durable;
using Actors.Calls;
using Actors.Flow;
using Actors.Hosting;
using Actors.Hosting.Clients;
using Actors.Hosting.Connections;
using Actors.ThinClients;
using Akka.Actor;
using Akka.Hosting;

namespace Actors.Application.Tests.FrontEnds;

[Name("absent")] internal interface IAbsent;

/// <summary>Clients that send more than a node can take at once.</summary>
[Gate]
public sealed class BusyClientTests : FrontEndTest
{
    private static readonly string Padding = new('x', 100_000);

    [Fact]
    public async Task Calls_of_a_silent_entity_wait_beyond_their_share_and_a_cancellation_frees_their_places()
    {
        await Cluster.StartNodeAsync(Declare);
        var tallies = (await Cluster.StartThinClientAsync()).Get<Entities<ITally>>();
        var silent = tallies[Guid.NewGuid()];
        await silent.Ask(new Where());
        using var stop = new CancellationTokenSource();
        for (var call = 0; call < 200; call++)
            _ = silent.Ask(new Counted(call, IsAsked: false, Padding), stop.Token);

        var waiting = silent.Ask(new Counted(-1));

        Assert.Equal(7, await tallies["other"].Ask(new Counted(7)));
        Assert.False(waiting.IsCompleted);
        await stop.CancelAsync();
        Assert.Equal(-1, await waiting);
    }

    [Fact]
    public async Task More_tells_than_a_node_takes_at_once_all_arrive_in_order()
    {
        await Cluster.StartNodeAsync(Declare);
        var tally = (await Cluster.StartThinClientAsync()).Get<Entities<ITally>>()[Guid.NewGuid()];

        for (var number = 1; number <= 400; number++)
            tally.Tell(new Counted(number, IsAsked: false, Padding));
        await tally.Ask(new Where());

        Assert.Equal(Enumerable.Range(1, 400), Tally.Of(tally.Id));
    }

    [Fact]
    public async Task A_client_that_stops_delivers_its_tells_or_logs_their_number()
    {
        await Cluster.StartNodeAsync(Declare);
        var client = await Cluster.StartThinClientAsync();
        var tally = client.Get<Entities<ITally>>()[Guid.NewGuid()];
        await tally.Ask(new Where());
        for (var number = 1; number <= 200; number++)
            tally.Tell(new Counted(number, IsAsked: false, Padding));
        client.Get<Entities<IAbsent>>()["a"].Tell(new Where());

        await client.Web.StopAsync();

        // The Tell to the absent entity always counts. On a slow machine, others may too.
        await client.LogsAsync("of its Tells may be lost");
        Assert.True(Tally.Of(tally.Id).Count == 200 || !client.Log.Any(line => line.Text.Contains("and 1 of its Tells")));
    }

    [Fact]
    public async Task A_handler_that_throws_after_an_ask_is_not_reported_as_not_applied()
    {
        var book = (await Cluster.StartNodeAsync(Declare)).Get<Entities<IBook>>()["ann"];

        var alone = await Assert.ThrowsAsync<EntityFailedException>(() => book.Ask(new Script("throw")));
        var afterAsk = await Assert.ThrowsAsync<EntityFailedException>(() => book.Ask(new Script("ask bob record a; throw")));

        Assert.Equal((true, false), (alone.NotApplied, afterAsk.NotApplied));
    }

    [Fact]
    public async Task A_bound_for_tells_drops_them_with_a_log_line()
    {
        await Cluster.StartNodeAsync(Declare);
        var client = await Cluster.StartThinClientAsync(app =>
            app.ConfigureAkka(akka => akka.AddHocon($"{TellLimit.Setting} = 1 MiB", HoconAddMode.Prepend)));
        var tally = client.Get<Entities<ITally>>()[Guid.NewGuid()];
        await tally.Ask(new Where());

        // No answer gives credit back while this has the router's lock.
        HostParts.Of(client.System).Router.Inspect(pool =>
        {
            for (var number = 1; number <= 120; number++)
                tally.Tell(new Counted(number, IsAsked: false, Padding));
            return pool;
        });

        await client.LogsAsync($"raise {TellLimit.Setting}");
        await tally.Ask(new Where());
        Assert.InRange(Tally.Of(tally.Id).Count, 10, 119);
    }

    [Fact]
    public async Task An_entity_does_not_run_the_request_of_a_caller_that_has_gone()
    {
        var book = (await Cluster.StartNodeAsync(Declare)).Get<Entities<IBook>>()["ann"];
        var first = book.Ask(new Script("wait; record first"));
        using var stop = new CancellationTokenSource();
        _ = book.Ask(new Script("record cancelled"), stop.Token);
        var last = book.Ask(new Script("record last"));

        await stop.CancelAsync();
        Knobs.Go.SetResult();

        await Task.WhenAll(first, last);
        Assert.Equal(["first", "last"], (await book.Ask(new Script())).Lines);
    }

    [Fact]
    public async Task A_node_bounds_the_replies_for_a_client_without_flow_control_and_logs_why_it_closes_its_connection()
    {
        var node = await Cluster.StartNodeAsync(Declare);
        await node.Get<Entities<ITally>>()["a"].Ask(new Where());
        await using var unread = new Pipe().Writer.AsStream();
        var connection = new StreamAssociation(Address.AllSystems, Address.AllSystems, unread, maxFrameBytes: 1 << 20);
        var parts = HostParts.Of(node.System);
        var gateway = parts.Plan.Find<GatewayFeature>()!;
        var session = new ClientSession(node.System, gateway, connection, parts.Calls, parts.Credit, () => parts.EntityWaits);
        var request = new CallFrame { Kind = FrameKind.Request, Region = "tallies", Entity = "a", Timeout = int.MaxValue };
        new CallPayloads(node.System).Write(request, new Try("page"));

        for (request.Call = 1; request.Call <= 1_000; request.Call++)
            session.Receive(request.Encode().Memory);
        await Eventually.TrueAsync("all calls are answered", () => !session.HasRequests);

        Assert.False(session.IsClosed);
        Assert.InRange(connection.WaitingBytes >> 20, 32, 50);
        StreamAssociation.Enqueue(connection, GatewayPort.Wrap(new byte[UnsentReplies.MaxBytes]));
        session.Receive(request.Encode().Memory);
        await node.LogsAsync("because it sends calls and does not read their answers");
    }

    private static void Declare(ActorsBuilder app) => app.AddEntity<Notebook>("books", shards: 2).AddEntity<Tally>("tallies", shards: 2);
}
