using Actors.Replication;
using Actors.Replication.Operations;

namespace Actors.Persistence;

/// <summary>Repeats a request until the group has answered it, or the time is up.</summary>
internal static class Requests
{
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(50);

    /// <param name="group">The group, for the message.</param>
    /// <param name="ask">Sends the request, which may take as long as the argument says.</param>
    /// <param name="time">The clock.</param>
    /// <param name="patience">How long the answer may take.</param>
    /// <param name="isHarmlessTwice">True when the request may also be repeated if it was perhaps applied.</param>
    /// <exception cref="OperationFailedException">The group refused the request, or the time is up.</exception>
    public static async Task<GroupReply> UntilAnsweredAsync(IReplicatedGroup group, Func<TimeSpan, Task<GroupReply>> ask, TimeProvider time, TimeSpan patience, bool isHarmlessTwice)
    {
        var start = time.GetTimestamp();
        while (true)
        {
            var left = patience - time.GetElapsedTime(start);
            var reply = await ask(left > Pause ? left : Pause).ConfigureAwait(false);
            if (reply.Outcome is Outcome.Ok)
                return reply;
            if (!reply.Outcome.MayRetry(isIdempotent: isHarmlessTwice) || time.GetElapsedTime(start) > patience)
                throw new OperationFailedException(reply.Outcome, $"group '{group.Id}': {reply.Error}");
            await Task.Delay(reply.RetryAfter > Pause ? reply.RetryAfter : Pause, time).ConfigureAwait(false);
        }
    }
}
