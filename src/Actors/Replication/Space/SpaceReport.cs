using Actors.Storage;
using Actors.Wire;

namespace Actors.Replication;

/// <summary>Which replicas lack space. Bit 0 stands for the sender, and in a chain the next bits for the links behind it.</summary>
internal readonly record struct SpaceReport(uint Full, uint Exhausted)
{
    public static SpaceReport ReadIfPresent(ref ByteReader reader) =>
        reader.Remaining >= 2 * sizeof(int) ? new((uint)reader.Int32(), (uint)reader.Int32()) : default;

    public void Write(ByteWriter writer)
    {
        writer.Int32((int)Full);
        writer.Int32((int)Exhausted);
    }

    public bool IsFullAt(int place) => ((Full >> place) & 1) != 0;

    public bool IsExhaustedAt(int place) => ((Exhausted >> place) & 1) != 0;

    /// <summary>The report of a replica at this level, to which its successor has sent this report.</summary>
    public SpaceReport Behind(SpaceLevel level) =>
        new((Full << 1) | (level >= SpaceLevel.Full ? 1u : 0), (Exhausted << 1) | (level is SpaceLevel.Exhausted ? 1u : 0));
}
