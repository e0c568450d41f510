using Actors.Persistence;
using Akka.Actor;
using Akka.Cluster.Sharding;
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

    public static RegionClient Of<TEntity>(ActorSystem system) =>
        new(system, typeof(TEntity).Name, ActorRegistry.For(system).GetAsync<TEntity>());

    public void Tell(string id, object message) => Region.Tell(Envelope(id, message));

    public async Task<TReply> AskAsync<TReply>(string id, object request, bool repeats, TimeSpan timeout, CancellationToken cancellation)
    {
        cancellation.ThrowIfCancellationRequested();
        var envelope = Envelope(id, request);
        try
        {
            var started = await region.WaitAsync(timeout, cancellation).ConfigureAwait(false);
            var reply = repeats
                ? started.AskRepeating<TReply>(envelope, timeout, cancellation)
                : started.Ask<TReply>(envelope, timeout, cancellation);
            return _check.Pass(await reply.ConfigureAwait(false));
        }
        catch (TimeoutException) when (!region.IsCompleted)
        {
            throw NotStarted();
        }
        catch (AskTimeoutException e)
        {
            throw new AskTimeoutException($"{entity} '{id}' has not answered {request.GetType().Name}: {e.Message}");
        }
    }

    private ShardingEnvelope Envelope(string id, object message)
    {
        ArgumentNullException.ThrowIfNull(message);
        return new ShardingEnvelope(id, _check.Pass(message));
    }

    private InvalidOperationException NotStarted() =>
        new($"the region of {entity} has not started: call AddEntity<{entity}>, and add your hosted service after AddActors or AddAkka");
}
