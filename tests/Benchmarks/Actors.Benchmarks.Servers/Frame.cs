using System.Buffers;
using System.Buffers.Binary;

namespace Actors.Benchmarks.Servers;

/// <summary>
/// A key and a value behind their lengths: the requests, answers, log entries and snapshots of the DotNext server consist of these.
/// A request without a value is a read.
/// </summary>
internal static class Frame
{
    private const int HeaderBytes = 2 * sizeof(int);

    public static void Write(IBufferWriter<byte> to, ReadOnlySpan<byte> key, ReadOnlySpan<byte> value)
    {
        var header = to.GetSpan(HeaderBytes);
        BinaryPrimitives.WriteInt32LittleEndian(header, key.Length);
        BinaryPrimitives.WriteInt32LittleEndian(header[sizeof(int)..], value.Length);
        to.Advance(HeaderBytes);
        to.Write(key);
        to.Write(value);
    }

    /// <summary>Takes the first frame off <paramref name="bytes"/>. False when it is not complete.</summary>
    public static bool TryTake(ref ReadOnlySequence<byte> bytes, out ReadOnlySequence<byte> key, out ReadOnlySequence<byte> value)
    {
        key = value = default;
        var reader = new SequenceReader<byte>(bytes);
        var isComplete = reader.TryReadLittleEndian(out int keyBytes) && reader.TryReadLittleEndian(out int valueBytes)
            && reader.TryReadExact(keyBytes, out key) && reader.TryReadExact(valueBytes, out value);
        if (isComplete)
            bytes = reader.UnreadSequence;
        return isComplete;
    }
}
