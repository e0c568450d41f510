using System.Collections.Immutable;
using System.Diagnostics;
using Actors.EntityRuntime;
using Actors.Indexes;
using Actors.Persistence.EntityStore;
using Actors.Persistence.TransactionStore;

namespace Actors.Transactions;

/// <summary>Runs the transactional handlers of one entity, stores their parts, and releases the entities that they hold.</summary>
/// <param name="tryBegin">False when an older run waits for this entity.</param>
internal sealed class TransactionRoot(StoredEntity entity, EntityDrafts drafts, Func<TransactionScope, bool> tryBegin)
{
    /// <summary>A request that does not come again leaves its entry behind.</summary>
    private const int MaxReruns = 64;

    private readonly Dictionary<RequestId, RunInfo> _reruns = [];
    private readonly RecentRuns _aborted = new();
    private volatile TransactionScope? _scope;
    private RequestId _request;

    /// <summary>As <see cref="StoredEntity.DecideAsync"/>. Null when the handler must run again, after the work that waits.</summary>
    /// <param name="mayHaveRun">See <see cref="RunInfo.MayHaveRun"/>.</param>
    public async ValueTask<Decision?> DecideAsync(
        object message, CallOrigin origin, DateTimeOffset time, Activity? span, bool hasCaller, bool mayHaveRun)
    {
        await entity.Host.Transactions.RequireReadyAsync(entity.Groups).ConfigureAwait(false);
        if (!await entity.PrepareForDraftsAsync().ConfigureAwait(false))
            return null;
        var scope = origin.Transaction = Begin(origin.Request, mayHaveRun);
        if (!tryBegin(scope))
        {
            _reruns[_request] = scope.Run;
            return null;
        }

        var decision = await entity.DecideAsync(message, origin, time, span, hasCaller).ConfigureAwait(false);
        if (scope.Conflict is { } conflict)
        {
            PlanRerun(scope, conflict);
            return null;
        }

        var hasWrites = decision.Failure is null && (decision.Changes.HasChanges || scope.Parts.Any(part => part.HasDraft));
        if (hasWrites && scope.Parts.Count > 0)
        {
            decision.Changes.Transaction = this;
            return decision;
        }

        // A run that stores nothing may still have seen replies that do not fit together.
        if (decision.Answer.IsDecision && !await TryValidateAsync(scope).ConfigureAwait(false))
            return null;
        End();
        if (decision is { Failure: { } failure, Answer.IsDecision: true })
            entity.LogFailure(message, failure, hasCaller);
        return decision;
    }

    /// <inheritdoc cref="StoredEntity.TryCommitAsync"/>
    public async Task<bool> TryCommitAsync(PendingCommit changes, long repeatedAt)
    {
        var scope = _scope!;
        TransactionPart own;
        try
        {
            own = await drafts.MakeAsync(changes, scope.Run, turn: 1, repeatedAt).ConfigureAwait(false);
        }
        catch (KeyTakenException)
        {
            if (!await TryValidateAsync(scope).ConfigureAwait(false))
                return false;
            End();
            throw;
        }

        var root = new RunRoot(scope.Run.Id, own.Id, own.Stored.Version);
        var commit = new TransactionCommit(entity.Groups, root, [own, .. scope.Parts]);
        try
        {
            await commit.RunAsync().ConfigureAwait(false);
        }
        finally
        {
            Finish(scope, commit, own, changes);
        }

        if (commit.Refusal is not { } refusal)
            return true;
        await ThrowUnlessConflictAsync(refusal).ConfigureAwait(false);
        PlanRerun(scope, commit.Culprit is { HasDraft: false } ? Conflict.Outdated : Conflict.Yielded);
        return false;
    }

    /// <summary>Ends a run that was never submitted. It does nothing without one.</summary>
    public void End(TransactionPart? outdated = null)
    {
        if (_scope is not { } scope)
            return;
        scope.Close();
        _aborted.Add(scope.Run.Id);
        foreach (var part in scope.Parts)
            Release(part, new TransactionSignal(SignalKind.Aborted, scope.Run.Id), part == outdated ? CommitResult.Fenced : null);
        _scope = null;
    }

    /// <summary>For a signal of an entity that a run of this root holds.</summary>
    public TransactionSignal AnswerTo(TransactionSignal signal)
    {
        if (_scope is not { } scope || scope.Run.Id != signal.Run)
            return new TransactionSignal(_aborted.Has(signal.Run) ? SignalKind.Aborted : SignalKind.GiveUp, signal.Run);
        if (signal.Kind is SignalKind.Yield)
            scope.Yield();

        // This root may not know the entity yet, because a handler below it has asked that one.
        return new TransactionSignal(scope is { HasEnded: true, Failure: not null } ? SignalKind.Aborted : SignalKind.Alive, signal.Run);
    }

    private TransactionScope Begin(RequestId request, bool mayHaveRun)
    {
        const int RandomBits = 20;
        var id = Random.Shared.NextInt64(1, long.MaxValue);
        var age = (DateTimeOffset.UtcNow.ToUnixTimeMilliseconds() << RandomBits) | (id & ((1 << RandomBits) - 1));
        var run = _reruns.Remove(request, out var planned) ? planned with { Id = id } : new RunInfo(id, age, entity.Name, drafts.Instance);
        if (_reruns.Count > MaxReruns)
            _reruns.Clear();
        _request = request;
        var aborted = new TransactionSignal(SignalKind.Aborted, id);
        return _scope = new TransactionScope(
            run with { MayHaveRun = mayHaveRun }, ImmutableDictionary<long, long>.Empty, parts => drafts.Signal(parts, aborted));
    }

    private void PlanRerun(TransactionScope scope, Conflict conflict, TransactionPart? outdated = null)
    {
        End(outdated);
        var run = scope.Run;
        _reruns[_request] = run with { Number = run.Number + 1, HoldsReads = run.HoldsReads || conflict is Conflict.Outdated };
        TransactionMeter.CountConflict(entity.Hosted.Name, conflict);
    }

    private async ValueTask<bool> TryValidateAsync(TransactionScope scope)
    {
        var outdated = scope.Parts.Count == 0
            ? null
            : await TransactionCommit.FindOutdatedAsync(entity.Groups, scope.Parts).ConfigureAwait(false);
        if (outdated is not null)
            PlanRerun(scope, Conflict.Outdated, outdated);
        return outdated is null;
    }

    private void Finish(TransactionScope scope, TransactionCommit commit, TransactionPart own, PendingCommit changes)
    {
        foreach (var part in scope.Parts)
            Release(part, commit.SignalFor(part), part == commit.Culprit ? commit.Refusal?.Result : null);
        _scope = null;

        var end = commit.SignalFor(own);
        if (end is { Kind: SignalKind.Stored, Version: > 0 })
            entity.OnDraftStored(changes, end.Version);
        else if (end.Kind is SignalKind.GiveUp)
            entity.GiveUp();
        else
            entity.Unload();
        if (own == commit.Culprit)
            drafts.OnRefused(commit.Refusal!.Value.Result, own.Stored.Version);
    }

    /// <param name="refusal">Null unless the journal has refused this part.</param>
    private void Release(TransactionPart part, TransactionSignal signal, CommitResult? refusal)
    {
        if (refusal is not null)
            signal = signal with { Refusal = refusal, Version = part.Stored.Version };
        if (part.IsHeld || refusal is not null)
            part.Instance.Tell(signal, entity.Host.System);
    }

    private async Task ThrowUnlessConflictAsync(StepResult refusal)
    {
        if (refusal.Result is CommitResult.OutboxFull)
            throw StoredEntity.OutboxIsFull();
        if (!refusal.NamesIndex)
            return;
        var status = await entity.Journal.Events.Indexes.StatusAsync(index: null).ConfigureAwait(false);
        if (status.Catalog.Find(refusal.Value)?.Definition is not { } index)
            return;
        if (refusal.Result is CommitResult.Incomplete)
            throw IndexIncompleteException.Building(index);
        IndexMeter.CountTaken(index.Name);
        throw new KeyTakenException(index.Name);
    }
}
