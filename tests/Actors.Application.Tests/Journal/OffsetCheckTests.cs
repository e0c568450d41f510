using Actors.Replication.Operations;

namespace Actors.Application.Tests;

/// <summary>A query whose offset lies beyond the end of the replica that answers.</summary>
public sealed class OffsetCheckTests
{
    private readonly AppliedGroup _group = new(new JournalMachine());
    private readonly OffsetCheck _check = new("", offset: 3);

    [Theory]
    [InlineData(0)]
    [InlineData(1)]
    public async Task It_continues_when_a_replica_that_lags_has_caught_up(int applied)
    {
        var lagging = new AppliedGroup(new JournalMachine());
        await WriteAsync(lagging, applied);
        await WriteAsync(_group, 4);
        var both = new HeldGroup(_group, Task.CompletedTask) { Reader = lagging };
        Assert.Empty((await _check.ReadAllAsync(ClientOf(both), 3, long.MaxValue)).Events);
        both.Reader = _group;
        Assert.Equal(4, (await _check.ReadAllAsync(ClientOf(both), 3, long.MaxValue)).Events.Single().Place);
    }

    [Fact]
    public async Task It_fails_when_an_empty_journal_has_passed_the_offset_between_two_pages()
    {
        Assert.Empty((await _check.ReadAllAsync(ClientOf(_group), 3, long.MaxValue)).Events);
        await WriteAsync(_group, 4);
        await Assert.ThrowsAsync<OperationFailedException>(() => _check.ReadAllAsync(ClientOf(_group), 3, long.MaxValue));
    }

    private static JournalClient ClientOf(Replication.IReplicatedGroup group) => new(group, TimeProvider.System, TimeSpan.FromSeconds(1));

    private static async Task WriteAsync(AppliedGroup group, int events)
    {
        for (var number = 1; number <= events; number++)
            await ClientOf(group).WriteAsync("cart", number, [(new byte[1], [])]);
    }
}
