using Actors.TestKit;

namespace Actors.Application.Tests.FrontEnds;

[Name("basket-filled")] internal sealed record BasketFilled(List<string> Items);

/// <summary>Many listeners in one process.</summary>
public sealed class TopicBurstTests
{
    // xUnit's synchronization context would keep the listeners from continuing in their turns.
    [Fact]
    public Task Listeners_hear_a_burst_in_short_turns_with_one_item_in_the_queue_of_the_pool() => Task.Run(() =>
    {
        const int Listeners = 500;
        const int Messages = 300;
        Queue<IThreadPoolWorkItem> pool = [];
        var buffer = new TopicBuffer(maxBytes: 1 << 20, new ListenerScheduler(pool.Enqueue), CancellationToken.None);
        var heard = new int[Listeners];
        var heardInTurn = 0;
        var loops = Enumerable.Range(0, Listeners).Select(ListenAsync).ToArray();

        for (var cursor = 1; cursor <= Messages; cursor++)
            buffer.Add(cursor, (byte[])[.. BitConverter.GetBytes(cursor), .. new byte[200]]);

        for (var turn = 1; pool.Count > 0; turn++)
        {
            heardInTurn = 0;
            Assert.Single(pool);
            pool.Dequeue().Execute();
            Assert.InRange(heardInTurn, 1, 20);
            if (turn == Listeners)
                Assert.DoesNotContain(0, heard);
        }

        Assert.All(loops, loop => Assert.True(loop.IsCompletedSuccessfully));

        async Task ListenAsync(int listener)
        {
            await foreach (var payload in buffer.ListenAsync(after: 0, default).Take(Messages))
            {
                heardInTurn++;
                Assert.Equal(++heard[listener], BitConverter.ToInt32(payload.Span));
            }
        }
    });

    [Fact, Gate]
    public async Task A_listener_that_changes_its_message_and_blocks_its_thread_disturbs_no_other()
    {
        await using var app = await StartAsync();
        var topic = app.Get<Topic<BasketFilled>>();
        var hasChanged = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        using var release = new ManualResetEventSlim();
        var careless = topic.ListenAsync().FirstAsync(item =>
        {
            item.Message!.Items.Clear();
            hasChanged.SetResult();
            return release.Wait(2 * DiaryApp.Patience);
        }).AsTask();
        var other = topic.ListenAsync();

        await topic.PublishAsync(new BasketFilled(["tea"]));
        await hasChanged.Task.WaitAsync(DiaryApp.Patience);
        var heard = await other.FirstAsync().AsTask().WaitAsync(DiaryApp.Patience);
        release.Set();

        Assert.Equal(["tea"], heard.Message!.Items);
        await careless;
    }

    [Fact, Gate]
    public async Task A_listener_of_a_quiet_topic_ends_with_its_cancellation()
    {
        await using var app = await StartAsync();
        var topic = app.Get<Topic<BasketFilled>>();
        using var browser = new CancellationTokenSource();
        await using var items = topic.ListenAsync(browser.Token).GetAsyncEnumerator();
        await topic.PublishAsync(new BasketFilled([]));
        Assert.True(await items.MoveNextAsync());
        var loop = items.MoveNextAsync().AsTask();

        await browser.CancelAsync();

        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => loop.WaitAsync(DiaryApp.Patience));
    }

    private static async Task<DiaryApp> StartAsync()
    {
        var app = new DiaryApp("Production", [], builder =>
            builder.AddActors("diary", all => all.AddTopic<BasketFilled>("baskets")).Services.AddTestNode());
        await app.StartAsync();
        return app;
    }
}
