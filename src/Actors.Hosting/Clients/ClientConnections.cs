using System.Collections.Concurrent;
using Actors.Hosting.Connections;
using Actors.Replication;
using Actors.Wire;
using Akka.Actor;
using Akka.Event;
using Akka.Remote.Transport;
using Google.Protobuf;

namespace Actors.Hosting.Clients;

/// <summary>The connections that client nodes have opened to this node. Answers take them too. They need no threads.</summary>
internal sealed class ClientConnections(ExtendedActorSystem system, GatewayPort gateways)
{
    /// <summary>A client node sends something each second. Its connection is closed after so many silent seconds.</summary>
    private const int LongestSilence = 10;

    private readonly ConcurrentDictionary<string, Connection> _open = [];
    private volatile Senders? _receivers;

    public int Count => _open.Count;

    /// <summary>Keeps connections from now on. Until then, and on a client node, each one is closed at once.</summary>
    public void Serve(Senders receivers, Jobs jobs)
    {
        _receivers = receivers;
        jobs.RepeatAction("close the connections of silent client nodes", TimeSpan.FromSeconds(1), () =>
        {
            foreach (var connection in _open.Values.Where(connection => ++connection.Silence > LongestSilence))
                connection.Close();
        });
    }

    /// <summary>Takes a connection, and returns its reader. It replaces an earlier one of the same client node.</summary>
    public IHandleEventListener Add(string id, AssociationHandle handle) => Add(id, handle, isCallsOnly: false);

    /// <summary>Takes a connection with a <see cref="CallsOnly"/> certificate, before its first frame.</summary>
    public void AddCallsOnly(AssociationHandle handle) => handle.ReadHandlerSource.SetResult(new CallsOnlyStart(this, handle, system.Log));

    /// <summary>The actor behind the return address of a client node; null for any other address.</summary>
    public IActorRef? Find(string address)
    {
        var path = ClientFrames.Scheme.Length + ClientFrames.IdLength;
        if (address.Length <= path || !address.StartsWith(ClientFrames.Scheme, StringComparison.Ordinal))
            return null;
        var id = address[ClientFrames.Scheme.Length..path];
        Func<object, object>? limit = id.StartsWith(CallsOnlyVisits.Mark, StringComparison.Ordinal) ? CallsOnlyVisits.LimitAnswer : null;
        return ClientFrames.RefTo(address[path..], frame => _open.GetValueOrDefault(id)?.Handle.Write(frame), system.Provider, limit);
    }

    private Connection Add(string sentId, AssociationHandle handle, bool isCallsOnly)
    {
        var wantsGateway = _receivers is not null && sentId.StartsWith(GatewayPort.ClientMark, StringComparison.Ordinal);
        var gateway = wantsGateway ? gateways.Open?.Invoke(handle) : null;
        var id = isCallsOnly ? CallsOnlyVisits.Mark + sentId[CallsOnlyVisits.Mark.Length..] : sentId;
        var connection = new Connection(this, id, handle, system.Log) { Gateway = gateway, IsCallsOnly = isCallsOnly };
        while (!_open.TryAdd(id, connection))
            _open.GetValueOrDefault(id)?.Close();
        if (_receivers is null)
            connection.Close();
        return connection;
    }

    /// <summary>Closes the connection, unless its first frame is that of a client, and comes in time.</summary>
    private sealed class CallsOnlyStart : IHandleEventListener
    {
        private readonly ClientConnections _all;
        private readonly AssociationHandle _handle;
        private readonly ILoggingAdapter _log;
        private readonly ITimer _limit;
        private Connection? _connection;
        private bool _hasBegun;

        public CallsOnlyStart(ClientConnections all, AssociationHandle handle, ILoggingAdapter log)
        {
            _all = all;
            _handle = handle;
            _log = log;
            _limit = TimeProvider.System.CreateTimer(
                _ => Close(), state: null, TimeSpan.FromSeconds(LongestSilence), Timeout.InfiniteTimeSpan);
        }

        public void Notify(IHandleEvent ev)
        {
            if (_hasBegun)
            {
                _connection?.Notify(ev);
                return;
            }

            _hasBegun = true;
            _limit.Dispose();
            if (ev is not InboundPayload first)
                return;
            if (ClientFrames.IdIn(first.Payload) is { } id)
            {
                _connection = _all.Add(id, _handle, isCallsOnly: true);
                return;
            }

            _log.Warning("closed the connection from {0}: its certificate is only for a thin client", _handle.RemoteAddress.Host);
            Close();
        }

        private void Close() => _handle.Disassociate("it is no thin client", NoLogger.Instance);
    }

    private sealed class Connection(ClientConnections all, string id, AssociationHandle handle, ILoggingAdapter log) : IHandleEventListener
    {
        private volatile bool _isClosed;
        private bool _hasWarned;

        public AssociationHandle Handle => handle;

        public IGatewayEnd? Gateway { get; init; }

        public required bool IsCallsOnly { get; init; }

        public int Silence { get; set; }

        public void Notify(IHandleEvent ev)
        {
            try
            {
                Silence = 0;
                if (ev is not InboundPayload frame)
                    Close();
                else if (!_isClosed && GatewayPort.TryUnwrap(frame.Payload, out var call))
                    Gateway?.Receive(call);
                else if (!_isClosed && IsCallsOnly)
                    DeliverVisit(frame.Payload);
                else if (!_isClosed)
                    ClientFrames.Deliver(frame.Payload, all._receivers!);
            }
            catch (MalformedException e)
            {
                log.Warning("closed the connection of the client node at {0}: {1}", handle.RemoteAddress.Host, e.Message);
                Close();
            }
        }

        public void Close()
        {
            _isClosed = true;
            Gateway?.OnClosed();
            if (all._open.TryRemove(KeyValuePair.Create(id, this)))
                handle.Disassociate("the client node has gone", NoLogger.Instance);
        }

        // The actor that the frame names is ignored.
        private void DeliverVisit(ByteString frame)
        {
            if (CallsOnlyVisits.Limit(PeerMessage.Read(frame.Memory, out _), id) is { } visit)
            {
                all._receivers!.Actor($"/user/{ReplicationNode.Name}").Tell(visit, ActorRefs.NoSender);
            }
            else if (!_hasWarned)
            {
                _hasWarned = true;
                log.Warning(
                    "requests to groups from {0} are dropped: its certificate is only for calls and topics", handle.RemoteAddress.Host);
            }
        }
    }
}
