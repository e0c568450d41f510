using Akka.Remote.Transport;
using Google.Protobuf;

namespace Actors.Hosting.Clients;

/// <summary>One end of the calls on the connection between a client and a node.</summary>
internal interface IGatewayEnd
{
    /// <exception cref="Wire.MalformedException">Closes the connection.</exception>
    void Receive(ReadOnlyMemory<byte> frame);

    void OnClosed();
}

/// <summary>Lets the calls of entities and topics share the connections of client nodes.</summary>
/// <remarks>Not every process reads these frames. So the client marks its id, and the node speaks first.</remarks>
internal sealed class GatewayPort
{
    /// <summary>Begins the id of a client that reads these frames. The second letter of any other id is a hexadecimal digit.</summary>
    public const string ClientMark = ClientFrames.FetchesParts + "g";

    /// <summary>Makes this process's end of a connection. Set it before the node starts.</summary>
    public Func<AssociationHandle, IGatewayEnd>? Open { get; set; }

    /// <summary>Each other frame begins with a length that is not negative.</summary>
    private static ReadOnlySpan<byte> Prefix => [0xff, 0xff, 0xff, 0xff];

    public static ByteString Wrap(ReadOnlySpan<byte> content) => UnsafeByteOperations.UnsafeWrap((byte[])[.. Prefix, .. content]);

    public static bool TryUnwrap(ByteString frame, out ReadOnlyMemory<byte> content)
    {
        var isOurs = frame.Span.StartsWith(Prefix);
        content = isOurs ? frame.Memory[Prefix.Length..] : default;
        return isOurs;
    }
}
