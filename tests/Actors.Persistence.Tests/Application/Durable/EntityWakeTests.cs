using Actors.EntityRuntime;
using Actors.Hosting;
using Actors.Replication;

namespace Actors.Persistence.Tests.Application.Durable;

/// <summary>New work beside a backlog of messages whose handlers do not end.</summary>
[Gate]
public sealed class EntityWakeTests : NotebookTest
{
    private const int Sleepers = 10_000;
    private const int Sends = 500;

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    public async Task A_backlog_delays_no_new_message_and_no_new_timer(int groups)
    {
        Hocon = $"akka.persistence.journal.replicated.groups = {groups}";
        await StartAsync(app => app.AddEntity<Archive>("archives"));

        // The sleepers are woken from the first one on, so a few large requests must make them all.
        await Task.WhenAll(Enumerable.Range(0, Sleepers / Sends).Select(id => RunAsync($"times {Sends} send {id}-# doze", $"sender-{id}")));
        await Eventually.TrueAsync("the sleepers fill a window", () => Knobs.Seen.Count >= DueWindow.DefaultPlaces);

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
