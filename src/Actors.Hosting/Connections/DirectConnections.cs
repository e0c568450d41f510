using System.Collections.Concurrent;
using System.Net;
using System.Net.Sockets;
using System.Security.Cryptography;
using Actors.Hosting.Configuration;
using Actors.Timing;
using Actors.Wire;
using Akka.Actor;
using Akka.Configuration;
using Akka.Event;

namespace Actors.Hosting.Connections;

/// <summary>The direct connections between one actor system and the other processes that it talks to.</summary>
/// <remarks>
/// Messages of the replication and broadcast protocols take them instead of Akka.Remote, which needs several times as much processor time for a message. Each process opens
/// connections for its own messages. It learns the port of another process through Akka.Remote, so direct connections need no configuration. Where none can be opened, messages go by
/// Akka.Remote.
/// </remarks>
internal sealed class DirectConnections
{
    private const string Tcp = "akka.remote.dot-netty.tcp";

    public static readonly Config Serializer = ConfigurationFactory.ParseString($$"""
        akka.actor {
          serializers.actors-connections = "{{typeof(KeeperSerializer).FullName}}, Actors.Hosting"
          serialization-bindings."{{typeof(KeeperMessage).FullName}}, Actors.Hosting" = actors-connections
          serialization-identifiers."{{typeof(KeeperSerializer).FullName}}, Actors.Hosting" = 1644
        }
        """);

    private readonly ConcurrentDictionary<Address, Route> _routes = [];
    private readonly ConnectionTls? _tls;
    private readonly DirectConnectionSettings _settings;
    private readonly ILoggingAdapter _log;

    public DirectConnections(ExtendedActorSystem system, NodeSettings? node, NodePlatform platform, AkkaCheck akka)
    {
        _log = Logging.GetLogger(system, this);
        var config = system.Settings.Config.GetConfig(Tcp);
        MaxMessageBytes = (int)(config.GetByteSize("maximum-frame-size") ?? 128_000);
        Clock = platform.Clock;
        Backoff = new QuarantineBackoff(platform.Clock);
        _settings = node?.Direct ?? DirectBlock.Read(system.Settings.Config).Validated();
        Senders = new Senders(system, node?.Faults);
        var isSecured = config.GetBoolean("enable-ssl");
        _tls = isSecured ? ConnectionTls.Read(system, akka, _log) : null;
        AreAllowed = platform.HasSockets && _settings.Enabled && (!isSecured || _tls is not null);
        if (AreAllowed)
            Listen(config);
        // Akka creates its serializers again when an extension such as Akka.Persistence adds defaults. It then knows only those in the configuration.
        system.Settings.InjectTopLevelFallback(Serializer);
        Backoff.Subscribe(system);
        Keeper = system.SystemActorOf(ConnectionKeeper.Props(this), ConnectionKeeper.Name);
    }

    /// <summary>The size of the largest frame, here and in Akka.Remote.</summary>
    public int MaxMessageBytes { get; }

    /// <summary>Distinguishes this process from others that use its address before or after it.</summary>
    public UInt128 Process { get; } = BitConverter.ToUInt128(RandomNumberGenerator.GetBytes(16));

    /// <summary>False when they are switched off, or when Akka.Remote uses TLS with settings that only it can read.</summary>
    public bool AreAllowed { get; }

    /// <summary>Where this process accepts direct connections. Null when it accepts none.</summary>
    public ConnectionListener? Listener { get; private set; }

    /// <summary>The port to which other processes connect. 0 when this process accepts no direct connections.</summary>
    public int PublicPort => Listener is null ? 0 : _settings.PublicPort ?? Listener.Port;

    public IClock Clock { get; }

    public Senders Senders { get; }

    public IActorRef Keeper { get; }

    public QuarantineBackoff Backoff { get; }

    /// <summary>Called when a process refuses direct connections, with the reason, and with null when that has ended.</summary>
    public Action<Address, string?> Refused { get; set; } = (_, _) => { };

    /// <summary>The route to the process at <paramref name="address"/>.</summary>
    public Route To(Address address) => _routes.GetOrAdd(address, to => new Route(to, Keeper, Backoff));

    /// <summary>See <see cref="Route.IsClosedByPeer"/>. False for a route that is not in use.</summary>
    public bool HasClosed(Address address) => _routes.TryGetValue(address, out var route) && route.IsClosedByPeer;

    /// <summary>Notes that <paramref name="route"/> is in use, perhaps again.</summary>
    public void Remember(Route route) => _routes.TryAdd(route.Address, route);

    /// <summary>Notes that <paramref name="route"/> is not in use any more.</summary>
    public void Forget(Route route) => _routes.TryRemove(KeyValuePair.Create(route.Address, route));

    /// <exception cref="Exception">The other process cannot be reached, or refuses the connection.</exception>
    public Task<OutgoingConnection> OpenAsync(Route route, PortAnswer to, long path) =>
        OutgoingConnection.OpenAsync(route.Address.Host, to.Port, _tls, new Greeting(to.Process, route.Id, path), MaxMessageBytes, _log);

    // On the address that Akka.Remote binds. Its public address may belong to another machine.
    private void Listen(Config config)
    {
        var host = config.GetString("hostname") is { Length: > 0 } bound ? bound : IPAddress.Any.ToString();
        try
        {
            var at = new NodeAddress(host, _settings.Port ?? 0).EndPoint;
            Listener = new ConnectionListener(at, Process, _tls, Senders, MaxMessageBytes, ConnectionListener.LongestSilence, _log);
        }
        catch (SocketException e) when (_settings.Port is { } port)
        {
            throw new ConfigurationException(
                $"actors.direct.port = {port}: cannot listen on {new NodeAddress(host, port)}: {e.Message}", e);
        }
        catch (SocketException e)
        {
            _log.Warning("other processes send their messages by Akka.Remote, which is slower, because direct connections cannot be accepted on {0}: {1}", host, e.Message);
        }
    }
}
