using Actors.Persistence.EntityStore;
using Actors.Persistence.Import;
using Actors.Replication;
using Actors.Replication.Backlog;
using Actors.Typed.Messaging;
using Actors.Wire;

namespace Actors.Persistence.Moves;

/// <summary>The second byte of <see cref="JournalRequest.Move"/>. The numbers are in logs, so they stay.</summary>
internal enum MoveStep : byte
{
    /// <summary>Stores the state of a later run. Each other step needs the stored run.</summary>
    Begin = 1,
    SetPhase = 2,

    /// <summary>Looks for a message that its target has not confirmed. This and the next two steps take and give a cursor.</summary>
    FindMessage = 3,

    /// <summary>Removes the rows that an earlier run has put into a target.</summary>
    ClearRows = 4,

    /// <summary>Removes the data of a source that has moved.</summary>
    Empty = 5,
    PutRows = 6,
}

/// <summary>Applies the steps of a move. Each begins with the <see cref="MoveState"/> of its sender.</summary>
internal static class MoveCommands
{
    public static void Apply(ref ByteReader reader, ApplyContext context, ByteWriter answer)
    {
        var step = (MoveStep)reader.Byte();
        var sent = MoveState.Decode(reader.Block());
        var stored = MoveState.In(context.State);
        var isLatestRun = step is MoveStep.Begin ? sent.Run > stored.Run : sent.Run == stored.Run;
        if (!isLatestRun)
            throw new CommandRejectedException(MoveState.Fenced);

        switch (step, stored.Phase, sent.Phase)
        {
            case (MoveStep.Begin, MovePhase.Open or MovePhase.Closed, MovePhase.Open):
            case (MoveStep.Begin, MovePhase.Open, MovePhase.Filling) when ImportCommand.CountersUnlessImporting(context.State).Ids == 0:
            case (MoveStep.Begin, MovePhase.Filling, MovePhase.Filling) when sent.Partner == stored.Partner:
                (sent with { Origin = stored.Origin }).Save(context.State);
                break;
            case (MoveStep.SetPhase, MovePhase.Filling, MovePhase.Open) when sent.Origin is { } origin:
                (sent with { Origin = origin with { CopiedUpTo = JournalCounters.Of(context.State).Events } }).Save(context.State);
                break;
            case (MoveStep.SetPhase, MovePhase.Open or MovePhase.Closed, MovePhase.Open):
            case (MoveStep.SetPhase, MovePhase.Open, MovePhase.Closed) when sent.Partner == stored.Partner:
            case (MoveStep.SetPhase, MovePhase.Closed or MovePhase.Moved, MovePhase.Moved) when sent.Partner == stored.Partner:
                (stored with { Phase = sent.Phase }).Save(context.State);
                break;
            case (MoveStep.FindMessage, MovePhase.Closed, _):
                answer.Raw(FindMessage(context, reader.Block().ToArray()));
                break;
            case (MoveStep.ClearRows, MovePhase.Filling, _):
                answer.Raw(MovedRows.Clear(context, reader.Block().ToArray()));
                stored.Save(context.State);
                break;
            case (MoveStep.Empty, MovePhase.Moved, _):
                answer.Raw(Empty(context));
                stored.Save(context.State);
                break;
            case (MoveStep.PutRows, MovePhase.Filling, _):
                while (reader.Remaining > 0)
                    MovedRows.Put(context, reader.Block().ToArray(), reader.Block().ToArray());
                break;
            default:
                throw new CommandRejectedException($"the step {step} of a move does not fit a journal in the phase {stored.Phase}");
        }
    }

    /// <summary>Where the search must continue; empty at its end. The list also has the parcels of inboxes, which stay.</summary>
    private static byte[] FindMessage(ApplyContext context, byte[] cursor)
    {
        foreach (var (index, key) in context.Backlog!.Scan(BacklogList.Messages, cursor).Index())
        {
            if (index == JournalMachine.MaxSteps || RowKeys.KindOf(key.Row.AsSpan(EntitySpace.PrefixLength(key.Row))) is RowKind.Message)
                return key.Bytes;
        }

        return [];
    }

    // The index of the backlog does not notice the deletion of a range, so its rows go first.
    private static byte[] Empty(ApplyContext context)
    {
        var state = context.State;
        var lists = Enumerable.Range(0, InnerLists.Count).Select(list => (BacklogList)list);
        var waiting = lists.SelectMany(list => context.Backlog!.Scan(list, from: [])).Take(JournalMachine.MaxSteps).ToList();
        waiting.ForEach(key => state.Delete(key.Row));
        if (waiting.Count > 0)
            return waiting[^1].Bytes;
        JournalMachine.DeleteAllBut(state, JournalKeys.Counters, JournalKeys.ImportState);
        return [];
    }
}
