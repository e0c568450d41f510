using Actors.Persistence;
using Actors.Replication.Operations;
using Akka.Actor;
using Akka.Cluster.Sharding;
using Akka.Event;
using Akka.Hosting;

namespace Actors;

/// <summary>Sends messages to the entities of one shard region.</summary>
/// <param name="entity">The name of the entities' class.</param>
/// <param name="region">Completes when Akka has started the region.</param>
internal sealed class RegionClient(ActorSystem system, string entity, Task<IActorRef> region)
{
    private readonly MessageCheck _check = new(system);

    public TimeSpan DefaultTimeout { get; } = system.Settings.AskTimeout > TimeSpan.Zero ? system.Settings.AskTimeout : AskRepeater.Window;

    public IActorRef Region => region.IsCompletedSuccessfully ? region.Result : throw NotStarted();

    private ILoggingAdapter Log => field ??= Logging.GetLogger(system, typeof(EntityRef));

    public static RegionClient Of<TEntity>(ActorSystem system) =>
        new(system, typeof(TEntity).Name, ActorRegistry.For(system).GetAsync<TEntity>());

    public void Tell(string id, object message)
    {
        var sender = ActorCell.GetCurrentSelfOrNoSender();
        if (_check.IsOnSingleNode && sender is not null)
            sender = new CheckedSender(sender, _check, Log);
        Region.Tell(Envelope(id, message), sender);
    }

    public async Task<TReply> AskAsync<TReply>(string id, object request, bool repeats, TimeSpan timeout, CancellationToken cancellation)
    {
        cancellation.ThrowIfCancellationRequested();
        var envelope = Envelope(id, request);
        try
        {
            var started = await region.WaitAsync(timeout, cancellation).ConfigureAwait(false);

            // Akka throws the cause of a Status.Failure, unless the caller expects a status.
            var reply = typeof(Status).IsAssignableFrom(typeof(TReply))
                ? await SendAsync<TReply>(started, envelope, repeats, timeout, cancellation).ConfigureAwait(false)
                : await SendAsync<object?>(started, envelope, repeats, timeout, cancellation).ConfigureAwait(false);
            return _check.Pass(reply) switch
            {
                TReply expected => expected,
                null => default!,
                var other => throw new ArgumentException(
                    $"{entity} '{id}' has answered {request.GetType().Name} with {other.GetType()}: reply with {typeof(TReply)}"),
            };
        }
        catch (TimeoutException) when (!region.IsCompleted)
        {
            throw NotStarted();
        }
        catch (AskTimeoutException e)
        {
            var unanswered = new AskTimeoutException($"{entity} '{id}' has not answered {request.GetType().Name}: {e.Message}");
            throw repeats ? unanswered.With(FailureMark.Repeatable) : unanswered;
        }
        catch (OperationFailedException e)
        {
            e.With(FailureMark.MayBeApplied);       // it tells of a call that the entity has made, and not of its other work
            throw;
        }
    }

    private static Task<T> SendAsync<T>(IActorRef region, object envelope, bool repeats, TimeSpan timeout, CancellationToken stop) =>
        repeats ? region.AskRepeating<T>(envelope, timeout, stop) : region.Ask<T>(envelope, timeout, stop);

    private ShardingEnvelope Envelope(string id, object message)
    {
        ArgumentNullException.ThrowIfNull(message);
        return new ShardingEnvelope(id, _check.Pass(message));
    }

    private InvalidOperationException NotStarted() =>
        new($"the region of {entity} has not started: call AddEntity<{entity}>, and add your hosted service after AddActors or AddAkka");
}
