namespace Actors.Broadcast;

/// <summary>Splits lists so that each message between nodes fits a frame of the transport.</summary>
internal static class Frames
{
    /// <summary>How many votes or extents fit a frame, even with the longest names.</summary>
    public const int Entries = 512;

    /// <summary>How many frames of bodies answer one request.</summary>
    public const int InAnswer = 16;

    private const int Overhead = 96;

    /// <summary>The bytes that a message counts for in a frame or a buffer. An empty message takes room too.</summary>
    public static int SizeOf(ReadOnlyMemory<byte> payload) => payload.Length + Overhead;

    public static IEnumerable<List<Item>> Of(IEnumerable<Item> items)
    {
        var (frame, bytes) = (new List<Item>(), 0);
        foreach (var item in items)
        {
            if (frame.Count > 0 && bytes + SizeOf(item.Payload) > BroadcastSettings.MaxMessageBytesLimit)
            {
                yield return frame;
                (frame, bytes) = ([], 0);
            }

            frame.Add(item);
            bytes += SizeOf(item.Payload);
        }

        if (frame.Count > 0)
            yield return frame;
    }
}
