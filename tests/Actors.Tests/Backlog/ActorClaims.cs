using Actors.Replication;
using Actors.Typed;

namespace Actors.Tests.BacklogTests;

/// <summary>The requests with which an actor of 0.5.0 takes effects. Logs have them, and so does a rolling upgrade.</summary>
internal static class ActorClaims
{
    /// <summary>Null when no effect waits.</summary>
    public static async Task<EffectAttempt?> PeekAsync(this IReplicatedGroup group) =>
        (await group.TryQueryAsync(new[] { (byte)TypedRequest.PeekEffect }).ConfigureAwait(false)).Payload is { IsEmpty: false } first
            ? EffectAttempt.Decode(first)
            : null;

    /// <summary>Returns the effect, or null. It also reports that the effect before it has been carried out.</summary>
    public static async Task<string?> ClaimAsync(this IReplicatedGroup group, EffectAttempt seen)
    {
        var reply = await group.TrySubmitAsync((byte[])[(byte)TypedRequest.ClaimEffect, .. seen.Encode()]).ConfigureAwait(false);
        Assert.Equal(Outcome.Ok, reply.Outcome);
        return reply.Payload.IsEmpty ? null : JsonCodec.Default.Decode<string>(reply.Payload.Span[1..]);
    }
}
