using Actors.Persistence;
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

    private CallTable Calls => field ??= CallTable.Of(system);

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

    // Not async, because each state machine costs a read a few percent.
    public Task<TReply> AskAsync<TReply>(string id, object request, bool repeats, TimeSpan timeout, CancellationToken cancellation)
    {
        if (cancellation.IsCancellationRequested)
            return Task.FromCanceled<TReply>(cancellation);
        if (!region.IsCompletedSuccessfully)
            return AskAfterStartAsync<TReply>(id, request, repeats, timeout, cancellation);
        try
        {
            if (timeout == TimeSpan.Zero && !repeats)
                timeout = Timeout.InfiniteTimeSpan;     // as with Akka's Ask
            if (timeout != Timeout.InfiniteTimeSpan)
                ArgumentOutOfRangeException.ThrowIfLessThanOrEqual(timeout, TimeSpan.Zero);
            var envelope = Envelope(id, request);
            var call = new EntityCall<TReply>(Calls, _check, entity) { Recipient = Region, Request = envelope, Repeats = repeats };
            return call.RunAsync(timeout, cancellation);
        }
        catch (Exception e) when (e is not OutOfMemoryException)
        {
            return Task.FromException<TReply>(e);
        }
    }

    private async Task<TReply> AskAfterStartAsync<TReply>(string id, object request, bool repeats, TimeSpan timeout, CancellationToken stop)
    {
        try
        {
            await region.WaitAsync(timeout, stop).ConfigureAwait(false);
        }
        catch (TimeoutException)
        {
            throw NotStarted();
        }

        return await AskAsync<TReply>(id, request, repeats, timeout, stop).ConfigureAwait(false);
    }

    private ShardingEnvelope Envelope(string id, object message)
    {
        ArgumentNullException.ThrowIfNull(message);
        return new ShardingEnvelope(id, _check.Pass(message));
    }

    private InvalidOperationException NotStarted() =>
        new($"the region of {entity} has not started: call AddEntity<{entity}>, and add your hosted service after AddActors or AddAkka");
}
