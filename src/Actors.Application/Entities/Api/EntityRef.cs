using System.Runtime.Serialization;
using Actors.Persistence;
using Actors.Replication.Operations;
using Akka.Actor;

namespace Actors;

/// <summary>One entity. It stays valid while the entity stops or moves to another node.</summary>
public sealed class EntityRef
{
    private readonly RegionClient _client;

    internal EntityRef(string id, RegionClient client) => (Id, _client) = (id, client);

    /// <summary>The id that the entity's constructor gets.</summary>
    public string Id { get; }

    /// <summary>Sends a request that counts at most once. An <see cref="Entity{TState}"/> answers it although its node dies.</summary>
    /// <remarks>The timeout is <c>akka.actor.ask-timeout</c>, or one minute if that is infinite.</remarks>
    /// <exception cref="AskTimeoutException">No reply has come in time. The request may still take effect.</exception>
    /// <exception cref="EntityFailedException">The handler is missing or has thrown, or the entity or its journal has failed.</exception>
    /// <exception cref="OperationFailedException">An <see cref="Entity{TState}"/> or its journal has refused the request.</exception>
    /// <exception cref="FailureReplyException">The entity has replied with a failure that cannot travel with its type.</exception>
    /// <exception cref="SerializationException">The request or the reply cannot travel between nodes.</exception>
    public Task<TReply> Ask<TReply>(IRequest<TReply> request, CancellationToken cancellation = default) =>
        Ask(request, _client.DefaultTimeout, cancellation);

    /// <inheritdoc cref="Ask{TReply}(IRequest{TReply}, CancellationToken)" path="/*[not(self::remarks)]"/>
    public Task<TReply> Ask<TReply>(IRequest<TReply> request, TimeSpan timeout, CancellationToken cancellation = default) =>
        _client.AskAsync<TReply>(Id, request, new AskMode(MayArriveTwice: false), timeout, cancellation);

    /// <summary>Asks an <see cref="Entity{TState}"/>. For 24 hours, each call with the same token gets the first answer.</summary>
    /// <param name="request">The same one in each call with this token.</param>
    /// <param name="token">An idempotency token, such as the header <c>Idempotency-Key</c>. Null or empty for none.</param>
    /// <param name="cancellation">Ends the waiting.</param>
    /// <inheritdoc cref="Ask{TReply}(IRequest{TReply}, CancellationToken)" path="/exception"/>
    public Task<TReply> Ask<TReply>(IRequest<TReply> request, string? token, CancellationToken cancellation = default) =>
        Ask(request, token, _client.DefaultTimeout, cancellation);

    /// <inheritdoc cref="Ask{TReply}(IRequest{TReply}, string, CancellationToken)"/>
    public Task<TReply> Ask<TReply>(IRequest<TReply> request, string? token, TimeSpan timeout, CancellationToken cancellation = default) =>
        _client.AskAsync<TReply>(Id, request, new AskMode(MayArriveTwice: false, token), timeout, cancellation);

    /// <summary>Waits until a projection has the events that this <see cref="Entity{TState}"/> has stored so far.</summary>
    /// <param name="name">The name of the projection.</param>
    /// <param name="timeout">Null for 10 s.</param>
    /// <param name="cancellation">Ends the waiting.</param>
    /// <exception cref="OperationFailedException">The time is up. The events stay stored.</exception>
    /// <exception cref="InvalidOperationException">The projection is of another class or journal, or no event has its tag.</exception>
    public Task WaitForProjectionAsync(string name, TimeSpan? timeout = null, CancellationToken cancellation = default) =>
        _client.WaitForProjectionAsync(Id, name, timeout, cancellation);

    /// <summary>Sends a request, and sends it again when it may be lost. So it is answered although the entity's node dies.</summary>
    /// <remarks>An ordinary actor may get it twice. It must do no harm then, or have an id for a <see cref="RequestMemory"/>.</remarks>
    /// <inheritdoc cref="Ask{TReply}(IRequest{TReply}, CancellationToken)" path="/exception"/>
    public Task<TReply> AskRepeating<TReply>(IRequest<TReply> request, CancellationToken cancellation = default) =>
        AskRepeating(request, _client.DefaultTimeout, cancellation);

    /// <inheritdoc cref="AskRepeating{TReply}(IRequest{TReply}, CancellationToken)"/>
    public Task<TReply> AskRepeating<TReply>(IRequest<TReply> request, TimeSpan timeout, CancellationToken cancellation = default) =>
        _client.AskAsync<TReply>(Id, request, new AskMode(MayArriveTwice: true), timeout, cancellation);

    /// <summary>Sends a message at most once, without waiting. Inside an actor, that actor is the sender.</summary>
    /// <exception cref="SerializationException">The message cannot travel between nodes.</exception>
    public void Tell(object message) => _client.Tell(Id, message);
}
