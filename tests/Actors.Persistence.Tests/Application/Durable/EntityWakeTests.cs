using Actors.Hosting;
using Actors.Replication;

namespace Actors.Persistence.Tests.Application.Durable;

/// <summary>New work beside a backlog whose handlers do not end.</summary>
public sealed class EntityWakeTests : NotebookTest
{
    [Fact, Gate]
    public async Task A_backlog_delays_no_new_message_and_no_new_timer()
    {
        const int Sleepers = 3_000;
        Hocon = "akka.persistence.journal.replicated.groups = 1";
        await StartAsync(app => app.AddEntity<Archive>("archives"));
        await Parallel.ForAsync(0, Sleepers, new ParallelOptions { MaxDegreeOfParallelism = 64 }, async (id, _) =>
            await RunAsync("soon timer doze", $"sleeper-{id}"));
        await Eventually.TrueAsync("all timers have fired", async () => (await BacklogAsync(BacklogList.Timers)).Count == 0);

        await NewWorkOvertakesAsync(Sleepers);
    }

    // It fails on a busy machine: no sender wakes the target, and the feed takes the message for a part of the backlog.
    [LongFact]
    public async Task A_backlog_that_still_grows_delays_no_new_message_from_another_journal_group()
    {
        const int Senders = 20, Sends = 500;
        Hocon = "akka.persistence.journal.replicated.groups = 2";
        await StartAsync(app => app.AddEntity<Archive>("archives"));
        await Task.WhenAll(Enumerable.Range(0, Senders).Select(id => RunAsync($"times {Sends} send {id}-# doze", $"sender-{id}")));

        await NewWorkOvertakesAsync(Senders * Sends);
    }

    private async Task NewWorkOvertakesAsync(int sleepers)
    {
        await RunAsync("send bob record message; archive box soon timer see archive");
        await BecomesAsync("bob", "message");
        await Eventually.TrueAsync("the timer of another class has run", () => Knobs.Seen.Contains("archive"));

        Assert.InRange(Knobs.Seen.Count, 1, sleepers - 1);
        var replicas = await App.System.GetReplication().StatusAsync(DiaryApp.Patience);
        Assert.Contains(replicas, replica => replica.Backlog is { Messages: > 0 } backlog && backlog.Age > TimeSpan.Zero);
        Knobs.Go.SetResult();
        await BacklogHasAsync(BacklogList.Messages, count: 0);
    }
}
