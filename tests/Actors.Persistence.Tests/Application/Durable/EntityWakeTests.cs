using Actors.Hosting;
using Actors.Replication;

namespace Actors.Persistence.Tests.Application.Durable;

/// <summary>New work beside a backlog of timers whose handlers do not end.</summary>
[Gate]
public sealed class EntityWakeTests : NotebookTest
{
    private const int Sleepers = 3_000;

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    public async Task A_backlog_delays_no_new_message_and_no_new_timer(int groups)
    {
        Hocon = $"akka.persistence.journal.replicated.groups = {groups}";
        await StartAsync(app => app.AddEntity<Archive>("archives"));
        await Parallel.ForAsync(0, Sleepers, new ParallelOptions { MaxDegreeOfParallelism = 64 }, async (id, _) =>
            await RunAsync("soon timer see sleeper, wait", $"sleeper-{id}"));
        await Eventually.TrueAsync("all timers have fired", async () => (await BacklogAsync(BacklogList.Timers)).Count == 0);

        await RunAsync("send bob record message; archive box soon timer see archive");
        await BecomesAsync("bob", "message");
        await Eventually.TrueAsync("the timer of another class has run", () => Knobs.Seen.Contains("archive"));

        Assert.InRange(Knobs.Seen.Count, 1, Sleepers - 1);
        var replicas = await App.System.GetReplication().StatusAsync(DiaryApp.Patience);
        Assert.Contains(replicas, replica => replica.Backlog is { Messages: > 0 } backlog && backlog.Age > TimeSpan.Zero);
        Knobs.Go.SetResult();
        await BacklogHasAsync(BacklogList.Messages, count: 0);
    }
}
