using Actors.Membership;
using Actors.Replication;

namespace Actors.Application.Tests;

/// <summary>Holds back the answers of a group while a test begins its writes, so that they share commands. No timer fires.</summary>
internal sealed class HeldGroup(IReplicatedGroup group, Task release) : TimeProvider, IReplicatedGroup
{
    public GroupId Id => group.Id;

    /// <summary>Another replica that answers the queries.</summary>
    public IReplicatedGroup? Reader { get; set; }

    /// <returns>For each item, whether its write has succeeded.</returns>
    public static Task<bool[]> TogetherAsync<T>(IReplicatedGroup group, IEnumerable<T> items, Func<JournalClient, T, Task> write) =>
        Task.Run(async () =>
        {
            var release = new TaskCompletionSource();
            var held = new HeldGroup(group, release.Task);
            var journal = new JournalClient(held, held, TimeSpan.FromSeconds(1));
            var writes = items.Select(item => write(journal, item)).ToArray();
            release.SetResult();
            await Task.WhenAll(writes).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            return Array.ConvertAll(writes, task => task.IsCompletedSuccessfully);
        });

    public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period) =>
        base.CreateTimer(callback, state, Timeout.InfiniteTimeSpan, period);

    public async Task<GroupReply> TrySubmitAsync(
        ReadOnlyMemory<byte> command, ReadOnlyMemory<byte> token = default, TimeSpan? timeout = null)
    {
        var reply = await group.TrySubmitAsync(command, token, timeout);
        await release;
        return reply;
    }

    public Task<GroupReply> TryQueryAsync(ReadOnlyMemory<byte> query, ReadMode mode = ReadMode.Linearizable, TimeSpan? timeout = null) =>
        (Reader ?? group).TryQueryAsync(query, mode, timeout);

    public IAsyncEnumerable<GroupEvent> WatchAsync(ReadOnlyMemory<byte> prefix, long? after, CancellationToken cancellation) =>
        group.WatchAsync(prefix, after, cancellation);

    public IAsyncEnumerable<GroupEvent> WatchWithPositionsAsync(ReadOnlyMemory<byte> prefix, long? after, CancellationToken cancellation) =>
        group.WatchWithPositionsAsync(prefix, after, cancellation);
}
