using System.Net.Sockets;
using Actors.Hosting.Platform;
using Actors.Wire;
using Akka.Event;

namespace Actors.Hosting.Connections;

/// <summary>A TCP connection that this process opened, to send messages to another process. Thread-safe.</summary>
/// <remarks>
/// The thread that sends a message writes it to the socket itself, with all messages that other threads add meanwhile. A thread that handles a batch of messages writes at the end of the
/// batch (<see cref="Cork"/>). When the socket is full, the thread does not wait, and the rest is written later. The other process writes nothing but one byte for each ping.
/// </remarks>
internal sealed class OutgoingConnection : IDisposable, ICorked
{
    /// <summary>With so many unsent bytes, further messages are lost, as in a network that is cut.</summary>
    private const int MaxWaitingBytes = 16 << 20;

    /// <summary>The length that marks a ping. No message is that short.</summary>
    public const int Ping = 0;

    private static readonly TimeSpan OpeningLimit = TimeSpan.FromSeconds(2);

    /// <summary>A connection without an answer for so long makes no progress, and is closed.</summary>
    private static readonly TimeSpan LongestSilence = TimeSpan.FromSeconds(4);

    private readonly Lock _gate = new();
    private readonly Socket _socket;
    private readonly Stream _stream;
    private readonly int _maxMessageBytes;
    private readonly ILoggingAdapter _log;
    private ByteWriter _waiting = new();
    private ByteWriter _writing = new();
    private bool _isWriting;
    private volatile bool _isClosed;
    private volatile bool _isClosedByPeer;
    private int _pings;
    private int _answers;
    private TimeSpan _pingedAt;

    internal OutgoingConnection(Socket socket, Stream stream, int maxMessageBytes, ILoggingAdapter log)
    {
        (_socket, _stream, _maxMessageBytes, _log) = (socket, stream, maxMessageBytes, log);
        _ = ReadAnswersAsync();
    }

    /// <summary>True when the connection ended before this side closed it.</summary>
    public bool IsClosedByPeer => _isClosedByPeer;

    /// <exception cref="Exception">The other process cannot be reached, or refuses the connection.</exception>
    public static async Task<OutgoingConnection> OpenAsync(string host, int port, ConnectionTls? tls, Greeting greeting, int maxMessageBytes, ILoggingAdapter log)
    {
        using var limit = new CancellationTokenSource(OpeningLimit);
        var socket = PeerSocket.Create();
        Stream? stream = null;
        try
        {
            await socket.ConnectAsync(host, port, limit.Token).ConfigureAwait(false);
            PeerSocket.RepeatEvenly(socket);
            var plain = new NetworkStream(socket, ownsSocket: true);
            stream = plain;
            if (tls is not null)
                stream = await tls.ConnectAsync(plain, host, limit.Token).ConfigureAwait(false);
            await stream.WriteAsync(greeting.ToBytes(), limit.Token).ConfigureAwait(false);
            await stream.ReadExactlyAsync(new byte[1], limit.Token).ConfigureAwait(false);
            return new OutgoingConnection(socket, stream, maxMessageBytes, log);
        }
        catch (Exception e)
        {
            socket.Dispose();
            if (stream is not null)
                await stream.DisposeAsync().ConfigureAwait(false);
            if (e is OperationCanceledException)
                throw new TimeoutException($"no answer within {OpeningLimit.TotalSeconds} s", e);
            throw;
        }
    }

    /// <summary>Sends <paramref name="message"/> to the actor with the path <paramref name="actor"/>. False when the connection is closed.</summary>
    public bool Send(string actor, object message)
    {
        lock (_gate)
        {
            if (_isClosed)
                return false;
            if (_waiting.Length > MaxWaitingBytes)
                return true;
            var start = _waiting.Length;
            _waiting.Int32(0);
            PeerMessage.Write(_waiting, actor, message);
            var length = _waiting.Length - start - 4;
            if (length > _maxMessageBytes)
            {
                _waiting.Truncate(start);
                _log.Error("a message of {0} bytes to {1} is not sent: akka.remote.dot-netty.tcp.maximum-frame-size is {2}", length, actor, _maxMessageBytes);
                return true;
            }

            _waiting.SetInt32(start, length);
            if (Cork.Hold(this) || !BeginWriting())
                return true;
        }

        _ = WriteWaitingAsync();
        return true;
    }

    public void Uncork()
    {
        lock (_gate)
        {
            if (!BeginWriting())
                return;
        }

        _ = WriteWaitingAsync();
    }

    /// <summary>Asks the other side for a sign of life. False when the connection is closed, or is closed now because no sign has come for too long.</summary>
    public bool IsAlive(TimeSpan now)
    {
        if (Volatile.Read(ref _answers) < _pings)
        {
            if (now - _pingedAt > LongestSilence && !HasUnreadAnswer())
                Dispose();
            return !_isClosed;
        }

        lock (_gate)
        {
            (_pings, _pingedAt) = (_pings + 1, now);
            _waiting.Int32(Ping);
            if (!BeginWriting())
                return !_isClosed;
        }

        _ = WriteWaitingAsync();
        return true;
    }

    public void Dispose()
    {
        lock (_gate)
            _isClosed = true;
        _stream.Dispose();
    }

    // The thread pool reads the answers. While the application blocks the pool, the connection still works, and no new one could open.
    private bool HasUnreadAnswer()
    {
        try
        {
            return _socket.Available > 0;
        }
        catch (Exception e) when (IsEnd(e))
        {
            return false;
        }
    }

    /// <summary>True when the caller must write, because no other thread does. The caller holds the lock.</summary>
    private bool BeginWriting()
    {
        if (_isClosed || _isWriting)
            return false;
        return _isWriting = true;
    }

    private async Task WriteWaitingAsync()
    {
        try
        {
            while (true)
            {
                lock (_gate)
                {
                    _writing.Truncate(0);
                    if (_waiting.Length == 0)
                    {
                        _isWriting = false;
                        return;
                    }

                    (_waiting, _writing) = (_writing, _waiting);
                }

                await _stream.WriteAsync(_writing.Memory).ConfigureAwait(false);
            }
        }
        catch (Exception e) when (IsEnd(e))
        {
            OnEnd();
        }
    }

    private async Task ReadAnswersAsync()
    {
        try
        {
            var bytes = new byte[16];
            for (int count; (count = await _stream.ReadAsync(bytes).ConfigureAwait(false)) > 0;)
                Interlocked.Add(ref _answers, count);
        }
        catch (Exception e) when (IsEnd(e))
        {
        }

        OnEnd();
    }

    private void OnEnd()
    {
        if (!_isClosed)
            _isClosedByPeer = true;
        Dispose();
    }

    /// <summary>True for the exceptions of a connection that has ended.</summary>
    public static bool IsEnd(Exception e) => e is IOException or SocketException or ObjectDisposedException or InvalidOperationException;
}
