using Actors.Hosting;
using Akka.Actor;

namespace Actors.Persistence;

/// <summary>An <c>Ask</c> that gets its reply although the entity moves to another node.</summary>
public static class RepeatingAsk
{
    /// <summary>Sends a message, and sends it again after a member's removal or a silence. The first reply to any attempt counts.</summary>
    /// <remarks>
    /// The message may arrive several times. So it must be idempotent, or have an id that the entity gives to a
    /// <see cref="RequestMemory"/>. The default time-out is <c>akka.actor.ask-timeout</c>, or one minute if that is infinite.
    /// After silence, the message is sent after 1 s, after 2 s more, and then every 4 s, within a budget of about one repetition for ten
    /// requests. After a removal, it is sent three times in 2 s. A transient <see cref="EntityFailedException"/> counts as silence.
    /// </remarks>
    /// <param name="recipient">A shard region, or the proxy of a region or singleton.</param>
    /// <param name="message">The request.</param>
    /// <param name="cancellationToken">Ends the wait and the repetitions.</param>
    /// <exception cref="AskTimeoutException">
    /// No reply has come in time, or before the end of the actor system. The request may still take effect.
    /// </exception>
    public static Task<T> AskRepeating<T>(this IActorRef recipient, object message, CancellationToken cancellationToken = default)
    {
        var timeout = SystemOf(recipient).Settings.AskTimeout;
        return recipient.AskRepeating<T>(message, timeout > TimeSpan.Zero ? timeout : AskRepeater.Window, cancellationToken);
    }

    /// <inheritdoc cref="AskRepeating{T}(IActorRef, object, CancellationToken)"/>
    /// <param name="recipient">A shard region, or the proxy of a region or singleton.</param>
    /// <param name="message">The request.</param>
    /// <param name="timeout">How long to wait for a reply, over all attempts. Only the first minute has repetitions.</param>
    /// <param name="cancellationToken">Ends the wait and the repetitions.</param>
    public static Task<T> AskRepeating<T>(
        this IActorRef recipient, object message, TimeSpan timeout, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(message);
        if (timeout != Timeout.InfiniteTimeSpan)
            ArgumentOutOfRangeException.ThrowIfLessThanOrEqual(timeout, TimeSpan.Zero);
        if (cancellationToken.IsCancellationRequested)
            return Task.FromCanceled<T>(cancellationToken);

        var calls = HostParts.Of(SystemOf(recipient)).Calls;
        var call = new OpenCall<T>(calls) { Recipient = recipient, Request = message, Repeats = true };
        return call.RunAsync(timeout, cancellationToken);
    }

    private static ExtendedActorSystem SystemOf(IActorRef recipient)
    {
        ArgumentNullException.ThrowIfNull(recipient);
        return recipient is IInternalActorRef actor and not Nobody
            ? (ExtendedActorSystem)actor.Provider.Guardian.Underlying.System
            : throw new ArgumentException($"{recipient} belongs to no actor system: ask a shard region or a proxy", nameof(recipient));
    }
}
