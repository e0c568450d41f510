using Actors.Persistence.EntityStore;
using Actors.Replication;
using Actors.Replication.Operations;
using Actors.Wire;

namespace Actors.Persistence.Moves;

/// <param name="Ids">The number of the group's persistence ids. A replica of the last release counts only up to 1.</param>
/// <param name="LatestCall">See <see cref="Receipts.LatestCall"/>.</param>
internal sealed record MoveStatus(MoveState State, long Ids, long LatestCall);

/// <summary>Takes the steps of one run of a move in one group.</summary>
/// <param name="first">What <see cref="MoveStep.Begin"/> stores.</param>
internal sealed class MovingGroup(JournalClient journal, MoveState first)
{
    private static readonly TimeSpan LevelPoll = TimeSpan.FromMilliseconds(100);

    public JournalClient Journal => journal;

    // A new group begins below the level of its nodes.
    public static async Task RequireLevelAsync(JournalClient group)
    {
        var start = group.Time.GetTimestamp();
        while ((await group.LayoutAsync().ConfigureAwait(false)).Level < JournalMachine.TenthLevel)
        {
            if (group.Time.GetElapsedTime(start) > group.Patience)
                throw new OperationFailedException(Outcome.Unavailable, $"a move needs level 10 of '{group.Group.Id}': end the roll-out");
            await Task.Delay(LevelPoll, group.Time).ConfigureAwait(false);
        }
    }

    public static Task<MoveStatus[]> StatusAsync(JournalGroups journal) => Task.WhenAll(journal.Unchecked.Select(StatusAsync));

    public static async Task<MoveStatus> StatusAsync(JournalClient journal)
    {
        if (await journal.TryQueryAsync(JournalClient.Begin(JournalRequest.ReadMove)).ConfigureAwait(false) is not { } bytes)
        {
            // No group moves while a node has the last release.
            var first = await journal.ListIdsAsync(prefix: "", after: "", limit: 1, onlyWithSkipped: false).ConfigureAwait(false);
            return new MoveStatus(MoveState.None, first.Ids.Count, LatestCall: 0);
        }

        var answer = new ByteReader(bytes);
        return new MoveStatus(MoveState.Decode(answer.Block()), Ids: answer.Int64(), LatestCall: answer.Int64());
    }

    public Task BeginAsync() => journal.SubmitAsync(Command(MoveStep.Begin, first));

    public Task SetAsync(MovePhase phase) => journal.SubmitAsync(Command(MoveStep.SetPhase, first with { Phase = phase }));

    public Task OpenAsync(MoveOrigin origin) =>
        journal.SubmitAsync(Command(MoveStep.SetPhase, first with { Phase = MovePhase.Open, Origin = origin }));

    /// <summary>Takes a step with a cursor, and returns the next one; empty at the end.</summary>
    public async Task<byte[]> AdvanceAsync(MoveStep step, byte[] cursor)
    {
        var command = Command(step, first);
        command.Block(cursor);
        return (await journal.SubmitAsync(command).ConfigureAwait(false)).ToArray();
    }

    public async Task FinishAsync(MoveStep step)
    {
        byte[] cursor = [];
        do
            cursor = await AdvanceAsync(step, cursor).ConfigureAwait(false);
        while (cursor is not []);
    }

    public async Task<Page<KeyValuePair<byte[], byte[]>>> ReadRowsAsync(byte[] after)
    {
        var query = JournalClient.Begin(JournalRequest.ReadMove);
        query.Block(after);
        var answer = new ByteReader(await journal.QueryAsync(query).ConfigureAwait(false));
        return EntityJournal.ReadPage(ref answer, KeyValuePair.Create);
    }

    public Task PutRowsAsync(IEnumerable<(byte[] Key, byte[] Value)> rows)
    {
        var command = Command(MoveStep.PutRows, first);
        foreach (var (key, value) in rows)
        {
            command.Block(key);
            command.Block(value);
        }

        return journal.SubmitAsync(command);
    }

    private static ByteWriter Command(MoveStep step, MoveState state)
    {
        var command = JournalClient.Begin(JournalRequest.Move);
        command.Byte((byte)step);
        command.Block(state.Encode());
        return command;
    }
}
