using System.Text;
using Actors.Durable;
using Actors.Persistence;
using Actors.Persistence.EntityStore;
using Actors.Persistence.Projections;
using Akka.Actor;
using Akka.Cluster.Sharding;
using Akka.Event;
using Akka.Hosting;

namespace Actors;

/// <param name="MayArriveTwice">True for <c>AskRepeating</c>.</param>
/// <param name="Token">The idempotency token of the caller; usually null.</param>
internal readonly record struct AskMode(bool MayArriveTwice, string? Token = null);

/// <summary>Sends messages to the entities of one shard region.</summary>
/// <param name="region">Completes when Akka has started the region.</param>
internal sealed class RegionClient(ActorSystem system, Type type, Task<IActorRef> region)
{
    private readonly MessageCheck _check = new(system);
    private readonly EntityClass? _durable = EntityClass.Find(type);
    private readonly string _entity = type.Name;

    public TimeSpan DefaultTimeout { get; } = system.Settings.AskTimeout > TimeSpan.Zero ? system.Settings.AskTimeout : AskRepeater.Window;

    public IActorRef Region => region.IsCompletedSuccessfully ? region.Result : throw NotStarted();

    private CallTable Calls => field ??= CallTable.Of(system);

    private EntityHost Host => field ??= EntityHost.Of(system);

    private ILoggingAdapter Log => field ??= Logging.GetLogger(system, typeof(EntityRef));

    public static RegionClient Of<TEntity>(ActorSystem system) =>
        new(system, typeof(TEntity), ActorRegistry.For(system).GetAsync<TEntity>());

    public void Tell(string id, object message)
    {
        _ = _durable?.HandlerOf(message);
        if (_durable is not null && EntityTurn.Current is not null)
            throw new InvalidOperationException($"a Tell from a handler is no part of its write: use Send<{_entity}>");
        var sender = EntityTurn.Current is null ? ActorCell.GetCurrentSelfOrNoSender() : null;
        if (_check.IsOnSingleNode && sender is not null)
            sender = new CheckedSender(sender, _check, Log);
        Region.Tell(Envelope(id, message), sender);
    }

    public Task WaitForProjectionAsync(string id, string name, TimeSpan? timeout, CancellationToken cancellation) => _durable is null
        ? throw new NotSupportedException($"only {_entity} knows its persistence id: use ActorSystem.WaitForProjectionAsync")
        : system.WaitForProjectionAsync(name, Host.ClassOf(type).PersistenceIdOf(id), timeout, cancellation);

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
            var call = _durable is null ? OrdinaryCall<TReply>(id, request, mode) : DurableCall<TReply>(id, request, mode);
            return call.RunAsync(timeout, cancellation);
        }
        catch (Exception e) when (e is not OutOfMemoryException)
        {
            return Task.FromException<TReply>(e);
        }
    }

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

    private EntityCall<TReply> OrdinaryCall<TReply>(string id, object request, AskMode mode) => string.IsNullOrEmpty(mode.Token)
        ? new(Calls, _check, _entity) { Recipient = Region, Request = Envelope(id, request), Repeats = mode.MayArriveTwice }
        : throw new NotSupportedException($"{_entity} is an ordinary actor, and takes no token: derive it from Entity<TState>");

    private DurableCall<TReply> DurableCall<TReply>(string id, object request, AskMode mode)
    {
        _ = _durable!.HandlerOf(request);
        var first = new EntityRequest { Id = RequestId.New(), Payload = Host.Messages.Write(request) };
        if (EntityTurn.Current?.Origin is { } origin)
        {
            var target = EntityType.NameOf(_entity, id);
            first.Callers = origin.CallersOf(target);
            first.Id = origin.TokenFor(target, first.Payload.Span);
        }

        if (!string.IsNullOrEmpty(mode.Token))
        {
            first.Id = RequestId.OfToken(Encoding.UTF8.GetBytes(mode.Token));
            first.NeedsReceipt = true;
        }

        var call = new DurableCall<TReply>(Calls, _check, _entity, Host.Messages, request)
        {
            Recipient = Region,
            Request = new ShardingEnvelope(id, first),
            Repeats = true,
            MayArriveTwice = mode.MayArriveTwice,
        };
        first.TraceParent = call.TraceParent;       // Akka.Remote has no field for it
        return call;
    }

    private ShardingEnvelope Envelope(string id, object message)
    {
        ArgumentNullException.ThrowIfNull(message);
        return new ShardingEnvelope(id, _check.Pass(message));
    }

    private InvalidOperationException NotStarted() =>
        new($"the region of {_entity} has not started: call AddEntity<{_entity}>, and add your hosted service after AddActors or AddAkka");
}
