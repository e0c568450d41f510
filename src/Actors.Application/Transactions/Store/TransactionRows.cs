using System.Text;
using Actors.Persistence.EntityStore;
using Actors.Replication;
using Actors.Typed;
using Actors.Wire;

namespace Actors.Persistence.TransactionStore;

/// <summary>The second byte of <see cref="JournalRequest.ReadTransactions"/>. The numbers are on the wire.</summary>
internal enum TransactionQuery : byte
{
    Validate = 1,
    Intents = 2,
    Decisions = 3,
}

/// <summary>The keys of the rows of transactions, and the queries that read them. The README has the formats.</summary>
internal static class TransactionRows
{
    public static byte[] IntentKey => EntitySpace.Key(EntityRow.Intent);

    /// <summary>This row says that a class has ever had a term. The start of any other entity reads nothing more.</summary>
    public static byte[] ClassKey(string type) => EntitySpace.SharedKey(EntityRow.Term, Delimited(type));

    public static byte[] KeyOf(TermKey shard) => [.. ClassKey(shard.Type), .. Delimited(shard.Shard)];

    public static byte[] PreparedKey(long run) => EntitySpace.SharedKey(EntityRow.PreparedRun, Cells.BytesOf(run));

    public static byte[] DecisionKey(RunRoot root) => [.. DecisionsOf(root.PersistenceId), .. Cells.BytesOf(root.Run)];

    public static EntitySpace SpaceOf(ApplyContext context, string id) => EntitySpace.Of(context, Encoding.UTF8.GetBytes(id));

    public static long TermOf(IStateReader state, TermKey shard) => state.Get(KeyOf(shard)) is { } row ? Cells.NumberIn(row) : 0;

    public static Intent? IntentIn(EntitySpace space) => space.Get(IntentKey) is { } row ? Intent.Decode(row) : null;

    /// <summary>Null for a class that has never taken part.</summary>
    public static Leftovers? LeftoversOf(IStateReader state, EntitySpace space, TermKey shard)
    {
        if (state.Get(ClassKey(shard.Type)) is null)
            return null;
        var term = TermOf(state, shard);
        if (EntityHead.In(space).Version == 0)
            return new Leftovers(term, Intent: null, Decision: null);
        var decisions = DecisionsOf(Encoding.UTF8.GetString(space.Id));
        var first = state.Scan(decisions, [.. decisions, byte.MaxValue]).FirstOrDefault().Value;
        return new Leftovers(term, IntentIn(space)?.Root, first is null ? null : OpenRun.Decode(first));
    }

    public static void Answer(ref ByteReader reader, IStateReader state, ByteWriter answer)
    {
        var query = (TransactionQuery)reader.Byte();
        switch (query)
        {
            case TransactionQuery.Validate:
                answer.Int32(JournalPart.ReadAll(ref reader).FindIndex(part => !IsCurrent(state, part)));
                break;
            case TransactionQuery.Intents or TransactionQuery.Decisions:
                var kind = query is TransactionQuery.Intents ? EntityRow.PreparedRun : EntityRow.Decision;
                EntityQueries.WritePage(state.Scan(EntitySpace.SharedKey(kind), EntitySpace.SharedKey(kind + 1)), answer);
                break;
            default:
                throw new CommandRejectedException($"{query:D} {JournalMachine.UnknownQuery}");
        }
    }

    public static bool IsCurrent(IStateReader state, JournalPart part) =>
        EntityHead.In(EntitySpace.Of(state, Encoding.UTF8.GetBytes(part.PersistenceId))).Version == part.Version;

    // The id of a run is positive, so its first byte is below 255.
    private static byte[] DecisionsOf(string root) => EntitySpace.SharedKey(EntityRow.Decision, Delimited(root));

    private static byte[] Delimited(string text)
    {
        var bytes = Encoding.UTF8.GetBytes(text);
        return [(byte)(bytes.Length >> 8), (byte)bytes.Length, .. bytes];
    }
}
