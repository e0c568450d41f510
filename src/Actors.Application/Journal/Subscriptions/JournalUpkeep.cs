using Actors.Persistence.EntityStore;
using Actors.Replication;
using Actors.Wire;

namespace Actors.Persistence;

/// <summary>The work that a group of the journal has for the nodes. Each node asks for it about once a minute.</summary>
/// <param name="HasKeptEvents">True also while an erasure has not removed all its rows.</param>
/// <param name="OldestErasure">See <see cref="ErasureLedger.OldestIn"/>.</param>
/// <param name="NeedsSearch">True while the ledger may lack erasures of earlier levels.</param>
internal readonly record struct JournalUpkeep(bool HasKeptEvents, long? OldestErasure, bool NeedsSearch)
{
    public static bool HasKeptEventsIn(IStateReader state) =>
        Subscriptions.In(state).Exists(each => each.Count > 0) || Erasures.AnyUnfinished(state);

    /// <summary>Answers <see cref="JournalRequest.ReadUpkeep"/>.</summary>
    public static void Answer(IStateReader state, ByteWriter answer)
    {
        answer.Bool(HasKeptEventsIn(state));
        if (ErasureLedger.OldestIn(state) is not { } oldest)
            return;
        answer.Int64(oldest);
        answer.Bool(ErasureLedger.NeedsSearch(state));
    }

    public static JournalUpkeep Decode(ReadOnlyMemory<byte> answer)
    {
        var reader = new ByteReader(answer);
        return new JournalUpkeep(reader.Bool(), reader.Remaining > 0 ? reader.Int64() : null, reader.Remaining > 0 && reader.Bool());
    }
}
