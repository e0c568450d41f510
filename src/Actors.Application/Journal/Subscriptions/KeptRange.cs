using Actors.Replication;
using Actors.Wire;

namespace Actors.Persistence;

/// <summary>The events of one id that one command has deleted, and that stay in their rows and lists for some subscriptions.</summary>
/// <remarks>The events among them that no subscription needed are gone. See also <see cref="KeptRangeFilter"/>.</remarks>
/// <param name="Holders">The <see cref="Subscription.Id"/> of each one that has the range among its <see cref="KeptEvents"/>.</param>
internal sealed record KeptRange(ReadOnlyMemory<byte> Id, long First, long Last, long Bytes, long[] Holders)
{
    private byte[] Key => JournalKeys.KeptRange(Id.Span, Last);

    /// <summary>The range of an event that is deleted and still listed.</summary>
    public static KeptRange Of(IStateReader state, ListedEvent kept) => From(state, kept.Id, kept.Number).First();

    /// <summary>The oldest range of an id that a subscription holds; null for none.</summary>
    public static KeptRange? FirstHeldBy(IStateReader state, ReadOnlyMemory<byte> id, long holder) =>
        HeldBy(state, id, holder, number: 0).FirstOrDefault();

    /// <summary>The ranges of an id that a subscription holds, and that end at this number or later.</summary>
    public static IEnumerable<KeptRange> HeldBy(IStateReader state, ReadOnlyMemory<byte> id, long holder, long number) =>
        From(state, id, number).Where(range => range.Holders.Contains(holder));

    public static bool HasAny(IStateReader state, ReadOnlyMemory<byte> id) => From(state, id, number: 0).Any();

    public void Add(IStateSpace state) => state.Add(Key, Encode());

    /// <summary>Takes one holder away. The events go with the last one.</summary>
    /// <returns>The work, in removed rows.</returns>
    public long Release(IStateSpace state, long holder)
    {
        var rest = this with { Holders = Array.FindAll(Holders, other => other != holder) };
        if (rest.Holders.Length > 0)
        {
            state.Put(Key, rest.Encode());
            return 1;
        }

        var remover = new EventRemover(state, Id);
        for (var number = First; number <= Last; number++)
        {
            if (remover.Read(number) is { } deleted)
                remover.Remove(deleted);
        }

        remover.Save();
        state.Delete(Key);
        return Last - First + 1 + (Bytes / DeletedEvent.BytesPerStep);
    }

    /// <summary>The ranges of an id that end at this number or later.</summary>
    private static IEnumerable<KeptRange> From(IStateReader state, ReadOnlyMemory<byte> id, long number) =>
        state.Scan(JournalKeys.KeptRange(id.Span, number), [.. JournalKeys.KeptRange(id.Span, long.MaxValue), 0])
            .Select(row => Decode(id, row.Key, row.Value));

    private static KeptRange Decode(ReadOnlyMemory<byte> id, byte[] key, byte[] row)
    {
        var reader = new ByteReader(row);
        var (first, bytes) = (reader.Int64(), reader.Int64());
        var holders = ByteReader.Array(ref reader, sizeof(long), (ref each) => each.Int64());
        return new KeptRange(id, first, JournalKeys.NumberOf(key), bytes, holders);
    }

    private byte[] Encode()
    {
        var row = new ByteWriter();
        row.Int64(First);
        row.Int64(Bytes);
        row.Int32(Holders.Length);
        foreach (var holder in Holders)
            row.Int64(holder);
        return row.ToArray();
    }
}
