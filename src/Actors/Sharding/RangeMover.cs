using System.Collections.Concurrent;
using Actors.Membership;
using Actors.Replication;
using Actors.Replication.Operations;
using Actors.Wire;

namespace Actors.Sharding;

/// <summary>Carries out the hand-overs that the map of a keyspace names.</summary>
/// <remarks>
/// It keeps nothing that another mover would need. The map and the two groups know how far a hand-over is. So any node may continue it, and two movers at once do no harm: the target accepts the chunks
/// of the latest copy only, and the map decides once.
/// </remarks>
/// <param name="table">The map.</param>
/// <param name="group">The client of a group.</param>
/// <param name="time">Measures pauses and time-outs.</param>
/// <param name="log">Gets a line for each hand-over that ends or is interrupted.</param>
internal sealed class RangeMover(ShardMapTable table, Func<GroupId, IReplicatedGroup> group, TimeProvider time, Action<string> log)
{
    /// <summary>Clients wait while a range is sealed. After this time, the source gets it back.</summary>
    private static readonly TimeSpan LongestSeal = TimeSpan.FromSeconds(2);

    /// <summary>A hand-over without progress for this long is given up.</summary>
    private static readonly TimeSpan Patience = TimeSpan.FromMinutes(1);

    /// <summary>A mover that adds nothing to its copy for this long has ended.</summary>
    private static readonly TimeSpan LongestPause = TimeSpan.FromMilliseconds(500);

    /// <summary>A new group reaches its levels within some heartbeats. After this time, the mover logs what it waits for.</summary>
    private static readonly TimeSpan LevelTimeout = TimeSpan.FromSeconds(5);

    private static readonly TimeSpan LevelPause = TimeSpan.FromMilliseconds(50);

    private const int MostCopies = 3;       // a range that changes faster than the source can note would be copied without an end
    private const int MostRounds = 10;      // under constant load, the last changes are copied while the range is sealed

    /// <summary>The size of the chunks that are copied.</summary>
    public int ChunkBytes { get; init; } = RangeChunk.LongestBytes;

    private readonly ConcurrentDictionary<long, long> _progress = [];       // for each open hand-over, when it last got further
    private readonly ConcurrentDictionary<long, int> _copies = [];          // for each open hand-over, how often all its keys were copied
    private readonly ConcurrentDictionary<long, bool> _running = [];        // the hand-overs that this mover carries out now

    /// <summary>Continues all hand-overs that it does not carry out already, and waits for them. Those that are interrupted continue with the next call.</summary>
    /// <exception cref="OperationFailedException">The map cannot be read.</exception>
    public async Task RunAsync()
    {
        var map = await table.ReadAsync().ConfigureAwait(false);
        await Task.WhenAll(map.Moves.Where(move => move.IsUnderWay && _running.TryAdd(move.Number, true))
            .Select(move => ContinueAsync(move, map.ClosesRegion(move)))).ConfigureAwait(false);
    }

    /// <summary>Confirms the range of a group that may have lost a part of its log. Until then it serves nothing.</summary>
    /// <exception cref="OperationFailedException">The group or the map does not answer.</exception>
    public async Task ConfirmAsync(GroupId id)
    {
        var owner = await OwnerOfAsync(id).ConfigureAwait(false);
        if (!owner.IsInDoubt)
            return;
        var map = await table.ChangeAsync(map => map.Moves.FirstOrDefault(move => move.State is MoveState.Open && move.Occupies(id)) is { } open ? map.Decide(open.Number, isTaken: false) : map.Next()).ConfigureAwait(false);
        await DecideAsync(id, owner, map, map.Version).ConfigureAwait(false);
        log($"{id} serves {map.RangeOf(id)?.ToString() ?? "nothing"} again, after a loss or a restore");
    }

    /// <summary>Makes the map from what the groups own, after the group that holds it has lost entries. Until then, no range may be handed over.</summary>
    /// <param name="loss">See <see cref="ShardMapTable.LossAsync"/>.</param>
    /// <param name="known">The latest map that this node knows.</param>
    /// <exception cref="OperationFailedException">A group does not answer, or owns nothing that the map explains. The next call begins again.</exception>
    public async Task RecoverAsync(long loss, ShardMap known)
    {
        var stored = await table.ReadAsync().ConfigureAwait(false);
        if (stored.LossAt >= loss)
            return;
        var latest = stored.Version > known.Version ? stored : known;
        var owners = (await Task.WhenAll(latest.Groups.Select(async shard => (shard.Group, Owned: await RangeRead.OwnerAsync(group(shard.Group)).ConfigureAwait(false)))).ConfigureAwait(false))
            .ToDictionary(shard => shard.Group, shard => shard.Owned);
        var recovered = RecoveredMap.From(latest, owners);
        var map = await table.ChangeAsync(map => map.Version >= recovered.Version ? map : recovered).ConfigureAwait(false);
        if (map != recovered)
            throw new OperationFailedException(Outcome.Unavailable, "the map has changed meanwhile");
        foreach (var (id, (owner, _)) in owners)
            await DecideAsync(id, owner, map, map.Version).ConfigureAwait(false);
        await Task.WhenAll(owners.Keys.Select(id => CleanAsync(id, 0))).ConfigureAwait(false);
        await table.ChangeAsync(map => map with { LossAt = loss, Version = map.Version + 1 }).ConfigureAwait(false);
        log($"the map agrees with its {owners.Count} groups again, after a loss");
    }

    private async Task ContinueAsync(RangeMove move, bool mustBeEmpty)
    {
        try
        {
            if (move.State is MoveState.Open)
                move = await HandOverAsync(move, mustBeEmpty).ConfigureAwait(false);
            if (move.State is MoveState.Open or MoveState.Ended)
                return;     // another mover is at work, or was faster
            await EndAsync(move).ConfigureAwait(false);
            log($"{move.Range} {(move.State is MoveState.Taken ? $"moved from {move.Source} to {move.Target}" : $"stay in {move.Source}")}");
        }
        catch (Exception e) when (e is OperationFailedException or MalformedException)
        {
            log($"the hand-over of {move.Range} from {move.Source} to {move.Target} is interrupted: {e.Message}");
        }
        finally
        {
            _running.TryRemove(move.Number, out _);
        }
    }

    // ---- Until the decision ----

    /// <summary>Copies the range, and lets the map decide. Returns the hand-over as the map has it then.</summary>
    /// <param name="mustBeEmpty">Any key gives the hand-over up. The seal fences writes before the last changes are read.</param>
    private async Task<RangeMove> HandOverAsync(RangeMove move, bool mustBeEmpty)
    {
        _progress.TryAdd(move.Number, time.GetTimestamp());
        try
        {
            var source = await OwnerOfAsync(move.Source).ConfigureAwait(false);
            if (source.Move is { IsClosed: true } given && given.Number == move.Number)
                return await ResumeAsync(move).ConfigureAwait(false);
            var levels = await AwaitLevelsAsync(move).ConfigureAwait(false);
            if (await IsBeingCopiedAsync(move).ConfigureAwait(false))
                return move;
            if (_copies.GetValueOrDefault(move.Number) == MostCopies)
                return await DecideAsync(move, isTaken: false).ConfigureAwait(false);
            var copy = await BeginAsync(move, levels, mustBeEmpty).ConfigureAwait(false);
            _copies[move.Number] = _copies.GetValueOrDefault(move.Number) + 1;
            for (var round = 0; round < MostRounds && !await copy.AddChangesAsync().ConfigureAwait(false); round++)
                NoteProgress(move);
            if ((await table.ReadAsync().ConfigureAwait(false)).Moves.All(open => open.Number != move.Number || open.State is not MoveState.Open))
                throw new OperationFailedException(Outcome.Failed, "it was decided meanwhile");
            return await CloseAsync(move, copy).ConfigureAwait(false);
        }
        catch (RangeNotEmptyException)
        {
            return await DecideAsync(move, isTaken: false).ConfigureAwait(false);
        }
        catch (OperationFailedException) when (_progress.TryGetValue(move.Number, out var last) && time.GetElapsedTime(last) > Patience)
        {
            return await DecideAsync(move, isTaken: false).ConfigureAwait(false);
        }
    }

    /// <summary>Another mover has sealed the range. So the hand-over ends soon: with the complete copy, or without it.</summary>
    private async Task<RangeMove> ResumeAsync(RangeMove move)
    {
        for (var start = time.GetTimestamp(); time.GetElapsedTime(start) < LongestSeal; await Task.Delay(LongestSeal / 20, time).ConfigureAwait(false))
        {
            try
            {
                if ((await OwnerOfAsync(move.Target, LongestSeal).ConfigureAwait(false)).Move is { IsIncoming: true, IsClosed: true } taken && taken.Number == move.Number)
                    return await DecideAsync(move, isTaken: true, taken.Revision, taken.CompleteAt).ConfigureAwait(false);
            }
            catch (OperationFailedException e) when (e.Outcome is not Outcome.Failed)
            {
                // The target does not answer. Clients wait, so the source gets the range back soon.
            }
        }

        return await DecideAsync(move, isTaken: false).ConfigureAwait(false);
    }

    /// <summary>True when the target's copy grows. A second mover would begin another one, and the two would end each other's copies without an end.</summary>
    private async Task<bool> IsBeingCopiedAsync(RangeMove move)
    {
        var before = (await OwnerOfAsync(move.Target).ConfigureAwait(false)).Move;
        if (before?.Number != move.Number)
            return false;
        await Task.Delay(LongestPause, time).ConfigureAwait(false);
        var isGrowing = (await OwnerOfAsync(move.Target).ConfigureAwait(false)).Move != before;
        if (isGrowing)
            NoteProgress(move);
        return isGrowing;
    }

    /// <summary>Waits until the target has reached the levels of the source, and returns those of the target.</summary>
    private async Task<ShardLevels> AwaitLevelsAsync(RangeMove move)
    {
        var source = await ShardLevels.OfAsync(group(move.Source)).ConfigureAwait(false);
        for (var start = time.GetTimestamp(); ; await Task.Delay(LevelPause, time).ConfigureAwait(false))
        {
            var target = await ShardLevels.OfAsync(group(move.Target)).ConfigureAwait(false);
            if (!target.IsBelow(source))
                return target;
            if (time.GetElapsedTime(start) > LevelTimeout)
                throw new OperationFailedException(Outcome.Unavailable, target.WhyBelow(source, move.Target));
        }
    }

    private async Task<RangeCopy> BeginAsync(RangeMove move, ShardLevels target, bool mustBeEmpty)
    {
        await ApplyAsync(move.Source, new RangeStep(RangeStepKind.Give) { Number = move.Number, Range = move.Range }).ConfigureAwait(false);
        var taken = (await ApplyAsync(move.Target, new RangeStep(RangeStepKind.Take) { Number = move.Number, Range = move.Range }).ConfigureAwait(false)).Index;
        await CleanAsync(move.Target, taken).ConfigureAwait(false);
        var copy = new RangeCopy(move.Number, taken, ReadAsync, (step, limit) => ApplyAsync(move.Target, step, limit), time);
        while (!await copy.AddNextAsync().ConfigureAwait(false))
            NoteProgress(move);
        return copy;

        async Task<(RangePage Page, long Revision)> ReadAsync(RangeRead read, TimeSpan? limit)
        {
            var query = read with { MaxBytes = ChunkBytes, Target = target };
            var reply = Checked(move.Source, await group(move.Source).TryQueryAsync(query.Encode(), timeout: limit).ConfigureAwait(false));
            var page = RangePage.Decode(reply.Payload);
            return mustBeEmpty && RangeChunk.Decode(page.Chunk).Pieces.Count > 0 ? throw new RangeNotEmptyException() : (page, reply.Index);
        }
    }

    /// <summary>Seals the range, copies the last changes, and lets the map decide. If that takes too long, the source keeps the range.</summary>
    private async Task<RangeMove> CloseAsync(RangeMove move, RangeCopy copy)
    {
        copy.EndWithin(LongestSeal);
        try
        {
            var revision = (await ApplyAsync(move.Source, new RangeStep(RangeStepKind.Seal) { Number = move.Number }, LongestSeal).ConfigureAwait(false)).Index;
            while (!await copy.AddChangesAsync().ConfigureAwait(false))
            {
            }

            var completeAt = (await copy.CompleteAsync(revision).ConfigureAwait(false)).Index;
            return await DecideAsync(move, isTaken: true, revision, completeAt).ConfigureAwait(false);
        }
        catch (OperationFailedException e)
        {
            log($"{move.Range} may be sealed, and stay in {move.Source}: {e.Message}");
            return await DecideAsync(move, isTaken: false).ConfigureAwait(false);
        }
    }

    private async Task<RangeMove> DecideAsync(RangeMove move, bool isTaken, long revision = 0, long completeAt = 0)
    {
        var map = await table.ChangeAsync(map => map.Decide(move.Number, isTaken, revision, completeAt)).ConfigureAwait(false);
        _progress.TryRemove(move.Number, out _);
        _copies.TryRemove(move.Number, out _);
        return map.Moves.FirstOrDefault(decided => decided.Number == move.Number) ?? move with { State = MoveState.Ended };
    }

    private void NoteProgress(RangeMove move) => _progress[move.Number] = time.GetTimestamp();

    // ---- After the decision ----

    /// <summary>Tells both groups. The owner gets the range first, because clients wait for it. The other group then removes the data.</summary>
    private async Task EndAsync(RangeMove move)
    {
        var map = await table.ReadAsync().ConfigureAwait(false);
        var (owner, other) = move.State is MoveState.Taken ? (move.Target, move.Source) : (move.Source, move.Target);
        foreach (var id in (GroupId[])[owner, other])
        {
            var known = await OwnerOfAsync(id).ConfigureAwait(false);
            if (known.Decided < move.Decision)
                await DecideAsync(id, known, map, move.Decision).ConfigureAwait(false);
        }

        await CleanAsync(other, 0).ConfigureAwait(false);
        await table.ChangeAsync(latest => latest.End(move.Number)).ConfigureAwait(false);
    }

    /// <summary>Removes all data that a group does not own, with that of copies before <paramref name="copy"/>.</summary>
    private async Task CleanAsync(GroupId id, long copy)
    {
        for (ReadOnlyMemory<byte> after = default; ;)
        {
            var reply = await ApplyAsync(id, new RangeStep(RangeStepKind.Clean) { Copy = copy, Content = after }).ConfigureAwait(false);
            if (IsDone(reply))
                return;
            after = reply.Payload[1..];
        }
    }

    private Task<GroupReply> DecideAsync(GroupId id, RangeOwner known, ShardMap map, long decision)
        => ApplyAsync(id, new RangeStep(RangeStepKind.Decide) { Number = decision, Revision = known.LostAt, Range = map.RangeOf(id) });

    // ---- The groups ----

    private async Task<RangeOwner> OwnerOfAsync(GroupId id, TimeSpan? limit = null)
        => (await RangeRead.OwnerAsync(group(id), limit).ConfigureAwait(false)).Owner;

    private async Task<GroupReply> ApplyAsync(GroupId id, RangeStep step, TimeSpan? limit = null) => Checked(id, await group(id).TrySubmitAsync(step.Encode(), timeout: limit).ConfigureAwait(false));

    private static bool IsDone(in GroupReply reply) => reply.Payload.Span[0] == 1;

    private static GroupReply Checked(GroupId id, GroupReply reply) => reply.Outcome is Outcome.Ok ? reply : throw new OperationFailedException(reply.Outcome, $"{id}: {reply.Error}");

    private sealed class RangeNotEmptyException : Exception;
}
