using System.Runtime.Serialization;
using Actors.Persistence;
using Akka.Actor;

namespace Actors;

/// <summary>One entity. It stays valid while the entity stops or moves to another node.</summary>
public sealed class EntityRef
{
    private readonly RegionClient _client;

    internal EntityRef(string id, RegionClient client) => (Id, _client) = (id, client);

    /// <summary>The id that the entity's constructor gets.</summary>
    public string Id { get; }

    /// <summary>Sends a request once. It is lost when the entity's node dies, so it never arrives twice.</summary>
    /// <remarks>The timeout is <c>akka.actor.ask-timeout</c>, or one minute if that is infinite.</remarks>
    /// <exception cref="AskTimeoutException">No reply has come in time. The request may still take effect.</exception>
    /// <exception cref="EntityFailedException">The handler is missing or has thrown, or the entity or its journal has failed.</exception>
    /// <exception cref="FailureReplyException">The entity has replied with a failure that cannot travel with its type.</exception>
    /// <exception cref="SerializationException">The request or the reply cannot travel between nodes.</exception>
    public Task<TReply> Ask<TReply>(IRequest<TReply> request, CancellationToken cancellation = default) =>
        Ask(request, _client.DefaultTimeout, cancellation);

    /// <inheritdoc cref="Ask{TReply}(IRequest{TReply}, CancellationToken)" path="/*[not(self::remarks)]"/>
    public Task<TReply> Ask<TReply>(IRequest<TReply> request, TimeSpan timeout, CancellationToken cancellation = default) =>
        _client.AskAsync<TReply>(Id, request, repeats: false, timeout, cancellation);

    /// <summary>Sends a request, and sends it again when it may be lost. So it is answered although the entity's node dies.</summary>
    /// <remarks>The request may arrive twice. It must do no harm then, or have an id for a <see cref="RequestMemory"/>.</remarks>
    /// <inheritdoc cref="Ask{TReply}(IRequest{TReply}, CancellationToken)" path="/exception"/>
    public Task<TReply> AskRepeating<TReply>(IRequest<TReply> request, CancellationToken cancellation = default) =>
        AskRepeating(request, _client.DefaultTimeout, cancellation);

    /// <inheritdoc cref="AskRepeating{TReply}(IRequest{TReply}, CancellationToken)"/>
    public Task<TReply> AskRepeating<TReply>(IRequest<TReply> request, TimeSpan timeout, CancellationToken cancellation = default) =>
        _client.AskAsync<TReply>(Id, request, repeats: true, timeout, cancellation);

    /// <summary>Sends a message at most once, without waiting. Inside an actor, that actor is the sender.</summary>
    /// <exception cref="SerializationException">The message cannot travel between nodes.</exception>
    public void Tell(object message) => _client.Tell(Id, message);
}
