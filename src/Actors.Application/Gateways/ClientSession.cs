using System.Diagnostics.CodeAnalysis;
using System.Globalization;
using System.Runtime.CompilerServices;
using System.Runtime.Serialization;
using Actors.Calls;
using Actors.Durable;
using Actors.Hosting.Clients;
using Actors.Hosting.NamedTypes;
using Actors.Persistence;
using Actors.Persistence.Failover;
using Actors.Persistence.Projections;
using Actors.Wire;
using Akka.Actor;
using Akka.Cluster.Sharding;
using Akka.Event;
using Akka.Remote.Transport;

namespace Actors.Gateways;

/// <summary>The node's end of one client's connection. It bounds the client's calls, and reads only declared names from it.</summary>
[SuppressMessage("Design", "CA1001:Types that own disposable fields should be disposable", Justification = "It has no timer.")]
internal sealed class ClientSession(ExtendedActorSystem system, GatewayFeature gateway, AssociationHandle connection) : IGatewayEnd
{
    public const int MaxCalls = 10_000;
    public const int MaxBytes = 16 << 20;

    private const string Full = "this client has too many open calls at one node: send fewer at a time";

    private readonly CancellationTokenSource _closed = new();
    private readonly CallPayloads _payloads = new(system);
    private readonly CallTable _table = CallTable.Of(system);
    private int _calls;
    private int _fetches;
    private long _bytes;

    public bool IsClosed => _closed.IsCancellationRequested;

    public bool HasRequests => Volatile.Read(ref _calls) > Volatile.Read(ref _fetches);

    public void Receive(ReadOnlyMemory<byte> frame) => _ = ServeAsync(CallFrame.Read(frame), frame.Length);

    public void OnClosed() => _ = _closed.CancelAsync();

    public void Send(GatewayOffer offer) => Write(new CallFrame { Kind = FrameKind.Offer, Payload = offer.Encode() });

    private static TimeSpan TimeoutOf(CallFrame frame) => TimeSpan.FromMilliseconds(Math.Clamp(frame.Timeout, 1, int.MaxValue));

    private static KeyNotFoundException Unknown(CallFrame frame) => new($"this node has no '{frame.Region}' for {frame.Kind}");

    private async Task ServeAsync(CallFrame request, int bytes)
    {
        var answer = new CallFrame { Kind = FrameKind.Reply, Call = request.Call };
        var calls = Interlocked.Increment(ref _calls);
        var isFull = Interlocked.Add(ref _bytes, bytes) > MaxBytes || calls > MaxCalls;
        object? reply;
        try
        {
            reply = isFull ? new CallRefusal(Full, IsOverload: true) : await RunAsync(request, answer).ConfigureAwait(false);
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
            Interlocked.Decrement(ref _calls);
            Interlocked.Add(ref _bytes, -bytes);
        }

        _payloads.WriteAnswer(answer, reply);
        Write(answer);
    }

    private async Task<object?> RunAsync(CallFrame request, CallFrame answer)
    {
        switch (request.Kind)
        {
            case FrameKind.Request or FrameKind.Tell:
                return await CallAsync(request, answer).ConfigureAwait(false);
            case FrameKind.AwaitProjection when gateway.Declared.Durable.TryGetValue(request.Region, out var entity):
                var id = entity.PersistenceIdOf(IdIn(request));
                await system.WaitForProjectionAsync(request.Manifest, id, TimeoutOf(request), _closed.Token).ConfigureAwait(false);
                return null;
            case FrameKind.Publish:
                await TopicOf(request).PublishAsync(request.Payload, _closed.Token).ConfigureAwait(false);
                return null;
            case FrameKind.Fetch:
                return await FetchAsync(TopicOf(request), request.Sequence).ConfigureAwait(false);
            default:
                throw Unknown(request);
        }
    }

    private async Task<byte[]> FetchAsync(NodeTopic topic, long after)
    {
        Interlocked.Increment(ref _fetches);
        var page = await topic.FetchAsync(after).ConfigureAwait(false);
        Interlocked.Decrement(ref _fetches);
        return page.Encode();
    }

    private async Task<object?> CallAsync(CallFrame request, CallFrame answer)
    {
        var region = gateway.Regions.GetValueOrDefault(request.Region) ?? throw Unknown(request);
        var id = IdIn(request);
        if (Read(request, out var message) is { } unreadable)
            return new CallRefusal($"{system.Provider.DefaultAddress} cannot read a message to '{request.Region}': {unreadable.Message}");

        // Each actor answers Identify, and takes it after the message.
        var isTell = request.Kind is FrameKind.Tell;
        if (isTell)
            region.Tell(new ShardingEnvelope(id, message!), ActorRefs.NoSender);
        var call = new RelayedCall(_table, answer)
        {
            Recipient = region,
            Request = new ShardingEnvelope(id, isTell ? new Identify(messageId: null) : message!),
            Repeats = false,
            TraceParent = request.TraceParent is "" ? null : request.TraceParent,
        };
        var reply = (await call.RunAsync(TimeoutOf(request), _closed.Token).ConfigureAwait(false)).Value;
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
        var isNamed = message is EntityRequest ask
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
        if (!connection.Write(GatewayPort.Wrap(frame.Encode().Written)) && !IsClosed)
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
