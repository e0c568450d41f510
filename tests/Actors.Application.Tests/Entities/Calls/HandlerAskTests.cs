using Actors.EntityRuntime;
using Actors.Hosting;
using Actors.Persistence.EntityStore;
using Actors.Replication;
using Actors.Replication.Operations;
using Akka.Actor;
using Akka.Cluster.Sharding;
using Microsoft.Extensions.DependencyInjection;

namespace Actors.Application.Tests.Durable;

/// <summary>The ask of a handler counts once, in whichever way the handler runs again.</summary>
[Gate]
public sealed class HandlerAskTests : NotebookTest
{
    [Theory]
    [InlineData("timer")]
    [InlineData("message")]
    public async Task A_single_ask_with_a_time_and_a_new_Guid_counts_once_through_transient_failures(string how)
    {
        await StartShopAsync();

        await Book().Ask(new Order(how, Runs: [[5], [5], [5]], IsStamped: true));

        Assert.Equal([5], await RepliesAsync());
        Assert.Equal([5], await DebitsAsync());
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Several_asks_with_the_same_bytes_count_once_although_each_run_adds_one(bool isParallel)
    {
        await StartShopAsync();

        await Book().Ask(new Order("timer", Runs: [[5], [5, 7], [5, 7, 5]], IsParallel: isParallel));

        Assert.Equal([5, 7, 5], await RepliesAsync());
        Assert.Equal([5, 7, 5], await DebitsAsync());
    }

    [Theory]
    [InlineData(true, new long[] { 5, 7 })]
    [InlineData(true, new long[] { 5 })]
    [InlineData(false, new long[] { 5, 7 })]
    [InlineData(false, new long[] { 5 })]
    public async Task Asks_that_swap_in_the_second_run_count_once_and_get_their_own_replies(bool isParallel, long[] firstRun)
    {
        await StartShopAsync();

        await Book().Ask(new Order("timer", Runs: [firstRun, [7, 5]], IsParallel: isParallel));

        Assert.Equal([7, 5], await RepliesAsync());
        Assert.Equal([5, 7], (await DebitsAsync()).Order());
    }

    [Theory]
    [InlineData(false, new long[] { 5, 7 }, new long[] { 7, 5 })]
    [InlineData(true, new long[] { 5, 7 }, new long[] { 7, 5, 9 })]
    [InlineData(false, new long[] { 5, 7 }, new long[] { 7 })]
    [InlineData(false, new long[] { 5 }, new long[] { 7, 5 })]
    [InlineData(true, new long[] { 5 }, new long[] { 7, 5 })]
    public async Task Several_asks_with_changing_bytes_fail_and_none_counts_again(bool isParallel, long[] first, long[] second)
    {
        await StartShopAsync();

        await Book().Ask(new Order("timer", Runs: [first, second], IsStamped: true, IsParallel: isParallel));

        await BacklogHasAsync(BacklogList.Parked, 1);
        await App.LogsAsync("a Debit to Till 'ann' differs from its earlier ones: give each of several such asks a token");
        Assert.Empty((await Book().Ask(new ListAmounts())).Cents);
        Assert.Equal(first, (await DebitsAsync()).Order());
    }

    [Fact]
    public async Task The_asks_of_a_parked_timer_do_not_count_again_when_an_operator_runs_it()
    {
        await StartShopAsync();
        await Book().Ask(new Order("timer", Runs: [[5], [5, 7], [5, 7, 9]], Parks: true));

        for (var runs = 1; runs <= 2; runs++)
        {
            await Eventually.TrueAsync("the handler has run", () => Knobs.Seen.Count == runs);
            await BacklogHasAsync(BacklogList.Parked, 1);
            await Admin.RunBacklogAsync(Group, BacklogList.Parked);
        }

        Assert.Equal([5, 7, 9], await RepliesAsync());
        Assert.Equal([5, 7, 9], await DebitsAsync());
    }

    [Fact]
    public async Task A_request_that_has_only_asked_stores_a_receipt_and_does_not_run_again()
    {
        await StartShopAsync();
        var payload = HostParts.Of(App.System).Entities.Messages.Write(new Order("request", Runs: [[5]], IsStamped: true));
        var first = new EntityRequest { Id = RequestId.New(), Payload = payload };
        var region = App.Get<Entities<Shop>>().Region;

        var answer = await region.Ask<EntityAnswer>(new ShardingEnvelope("ann", first));
        await region.Ask<EntityAnswer>(new ShardingEnvelope("ann", first with { NeedsReceipt = true }));

        Assert.True(answer.HasReceipt);
        Assert.Single(Knobs.Seen);
        Assert.Equal([5], await DebitsAsync());
    }

    [Fact]
    public async Task An_ask_with_an_alias_and_one_from_the_former_release_find_each_others_receipts()
    {
        await StartShopAsync();

        await DebitAsync(5, "one", hasAlias: false);
        await DebitAsync(5, "one", hasAlias: true);
        await DebitAsync(7, "two", hasAlias: true);
        await DebitAsync(7, "two", hasAlias: false);

        Assert.Equal([5, 7], await DebitsAsync());

        Task DebitAsync(long cents, string request, bool hasAlias)
        {
            var ask = new EntityRequest { Payload = HostParts.Of(App.System).Entities.Messages.Write(new Debit(cents)) };
            new AskTokens(request, default).Assign(ask, "till");
            var sent = EntityRequest.Decode((hasAlias ? ask : ask with { Alias = null }).Encode());
            return App.Get<Entities<Till>>().Region.Ask<EntityAnswer>(new ShardingEnvelope("ann", sent));
        }
    }

    private Task StartShopAsync() => StartAsync<Shop>(app => app.AddEntity<Till>("tills", shards: 1));

    private async Task<List<long>> DebitsAsync() => [.. (await App.Get<Entities<Till>>()["ann"].Ask(new ListAmounts())).Cents];

    private async Task<List<long>> RepliesAsync()
    {
        await Eventually.TrueAsync("the last run has ended", async () => (await Book().Ask(new ListAmounts())).Cents.Length > 0);
        return [.. (await Book().Ask(new ListAmounts())).Cents];
    }

    /// <param name="Runs">The amounts that each run of the handler debits. All but the last run then fail.</param>
    [Name("till-order")]
    internal sealed record Order(string How, long[][] Runs, bool IsStamped = false, bool IsParallel = false, bool Parks = false)
        : IRequest<long>;

    [Name("till-debit")] internal sealed record Debit(long Cents, DateTimeOffset Time = default, Guid Id = default) : IRequest<long>;
    [Name("till-list")] internal sealed record ListAmounts : IRequest<Amounts>;
    [Name("till-amounts")] internal sealed record Amounts(long[] Cents);

    private abstract class Listing : Entity<Amounts>, IHandles<ListAmounts, Amounts>
    {
        protected override Amounts Initial => new([]);

        public Amounts Handle(ListAmounts request) => State;

        protected override Amounts Apply(Amounts state, object change) => new([.. state.Cents, .. ((Amounts)change).Cents]);
    }

    private sealed class Till : Listing, IHandles<Debit, long>
    {
        public long Handle(Debit request)
        {
            Record(new Amounts([request.Cents]));
            return request.Cents;
        }
    }

    private sealed class Shop(Knobs knobs, Entities<Till> tills) : Listing, IHandlesAsync<Order, long>
    {
        public async Task<long> HandleAsync(Order request)
        {
            if (request.How is "timer")
                Schedule("debit", TimeSpan.Zero, request with { How = "now" });
            else if (request.How is "message")
                Send<Shop>(Id, request with { How = "now" });
            else if (request.How is "now")
                Record(new Amounts(await RunAsync(request)));
            else
                await RunAsync(request);
            return 0;
        }

        private async Task<long[]> RunAsync(Order order)
        {
            var run = Math.Min(knobs.Seen.Count, order.Runs.Length - 1);
            knobs.Seen.Enqueue(run);
            List<Task<long>> asks = [];
            foreach (var cents in order.Runs[run])
            {
                asks.Add(tills[Id].Ask(order.IsStamped ? new Debit(cents, WallTime, Guid.NewGuid()) : new Debit(cents)));
                if (!order.IsParallel)
                    await asks[^1];
            }

            var replies = await Task.WhenAll(asks);
            if (run == order.Runs.Length - 1)
                return replies;
            throw order.Parks ? new HttpRequestException("away") : new OperationFailedException(Outcome.Unavailable, "away");
        }
    }
}
