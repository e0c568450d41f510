using Actors.Wire;

namespace Actors.Replication;

/// <summary>What one replica has done about deleted data. It belongs to the node, and is not part of the state.</summary>
/// <param name="Purged">The index of the last purge after which this node's files were clean.</param>
/// <param name="DeletedBytes">The bytes that were deleted since the replica last freed their space.</param>
internal readonly record struct ErasureRecord(long Purged, long DeletedBytes)
{
    public byte[] Encode()
    {
        var writer = new ByteWriter(16);
        writer.Int64(Purged);
        writer.Int64(DeletedBytes);
        return writer.ToArray();
    }

    public static ErasureRecord Decode(byte[]? bytes)
    {
        if (bytes is null)
            return default;
        var reader = new ByteReader(bytes);
        return new ErasureRecord(reader.Int64(), reader.Int64());
    }
}

/// <summary>Decides when a deletion is large enough to free its space, which writes the rest of the group's state again.</summary>
internal sealed class LargeDeletions
{
    /// <summary>The time between two calls of <see cref="IsDue"/>.</summary>
    public static readonly TimeSpan Interval = TimeSpan.FromSeconds(10);

    /// <summary>A deletion is large when it has so many bytes, and a tenth of the state.</summary>
    private const long LeastBytes = 16 << 20;

    /// <summary>A deletion that does not pause gets its space back after so many intervals.</summary>
    private const int LongestWait = 5;

    private long _seenBytes;
    private int _waited;
    private long _restBytes = long.MaxValue;       // after a large deletion that had not ended: the size at which its rest counts too

    /// <summary>True when <paramref name="deletedBytes"/> are a large deletion.</summary>
    public bool AreLarge(long deletedBytes, Func<long> stateBytes) =>
        deletedBytes >= _restBytes || (deletedBytes >= LeastBytes && deletedBytes >= stateBytes() / 10);

    /// <summary>Called at each interval of a large deletion. True when the space is to be freed now; the count then begins again.</summary>
    public bool IsDue(long deletedBytes)
    {
        var hasPaused = deletedBytes == _seenBytes;
        _seenBytes = deletedBytes;
        if (!hasPaused && ++_waited < LongestWait)
            return false;
        _restBytes = hasPaused || _restBytes != long.MaxValue ? long.MaxValue : deletedBytes / 8;
        (_seenBytes, _waited) = (0, 0);
        return true;
    }
}
