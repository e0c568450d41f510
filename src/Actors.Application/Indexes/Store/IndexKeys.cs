using System.Buffers.Binary;
using System.IO.Hashing;
using System.Security.Cryptography;
using System.Text;
using Actors.Persistence.EntityStore;
using Actors.Typed;

namespace Actors.Persistence.IndexStore;

/// <summary>The keys of the rows of indexes, and the topics of their news. The README has the formats.</summary>
internal static class IndexKeys
{
    /// <summary>The topic of new work for a builder.</summary>
    public const int BuildTopic = 0;

    public const int SweepTopic = 1;

    public const int HashBytes = SHA256.HashSizeInBytes;

    /// <summary>After the id of an entry: a zero, the row's number among those with its key, and the length of the id.</summary>
    private const int TailBytes = 2 + sizeof(ushort);

    /// <summary>It is also the key of the published changes of all indexes.</summary>
    public static byte[] Catalog => EntitySpace.SharedKey(EntityRow.Indexes);

    /// <summary>In the space of an entity.</summary>
    public static byte[] List => EntitySpace.Key(EntityRow.IndexList);

    public static byte[] Entries(int number) => WithNumber(EntityRow.IndexEntry, number);

    public static byte[] Totals(int number) => WithNumber(EntityRow.IndexTotal, number);

    public static byte[] Marks(int number) => WithNumber(EntityRow.IndexMark, number);

    public static byte[] Marks(int number, RowsState state) => [.. Marks(number), (byte)state];

    public static byte[] Claims(long index) => EntitySpace.SharedKey(EntityRow.Claim, Cells.BytesOf(index));

    public static byte[] Reviews(long index) => EntitySpace.SharedKey(EntityRow.ClaimReview, Cells.BytesOf(index));

    /// <summary>True for a row that the entities of other groups may have caused.</summary>
    public static bool IsOfAllGroups(ReadOnlySpan<byte> key) => key.SequenceEqual(Catalog)
        || key.StartsWith(EntitySpace.SharedKey(EntityRow.Claim)) || key.StartsWith(EntitySpace.SharedKey(EntityRow.ClaimReview));

    /// <summary>What follows <see cref="Entries"/>. It orders the rows of all groups, and is the cursor of a page.</summary>
    public static byte[] Position(ReadOnlySpan<byte> key, ReadOnlySpan<byte> id, int repetition) =>
        [.. key, .. id, 0, (byte)repetition, (byte)(id.Length >> 8), (byte)id.Length];

    public static string IdAt(ReadOnlySpan<byte> position) => Encoding.UTF8.GetString(position[KeyAt(position).Length..^TailBytes]);

    public static ReadOnlySpan<byte> KeyAt(ReadOnlySpan<byte> position) =>
        position[..^(TailBytes + BinaryPrimitives.ReadUInt16BigEndian(position[^sizeof(ushort)..]))];

    /// <summary>The first key after all that begin with this one.</summary>
    public static byte[] End(ReadOnlySpan<byte> prefix)
    {
        var end = prefix.TrimEnd(byte.MaxValue).ToArray();
        if (end.Length == 0)
            return [byte.MaxValue];     // no part of a key begins with this byte
        end[^1]++;
        return end;
    }

    /// <summary>A claim has this in place of its key, so another group keeps no address of a user.</summary>
    public static byte[] HashOf(long index, ReadOnlySpan<byte> key) => SHA256.HashData([.. Cells.BytesOf(index), .. key]);

    /// <summary>The history of changes keeps it, so it is too short to confirm a guess of a key.</summary>
    /// <param name="firstPart">The first part of the keys that a query reads; empty for all rows.</param>
    public static int TopicOf(long index, ReadOnlySpan<byte> firstPart) =>
        SweepTopic + 1 + (ushort)XxHash32.HashToUInt32(firstPart, seed: (int)index);

    private static byte[] WithNumber(EntityRow kind, int number) =>
        EntitySpace.SharedKey(kind, [(byte)(number >> 24), (byte)(number >> 16), (byte)(number >> 8), (byte)number]);
}
