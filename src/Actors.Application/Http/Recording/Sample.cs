using System.Buffers.Binary;

namespace Actors.Hosting.Http.Recording;

/// <summary>What one node did in one second.</summary>
/// <param name="Second">The second, since 1970.</param>
/// <param name="Latencies">The writes that this node committed as a leader, counted by their duration (see <see cref="LatencyCounts"/>).</param>
/// <param name="Lag">The most log entries that a member of a group that this node leads was behind, or <see cref="UnknownLag"/>.</param>
/// <param name="Elections">Elections that this node asked for.</param>
/// <param name="Kicks">Members that this node proposed to leave out.</param>
internal sealed record Sample(long Second, IReadOnlyList<int> Latencies, int Lag, int Elections, int Kicks)
{
    /// <summary>The size of a sample in a file.</summary>
    public const int Bytes = 8 + (4 * 3) + (4 * LatencyCounts.Steps);

    /// <summary>The node was a member of a group without a leader.</summary>
    public const int UnknownLag = -1;

    /// <summary>The nodes that led the groups of this node, and so know their lag. The file does not keep them.</summary>
    public IReadOnlyList<string> Leaders { get; init; } = [];

    /// <summary>The writes of this second.</summary>
    public int Writes => Latencies.Sum();

    public void WriteTo(Span<byte> bytes)
    {
        BinaryPrimitives.WriteInt64LittleEndian(bytes, Second);
        BinaryPrimitives.WriteInt32LittleEndian(bytes[8..], Lag);
        BinaryPrimitives.WriteInt32LittleEndian(bytes[12..], Elections);
        BinaryPrimitives.WriteInt32LittleEndian(bytes[16..], Kicks);
        for (var step = 0; step < LatencyCounts.Steps; step++)
            BinaryPrimitives.WriteInt32LittleEndian(bytes[(20 + (4 * step))..], Latencies[step]);
    }

    public static Sample Read(ReadOnlySpan<byte> bytes)
    {
        var latencies = new int[LatencyCounts.Steps];
        for (var step = 0; step < latencies.Length; step++)
            latencies[step] = BinaryPrimitives.ReadInt32LittleEndian(bytes[(20 + (4 * step))..]);
        return new Sample(
            BinaryPrimitives.ReadInt64LittleEndian(bytes), latencies, BinaryPrimitives.ReadInt32LittleEndian(bytes[8..]), BinaryPrimitives.ReadInt32LittleEndian(bytes[12..]),
            BinaryPrimitives.ReadInt32LittleEndian(bytes[16..]));
    }
}
