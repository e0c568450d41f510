namespace Actors.Replication;

/// <summary>Gives small records room in shared arrays. An array lives as long as any of its records.</summary>
/// <remarks>The garbage collector visits every living array while all threads wait. Shared arrays keep these pauses short.</remarks>
internal sealed class Arena
{
    /// <summary>Larger records gain nothing by sharing an array.</summary>
    private const int MaxRecordBytes = 1 << 10;

    private const int MaxArrayBytes = 16 << 10;

    private Memory<byte> _free;
    private long _taken;        // the arrays grow with it, so that a quiet group wastes little

    public Memory<byte> Take(int bytes)
    {
        if (bytes > MaxRecordBytes)
            return new byte[bytes];
        if (_free.Length < bytes)
            _free = new byte[Math.Clamp(_taken / 16, bytes, MaxArrayBytes)];
        var room = _free[..bytes];
        _free = _free[bytes..];
        _taken += bytes;
        return room;
    }

    /// <summary>Copies a small record into a shared array. A large record stays where it is.</summary>
    public ReadOnlyMemory<byte> Keep(ReadOnlyMemory<byte> record)
    {
        if (record.Length > MaxRecordBytes)
            return record;
        var room = Take(record.Length);
        record.CopyTo(room);
        return room;
    }
}
