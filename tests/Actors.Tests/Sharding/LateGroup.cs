using Actors.Membership;
using Actors.Replication;

namespace Actors.Tests.ShardingTests;

/// <summary>A client of a group in a busy process. A request leaves late, or its answer is handled late.</summary>
/// <param name="inner">The client.</param>
/// <param name="delayMs">Draws the next delay.</param>
/// <param name="time">Measures the delay.</param>
internal sealed class LateGroup(IReplicatedGroup inner, Func<int> delayMs, TimeProvider time) : IReplicatedGroup
{
    public GroupId Id => inner.Id;

    public async Task<GroupReply> TrySubmitAsync(
        ReadOnlyMemory<byte> command, ReadOnlyMemory<byte> token = default, TimeSpan? timeout = null)
    {
        await PauseAsync().ConfigureAwait(false);
        var reply = await inner.TrySubmitAsync(command, token, timeout).ConfigureAwait(false);
        await PauseAsync().ConfigureAwait(false);
        return reply;
    }

    public async Task<GroupReply> TryQueryAsync(ReadOnlyMemory<byte> query, ReadMode mode = ReadMode.Linearizable, TimeSpan? timeout = null)
    {
        await PauseAsync().ConfigureAwait(false);
        var reply = await inner.TryQueryAsync(query, mode, timeout).ConfigureAwait(false);
        await PauseAsync().ConfigureAwait(false);
        return reply;
    }

    public IAsyncEnumerable<GroupEvent> WatchAsync(ReadOnlyMemory<byte> prefix, long? after, CancellationToken cancellation) =>
        inner.WatchAsync(prefix, after, cancellation);

    public IAsyncEnumerable<GroupEvent> WatchWithPositionsAsync(ReadOnlyMemory<byte> prefix, long? after, CancellationToken cancellation) =>
        inner.WatchWithPositionsAsync(prefix, after, cancellation);

    private Task PauseAsync() =>
        delayMs() is > 0 and var delay ? Task.Delay(TimeSpan.FromMilliseconds(delay), time) : Task.CompletedTask;
}
