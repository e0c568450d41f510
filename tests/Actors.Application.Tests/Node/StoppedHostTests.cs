namespace Actors.Application.Tests;

/// <summary>The end of an application that embeds a node.</summary>
public sealed class StoppedHostTests : JournalNode
{
    [Fact, Gate]
    public async Task A_stopped_host_has_released_its_data_folder_even_while_a_callback_still_runs()
    {
        await StartAsync(groups: 1);
        await WriteAsync(JournalPlugins.Replicated, "cart", 1, 1);
        var restarted = new TaskCompletionSource();
        var outlastedRestart = new TaskCompletionSource<bool>();
        Sys.RegisterOnTermination(() => outlastedRestart.SetResult(restarted.Task.Wait(Limit)));    // holds back those of the node
        Sys.RegisterOnTermination(() => { });       // Akka waits only for this callback

        await StartAsync(groups: 1);
        restarted.SetResult();

        Assert.True(await outlastedRestart.Task.WaitAsync(Limit));
        var (events, _) = await Client(JournalPlugins.Replicated).ReplayAsync("cart", 1, long.MaxValue, long.MaxValue);
        Assert.Equal("cart 1", Assert.Single(events).Payload);
    }
}
