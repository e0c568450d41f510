using Akka.Actor;
using Akka.Persistence;

namespace Actors;

/// <summary>Fails the asks that one entity will never answer.</summary>
/// <remarks>
/// An actor may answer a failure itself, in <c>PreRestart</c>, <c>OnPersistFailure</c> or <c>Unhandled</c>. So a failure is reported only
/// before the next message, or after the actor's stop.
/// </remarks>
internal sealed class EntityFailures(IInternalActorRef entity)
{
    private const int MaxLooks = 1_000;

    private static readonly TimeSpan LookInterval = TimeSpan.FromMilliseconds(5);

    private FailedAsk? _due;
    private List<FailedAsk>? _failedWrites;
    private EntityFailure? _failedStart;
    private volatile Task? _stopReport;
    private volatile bool _hasStopped;

    public bool IsDue => Volatile.Read(ref _due) is not null;

    /// <summary>Notes the failure of the current message. The shard calls it on its own thread.</summary>
    public void OfMessage(IActorRef? sender, EntityFailure failure)
    {
        if (sender is not AskSender ask)
            return;
        Interlocked.Exchange(ref _due, new FailedAsk(ask, failure))?.Report();
        if (_hasStopped)
            ReportDue();
    }

    /// <summary>Notes a failure of the constructor or the recovery. It is the cause for all asks that wait.</summary>
    public void OfStart(EntityFailure failure) => Interlocked.CompareExchange(ref _failedStart, failure, null);

    /// <summary>Reads the journal's answers on their way to the actor.</summary>
    public void Watch(Envelope envelope)
    {
        switch (envelope.Message)
        {
            case WriteMessageFailure failed when envelope.Sender is AskSender ask:
                (_failedWrites ??= []).Add(new FailedAsk(ask, EntityFailure.OfWrite(failed.Cause)));
                break;
            case WriteMessageRejected rejected:
                OfMessage(envelope.Sender, EntityFailure.OfRejectedWrite(rejected.Cause));
                break;
            case ReplayMessagesFailure failed:
                _failedStart = EntityFailure.OfRecovery(failed.Cause);
                break;
            case LoadSnapshotFailed failed:
                _failedStart = EntityFailure.OfRecovery(failed.Cause);
                break;
            case RecoverySuccess:
                _failedStart = null;
                break;
        }
    }

    public void ReportDue() => Interlocked.Exchange(ref _due, null)?.Report();

    /// <param name="waiting">The asks that were still in the mailbox or in a stash.</param>
    public void OfStop(List<AskSender> waiting)
    {
        _hasStopped = true;
        var due = Interlocked.Exchange(ref _due, null);
        if (due is not null || _failedWrites is not null || waiting.Count > 0)
            _stopReport = ReportStopAsync(due, waiting);
    }

    /// <summary>Fails an ask whose next step has come after the stop, such as the journal's answer to its write.</summary>
    public async Task OfLateMessageAsync(AskSender ask)
    {
        await (_stopReport ?? ShardHasNoticedAsync()).ConfigureAwait(false);
        ask.Fail(EntityFailure.Stopped);
    }

    private async Task ReportStopAsync(FailedAsk? due, List<AskSender> waiting)
    {
        await ShardHasNoticedAsync().ConfigureAwait(false);
        due?.Report();
        _failedWrites?.ForEach(write => write.Report());
        waiting.ForEach(ask => ask.Fail(_failedStart ?? EntityFailure.Stopped));
    }

    // A caller may ask again at once. By then the shard must know of the stop, or it would pass the request to this actor.
    private async Task ShardHasNoticedAsync()
    {
        // A watch would end too early: at the close of the mailbox, before the parent is told.
        var shard = (ActorRefWithCell)entity.Parent;
        for (var look = 0; look < MaxLooks && entity.Equals(shard.GetSingleChild(entity.Path.Name)); look++)
            await Task.Delay(LookInterval).ConfigureAwait(false);
    }

    private sealed record FailedAsk(AskSender Ask, EntityFailure Failure)
    {
        public void Report() => Ask.Fail(Failure);
    }
}
