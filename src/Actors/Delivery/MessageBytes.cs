namespace Actors.Delivery;

/// <summary>Separates a message from the buffer of its producer or consumer, before it waits in a mailbox.</summary>
internal static class MessageBytes
{
    /// <summary>Copies a message that is plain bytes, and keeps its type for the codec. Returns any other message as it is.</summary>
    public static object Copy(object message) => message switch
    {
        byte[] bytes => bytes.Clone(),
        ReadOnlyMemory<byte> bytes => new ReadOnlyMemory<byte>(bytes.ToArray()),
        Memory<byte> bytes => new Memory<byte>(bytes.ToArray()),
        ArraySegment<byte> bytes => new ArraySegment<byte>(bytes.AsSpan().ToArray()),
        _ => message,
    };
}
