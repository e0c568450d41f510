using System.Net.Sockets;
using Actors.Hosting.Platform;
using Actors.Timing;
using Akka.Actor;
using Akka.Remote.Transport;

namespace Actors.Hosting;

/// <summary>The store, the network and the boot clock of a node. A host's service of this type replaces the machine's own.</summary>
internal record NodePlatform
{
    public static readonly NodePlatform Machine = new();

    public Func<NodeSettings, NodeStore> OpenStore { get; init; } = NodeStore.Open;

    /// <summary>The name of a class that stands in for the transport of Akka.Remote; null for TCP.</summary>
    public string? Transport { get; init; }

    /// <summary>Opens a client node's connection in place of a socket; null for TCP.</summary>
    public Func<NodeAddress, CancellationToken, Task<AssociationHandle>>? ConnectAsync { get; init; }

    /// <summary>True when a port refuses a connection within a timeout.</summary>
    public Func<Address, TimeSpan, Task<bool>> IsRefusedAsync { get; init; } = RefusesSocketAsync;

    public IClock Clock { get; init; } = SystemClock.Instance;

    /// <summary>Without sockets, the node holds no port, and has no direct connections and no dashboard.</summary>
    public bool HasSockets => Transport is null;

    /// <summary>True when the load of the machine and the time for compiling matter.</summary>
    public bool HasRealTime => Clock is SystemClock;

    private static async Task<bool> RefusesSocketAsync(Address address, TimeSpan timeout)
    {
        using var limit = new CancellationTokenSource(timeout);
        try
        {
            using var socket = PeerSocket.Create();     // on Windows, another socket would report the refusal after the limit
            await socket.ConnectAsync(address.Host!, address.Port!.Value, limit.Token).ConfigureAwait(false);
            return false;
        }
        catch (Exception e) when (e is SocketException or OperationCanceledException)
        {
            return e is SocketException { SocketErrorCode: SocketError.ConnectionRefused };
        }
    }
}
