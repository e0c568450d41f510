using Akka.Remote.Transport;
using Google.Protobuf;

namespace Actors.Hosting.Connections;

/// <summary>Lets a further protocol open and accept connections at the port of Akka.Remote, with its TLS.</summary>
internal sealed class SharedPort
{
    /// <summary>Null when the application has replaced the shared transport.</summary>
    public Transport? Transport { get; set; }

    /// <summary>Gets the first frame of each accepted connection. It returns a reader to take the connection, or null.</summary>
    public Func<ByteString, AssociationHandle, IHandleEventListener?>? Accept { get; set; }
}
