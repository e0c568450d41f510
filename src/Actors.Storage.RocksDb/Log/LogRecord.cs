using System.Buffers.Binary;
using System.IO.Hashing;
using System.Numerics;
using Operation = Actors.Storage.WriteSet.Operation;

namespace Actors.Storage;

/// <summary>The bytes of a record: one write set, after a header that says where the record belongs and which record is before it.</summary>
/// <remarks><c>README.md</c> in this folder has the layout. Released versions write it, so it stays as it is.</remarks>
internal static class LogRecord
{
    /// <summary>Checksum of everything after it, checksum of the record before, place, and length of the operations: 8 bytes each.</summary>
    public const int HeaderBytes = 32;

    /// <summary>Records begin at multiples of this number.</summary>
    public const int Alignment = 8;

    /// <summary>Kind (1), table (1), length of the key (4), length of the value (4), checksum of both (4).</summary>
    public const int OperationHeaderBytes = 14;

    private const ulong Polynomial = 0x42F0E1EBA9EA3693;     // of CRC-64

    public static int SizeOf(WriteSet writes) => Aligned(checked(HeaderBytes + writes.Count * OperationHeaderBytes + (int)writes.Bytes));

    public static int SizeOf(in Operation operation) => OperationHeaderBytes + operation.Key.Length + operation.Value.Length;

    /// <summary>Fills <paramref name="record"/> with the record and zeros after it. Returns its checksum.</summary>
    public static ulong Write(Span<byte> record, LogPlace place, ulong previous, IReadOnlyList<Operation> operations)
    {
        BinaryPrimitives.WriteUInt64LittleEndian(record[8..], previous);
        BinaryPrimitives.WriteUInt64LittleEndian(record[16..], place.Value);
        var at = HeaderBytes;
        for (var i = 0; i < operations.Count; i++)
        {
            var operation = operations[i];
            var bytes = record.Slice(at, SizeOf(operation));
            bytes[0] = (byte)operation.Kind;
            bytes[1] = (byte)operation.Table;
            BinaryPrimitives.WriteInt32LittleEndian(bytes[2..], operation.Key.Length);
            BinaryPrimitives.WriteInt32LittleEndian(bytes[6..], operation.Value.Length);
            operation.Key.Span.CopyTo(bytes[OperationHeaderBytes..]);
            operation.Value.Span.CopyTo(bytes[(OperationHeaderBytes + operation.Key.Length)..]);
            BinaryPrimitives.WriteUInt32LittleEndian(bytes[10..], ContentChecksum(bytes));
            at += bytes.Length;
        }

        record[at..].Clear();
        BinaryPrimitives.WriteInt64LittleEndian(record[24..], at - HeaderBytes);
        var checksum = Crc64.HashToUInt64(record[8..at]);
        BinaryPrimitives.WriteUInt64LittleEndian(record, checksum);
        return checksum;
    }

    /// <summary>The size of the record that begins with <paramref name="bytes"/>. Null when no complete record of this place is there.</summary>
    public static int? SizeAt(ReadOnlySpan<byte> bytes, LogPlace place) =>
        bytes.Length >= HeaderBytes && PlaceOf(bytes) == place && HasLength(bytes, LengthOf(bytes)) && IsRight(bytes) ? Aligned(HeaderBytes + (int)LengthOf(bytes)) : null;

    public static ulong ChecksumOf(ReadOnlySpan<byte> record) => BinaryPrimitives.ReadUInt64LittleEndian(record);

    /// <summary>The checksum of the record before this one.</summary>
    public static ulong PreviousOf(ReadOnlySpan<byte> record) => BinaryPrimitives.ReadUInt64LittleEndian(record[8..]);

    public static LogPlace PlaceOf(ReadOnlySpan<byte> record) => new(BinaryPrimitives.ReadUInt64LittleEndian(record[16..]));

    /// <summary>The length of the operations.</summary>
    public static long LengthOf(ReadOnlySpan<byte> record) => BinaryPrimitives.ReadInt64LittleEndian(record[24..]);

    /// <summary>The operations of a complete record.</summary>
    public static IEnumerable<(Operation Operation, LogPlace Place)> Operations(ReadOnlyMemory<byte> record)
    {
        var place = PlaceOf(record.Span);
        var end = HeaderBytes + (int)LengthOf(record.Span);
        for (var at = HeaderBytes; at < end;)
        {
            var operation = OperationAt(record[at..]);
            yield return (operation, place + at);
            at += SizeOf(operation);
        }
    }

    /// <summary>The size of the operation that begins with <paramref name="header"/>.</summary>
    public static int OperationSizeOf(ReadOnlySpan<byte> header) =>
        OperationHeaderBytes + BinaryPrimitives.ReadInt32LittleEndian(header[2..]) + BinaryPrimitives.ReadInt32LittleEndian(header[6..]);

    /// <summary>The value of the operation in <paramref name="bytes"/>. Null when the bytes are damaged.</summary>
    public static byte[]? ValueOf(ReadOnlySpan<byte> bytes) =>
        ContentChecksum(bytes) == BinaryPrimitives.ReadUInt32LittleEndian(bytes[10..]) ? bytes[(OperationHeaderBytes + BinaryPrimitives.ReadInt32LittleEndian(bytes[2..]))..].ToArray() : null;

    /// <summary>Corrects the record at the beginning of <paramref name="bytes"/>, if one bit of it is wrong. False when there is no such record of this place.</summary>
    /// <remarks>
    /// The last record may be damaged, or a crash has interrupted its write. Nothing tells the two apart. With one wrong bit it does not matter: the corrected record is the one that was to be written.
    /// </remarks>
    public static bool Correct(Span<byte> bytes, LogPlace place)
    {
        if (bytes.Length < HeaderBytes || BitOperations.PopCount(PlaceOf(bytes).Value ^ place.Value) > 1)
            return false;
        var length = LengthOf(bytes);
        if (HasLength(bytes, length) && WrongBit(bytes[..(HeaderBytes + (int)length)]) is { } wrong)
        {
            Flip(bytes, wrong);
            if (SizeAt(bytes, place) is not null)
                return true;
            Flip(bytes, wrong);
        }

        for (var bit = 24 * 8; bit < HeaderBytes * 8; bit++)
        {
            Flip(bytes, bit);
            if (SizeAt(bytes, place) is not null)
                return true;
            Flip(bytes, bit);
        }

        return false;
    }

    // CRC is linear: a flipped bit changes the checksum in a way that depends only on its distance from the end.
    private static int? WrongBit(ReadOnlySpan<byte> record)
    {
        var difference = ChecksumOf(record) ^ Crc64.HashToUInt64(record[8..]);
        if (BitOperations.PopCount(difference) == 1)
            return BitOperations.TrailingZeroCount(difference);
        var change = Polynomial;
        for (var at = record.Length - 1; at >= 8; at--)
        {
            for (var bit = 0; bit < 8; bit++)
            {
                if (change == difference)
                    return at * 8 + bit;
                change = (change << 1) ^ ((change >> 63) * Polynomial);
            }
        }

        return null;
    }

    private static void Flip(Span<byte> bytes, int bit) => bytes[bit / 8] ^= (byte)(1 << bit % 8);

    private static Operation OperationAt(ReadOnlyMemory<byte> bytes)
    {
        var key = BinaryPrimitives.ReadInt32LittleEndian(bytes.Span[2..]);
        var value = BinaryPrimitives.ReadInt32LittleEndian(bytes.Span[6..]);
        return new Operation((WriteSet.Kind)bytes.Span[0], (Table)bytes.Span[1], bytes.Slice(OperationHeaderBytes, key), bytes.Slice(OperationHeaderBytes + key, value));
    }

    private static bool IsRight(ReadOnlySpan<byte> bytes) => ChecksumOf(bytes) == Crc64.HashToUInt64(bytes[8..(HeaderBytes + (int)LengthOf(bytes))]);

    private static bool HasLength(ReadOnlySpan<byte> bytes, long length) => length >= 0 && length <= bytes.Length - HeaderBytes;

    private static uint ContentChecksum(ReadOnlySpan<byte> operation) => (uint)XxHash3.HashToUInt64(operation[OperationHeaderBytes..]);

    public static int Aligned(int size) => checked(size + Alignment - 1) / Alignment * Alignment;
}
