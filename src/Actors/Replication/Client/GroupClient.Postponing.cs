namespace Actors.Replication.Client;

/// <summary>A command that <see cref="Applied.AwaitsUpgrade"/> waits outside the session's window, so it holds no other one up.</summary>
/// <remarks>So does a read that <see cref="Applied.AwaitsCatchUp"/>.</remarks>
internal sealed partial class GroupClient
{
    private static readonly TimeSpan UpgradePause = TimeSpan.FromMilliseconds(200);

    private static readonly TimeSpan CatchUpPause = TimeSpan.FromMilliseconds(50);

    private readonly Queue<Call> _postponed = new();
    private readonly Queue<Call> _postponedReads = new();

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

    private void PostponeRead(Call read, string why)
    {
        Answered(read);
        Remove(read);
        _postponedReads.Enqueue(new Call(read.Kind, read.Token, read.Payload, read.Deadline, read.Complete)
        {
            WhyRepeated = why,
            RetryAt = Now + CatchUpPause,
        });
    }

    private void ResumePostponed()
    {
        while (_postponedReads.TryPeek(out var read) && read.RetryAt <= Now)
        {
            _postponedReads.Dequeue();
            if (read.Deadline <= Now)
                Finish(read, Nothing(Outcome.Unavailable, read.WhyRepeated!));
            else
                BeginRead(read.Kind, read.Payload, read.Deadline, read.Complete, read.WhyRepeated);
        }

        while (_postponed.TryPeek(out var call) && call.RetryAt <= Now)
            _queue.AddLast(_postponed.Dequeue());
    }
}
