namespace Actors.Application.Tests.Durable;

/// <summary>A node stops gracefully while an entity has far more <c>Tell</c>s than it can handle in time.</summary>
[Gate]
public sealed class StoppedTellTests : NotebookTest
{
    private const int Tells = 600;      // more than two pages of an inbox

    private static List<string> Numbers => [.. Enumerable.Range(0, Tells).Select(number => $"{number}")];

    [Fact]
    public async Task Each_Tell_counts_once_and_in_order_before_the_next_request()
    {
        await StartSlowlyAsync();
        Numbers.ForEach(number => Book().Tell(new Script($"dawdle; record {number}")));

        await RestartAsync();

        Assert.Equal([.. Numbers, "last"], await RunAsync("record last"));
    }

    [Fact]
    public async Task A_stored_Tell_that_fails_is_logged_and_an_erasure_drops_no_later_one()
    {
        await StartSlowlyAsync();
        Numbers.ForEach(_ => Book().Tell(new Script("dawdle")));
        foreach (var steps in (string[])["record a", "erase", "record b", "refuse no", "record c"])
            Book().Tell(new Script(steps));

        await RestartAsync();

        Assert.Equal(["b", "c"], await RunAsync());
        await App.LogsAsync("a Tell to Notebook 'ann' has failed: no");
        Assert.Empty(await BacklogAsync(Replication.BacklogList.Parked));
    }

    [Fact]
    public async Task A_handler_that_outlasts_the_shutdown_loses_neither_its_Tell_nor_the_later_ones()
    {
        await StartAsync();
        foreach (var steps in (string[])["record a; doze", "record b"])
            Book().Tell(new Script(steps));
        await Eventually.TrueAsync("the handler waits", () => !Knobs.Seen.IsEmpty);

        await RestartAsync();
        Knobs.Go.SetResult();

        Assert.Equal(["a", "b"], await RunAsync());
    }

    [Fact]
    public async Task Tells_whose_handlers_ask_a_class_that_has_stopped_first_count_once()
    {
        await StartSlowlyAsync(AddArchives);
        Numbers.ForEach(number => Book().Tell(new Script($"dawdle; look-up; record {number}")));

        await RestartAsync(AddArchives);

        await Eventually.TrueAsync("the Tells are handled", async () => await BacklogAsync(Replication.BacklogList.Messages) is []);
        Assert.Equal(Numbers, await RunAsync());
    }

    [Fact]
    public async Task The_ask_of_a_Tell_counts_once_although_the_shutdown_interrupts_its_handler()
    {
        await StartAsync();
        Book().Tell(new Script("ask bob record asked; doze; record a"));
        await Eventually.TrueAsync("the handler waits", () => !Knobs.Seen.IsEmpty);

        await RestartAsync();
        Knobs.Go.SetResult();

        Assert.Equal(["a"], await RunAsync());
        Assert.Equal(["asked"], await RunAsync(id: "bob"));
    }

    [Fact]
    public async Task A_Tell_after_the_stop_throws()
    {
        await StartAsync();
        var book = Book();
        await App.Web.StopAsync();

        Assert.True(Assert.Throws<EntityFailedException>(() => book.Tell(new Script("record late"))).NotApplied);
    }

    private static void AddArchives(ActorsBuilder app) => app.AddEntity<Archive>("archives", shards: 1);

    private async Task StartSlowlyAsync(Action<ActorsBuilder>? more = null)
    {
        Knobs = new Knobs { IsSlow = true };
        await StartAsync(more);
        await RunAsync();
    }

    private Task RestartAsync(Action<ActorsBuilder>? more = null)
    {
        Knobs = new Knobs();
        return StartAsync(more);
    }
}
