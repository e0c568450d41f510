using Actors.Hosting;
using Actors.Persistence.EntityStore;
using Actors.Replication;

namespace Actors.Application.Tests.Durable;

/// <summary>New work beside a backlog of handlers that do not end.</summary>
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

    [Fact, Gate]
    public async Task A_message_from_another_journal_group_overtakes_a_backlog_that_has_just_arrived()
    {
        const int Senders = 20, Sends = 500;
        Hocon = "akka.persistence.journal.replicated.groups = 2";
        await StartAsync(app => app.AddEntity<Archive>("archives"));
        await Task.WhenAll(Enumerable.Range(0, Senders).Select(id => RunAsync($"times {Sends} send {id}-# doze", $"sender-{id}")));
        await Eventually.TrueAsync("all messages are in their inboxes", async () => await CountDueAsync() == Senders * Sends);

        await NewWorkOvertakesAsync(Senders * Sends);
    }

    private async Task<int> CountDueAsync()
    {
        var (list, count) = (DueList.PrefixOf(DueKind.Inbox, "books"), 0);
        foreach (var journal in Journal.Unchecked.Select(group => group.Entities))
        {
            var page = await journal.ReadDueAsync(list, after: []);
            for (; page.HasMore; page = await journal.ReadDueAsync(list, page.Items[^1].Cursor))
                count += page.Items.Count;
            count += page.Items.Count;
        }

        return count;
    }

    // A request would wake the target, so the test only listens.
    private async Task NewWorkOvertakesAsync(int sleepers)
    {
        var started = Knobs.Seen.Count;
        await RunAsync($"send {IdInOtherGroup("book-")} see message; archive box soon timer see archive");
        await Eventually.TrueAsync("the message has run", () => Knobs.Seen.Contains("message"));
        await Eventually.TrueAsync("the timer of another class has run", () => Knobs.Seen.Contains("archive"));

        Assert.InRange(Knobs.Seen.Count - started, 2, (sleepers - started) / 2);
        var replicas = await App.System.GetReplication().StatusAsync(DiaryApp.Patience);
        Assert.Contains(replicas, replica => replica.Backlog is { Messages: > 0 } backlog && backlog.Age > TimeSpan.Zero);
        Knobs.Go.SetResult();
        await BacklogHasAsync(BacklogList.Messages, count: 0);
    }
}
