using System.Net.Sockets;
using Actors.Timing;

namespace Actors.Hosting.Connections;

/// <summary>The stream of a socket that stays a blocking one, although its handshake waits without a thread.</summary>
/// <remarks>
/// After one asynchronous call, .NET serves all reads of a socket through its own thread, which then must wake the reader.
/// So the asynchronous calls of this stream look at the socket in growing intervals instead.
/// </remarks>
internal sealed class BlockingStream(Socket socket) : NetworkStream(socket)
{
    private static readonly Backoff Backoff = new(TimeSpan.FromMilliseconds(1), TimeSpan.FromMilliseconds(50));

    public override async ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default)
    {
        for (var pause = Backoff.First; !Socket.Poll(0, SelectMode.SelectRead); pause = Backoff.Next(pause))
            await Task.Delay(pause, cancellationToken).ConfigureAwait(false);
        return Read(buffer.Span);
    }

    // The few bytes of a handshake fit into the buffer of the socket.
    public override ValueTask WriteAsync(ReadOnlyMemory<byte> buffer, CancellationToken cancellationToken = default)
    {
        Write(buffer.Span);
        return ValueTask.CompletedTask;
    }
}
