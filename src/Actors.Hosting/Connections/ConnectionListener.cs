using System.Buffers.Binary;
using System.Net;
using System.Net.Sockets;
using System.Security.Authentication;
using Actors.Wire;
using Akka.Event;

namespace Actors.Hosting.Connections;

/// <summary>Accepts the direct connections of other processes, and reads each on a thread of its own once it has greeted.</summary>
/// <remarks>A thread that waits for a connection is woken by the kernel alone. Other ways to read wake two threads for each batch of messages.</remarks>
internal sealed class ConnectionListener : IDisposable
{
    /// <summary>A peer pings each second. A connection that is silent for so long is dead, and must give its thread back.</summary>
    public static readonly TimeSpan LongestSilence = TimeSpan.FromSeconds(10);

    private const int MaxConnections = 500;
    private const int MaxGreetings = 64;
    private const int BufferBytes = 64 << 10;
    private static readonly TimeSpan GreetingLimit = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(100);

    private readonly Socket _socket;
    private readonly UInt128 _process;
    private readonly ConnectionTls? _tls;
    private readonly Senders _senders;
    private readonly int _maxMessageBytes;
    private readonly TimeSpan _longestSilence;
    private readonly ILoggingAdapter _log;
    private readonly List<Socket> _greeting = [];   // oldest first
    private readonly HashSet<Socket> _open = [];    // also the lock
    private bool _isDisposed;

    /// <exception cref="SocketException">This machine does not have the address, or the port is in use.</exception>
    public ConnectionListener(
        IPEndPoint at, UInt128 process, ConnectionTls? tls, Senders senders, int maxMessageBytes,
        TimeSpan longestSilence, ILoggingAdapter log)
    {
        (_process, _tls, _senders, _maxMessageBytes, _longestSilence, _log) = (process, tls, senders, maxMessageBytes, longestSilence, log);
        _socket = new Socket(at.AddressFamily, SocketType.Stream, ProtocolType.Tcp);
        try
        {
            _socket.Bind(at);
            _socket.Listen();
        }
        catch
        {
            _socket.Dispose();
            throw;
        }

        Start(Accept);
    }

    public int Port => ((IPEndPoint)_socket.LocalEndPoint!).Port;

    public void Dispose()
    {
        lock (_open)
        {
            _isDisposed = true;
            foreach (var socket in _open.Concat(_greeting))
                socket.Dispose();
        }

        _socket.Dispose();
    }

    private static void Start(Action run) => new Thread(() => run()) { Name = "direct-connection", IsBackground = true }.Start();

    private void Accept()
    {
        while (true)
        {
            try
            {
                _ = GreetAsync(_socket.Accept());
            }
            catch (Exception e) when (e is SocketException or ObjectDisposedException)
            {
                lock (_open)
                {
                    if (_isDisposed)
                        return;
                }

                Thread.Sleep(Pause);        // this process has no descriptor left
            }
        }
    }

    /// <summary>Gives the connection a thread if it has the greeting of a peer, and closes it otherwise.</summary>
    private async Task GreetAsync(Socket socket)
    {
        var isServed = false;
        try
        {
            BeginGreeting(socket);
            await Task.Yield();     // TLS must not delay the next connection
            var from = socket.RemoteEndPoint?.ToString() ?? "";
            socket.NoDelay = true;
            socket.ReceiveTimeout = socket.SendTimeout = (int)_longestSilence.TotalMilliseconds;
            using var limit = new CancellationTokenSource(GreetingLimit);
            var plain = new BlockingStream(socket);
            var stream = _tls is null ? plain : await _tls.AcceptAsync(plain, from, limit.Token).ConfigureAwait(false);
            if (await Greeting.ReadAsync(stream, limit.Token).ConfigureAwait(false) is { } greeting
                && greeting.Process == _process && Admit(socket))
            {
                Start(() => Serve(socket, stream, from, greeting));
                isServed = true;
            }
        }
        catch (Exception e) when (e is AuthenticationException or OperationCanceledException || OutgoingConnection.IsEnd(e))
        {
            // the other side reports what this means for it
        }
        catch (Exception e) when (e is OutOfMemoryException or ThreadStartException)
        {
            _log.Warning("a direct connection is refused, because this process can start no further thread: raise its limit of tasks");
        }
        finally
        {
            if (!isServed)
                Close(socket);
        }
    }

    // A peer greets at once. So the oldest connection gives way, and idle ones cannot keep the peers out.
    private void BeginGreeting(Socket socket)
    {
        lock (_open)
        {
            ObjectDisposedException.ThrowIf(_isDisposed, this);
            if (_greeting.Count == MaxGreetings)
                Close(_greeting[0]);
            _greeting.Add(socket);
        }
    }

    private bool Admit(Socket socket)
    {
        lock (_open)
            return _greeting.Remove(socket) && !_isDisposed && _open.Count < MaxConnections && _open.Add(socket);
    }

    private void Close(Socket socket)
    {
        lock (_open)
        {
            _greeting.Remove(socket);
            _open.Remove(socket);
        }

        socket.Dispose();
    }

    private void Serve(Socket socket, Stream stream, string from, Greeting greeting)
    {
        try
        {
            stream.WriteByte(1);
            Read(stream, _senders.Of(greeting.Route), greeting.Path);
        }
        catch (MalformedException e)
        {
            _log.Warning("closed the direct connection from {0}: {1}", from, e.Message);
        }
        catch (Exception e) when (OutgoingConnection.IsEnd(e))
        {
            // the other side has gone, or reports what this means for it
        }
        finally
        {
            Close(socket);
        }
    }

    /// <summary>Reads messages until the connection ends, or until a later path has brought a message.</summary>
    private void Read(Stream stream, Sender sender, long path)
    {
        var buffer = new byte[BufferBytes];
        var (from, to) = (0, 0);
        while (true)
        {
            using (Cork.Begin())
            {
                while (to - from >= 4)
                {
                    var length = BinaryPrimitives.ReadInt32LittleEndian(buffer.AsSpan(from));
                    if (length < 0 || length > _maxMessageBytes)
                        throw new MalformedException($"a message has {length} bytes, the limit is {_maxMessageBytes}");
                    if (to - from < 4 + length)
                    {
                        if (buffer.Length < 4 + length)
                            Array.Resize(ref buffer, 4 + length);
                        break;
                    }

                    if (length == OutgoingConnection.Ping)
                        stream.WriteByte(1);
                    else if (!Deliver(buffer.AsSpan(from + 4, length), sender, path))
                        return;
                    from += 4 + length;
                }
            }

            buffer.AsSpan(from, to - from).CopyTo(buffer);
            (from, to) = (0, to - from);
            var read = stream.Read(buffer.AsSpan(to));
            if (read == 0)
                return;
            to += read;
        }
    }

    private bool Deliver(ReadOnlySpan<byte> bytes, Sender sender, long path)
    {
        var message = PeerMessage.Read(bytes.ToArray(), out var actor);
        return sender.Deliver(path, _senders.Actor(actor), message);
    }
}
