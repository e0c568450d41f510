using System.Net.Sockets;
using Actors.Edge.Fetching;

namespace Actors.Edge.Hosting;

/// <summary>A connection to an origin. It counts each byte that arrives, headers and TLS included, and pays for it from a budget.</summary>
/// <remarks>An origin can fill the socket's buffer before the edge reads. So the connection pays for a full buffer in advance, and for each read before it makes room for more.</remarks>
/// <param name="portion">Null without a budget.</param>
internal sealed class MeteredStream(Socket socket, Portion? portion, Action<long> count) : NetworkStream(socket, ownsSocket: false)
{
    private const int BufferBytes = 128 << 10;
    private const int MaxRead = 64 << 10;

    /// <summary>Linux doubles the size of a buffer.</summary>
    private const int Advance = (2 * BufferBytes) + MaxRead;

    /// <summary>The time for the last bytes to arrive when the edge has stopped reading.</summary>
    private static readonly TimeSpan Linger = TimeSpan.FromSeconds(1);

    private readonly Lock _gate = new();
    private DateOnly _day;
    private long _paid;     // and not received yet
    private bool _hasEnded;
    private int _isClosed;

    public static async ValueTask<Stream> ConnectAsync(SocketsHttpConnectionContext to, Portion? portion, Action<long> count, CancellationToken cancellation)
    {
        var socket = new Socket(SocketType.Stream, ProtocolType.Tcp) { NoDelay = true };
        var day = default(DateOnly);
        try
        {
            if (portion is not null)
                (socket.ReceiveBufferSize, day) = (BufferBytes, await portion.TakeAsync(Advance));
            await socket.ConnectAsync(to.DnsEndPoint, cancellation);
            KeepAlive(socket);
            return new MeteredStream(socket, portion, count) { _day = day, _paid = Advance };
        }
        catch
        {
            if (day != default)
                portion!.Return(Advance, day);
            socket.Dispose();
            throw;
        }
    }

    public override async ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default)
    {
        if (portion is not null)
            await PayAsync();
        var length = await base.ReadAsync(buffer[..Math.Min(buffer.Length, MaxRead)], cancellationToken);
        _hasEnded = length == 0 && !buffer.IsEmpty;
        Count(length);
        return length;
    }

    public override ValueTask WriteAsync(ReadOnlyMemory<byte> buffer, CancellationToken cancellationToken = default) =>
        portion is null ? base.WriteAsync(buffer, cancellationToken) : PayAndWriteAsync(buffer, cancellationToken);

    /// <summary>An idle connection on a dead path ends within 15 s. Else each one would cost a later request its whole timeout.</summary>
    private static void KeepAlive(Socket socket)
    {
        socket.SetSocketOption(SocketOptionLevel.Socket, SocketOptionName.KeepAlive, true);
        try
        {
            socket.SetSocketOption(SocketOptionLevel.Tcp, SocketOptionName.TcpKeepAliveTime, 5);
            socket.SetSocketOption(SocketOptionLevel.Tcp, SocketOptionName.TcpKeepAliveInterval, 2);
            socket.SetSocketOption(SocketOptionLevel.Tcp, SocketOptionName.TcpKeepAliveRetryCount, 5);
        }
        catch (SocketException e) when (e.SocketErrorCode is SocketError.ProtocolOption)
        {
            // Wine 8 lacks these options. The connection works without them.
        }
    }

    private async ValueTask PayAndWriteAsync(ReadOnlyMemory<byte> buffer, CancellationToken cancellationToken)
    {
        await PayAsync();
        await base.WriteAsync(buffer, cancellationToken);
    }

    protected override void Dispose(bool disposing)
    {
        base.Dispose(disposing);
        if (disposing && Interlocked.Exchange(ref _isClosed, 1) == 0)
            _ = CloseAsync();
    }

    /// <summary>Fills up the advance. The advance of an earlier day is worth nothing.</summary>
    private async ValueTask PayAsync()
    {
        while (portion is not null)
        {
            var missing = Math.Max(0, Advance - _paid);
            var day = await portion.TakeAsync(missing);
            lock (_gate)
            {
                (_paid, _day) = ((day == _day ? _paid : 0) + missing, day);
                if (_paid >= Advance)
                    return;
            }
        }
    }

    private void Count(int length)
    {
        count(length);
        portion?.Received(length);
        lock (_gate)
            _paid -= length;
    }

    private async Task CloseAsync()
    {
        using var socket = Socket;
        if (portion is null)
            return;
        if (!_hasEnded)
            await Task.Delay(Linger);
        Count(socket.Available);
        portion.Return(_paid, _day);
    }
}
