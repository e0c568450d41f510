namespace Actors.Tests;

public sealed class PollerTests
{
    private static readonly Poller Poll = new(TimeSpan.FromMinutes(1), intervalMs: 1);

    private int _reads;

    [Fact]
    public async Task A_wait_returns_the_first_value_that_fits() => Assert.Equal(3, await Poll.UntilAsync(ReadAsync, count => count > 2));

    [Fact]
    public async Task A_timeout_shows_the_condition_and_the_last_value()
    {
        var wait = new Poller(TimeSpan.Zero).UntilAsync(ReadAsync, count => count > 1);

        var timeout = await Assert.ThrowsAsync<TimeoutException>(() => wait);
        Assert.EndsWith("count => count > 1\nlast value: 1", timeout.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_shared_deadline_ends_the_wait()
    {
        using var deadline = new CancellationTokenSource(TimeSpan.Zero);

        await Assert.ThrowsAsync<TimeoutException>(() => new Poller(deadline).UntilAsync(ReadAsync, count => count > 1));
    }

    [Fact]
    public Task An_exception_ends_the_wait_at_once() =>
        Assert.ThrowsAsync<IOException>(() => Poll.UntilAsync(ReadAsync, count => count == 1 ? throw new IOException() : true));

    private Task<int> ReadAsync() => Task.FromResult(++_reads);
}
