using System.Reflection;
using System.Text;
using Actors.Calls;
using Actors.EntityRuntime;
using Actors.Flow;
using Actors.Hosting.NamedTypes;
using Actors.Persistence;
using Actors.Persistence.EntityStore;
using Actors.Persistence.Projections;
using Actors.ThinClients;
using Actors.Timing;
using Actors.Transactions;
using Actors.Typed;
using Akka.Actor;
using Akka.Actor.Internal;
using Akka.Cluster.Sharding;
using Akka.Event;

namespace Actors;

/// <param name="MayArriveTwice">True for <c>AskRepeating</c>.</param>
/// <param name="Token">The idempotency token of the caller; usually null.</param>
internal readonly record struct AskMode(bool MayArriveTwice, string? Token = null);

/// <summary>Sends messages to the entities of one shard region.</summary>
/// <param name="region">Completes when Akka has started the region.</param>
/// <param name="direct">Null without direct calls.</param>
/// <param name="waits">Only a node with an <see cref="Entity{TState}"/> may call it.</param>
internal sealed class RegionClient(
    ActorSystem system, Type type, Task<IActorRef> region, CallTable calls, MessageCheck check, MessageCodec codec, Upgrades upgrades,
    DirectCallsFeature? direct, Func<EntityProjectionWait> waits)
{
    private readonly EntityClass? _durable = EntityClass.Find(type);
    private readonly string _entity = type.Name;
    private readonly Type? _idType = IdTypes.Of(type);

    public TimeSpan DefaultTimeout { get; } = TimeoutOf(system);

    public IActorRef Region => region.IsCompletedSuccessfully ? region.Result : throw NotStarted();

    private static bool IsInEntity => EntityTurn.Current is not null || InternalCurrentActorCellKeeper.Current is not null;

    private CoordinatedShutdown Shutdown => field ??= CoordinatedShutdown.Get(system);

    private ILoggingAdapter Log => field ??= Logging.GetLogger(system, typeof(EntityRef));

    /// <summary>Null on a member.</summary>
    private GatewayRef? Gateway => region.IsCompletedSuccessfully ? region.Result as GatewayRef : null;

    /// <summary>False on a client, where a gateway says which kind it has.</summary>
    private bool IsOrdinary => _durable is null && Gateway is null;

    private RegionShortcut? Shortcut => field ??= Gateway is null ? direct?.Shortcuts.GetValueOrDefault(Region.Path.Name) : null;

    public static TimeSpan TimeoutOf(ActorSystem system) =>
        system.Settings.AskTimeout > TimeSpan.Zero ? system.Settings.AskTimeout : AskRepeater.Window;

    /// <summary>Null unless the type is an interface that stands for entities.</summary>
    public static string? NameOfContract(Type type) => type.IsInterface ? type.GetCustomAttribute<NameAttribute>()?.Name : null;

    /// <summary>The class behind a contract on this node, or else the type itself.</summary>
    public static Type ClassOf(Type type, ActorsBuilder? declared) =>
        declared?.Entities.FirstOrDefault(entity => entity.Value == NameOfContract(type)).Key ?? type;

    /// <inheritdoc cref="IdTypes.Normalize"/>
    public string Normalize(string id) => IdTypes.Normalize(_entity, _idType, id);

    public void Tell(string id, object message)
    {
        ArgumentNullException.ThrowIfNull(message);
        if (!IsOrdinary)
            message = UnionType.UnwrapRequired(message);
        if (Gateway is { } gateway)
        {
            _ = WarnOfLossAsync(gateway.OperateAsync(gateway.FrameOf(FrameKind.Tell, id, message), DefaultTimeout, CancellationToken.None));
            return;
        }

        _durable?.RequireHandlerFor(message, upgrades);
        if (_durable is not null && EntityTurn.Current is not null)
            throw new InvalidOperationException($"a Tell from a handler is no part of its write: use Send<{_entity}>");
        if (_durable is not null && Shutdown.ShutdownReason is not null)
            throw NotApplied($"this node stops, so it takes no further Tell for {_entity}: send it at another node");
        var sender = EntityTurn.Current is null ? ActorCell.GetCurrentSelfOrNoSender() : null;
        if (check.IsOnSingleNode && sender is not null)
            sender = new CheckedSender(sender, check, Log);
        var envelope = Envelope(id, message);
        CausedWrites.NoteCall();
        Region.Tell(envelope, sender);
    }

    public Task WaitForProjectionAsync(string id, string name, TimeSpan? timeout, CancellationToken cancellation)
    {
        if (Gateway is { } gateway)
        {
            var frame = new CallFrame { Kind = FrameKind.AwaitProjection, Entity = id, Manifest = name };
            return gateway.OperateAsync(frame, timeout ?? DefaultTimeout, cancellation);
        }

        return _durable is null
            ? throw new NotSupportedException($"only {_entity} knows its persistence id: use ActorSystem.WaitForProjectionAsync")
            : waits().RunAsync(name, type, id, timeout, cancellation);
    }

    // Not async, because each state machine costs a read a few percent.
    public Task<TReply> AskAsync<TReply>(string id, object request, AskMode mode, TimeSpan timeout, CancellationToken cancellation)
    {
        if (cancellation.IsCancellationRequested)
            return Task.FromCanceled<TReply>(cancellation);
        if (!region.IsCompletedSuccessfully)
            return AskAfterStartAsync<TReply>(id, request, mode, timeout, cancellation);
        try
        {
            if (timeout == TimeSpan.Zero && !mode.MayArriveTwice)
                timeout = Timeout.InfiniteTimeSpan;     // as with Akka's Ask
            if (timeout != Timeout.InfiniteTimeSpan)
                ArgumentOutOfRangeException.ThrowIfLessThanOrEqual(timeout, TimeSpan.Zero);

            // A task that outlives its transaction must not store a part of it.
            if (EntityTurn.OfThisFlow?.Origin is { Transaction: not null } origin)
                return AskInTransactionAsync<TReply>(origin, id, request, mode, timeout, cancellation);
            var unrouted = direct is { Peers: not null } && !IsInEntity ? direct.Unrouted : null;
            if (unrouted is not null && (unrouted.IsFull() || !direct!.Admission.Admits(calls.Count, calls.Failed)))
                return Task.FromException<TReply>(NotApplied(UnroutedCalls.WhyFull));
            var call = IsOrdinary ? OrdinaryCall<TReply>(id, request, mode) : DurableCall<TReply>(id, request, mode);
            unrouted?.Add(call, (((ShardingEnvelope)call.Request).Message as EntityRequest)?.Payload.Length ?? 0);
            return call.RunAsync(timeout, cancellation);
        }
        catch (Exception e) when (e is not OutOfMemoryException)
        {
            return EntityTurn.OfThisFlow?.Origin?.Transaction?.FailAsync<TReply>(e) ?? Task.FromException<TReply>(e);
        }
    }

    private static EntityFailedException NotApplied(string reason) => new(reason, isTransient: true) { HasChangedNothing = true };

    private async Task<TReply> AskAfterStartAsync<TReply>(string id, object request, AskMode mode, TimeSpan timeout, CancellationToken stop)
    {
        try
        {
            await region.WaitAsync(timeout, stop).ConfigureAwait(false);
        }
        catch (TimeoutException)
        {
            throw NotStarted();
        }

        return await AskAsync<TReply>(id, request, mode, timeout, stop).ConfigureAwait(false);
    }

    private async Task WarnOfLossAsync(Task tell)
    {
        await tell.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (tell.Exception?.InnerException is { } failure)
            Log.Warning("a Tell to {0} may be lost: {1}", _entity, failure.Message);
    }

    private EntityCall<TReply> OrdinaryCall<TReply>(string id, object request, AskMode mode)
    {
        if (!string.IsNullOrEmpty(mode.Token))
            throw new NotSupportedException($"{_entity} is an ordinary actor, and takes no token: derive it from Entity<TState>");
        EntityTurn.Current?.Origin?.NoteAsk();
        return new(calls, check, _entity, request, codec: null)
        {
            Recipient = Region,
            Request = Envelope(id, request),
            Repeats = mode.MayArriveTwice,
            MayArriveTwice = mode.MayArriveTwice,
            IsNested = IsInEntity,
        };
    }

    private EntityRequest FirstAttempt(string id, object request, AskMode mode, CallOrigin? origin)
    {
        _durable?.RequireHandlerFor(request, upgrades);
        var first = new EntityRequest { Id = RequestId.New(), Payload = codec.Write(request), Context = CallerContext.Current };
        if (origin is not null)
        {
            var target = EntityType.NameOf(_entity, id);
            first.Callers = origin.CallersOf(target);
            origin.RequireRunning(Region);
            if (origin.Transaction is null)
                origin.NoteAsk();
            if (origin.Transaction is not { Run.MayHaveRun: false })
                origin.Tokens.Assign(first, target);
        }

        if (!string.IsNullOrEmpty(mode.Token))
        {
            var token = Encoding.UTF8.GetBytes(mode.Token);
            first.Id = RequestId.OfToken(token);
            first.TokenKey = SealedRequest.KeyOf(token);
            first.Alias = null;
            first.NeedsReceipt = true;
            first.CanonicalFingerprint = codec.CanonicalFingerprintOf(request);
            first.FormerTypes = RequestLineage.FormerTypesOf(request.GetType(), upgrades);
        }

        return first;
    }

    private Task<TReply> AskInTransactionAsync<TReply>(
        CallOrigin origin, string id, object request, AskMode mode, TimeSpan timeout, CancellationToken cancellation)
    {
        var target = EntityType.NameOf(_entity, id);
        if (IsOrdinary)
            throw TransactionCall.NoEntity(target);
        request = UnionType.UnwrapRequired(request);
        var first = FirstAttempt(id, request, mode, origin);
        return origin.Transaction!.AskAsync(Send, answer => TransactionCall.FailureOf(answer, origin, target, request), Read, cancellation);

        Task<EntityAnswer> Send(TransactionAsk ask)
        {
            var call = new TransactionCall(calls, origin, target, Shortcut)
            {
                Recipient = Region,
                Request = new ShardingEnvelope(id, first),
                Repeats = true,
                IsNested = true,
            };
            first.Transaction = ask;
            first.TraceParent = call.TraceParent;
            return call.RunAsync(timeout, CancellationToken.None);
        }

        TReply Read(EntityAnswer answer) => answer.StoredBy is { } receipt && !origin.Tokens.TryUse(receipt, first, target)
            ? throw origin.Tokens.NoteMismatch(target, request.GetType().Name)
            : TransactionCall.ReplyIn<TReply>(codec.Read(answer.Payload), target);
    }

    private EntityCall<TReply> DurableCall<TReply>(string id, object request, AskMode mode)
    {
        request = UnionType.UnwrapRequired(request);
        var origin = EntityTurn.Current?.Origin;
        var first = FirstAttempt(id, request, mode, origin);
        var call = new EntityCall<TReply>(calls, check, _entity, request, codec)
        {
            Recipient = Region,
            Request = new ShardingEnvelope(id, first),
            Repeats = true,
            MayArriveTwice = mode.MayArriveTwice,
            IsNested = IsInEntity,
            Origin = origin,
            Shortcut = Shortcut,
            Tokens = first.Alias is null ? null : origin!.Tokens,
        };
        first.TraceParent = call.TraceParent;       // Akka.Remote has no field for it
        return call;
    }

    private ShardingEnvelope Envelope(string id, object message)
    {
        ArgumentNullException.ThrowIfNull(message);
        return new ShardingEnvelope(id, check.Pass(message));
    }

    private InvalidOperationException NotStarted() =>
        new($"the region of {_entity} has not started: call AddEntity<{_entity}>, and add your hosted service after AddActors or AddAkka");
}
