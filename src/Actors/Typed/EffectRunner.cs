using Actors.Replication;

namespace Actors.Typed;

/// <summary>An effect that a runner may carry out.</summary>
/// <param name="ClaimedAt">The timestamp from before the claim was sent.</param>
internal sealed record ClaimedEffect(long Number, ReadOnlyMemory<byte> Value, long ClaimedAt);

/// <summary>Claims the effects in a group's <see cref="EffectOutbox"/> and carries them out. Each node may have a runner.</summary>
/// <param name="group">The group.</param>
/// <param name="time">The clock.</param>
/// <param name="timeout">How long this runner must have seen the same attempt before it makes the next one.</param>
/// <param name="carryOut">Returns false when the effect has failed.</param>
internal sealed class EffectRunner(IReplicatedGroup group, TimeProvider time, TimeSpan timeout, Func<ClaimedEffect, Task<bool>> carryOut)
{
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(100);

    private volatile TaskCompletionSource _woken = new();
    private volatile bool _isStopped;

    /// <summary>Looks for effects at once.</summary>
    public void Wake() => _woken.TrySetResult();

    public void Stop()
    {
        _isStopped = true;
        Wake();
    }

    /// <summary>True while no other runner can have claimed <paramref name="effect"/>, with half of the time-out to spare.</summary>
    public bool IsInTime(ClaimedEffect effect) => time.GetElapsedTime(effect.ClaimedAt) < timeout / 2;

    public async Task RunAsync()
    {
        var (seen, seenAt) = (default(EffectAttempt), 0L);
        while (!_isStopped)
        {
            _woken = new TaskCompletionSource();
            if (await group.TryQueryAsync(EffectOutbox.PeekQuery).ConfigureAwait(false) is { Payload.IsEmpty: false } reply)
            {
                var first = EffectAttempt.Decode(reply.Payload);
                if (first != seen)
                    (seen, seenAt) = (first, time.GetTimestamp());
                if (first.Attempts == 0 || time.GetElapsedTime(seenAt) >= timeout)
                    await DrainAsync(first).ConfigureAwait(false);
            }

            await _woken.Task.WaitAsync(timeout / 4, time).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    private async Task DrainAsync(EffectAttempt next)
    {
        while (await ClaimAsync(next).ConfigureAwait(false) is { } effect && !_isStopped && await carryOut(effect).ConfigureAwait(false))
        {
            next = new EffectAttempt(effect.Number + 1, 0);
            Wake();     // after a jump of the numbers, only a new look finds the next effect
        }
    }

    // The claim is repeated until the group answers, because it reports the success of the effect before it.
    private async Task<ClaimedEffect?> ClaimAsync(EffectAttempt seen)
    {
        do
        {
            var sentAt = time.GetTimestamp();
            var reply = await group.TrySubmitAsync(EffectOutbox.ClaimCommand(seen)).ConfigureAwait(false);
            if (reply.Outcome.IsDecided())
                return reply.Payload.IsEmpty ? null : new ClaimedEffect(seen.Number, reply.Payload[1..], sentAt);
            await Task.Delay(Pause, time).ConfigureAwait(false);
        }
        while (!_isStopped);
        return null;
    }
}
