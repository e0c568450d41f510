using System.Reflection;
using System.Text.Json;
using Actors.Hosting.Connections;
using Akka.Actor;
using Akka.Configuration;
using Akka.Remote.Transport;
using Google.Protobuf;

namespace Actors.Hosting.Clients;

/// <summary>Stands in front of the transport of Akka.Remote, and takes over the connections that client nodes open to its port.</summary>
/// <remarks>So a client node needs no second port, and Akka.Remote keeps no record of it. The port's TLS applies to both.</remarks>
internal sealed class SharedTransport : Transport
{
    private const string Tcp = "akka.remote.dot-netty.tcp";
    private const string Inner = "shared-transport-class";
    private const string AkkasOwn = "Akka.Remote.Transport.DotNetty.TcpTransport, Akka.Remote";

    private readonly Transport _inner;
    private readonly ClientConnections _clients;
    private readonly SharedPort _port;

    /// <summary>Akka calls it with the block <c>akka.remote.dot-netty.tcp</c>.</summary>
    public SharedTransport(ActorSystem system, Config config)
    {
        var type = Type.GetType(config.GetString(Inner), throwOnError: true)!;
        const BindingFlags Flags = BindingFlags.Public | BindingFlags.Instance | BindingFlags.DoNotWrapExceptions;
        _inner = (Transport)Activator.CreateInstance(type, Flags, null, [system, config], null)!;
        (System, Config, SchemeIdentifier, MaximumPayloadBytes) = (system, config, _inner.SchemeIdentifier, _inner.MaximumPayloadBytes);
        var parts = HostParts.Of(system);
        _clients = parts.ClientConnections;
        _port = parts.SharedPort;
        _port.Transport = _inner;
    }

    /// <summary>HOCON that puts this class in front of the transport in <paramref name="config"/>.</summary>
    /// <param name="hasIdentity">True with <c>actors.tls.folder</c>.</param>
    public static string Around(Config config, bool hasIdentity) => $$"""
        {{Tcp}} {
          transport-class = "{{typeof(SharedTransport).FullName}}, Actors.Hosting"
          {{Inner}} = {{JsonSerializer.Serialize(InnerOf(config, hasIdentity))}}
        }
        """;

    /// <summary>HOCON that replaces the transport behind this class, whether it is added before or after <see cref="Around"/>.</summary>
    public static string Behind(string transport) => $"{Tcp}.{Inner} = {JsonSerializer.Serialize(transport)}";

    public override bool IsResponsibleFor(Address remote) => _inner.IsResponsibleFor(remote);

    public override Task<AssociationHandle> Associate(Address remoteAddress) => _inner.Associate(remoteAddress);

    public override Task<bool> ManagementCommand(object message) => _inner.ManagementCommand(message);

    public override Task<bool> Shutdown() => _inner.Shutdown();

    public override async Task<(Address, TaskCompletionSource<IAssociationEventListener>)> Listen()
    {
        var (address, inner) = await _inner.Listen().ConfigureAwait(false);
        var akka = new TaskCompletionSource<IAssociationEventListener>();
        _ = PassOnAsync();
        return (address, akka);

        async Task PassOnAsync() => inner.TrySetResult(new Acceptor(await akka.Task.ConfigureAwait(false), this));
    }

    // Akka's own transport does not tell which certificate a connection has. So it can neither limit one, nor close its connections.
    private static string InnerOf(Config config, bool hasIdentity)
    {
        if (config.IsEmpty || config.GetConfig(Tcp) is not { IsEmpty: false } tcp)
            return AkkasOwn;
        var given = tcp.GetString(Inner) ?? tcp.GetString("transport-class") ?? AkkasOwn;
        var isAkkas = given.Split(',')[0].Trim() == AkkasOwn.Split(',')[0];
        return hasIdentity && isAkkas && StreamTransport.HasDefaultFrames(tcp) ? StreamTransport.ClassName : given;
    }

    private IHandleEventListener? ReaderFor(ByteString firstFrame, AssociationHandle connection) =>
        ClientFrames.IdIn(firstFrame) is { } id ? _clients.Add(id, connection) : _port.Accept?.Invoke(firstFrame, connection);

    private sealed class Acceptor(IAssociationEventListener akka, SharedTransport owner) : IAssociationEventListener
    {
        public void Notify(IAssociationEvent ev) =>
            akka.Notify(ev is InboundAssociation inbound ? new InboundAssociation(new Accepted(inbound.Association, owner)) : ev);
    }

    /// <summary>A connection belongs to Akka.Remote, which also closes a silent one, unless its first frame is one of ours.</summary>
    private sealed class Accepted : AssociationHandle, IHandleEventListener
    {
        private readonly AssociationHandle _inner;
        private readonly SharedTransport _owner;
        private IHandleEventListener _reader = null!;
        private bool _hasFrame;
        private volatile bool _isTaken;

        public Accepted(AssociationHandle inner, SharedTransport owner) : base(inner.LocalAddress, inner.RemoteAddress)
        {
            _inner = inner;
            _owner = owner;
            _ = ReadAsync();
        }

        public override bool Write(ByteString payload) => _isTaken || _inner.Write(payload);

        [Obsolete("Only Akka.Remote calls it.")]
        public override void Disassociate()
        {
            if (!_isTaken)
                _inner.Disassociate();
        }

        public void Notify(IHandleEvent ev)
        {
            if (!_hasFrame && ev is InboundPayload first && _owner.ReaderFor(first.Payload, _inner) is { } reader)
            {
                _isTaken = true;
                _reader.Notify(new Disassociated(DisassociateInfo.Shutdown));
                _reader = reader;
            }
            else
            {
                _reader.Notify(ev);
            }

            _hasFrame = true;
        }

        private async Task ReadAsync()
        {
            _reader = await ReadHandlerSource.Task.ConfigureAwait(false);
            _inner.ReadHandlerSource.TrySetResult(this);
        }
    }
}
