using System.Diagnostics.CodeAnalysis;
using System.Net;
using System.Net.Sockets;
using System.Security.Authentication;
using Actors.Hosting.Clients;
using Akka.Actor;
using Akka.Configuration;
using Akka.Event;
using Akka.Remote.Transport;

namespace Actors.Hosting.Connections;

/// <summary>A transport for Akka.Remote, with or without TLS. It has the addresses and frames of Akka's own.</summary>
/// <remarks>
/// Akka's transport sends no intermediate certificates, and downloads those that it lacks.
/// It has no setting against this. It also wakes a thread and calls the system for each message, unless it holds messages back.
/// </remarks>
[SuppressMessage("Design", "CA1001:Types that own disposable fields should be disposable", Justification = "Akka calls Shutdown.")]
internal sealed class StreamTransport : Transport
{
    private const int MaxHandshakes = 256;
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(100);

    private readonly TaskCompletionSource<IAssociationEventListener> _akka = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly HashSet<StreamAssociation> _open = [];    // also the lock
    private readonly List<Socket> _handshakes = [];         // oldest first
    private readonly ClientConnections _clients;
    private readonly ConnectionTls? _tls;
    private readonly TimeSpan _openingLimit;
    private Socket? _listener;
    private Address _address = Address.AllSystems;
    private volatile bool _isShutDown;

    /// <summary>Akka calls it with the block <c>akka.remote.dot-netty.tcp</c>.</summary>
    public StreamTransport(ActorSystem system, Config config)
    {
        var isSecured = config.GetBoolean("enable-ssl");
        (System, Config, SchemeIdentifier) = (system, config, isSecured ? "ssl.tcp" : "tcp");
        MaximumPayloadBytes = config.GetByteSize("maximum-frame-size") ?? 128_000;
        _openingLimit = config.GetTimeSpan("connection-timeout");
        var log = Logging.GetLogger(system, typeof(StreamTransport));
        var parts = HostParts.Of(system);
        _clients = parts.ClientConnections;
        if (isSecured)
            _tls = ConnectionTls.Read(system, parts.AkkaCheck, log) ?? ApplicationTls.Read(system, config, parts.AkkaCheck, log);
        if (!HasDefaultFrames(config))
        {
            throw new ConfigurationException(
                "with actors.tls or BufferedTransport, byte-order and enable-backwards-compatibility must keep Akka's defaults");
        }

        _tls?.Identity?.IsRenewedEverywhere = true;
        _tls?.AdmitsCallsOnly = true;
    }

    public static string ClassName { get; } = $"{typeof(StreamTransport).FullName}, Actors.Hosting";

    /// <param name="tcp">The block <c>akka.remote.dot-netty.tcp</c>.</param>
    public static bool HasDefaultFrames(Config tcp) =>
        tcp.GetString("byte-order", "") != "big-endian" && !tcp.GetBoolean("enable-backwards-compatibility");

    public override bool IsResponsibleFor(Address remote) => true;

    public override async Task<(Address, TaskCompletionSource<IAssociationEventListener>)> Listen()
    {
        if (_tls?.Own is { } certificate)
            await certificate.StartAsync(System.Scheduler).ConfigureAwait(false);
        var host = Config.GetString("hostname") is { Length: > 0 } bound ? bound : IPAddress.Any.ToString();
        var at = new NodeAddress(host, Config.GetInt("port")).EndPoint;
        _listener = new Socket(at.AddressFamily, SocketType.Stream, ProtocolType.Tcp);
        if (at.Address.Equals(IPAddress.IPv6Any))
            _listener.DualMode = true;
        if (Config.GetString("tcp-reuse-addr") is "on" or "true")
            _listener.SetSocketOption(SocketOptionLevel.Socket, SocketOptionName.ReuseAddress, true);
        _listener.Bind(at);
        _listener.Listen();
        _address = AddressOf(
            Config.GetString("public-hostname") is { Length: > 0 } name ? name : host,
            Config.GetInt("public-port") is > 0 and var port ? port : ((IPEndPoint)_listener.LocalEndPoint!).Port);
        _ = AcceptAsync(_listener);
        return (_address, _akka);
    }

    public override async Task<AssociationHandle> Associate(Address remoteAddress)
    {
        using var limit = new CancellationTokenSource(_openingLimit);
        try
        {
            var (host, port) = (remoteAddress.Host.Trim('[', ']'), remoteAddress.Port ?? 0);
            return Open(await ConnectionTls.OpenAsync(_tls, host, port, limit.Token).ConfigureAwait(false), remoteAddress);
        }
        catch (Exception e) when (IsRefusal(e))
        {
            var reason = e is OperationCanceledException ? $"no answer within {_openingLimit.TotalSeconds} s" : e.Message;
            throw new InvalidAssociationException($"cannot connect to {remoteAddress}: {reason}");
        }
    }

    public override async Task<bool> Shutdown()
    {
        List<StreamAssociation> open;
        lock (_open)
        {
            _isShutDown = true;
            open = [.. _open];
            _handshakes.ToList().ForEach(socket => socket.Dispose());
        }

        _listener?.Dispose();
        open.ForEach(association => association.Close());
        await Task.WhenAll(open.Select(association => association.Closed)).ConfigureAwait(false);
        return true;
    }

    private static bool IsRefusal(Exception e) => e is AuthenticationException or OperationCanceledException || OutgoingConnection.IsEnd(e);

    private Address AddressOf(string host, int port) => new(
        SchemeIdentifier,
        System.Name,
        IPAddress.TryParse(host, out var ip) && ip.AddressFamily is AddressFamily.InterNetworkV6 ? $"[{ip}]" : host,
        port);

    private async Task AcceptAsync(Socket listener)
    {
        var akka = await _akka.Task.ConfigureAwait(false);
        while (!_isShutDown)
        {
            try
            {
                var socket = await listener.AcceptAsync().ConfigureAwait(false);
                lock (_open)
                {
                    // The oldest connection gives way, so idle ones cannot keep the nodes out.
                    _handshakes.Add(socket);
                    if (_handshakes.Count > MaxHandshakes)
                        _handshakes[^(MaxHandshakes + 1)].Dispose();
                }

                _ = Task.Run(() => SecureAsync(socket, akka));
            }
            catch (Exception e) when (e is SocketException or ObjectDisposedException)
            {
                await Task.Delay(Pause).ConfigureAwait(false);      // this process stops, or has no descriptor left
            }
        }
    }

    private async Task SecureAsync(Socket socket, IAssociationEventListener akka)
    {
        using var limit = new CancellationTokenSource(_openingLimit);
        try
        {
            socket.NoDelay = true;
            var from = (IPEndPoint)socket.RemoteEndPoint!;
            var plain = new NetworkStream(socket, ownsSocket: true);
            var stream = _tls is null ? plain : await _tls.AcceptAsync(plain, $"{from}", limit.Token).ConfigureAwait(false);
            var isCallsOnly = _tls?.IsCallsOnly(stream) is true;
            var association = Open(stream, AddressOf($"{from.Address}", from.Port));
            if (isCallsOnly)
                _clients.AddCallsOnly(association);     // neither Akka.Remote nor another protocol sees it
            else
                akka.Notify(new InboundAssociation(association));
        }
        catch (Exception e) when (IsRefusal(e))
        {
            socket.Dispose();       // a refused certificate is in the log already
        }
        finally
        {
            lock (_open)
                _handshakes.Remove(socket);
        }
    }

    private StreamAssociation Open(Stream stream, Address remote)
    {
        var association = new StreamAssociation(_address, remote, stream, (int)MaximumPayloadBytes);
        _ = KeepAsync(association);
        return association;
    }

    private async Task KeepAsync(StreamAssociation association)
    {
        lock (_open)
            _open.Add(association);
        if (_isShutDown)
            association.Close();
        await association.Closed.ConfigureAwait(false);
        lock (_open)
            _open.Remove(association);
    }
}
