namespace Actors.Replication.Client;

/// <summary>A command that <see cref="Applied.AwaitsUpgrade"/> waits outside the session's window, so it holds no other one up.</summary>
internal sealed partial class GroupClient
{
    private static readonly TimeSpan UpgradePause = TimeSpan.FromMilliseconds(200);

    private readonly Queue<Call> _postponed = new();

    /// <summary>Called when no copy of the command can be applied any more.</summary>
    private void Postpone(Call call, in Applied refusal)
    {
        // The last try needs time for its answer. Otherwise the caller would get Unknown instead of the reason.
        var retryAt = Now + UpgradePause;
        var hasTime = retryAt + UpgradePause + _roundTrip.Timeout < call.Deadline;
        if (!hasTime || _postponed.Count >= _settings.MaxQueued)
        {
            Finish(call, Nothing(refusal.Outcome, refusal.Error));
            return;
        }

        Answered(call);
        Remove(call);
        _postponed.Enqueue(new Call(call.Kind, call.Token, call.Payload, call.Deadline, call.Complete)
        {
            Trace = call.Trace,
            AwaitsQuorum = call.AwaitsQuorum,
            RetryAt = retryAt,
        });
    }

    private void ResumePostponed()
    {
        while (_postponed.TryPeek(out var call) && call.RetryAt <= Now)
            _queue.AddLast(_postponed.Dequeue());
    }
}
