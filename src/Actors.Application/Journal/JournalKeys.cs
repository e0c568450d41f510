using System.Buffers.Binary;
using Actors.Typed;

namespace Actors.Persistence;

/// <summary>The keys of the journal's state. The first byte says what the value is.</summary>
/// <remarks>Names have their length before them, so that no name is the beginning of another one. Numbers are big-endian, so that their keys are in order.</remarks>
internal static class JournalKeys
{
    /// <summary>See <see cref="EntityStore.EntitySpace"/>.</summary>
    public const byte EntityKind = (byte)'z';

    private const byte CountersKind = (byte)'c', GroupsKind = (byte)'g', SeparateKind = (byte)'h';
    private const byte IdKind = (byte)'i', IdPlaceKind = (byte)'j', SkippedKind = (byte)'k';
    private const byte EventKind = (byte)'e', PlaceKind = (byte)'o', TagKind = (byte)'t', RemovalsKind = (byte)'r';
    private const byte RunKind = (byte)'b', BlockKind = (byte)'w', BitmapKind = (byte)'m', BlocksFromKind = (byte)'x';
    private const byte SnapshotKind = (byte)'s';
    private const byte PartKind = (byte)'p', UploadKind = (byte)'u', OldestUploadKind = (byte)'v', NoUploadKind = (byte)'n';
    private const byte SubscriptionsKind = (byte)'a', KeptKind = (byte)'d', KeptSinceKind = (byte)'f', PartHoldersKind = (byte)'q';
    private const byte KeptRangeKind = (byte)'l', ImportKind = (byte)'y';

    /// <summary>The range of all kinds.</summary>
    public static (byte[] From, byte[] To) All => ([(byte)'a'], [(byte)'z' + 1]);

    /// <summary>The last place of an event, and that of an id.</summary>
    public static byte[] Counters => [CountersKind];

    /// <summary>The number of the journal's groups. Only the first group has this key.</summary>
    public static byte[] Groups => [GroupsKind];

    /// <summary>Present when each plugin id has its own data. Only the first group has this key.</summary>
    public static byte[] Separate => [SeparateKind];

    /// <inheritdoc cref="EventLists.BlocksFrom"/>
    public static byte[] BlocksFrom => [BlocksFromKind];

    /// <summary>Present when no upload is open, so that a deletion need not search for one.</summary>
    public static byte[] NoUpload => [NoUploadKind];

    /// <summary>No upload with a lower number is open.</summary>
    public static byte[] OldestUpload => [OldestUploadKind];

    /// <summary>All <see cref="Persistence.Subscriptions"/>.</summary>
    public static byte[] Subscriptions => [SubscriptionsKind];

    /// <summary>The <see cref="Import.ImportState"/>.</summary>
    public static byte[] ImportState => [ImportKind];

    /// <summary>One of the <see cref="KeptEvents"/> of a subscription.</summary>
    public static byte[] Kept(long subscription, long place) => [.. WithNumber(KeptKind, subscription), .. Cells.BytesOf(place)];

    /// <summary>The place of a kept event, by the time of its deletion.</summary>
    public static byte[] KeptSince(long subscription, long time, long place) =>
        [.. WithNumber(KeptSinceKind, subscription), .. Cells.BytesOf(time), .. Cells.BytesOf(place)];

    /// <summary>A <see cref="Persistence.KeptRange"/>, by the number of its last event.</summary>
    public static byte[] KeptRange(ReadOnlySpan<byte> id, long last) => WithNumber(KeptRangeKind, id, last);

    /// <summary>How many kept events refer to the parts of an upload.</summary>
    public static byte[] PartHolders(long upload) => WithNumber(PartHoldersKind, upload);

    /// <summary>The numbers of an id; see <see cref="IdRecord"/>.</summary>
    public static byte[] Id(ReadOnlySpan<byte> id) => [IdKind, .. id];

    /// <summary>How many events of an id are marked as skipped. Only ids with such events have this key.</summary>
    public static byte[] Skipped(ReadOnlySpan<byte> id) => [SkippedKind, .. id];

    /// <summary>An id by its place, which counts the ids in the order in which they first stored something.</summary>
    public static byte[] IdPlace(long place) => WithNumber(IdPlaceKind, place);

    public static byte[] Event(ReadOnlySpan<byte> id, long number) => WithNumber(EventKind, id, number);

    /// <summary>The id and number of an event by its place.</summary>
    public static byte[] Place(long place) => WithNumber(PlaceKind, place);

    /// <summary>The place of an event with a tag.</summary>
    public static byte[] Tag(ReadOnlySpan<byte> tag, long place) => WithNumber(TagKind, tag, place);

    /// <summary>Several events of an id; see <see cref="EventRows"/>.</summary>
    public static byte[] Run(ReadOnlySpan<byte> id, long run) => WithNumber(RunKind, id, run);

    /// <summary>The ids and numbers at the places of a block; see <see cref="EventLists"/>.</summary>
    public static byte[] Block(long block) => WithNumber(BlockKind, block);

    /// <summary>The places of a block that have an event with a tag, or any event for an empty tag.</summary>
    public static byte[] Bitmap(ReadOnlySpan<byte> tag, long block) => WithNumber(BitmapKind, tag, block);

    /// <summary>A count of <see cref="Persistence.Removals"/>.</summary>
    public static byte[] Removals(byte list, long span) => WithNumber(RemovalsKind, [list], span);

    public static byte[] Snapshot(ReadOnlySpan<byte> id, long number) => WithNumber(SnapshotKind, id, number);

    public static byte[] Part(long upload, int part)
    {
        var key = new byte[1 + sizeof(long) + sizeof(int)];
        key[0] = PartKind;
        BinaryPrimitives.WriteInt64BigEndian(key.AsSpan(1), upload);
        BinaryPrimitives.WriteInt32BigEndian(key.AsSpan(1 + sizeof(long)), part);
        return key;
    }

    /// <summary>Parts that nothing refers to yet.</summary>
    public static byte[] Upload(long upload) => WithNumber(UploadKind, upload);

    /// <summary>The number at the end of a key.</summary>
    public static long NumberOf(ReadOnlySpan<byte> key) => BinaryPrimitives.ReadInt64BigEndian(key[^sizeof(long)..]);

    private static byte[] WithNumber(byte kind, long number) => WithNumber(kind, [], number);

    private static byte[] WithNumber(byte kind, ReadOnlySpan<byte> name, long number)
    {
        var prefix = name.Length == 0 ? 1 : 1 + sizeof(ushort) + name.Length;
        var key = new byte[prefix + sizeof(long)];
        key[0] = kind;
        if (name.Length > 0)
        {
            BinaryPrimitives.WriteUInt16BigEndian(key.AsSpan(1), (ushort)name.Length);
            name.CopyTo(key.AsSpan(1 + sizeof(ushort)));
        }

        BinaryPrimitives.WriteInt64BigEndian(key.AsSpan(prefix), number);
        return key;
    }
}
