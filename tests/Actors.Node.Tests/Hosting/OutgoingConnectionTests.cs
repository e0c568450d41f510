using System.Net;
using System.Net.Sockets;
using Actors.Hosting.Connections;
using Akka.Event;

namespace Actors.Tests.HostingTests;

public sealed class OutgoingConnectionTests
{
    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_connection_with_a_starved_reader_stays_open_only_if_the_peer_has_answered(bool hasAnswered)
    {
        using var listener = new TcpListener(IPAddress.Loopback, 0);
        listener.Start();
        using var socket = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
        socket.Connect(listener.LocalEndpoint);
        using var peer = listener.AcceptSocket();
        using var connection = new OutgoingConnection(socket, new StarvedStream(socket), maxMessageBytes: 1_000, NoLogger.Instance);
        Assert.True(connection.IsAlive(TimeSpan.Zero));     // sends the ping

        if (hasAnswered)
        {
            peer.Send([1]);
            Assert.True(socket.Poll(TimeSpan.FromMinutes(1), SelectMode.SelectRead));
        }

        Assert.Equal(hasAnswered, connection.IsAlive(TimeSpan.FromSeconds(5)));
        Assert.Equal(hasAnswered, connection.IsAlive(TimeSpan.FromSeconds(6)));
    }

    /// <summary>No read ends, as under a blocked thread pool.</summary>
    private sealed class StarvedStream(Socket socket) : NetworkStream(socket, ownsSocket: true)
    {
        public override ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default) =>
            new(new TaskCompletionSource<int>().Task);
    }
}
