namespace Actors.Persistence.Tests;

/// <summary>The end of an application that embeds a node.</summary>
public sealed class StoppedHostTests : JournalNode
{
    [Fact]
    public async Task A_stopped_host_has_released_its_data_folder_even_after_a_slow_callback()
    {
        await StartAsync(groups: 1);
        await WriteAsync(JournalPlugins.Replicated, "cart", 1, 1);
        Sys.RegisterOnTermination(() => Thread.Sleep(2_000));       // runs before the store is closed
        Sys.RegisterOnTermination(() => { });                       // Akka waits only for this callback

        await StartAsync(groups: 1);

        var (events, _) = await Client(JournalPlugins.Replicated).ReplayAsync("cart", 1, long.MaxValue, long.MaxValue);
        Assert.Equal("cart 1", Assert.Single(events).Payload);
    }
}
