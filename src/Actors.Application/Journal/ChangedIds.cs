using System.Text;
using Actors.Persistence.EntityStore;
using Actors.Persistence.TransactionStore;
using Actors.Replication;
using Actors.Wire;

namespace Actors.Persistence;

/// <summary>Finds the persistence ids whose state a command of the journal may change, without applying it.</summary>
internal static class ChangedIds
{
    public static readonly byte[] AllowsCopiesKey = EntitySpace.SharedKey(EntityRow.AllowsCopies);

    /// <inheritdoc cref="IServesCopies.TryMarkChanges"/>
    public static bool TryMark(ReadOnlyMemory<byte> command, MemberLease lease)
    {
        var reader = new ByteReader(command);
        switch ((JournalRequest)reader.Byte())
        {
            case JournalRequest.CommitEntities:
                while (reader.Remaining > 0)
                    lease.MarkChanged(EntityCommit.PersistenceIdIn(reader.Block()).Span);
                return true;
            case JournalRequest.CommitTransactions:
                TransactionCommands.ChangedIdsIn(ref reader).ForEach(id => lease.MarkChanged(Encoding.UTF8.GetBytes(id)));
                return true;
            case JournalRequest.Write or JournalRequest.WriteMany:
                while (reader.Remaining > 0)
                    MarkWrite(ref reader, lease);
                return true;
            case JournalRequest.DeleteEvents or JournalRequest.SaveSnapshot or JournalRequest.DeleteSnapshots:
            case JournalRequest.Skip or JournalRequest.Mark:
                lease.MarkChanged(reader.Block().Span);
                return true;

            // An entity with an intent has no copy.
            case JournalRequest.SettleTransactions:
            case JournalRequest.AddPart or JournalRequest.Found or JournalRequest.ChangeRoster or JournalRequest.Subscribe:
            case JournalRequest.ExpireKeptEvents or JournalRequest.DropKeptEvents or JournalRequest.MarkParcel or JournalRequest.NoteWaiter:
            case JournalRequest.ChangeErasures or JournalRequest.ChangeIndex or JournalRequest.ChangeClaims:
                return true;
            default:
                return false;
        }
    }

    private static void MarkWrite(ref ByteReader write, MemberLease lease)
    {
        lease.MarkChanged(write.Block().Span);
        _ = write.Int64();      // the number of the first event
        for (var events = write.Int32(); events > 0; events--)
            write.Block();
    }
}
