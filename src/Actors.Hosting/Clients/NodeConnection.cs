using System.Net.Sockets;
using System.Security.Authentication;
using Actors.Hosting.Connections;
using Actors.Hosting.Platform;
using Actors.Wire;
using Akka.Actor;
using Akka.Event;
using Akka.Remote.Transport;
using Google.Protobuf;

namespace Actors.Hosting.Clients;

/// <summary>One connection of a client node to a node. Frames wait while it opens, and are lost when it has ended. Thread-safe.</summary>
internal sealed class NodeConnection(NodeAddress address, ByteString first, Senders receivers) : IHandleEventListener
{
    /// <summary>A node answers something each second. The connection is closed after so many silent seconds.</summary>
    private const int LongestSilence = 4;

    private const int MaxEarlyBytes = 4 << 20;

    public const int MaxFrameBytes = 16 << 20;

    private readonly List<ByteString> _early = [first];     // also the lock
    private readonly TaskCompletionSource<string> _end = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private volatile AssociationHandle? _open;
    private IGatewayEnd? _gateway;
    private int _silence;
    private int _earlyBytes;

    /// <inheritdoc cref="GatewayPort.Open"/>
    public Func<AssociationHandle, IGatewayEnd>? OpenGateway { get; init; }

    public bool HasAnswered { get; private set; }

    /// <summary>Opens the connection, and returns the reason when it has ended.</summary>
    public async Task<string> RunAsync(NodePlatform platform, ConnectionTls? tls, CancellationToken stop)
    {
        using var ended = new CancellationTokenSource();
        using var stopping = stop.Register(() => _end.TrySetResult("the client node has stopped"));
        var opening = OpenAsync(platform.ConnectAsync?.Invoke(address, ended.Token) ?? ConnectAsync(tls, ended.Token));
        var why = await _end.Task.ConfigureAwait(false);
        await ended.CancelAsync().ConfigureAwait(false);
        await opening.ConfigureAwait(false);
        _open?.Disassociate(why, NoLogger.Instance);
        Gateway()?.OnClosed();
        return why;
    }

    public void Send(ByteString frame)
    {
        lock (_early)
        {
            if (_open is null && _earlyBytes < MaxEarlyBytes)
            {
                _early.Add(frame);
                _earlyBytes += frame.Length;
            }

            _open?.Write(frame);
        }
    }

    /// <summary>Called each second.</summary>
    public void Tick()
    {
        if (++_silence > LongestSilence)
            _end.TrySetResult($"no answer within {LongestSilence} s");
    }

    public void Notify(IHandleEvent ev)
    {
        if (ev is not InboundPayload frame)
        {
            _end.TrySetResult($"it has closed the connection{(HasAnswered ? "" : "; unless it is starting, compare its actors.tls")}");
            return;
        }

        try
        {
            (_silence, HasAnswered) = (0, true);
            if (GatewayPort.TryUnwrap(frame.Payload, out var answer))
                Gateway()?.Receive(answer);
            else
                ClientFrames.Deliver(frame.Payload, receivers);
        }
        catch (MalformedException e)
        {
            _end.TrySetResult($"it is not a node that serves client nodes: {e.Message}");
        }
    }

    // Without the shutdown, the node would log a reset.
    private static void Close(Socket socket)
    {
        try
        {
            if (socket.Connected)
                socket.Shutdown(SocketShutdown.Both);
        }
        catch (Exception e) when (e is SocketException or ObjectDisposedException)
        {
            // the node has closed it first, or is no longer trusted
        }

        socket.Close();
    }

    private IGatewayEnd? Gateway()
    {
        lock (_early)
            return _open is null ? null : _gateway ??= OpenGateway?.Invoke(_open);
    }

    private async Task<AssociationHandle> ConnectAsync(ConnectionTls? tls, CancellationToken ended)
    {
        var socket = PeerSocket.Create();
        ended.Register(() => Close(socket));
        var host = address.Host.Trim('[', ']');
        await socket.ConnectAsync(host, address.Port, ended).ConfigureAwait(false);
        var plain = new NetworkStream(socket);
        var stream = tls is null ? plain : await tls.ConnectAsync(plain, host, ended).ConfigureAwait(false);
        return new StreamAssociation(Address.AllSystems, Address.AllSystems, stream, MaxFrameBytes);
    }

    private async Task OpenAsync(Task<AssociationHandle> connecting)
    {
        try
        {
            var open = await connecting.ConfigureAwait(false);
            open.ReadHandlerSource.SetResult(this);
            lock (_early)
            {
                _early.ForEach(frame => open.Write(frame));
                _early.Clear();
                _open = open;
            }
        }
        catch (Exception e) when (e is AuthenticationException or OperationCanceledException || OutgoingConnection.IsEnd(e))
        {
            _end.TrySetResult(e.Message);
        }
    }
}
