using System.Globalization;
using System.Runtime.CompilerServices;
using System.Runtime.Serialization;
using Actors.Calls;
using Actors.EntityRuntime;
using Actors.Flow;
using Actors.Hosting.Clients;
using Actors.Hosting.Connections;
using Actors.Hosting.NamedTypes;
using Actors.Indexes;
using Actors.Persistence;
using Actors.Persistence.Failover;
using Actors.Persistence.Projections;
using Actors.Wire;
using Akka.Actor;
using Akka.Cluster.Sharding;
using Akka.Event;
using Akka.Remote.Transport;

namespace Actors.ThinClients;

/// <summary>The node's end of one client's connection. It bounds the client's calls, and reads only declared names from it.</summary>
internal sealed class ClientSession(
    ExtendedActorSystem system, GatewayFeature gateway, AssociationHandle connection, CallTable table, NodeCredit credit,
    Func<EntityProjectionWait> waits) : IGatewayEnd
{
    private const string Full = "this client has too many open calls at one node: send fewer at a time";

    /// <summary>With so many unsent bytes, new calls are refused. Beyond twice as many, not even the refusals are read.</summary>
    private const int MaxUnsentBytes = UnsentReplies.MaxBytes;

    private readonly OpenRequests _open = new();
    private readonly CallPayloads _payloads = new(system);
    private readonly UnsentReplies _replies = new();
    private volatile bool _isClosed;

    public bool IsClosed => _isClosed;

    public bool HasRequests => _open.HasCalls;

    private long UnsentBytes => (connection as StreamAssociation)?.WaitingBytes ?? 0;

    public void Receive(ReadOnlyMemory<byte> frame)
    {
        var request = CallFrame.Read(frame);
        if (request.Kind is FrameKind.Cancel)
            _open.Cancel(request.Call);
        else
            _ = ServeAsync(request, frame.Length);
    }

    public void OnClosed()
    {
        _isClosed = true;
        _open.CancelAll();
    }

    public void Send(GatewayOffer offer) => Write(new CallFrame { Kind = FrameKind.Offer, Payload = offer.Encode() });

    private static TimeSpan TimeoutOf(CallFrame frame) => TimeSpan.FromMilliseconds(Math.Clamp(frame.Timeout, 1, int.MaxValue));

    private static KeyNotFoundException Unknown(CallFrame frame) => new($"this node has no '{frame.Region}' for {frame.Kind}");

    private async Task ServeAsync(CallFrame request, int bytes)
    {
        var answer = new CallFrame { Kind = FrameKind.Reply, Call = request.Call };
        var open = UnsentBytes > MaxUnsentBytes ? null : _open.TryAdd(request, bytes);
        object? reply;
        try
        {
            reply = open is null
                ? new CallRefusal(Full, IsOverload: true)
                : await RunAsync(request, answer, open.Stop.Token).ConfigureAwait(false);
        }
        catch (Exception e) when (e is AskTimeoutException or OperationCanceledException)
        {
            return;     // the client has its own timeout
        }
        catch (Exception e)
        {
            reply = new Status.Failure(e);
        }
        finally
        {
            if (open is not null)
                _open.Remove(open);
        }

        answer.Credit = credit.Current;
        _payloads.WriteAnswer(answer, reply);
        if (!UnsentReplies.IsLarge(answer))
        {
            Write(answer);
            return;
        }

        // Otherwise each thread could add one more, and the connection would be closed.
        lock (_replies)
        {
            _replies.Bound(answer, _payloads, isQueueFull: UnsentBytes > StreamAssociation.MaxWaitingBytes);
            Write(answer);
        }
    }

    private async Task<object?> RunAsync(CallFrame request, CallFrame answer, CancellationToken stop)
    {
        switch (request.Kind)
        {
            case FrameKind.Request or FrameKind.Tell:
                return await CallAsync(request, answer, stop).ConfigureAwait(false);
            case FrameKind.AwaitProjection when gateway.Declared.Durable.TryGetValue(request.Region, out var entity):
                await waits().RunAsync(request.Manifest, entity.Class.Type, IdIn(request), TimeoutOf(request), stop).ConfigureAwait(false);
                return null;
            case FrameKind.Publish:
                await TopicOf(request).PublishAsync(request.Payload, stop).ConfigureAwait(false);
                return null;
            case FrameKind.Fetch:
                return (await TopicOf(request).FetchAsync(request.Sequence).ConfigureAwait(false)).Encode();
            case FrameKind.Query or FrameKind.Watch when gateway.Indexes.TryGetValue(request.Region, out var index):
                return await GatewayIndex.ServeAsync(index, request, stop).ConfigureAwait(false);
            default:
                throw Unknown(request);
        }
    }

    private async Task<object?> CallAsync(CallFrame request, CallFrame answer, CancellationToken stop)
    {
        var region = gateway.Regions.GetValueOrDefault(request.Region) ?? throw Unknown(request);
        var id = IdIn(request);
        if (Read(request, out var message) is { } unreadable)
            return new CallRefusal($"{system.Provider.DefaultAddress} cannot read a message to '{request.Region}': {unreadable.Message}");

        // Each actor answers Identify, and takes it after the message.
        var isTell = request.Kind is FrameKind.Tell;
        if (isTell)
            region.Tell(new ShardingEnvelope(id, message!), ActorRefs.NoSender);
        var call = new RelayedCall(table, answer)
        {
            Recipient = region,
            Request = new ShardingEnvelope(id, isTell ? new Identify(messageId: null) : message!),
            Repeats = false,
            IsNested = isTell,      // a confirmation must not be refused after its Tell was sent
            TraceParent = request.TraceParent is "" ? null : request.TraceParent,
        };
        var reply = (await call.RunAsync(TimeoutOf(request), stop).ConfigureAwait(false)).Value;
        var shards = gateway.Declared.Shards[request.Region];
        var shard = EntityIds.ShardOf(request.Entity, shards).ToString(CultureInfo.InvariantCulture);
        if (ActorTree.ShardIn(region, shard) is not null)
            answer.ShardCount = shards;
        return isTell && reply is ActorIdentity ? null : reply;
    }

    private SerializationException? Read(CallFrame request, out object? message)
    {
        const string Unnamed = "a node reads only declared names from a client: give the message a [Name]";
        if (request.Serializer is not (NamedTypeSerializer.Id or EntitySerializer.Id))
            throw new SerializationException(Unnamed);
        var failure = _payloads.Read(request, out message);
        var isNamed = message is EntityRequest { Transaction: null } ask
            ? new ByteReader(ask.Payload).Int32() == NamedTypeSerializer.Id
            : message is not EntityMessage;
        return isNamed ? failure : throw new SerializationException(Unnamed);
    }

    private string IdIn(CallFrame request) =>
        IdTypes.Normalize(request.Region, gateway.Declared.IdTypeByName.GetValueOrDefault(request.Region), request.Entity);

    private NodeTopic TopicOf(CallFrame request) =>
        gateway.Declared.Topics.GetValueOrDefault(request.Region)?.OnNode ?? throw Unknown(request);

    // The client repeats its asks at another node then.
    private void Write(CallFrame frame)
    {
        var isUnread = UnsentBytes > 2 * MaxUnsentBytes;
        if (_isClosed || (!isUnread && StreamAssociation.Enqueue(connection, GatewayPort.Wrap(frame.Encode().Written))))
            return;
        _isClosed = true;
        if (isUnread)
        {
            Logging.GetLogger(system, typeof(ClientSession)).Warning(
                "closed the connection of the client at {0}, because it sends calls and does not read their answers",
                connection.RemoteAddress.Host);
        }

        connection.Disassociate("the client does not read its replies", NoLogger.Instance);
    }

    /// <summary>Its result is the first message that it gets, also a failure or a refusal.</summary>
    private sealed class RelayedCall(CallTable table, CallFrame answer) : OpenCall<StrongBox<object?>>(table)
    {
        protected override void TellInternal(object message, IActorRef sender)
        {
            answer.IsForwarded = IsForwarded;
            base.TellInternal(new StrongBox<object?>(message), sender);
        }
    }
}
