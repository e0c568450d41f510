using System.Runtime.Serialization;
using Actors.Persistence;
using Akka.Actor;
using Akka.Cluster.Sharding;

namespace Actors;

/// <summary>One entity. It stays valid while the entity stops or moves to another node.</summary>
public sealed class EntityRef
{
    private readonly IActorRef _region;
    private readonly MessageCheck _check;
    private readonly TimeSpan _timeout;

    internal EntityRef(string id, IActorRef region, MessageCheck check, TimeSpan askTimeout)
    {
        (Id, _region, _check) = (id, region, check);
        _timeout = askTimeout > TimeSpan.Zero ? askTimeout : AskRepeater.Window;
    }

    /// <summary>The id that the entity's constructor gets.</summary>
    public string Id { get; }

    /// <summary>Sends a request once. It is lost when the entity's node dies, so it never arrives twice.</summary>
    /// <remarks>The timeout is <c>akka.actor.ask-timeout</c>, or one minute if that is infinite.</remarks>
    /// <exception cref="AskTimeoutException">No reply has come in time. The request may still take effect.</exception>
    /// <exception cref="SerializationException">The request or the reply cannot travel between nodes.</exception>
    public Task<TReply> Ask<TReply>(IRequest<TReply> request, CancellationToken cancellation = default) =>
        Ask(request, _timeout, cancellation);

    /// <inheritdoc cref="Ask{TReply}(IRequest{TReply}, CancellationToken)" path="/*[not(self::remarks)]"/>
    public async Task<TReply> Ask<TReply>(IRequest<TReply> request, TimeSpan timeout, CancellationToken cancellation = default)
    {
        cancellation.ThrowIfCancellationRequested();
        return _check.Pass(await _region.Ask<TReply>(Envelope(request), timeout, cancellation).ConfigureAwait(false));
    }

    /// <summary>Sends a request, and sends it again when it may be lost. So it is answered although the entity's node dies.</summary>
    /// <remarks>The request may arrive twice. It must do no harm then, or have an id for a <see cref="RequestMemory"/>.</remarks>
    /// <inheritdoc cref="Ask{TReply}(IRequest{TReply}, CancellationToken)" path="/exception"/>
    public Task<TReply> AskRepeating<TReply>(IRequest<TReply> request, CancellationToken cancellation = default) =>
        AskRepeating(request, _timeout, cancellation);

    /// <inheritdoc cref="AskRepeating{TReply}(IRequest{TReply}, CancellationToken)"/>
    public async Task<TReply> AskRepeating<TReply>(IRequest<TReply> request, TimeSpan timeout, CancellationToken cancellation = default) =>
        _check.Pass(await _region.AskRepeating<TReply>(Envelope(request), timeout, cancellation).ConfigureAwait(false));

    /// <summary>Sends a message at most once, without waiting. Inside an actor, that actor is the sender.</summary>
    /// <exception cref="SerializationException">The message cannot travel between nodes.</exception>
    public void Tell(object message) => _region.Tell(Envelope(message));

    private ShardingEnvelope Envelope(object message)
    {
        ArgumentNullException.ThrowIfNull(message);
        return new ShardingEnvelope(Id, _check.Pass(message));
    }
}
