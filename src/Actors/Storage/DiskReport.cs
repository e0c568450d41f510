using Actors.Wire;

namespace Actors.Storage;

/// <summary>What a node has measured about its own disk. The network is no part of it, so a far node does not look slow.</summary>
/// <param name="Sync">The longest of its last syncs.</param>
/// <param name="IsSlow">True from some seconds after the disk became far slower than it was, until it has been well for a while.</param>
internal readonly record struct DiskReport(TimeSpan Sync, bool IsSlow)
{
    public const int Bytes = sizeof(int) + 1;

    public static DiskReport Read(ref ByteReader reader) => new(TimeSpan.FromMicroseconds((uint)reader.Int32()), reader.Byte() == 1);

    /// <summary>True when this disk is far slower than its own past, and than another disk that is well.</summary>
    public bool LimpsBeside(DiskReport? other) => IsSlow && other is { IsSlow: false } well && Sync >= SyncTimes.SlowBeside(well.Sync);

    public void Write(ByteWriter writer)
    {
        writer.Int32((int)Math.Min(Sync.TotalMicroseconds, int.MaxValue));
        writer.Bool(IsSlow);
    }
}
