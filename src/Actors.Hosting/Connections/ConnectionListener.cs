using System.Buffers.Binary;
using System.Net;
using System.Net.Sockets;
using System.Security.Authentication;
using System.Text;
using Actors.Wire;
using Akka.Event;

namespace Actors.Hosting.Connections;

/// <summary>Accepts the direct connections of other processes, and reads each on a thread of its own.</summary>
/// <remarks>A thread that waits for a connection is woken by the kernel alone. Other ways to read wake two threads for each batch of messages.</remarks>
internal sealed class ConnectionListener : IDisposable
{
    private const int MaxConnections = 500;
    private const int BufferBytes = 64 << 10;
    private static readonly TimeSpan GreetingLimit = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(100);

    private readonly Socket _socket;
    private readonly UInt128 _process;
    private readonly ConnectionTls? _tls;
    private readonly Senders _senders;
    private readonly int _maxMessageBytes;
    private readonly ILoggingAdapter _log;
    private readonly HashSet<Socket> _open = [];    // also the lock
    private bool _isDisposed;

    /// <exception cref="SocketException">This machine does not have the address.</exception>
    public ConnectionListener(IPAddress at, UInt128 process, ConnectionTls? tls, Senders senders, int maxMessageBytes, ILoggingAdapter log)
    {
        (_process, _tls, _senders, _maxMessageBytes, _log) = (process, tls, senders, maxMessageBytes, log);
        _socket = new Socket(at.AddressFamily, SocketType.Stream, ProtocolType.Tcp);
        try
        {
            _socket.Bind(new IPEndPoint(at, 0));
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
            foreach (var socket in _open)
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
                var socket = _socket.Accept();
                if (Add(socket))
                    Start(() => Serve(socket));
                else
                    socket.Dispose();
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

    private bool Add(Socket socket)
    {
        lock (_open)
            return !_isDisposed && _open.Count < MaxConnections && _open.Add(socket);
    }

    private void Serve(Socket socket)
    {
        var from = "";
        try
        {
            from = socket.RemoteEndPoint?.ToString() ?? "";     // throws when the listener has just closed the socket
            socket.NoDelay = true;
            Stream stream = new NetworkStream(socket);
            Greeting? greeting;
            using (new Timer(_ => socket.Dispose(), null, GreetingLimit, Timeout.InfiniteTimeSpan))
            {
                if (_tls is not null)
                    stream = _tls.Accept(stream, from);
                greeting = Greeting.Read(stream);
            }

            if (greeting is not { } known || known.Process != _process)
                return;
            stream.WriteByte(1);
            Read(stream, _senders.Of(known.Route), known.Path);
        }
        catch (MalformedException e)
        {
            _log.Warning("closed the direct connection from {0}: {1}", from, e.Message);
        }
        catch (Exception e) when (e is AuthenticationException || OutgoingConnection.IsEnd(e))
        {
            // the other side reports what this means for it
        }
        finally
        {
            lock (_open)
                _open.Remove(socket);
            socket.Dispose();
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
        Span<char> name = stackalloc char[Math.Min(actor.Length, 1024)];
        return !Encoding.UTF8.TryGetChars(actor, name, out var count)
            ? throw new MalformedException("the path of an actor is too long")
            : sender.Deliver(path, _senders.Actor(name[..count]), message);
    }
}
