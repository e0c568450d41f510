using Actors.Wire;

namespace Actors.Persistence;

/// <summary>The event that stands in place of all earlier events of an erased entity. It has only a time.</summary>
/// <remarks>The journal hides it from each reader that does not ask for it.</remarks>
internal static class ErasureMark
{
    private static readonly byte[] AfterTime = Create(timestamp: 0)[sizeof(long)..];

    public static byte[] Create(long timestamp)
    {
        var content = new ByteWriter(32);
        PayloadCodec.WriteEventHeader(content, timestamp, writerGuid: "", manifest: "");
        PayloadCodec.WritePayloadHeader(content, PayloadCodec.Erasure, "erasure");
        return content.ToArray();
    }

    public static bool Is(ReadOnlyMemory<byte> content) =>
        content.Length == sizeof(long) + AfterTime.Length && content.Span.EndsWith(AfterTime);

    /// <param name="row">See <see cref="EventRows"/>.</param>
    public static bool IsIn(ReadOnlyMemory<byte> row)
    {
        var reader = new ByteReader(row[sizeof(long)..]);
        return Is(Content.Read(ref reader).Bytes);
    }
}
