using System.Runtime.CompilerServices;
using System.Runtime.ExceptionServices;
using System.Threading.Channels;
using Actors.Membership;
using Actors.Replication;

namespace Actors.Sharding;

/// <summary>Follows the changes of a range of places in the groups that hold it, also when ranges are handed over.</summary>
/// <remarks>
/// When a range may move, its source has published an event without a key after the last change. The watch reads the source up to that event. Then it continues with the next map, in which the target
/// has the range. The target's later changes have higher revisions.
/// </remarks>
/// <param name="keyspace">The keyspace.</param>
/// <param name="range">The places to watch.</param>
/// <param name="prefix">The beginning of the keys, without their place.</param>
/// <param name="position">The changes after this position are passed on.</param>
internal sealed class RangeWatch(Keyspace keyspace, PlaceRange range, ReadOnlyMemory<byte> prefix, WatchPosition position)
{
    private const int Buffer = 1_000;

    /// <summary>The pause before a new watch of a shard takes the place of one that has ended.</summary>
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(50);

    /// <summary>The position after the last change that was passed on.</summary>
    public WatchPosition Position { get; private set; } = position;

    /// <summary>The position after the last change that the reader of this watch has handled. Other threads may ask for it.</summary>
    public WatchPosition Handled { get => Volatile.Read(ref field); private set => Volatile.Write(ref field, value); } = position;

    /// <summary>Passes on the changes and positions, without an end.</summary>
    /// <exception cref="CompactedException">Changes after the position are no longer held.</exception>
    public async IAsyncEnumerable<GroupEvent> RunAsync([EnumeratorCancellation] CancellationToken cancellation)
    {
        while (true)
        {
            var routes = await keyspace.OpenedAsync(keyspace.Timeout, cancellation).ConfigureAwait(false);
            var map = routes.Map.At(Position.Version) ?? throw new CompactedException(Position.Shards.Max(shard => shard.Index));
            if (Position.Shards.Count != map.Shards.Count)
                throw WatchPosition.Unknown(Position.Write(keyspace.Name), keyspace.Name);
            if (Position.Shards.ToList().FindIndex(shard => shard.More) is >= 0 and var begun)
            {
                // No change of another shard may come before the rest of the command.
                await foreach (var change in FollowAsync(map, [begun], Position.Shards[begun].Index, cancellation).ConfigureAwait(false))
                    yield return change;
                cancellation.ThrowIfCancellationRequested();
                continue;
            }

            if (routes.Map.TakenAfter(Position.Version) is not { } move)
            {
                Handled = Position = Position with { Version = routes.Map.Version };        // the shards are the same
                using var end = CancellationTokenSource.CreateLinkedTokenSource(cancellation, routes.Outdated);
                await foreach (var change in FollowAsync(map, Enumerable.Range(0, map.Shards.Count).Where(shard => map.RangeOf(shard).Overlaps(range)), long.MaxValue, end.Token).ConfigureAwait(false))
                    yield return change;
                cancellation.ThrowIfCancellationRequested();
                continue;
            }

            var source = map.Find(move.Range.From);
            if (move.Range.Overlaps(range) && Position.Shards[source].Index < move.Revision)
            {
                await foreach (var change in FollowAsync(map, [source], move.Revision, cancellation).ConfigureAwait(false))
                    yield return change;
                cancellation.ThrowIfCancellationRequested();
            }

            Handled = Position = After(move, map, routes.Map.At(move.Decision)!);
        }
    }

    /// <summary>The same position in the map that has decided on <paramref name="move"/>.</summary>
    private WatchPosition After(RangeMove move, ShardMap before, ShardMap after)
    {
        var known = before.Shards.Zip(Position.Shards).Where(shard => before.RangeOf(shard.First.Group)!.Overlaps(range)).ToDictionary(shard => shard.First.Group, shard => shard.Second);
        return new WatchPosition(move.Decision, [.. after.Shards.Select(shard => known.GetValueOrDefault(shard.Group, new ShardProgress(shard.Group == move.Target ? move.CompleteAt : 0)))]);
    }

    /// <summary>Follows some shards, until <paramref name="end"/> or until the only one has reached a revision.</summary>
    private async IAsyncEnumerable<GroupEvent> FollowAsync(ShardMap map, IEnumerable<int> shards, long until, [EnumeratorCancellation] CancellationToken end)
    {
        using var over = CancellationTokenSource.CreateLinkedTokenSource(end);
        // a simulation has one thread
        var changes = Channel.CreateBounded<(int Shard, List<GroupEvent> Command)>(
            new BoundedChannelOptions(Buffer) { AllowSynchronousContinuations = true });
        var followers = Task.WhenAll(shards.Select(shard => FollowAsync(map.Shards[shard].Group, shard, Position.Shards[shard], changes.Writer, over.Token)));
        var ahead = new HashSet<int>();     // shards whose next changes belong to a later map
        try
        {
            while (await NextAsync(changes.Reader, end).ConfigureAwait(false) is var (shard, command))
            {
                var (change, before) = (command[0], Position.Shards[shard]);        // all changes of a command have the same place
                var isSeal = !change.IsPosition && change.Key.IsEmpty;
                var isPosition = change.IsPosition || isSeal;
                var isOwn = isPosition || map.RangeOf(shard).Contains(change.Key.Span);
                // The group has given a range away or taken one, and this node does not know of it yet. A range that has come back may have changed elsewhere.
                var isOfLaterMap = isSeal ? until == long.MaxValue && !HasDecided(map, BitConverter.ToInt64(change.Payload.Span)) : !isOwn && change.Index > map.GivenUpTo(map.Shards[shard].Group, Position.Version);
                if (isOfLaterMap && ahead.Add(shard))
                    keyspace.Refresh();
                if (ahead.Contains(shard))
                    continue;
                if (isPosition)
                {
                    MoveTo(shard, new ShardProgress(Math.Max(change.Index, before.Index)));
                    yield return change with { IsPosition = true };
                }
                else
                {
                    var last = isOwn ? command.FindLastIndex(IsWatched) : -1;
                    for (var i = change.Index == before.Index ? before.Seen : 0; i <= last; i++)
                    {
                        MoveTo(shard, new ShardProgress(change.Index, i + 1, More: i < last));
                        if (IsWatched(command[i]))
                            yield return command[i] with { More = i < last };
                    }

                    MoveTo(shard, new ShardProgress(change.Index, command.Count));
                }

                Handled = Position;
                if (before.More || (isPosition && change.Index >= until))
                    yield break;
            }
        }
        finally
        {
            over.Cancel();
            await followers.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    private bool IsWatched(GroupEvent change) =>
        range.Contains(change.Key.Span) && change.Key.Span[keyspace.Order.LengthIn(change.Key.Span)..].StartsWith(prefix.Span);

    private void MoveTo(int shard, ShardProgress next)
    {
        if (Position.Shards[shard] == next)
            return;
        var progress = Position.Shards.ToArray();
        progress[shard] = next;
        Position = Position with { Shards = progress };
    }

    private static bool HasDecided(ShardMap map, long move) => map.Version >= move && !map.Moves.Any(open => open.Number == move && open.State is MoveState.Open);

    /// <summary>The changes of the next command, or a position; null at the end.</summary>
    private static async Task<(int Shard, List<GroupEvent> Command)?> NextAsync(
        ChannelReader<(int Shard, List<GroupEvent> Command)> changes, CancellationToken end)
    {
        try
        {
            return await changes.ReadAsync(end).ConfigureAwait(false);
        }
        catch (OperationCanceledException)
        {
            return null;
        }
        catch (ChannelClosedException e) when (e.InnerException is { } why)
        {
            ExceptionDispatchInfo.Throw(why);
            throw;
        }
    }

    /// <summary>Passes on the changes of one shard, command by command. Some of the first may have been passed on already.</summary>
    private async Task FollowAsync(GroupId group, int shard, ShardProgress from, ChannelWriter<(int, List<GroupEvent>)> changes,
        CancellationToken end)
    {
        try
        {
            var after = from.ResumeAfter;
            for (; !end.IsCancellationRequested; await Task.Delay(Pause, keyspace.Time, CancellationToken.None).ConfigureAwait(false))
            {
                // This watch ends when its replica leaves this node.
                List<GroupEvent> command = [];
                var watch = keyspace.Group(group).WatchReplicaAsync(prefix: default, after, withPositions: true, end);
                await foreach (var change in watch.ConfigureAwait(false))
                {
                    command.Add(change);
                    if (change.More)
                        continue;
                    await changes.WriteAsync((shard, command), end).ConfigureAwait(false);
                    (after, command) = (change.Index, []);
                }
            }
        }
        catch (Exception e)
        {
            changes.TryComplete(e);
        }
    }
}
