using Actors.Replication;
using Actors.Replication.Client;
using Actors.Replication.Operations;

namespace Actors.Persistence;

/// <summary>Repeats a request until the group has answered it, the time is up, or the actor system has ended.</summary>
internal static class Requests
{
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(50);

    /// <param name="group">The group, for the message.</param>
    /// <param name="ask">Sends the request, which may take as long as the argument says.</param>
    /// <param name="time">The clock.</param>
    /// <param name="patience">How long the answer may take.</param>
    /// <param name="isHarmlessTwice">True when the request may also be repeated if it was perhaps applied.</param>
    /// <param name="awaitsRoom">False fails at once on a full disk.</param>
    /// <exception cref="OperationFailedException">The group refused the request, or the time is up.</exception>
    public static async Task<GroupReply> UntilAnsweredAsync(
        IReplicatedGroup group, Func<TimeSpan, Task<GroupReply>> ask, TimeProvider time, TimeSpan patience, bool isHarmlessTwice,
        bool awaitsRoom = true)
    {
        var start = time.GetTimestamp();
        var outcome = Outcome.Unavailable;
        while (true)
        {
            var left = patience - time.GetElapsedTime(start);
            var reply = await ask(left > Pause ? left : Pause).ConfigureAwait(false);
            if (reply.Outcome is Outcome.Ok)
                return reply;
            outcome = reply.Outcome.After(outcome);
            var isOver = time.GetElapsedTime(start) > patience || group is GroupHandle { Ended.IsCancellationRequested: true };
            if (!reply.Outcome.MayRetry(isIdempotent: isHarmlessTwice) || isOver || (reply.IsDiskFull && !awaitsRoom))
                throw new OperationFailedException(outcome, $"group '{group.Id}': {reply.Error}");
            await Task.Delay(reply.RetryAfter > Pause ? reply.RetryAfter : Pause, time).ConfigureAwait(false);
        }
    }
}
