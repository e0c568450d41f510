using System.Diagnostics;
using Actors.EntityRuntime;
using Actors.Indexes;
using Actors.Persistence.EntityStore;

namespace Actors.Transactions;

/// <summary>Answers the asks of transactions at one entity, and keeps the turns of the run that holds it.</summary>
/// <remarks>The entity's task uses it while the actor is busy, and the actor otherwise.</remarks>
internal sealed class EntityHold
{
    /// <summary>An answer must fit a frame.</summary>
    private const int MaxAnswerBytes = 127_000;

    private readonly StoredEntity _entity;
    private readonly EntityDrafts _drafts;
    private readonly List<KeptTurn> _turns = [];
    private readonly Dictionary<long, EntityAnswer> _answers = [];
    private volatile RunInfo? _run;
    private object? _storedState;
    private long _version;
    private long _since;
    private int _appliedEvents;     // of the last turn's events, those in the state of the object
    private bool _hasDrafted;

    public EntityHold(StoredEntity entity, EntityDrafts drafts)
    {
        _entity = entity;
        _drafts = drafts;
        entity.Loaded += _ => OnLoaded();
    }

    /// <summary>Null while the entity is free.</summary>
    public RunInfo? Run => _run;

    public TimeSpan Duration => Stopwatch.GetElapsedTime(_since);

    private PendingCommit? Changes => _turns is [.., var last] ? last.Changes : null;

    public static EntityAnswer AnswerTo(Conflict conflict) => EntityAnswer.Of(AnswerKind.Conflict, $"{conflict}");

    /// <summary>The receipt of an earlier ask of this run; usually empty.</summary>
    public ReadOnlyMemory<byte> ReceiptOf(RequestId token) =>
        Changes?.Commit.TokenReceipts.Find(each => each.Token == token).Answer ?? default;

    /// <summary>Undoes the turns that the run has left out. Null when the handler may run now.</summary>
    public async ValueTask<EntityAnswer?> PrepareAsync(TransactionAsk ask)
    {
        if (_answers.TryGetValue(ask.Turn, out var known))
            return known;
        var wanted = ask.KeptTurns.GetValueOrDefault(TransactionAsk.HashOf(_entity.Address.PersistenceId));
        var kept = _turns.FindIndex(turn => turn.Id == wanted) + 1;
        if (wanted != 0 && kept == 0)
            return AnswerTo(Conflict.Yielded);
        _turns.RemoveRange(kept, _turns.Count - kept);
        Undo();
        if (!_entity.IsLoaded)
            await _entity.LoadAsync().ConfigureAwait(false);
        if (_turns.Count < kept)
            return AnswerTo(Conflict.Outdated);
        if (Changes is { } changes && _appliedEvents < changes.Events.Count)
        {
            _entity.Replay(changes);
            _appliedEvents = changes.Events.Count;
        }

        return null;
    }

    /// <summary>Runs the handler on the changes so far. <see cref="AnswerAsync"/> must follow.</summary>
    public ValueTask<Decision> DecideAsync(object request, CallOrigin origin, Activity? span)
    {
        if (_turns.Count == 0)
            _storedState = _entity.State;
        return _entity.DecideAsync(request, origin, DateTimeOffset.UtcNow, span, hasCaller: true, Changes);
    }

    public async ValueTask<EntityAnswer> AnswerAsync(TransactionAsk ask, TransactionScope scope, object request, Decision decision)
    {
        var answer = scope.Conflict is { } conflict ? AnswerTo(conflict) : decision.Answer;
        answer.EndsRun = scope.Failure is not null || !answer.IsDecision;
        var own = _drafts.AsRead();
        if (decision.Failure is { } failure && scope.Failure is null)
            _entity.LogFailure(request, failure, hasCaller: true);
        try
        {
            if (decision.Failure is null && decision.Changes.Exceeds(Changes))
                own = await KeepAsync(ask, decision.Changes).ConfigureAwait(false);
        }
        catch (KeyTakenException taken)
        {
            answer = StoredEntity.Refused(decision, taken).Answer with { EndsRun = true };
        }
        catch (IndexIncompleteException incomplete)
        {
            return EntityAnswer.Of(AnswerKind.Retry, incomplete.Message);
        }

        if (ask.Run.HoldsReads)
            Begin(ask.Run);
        var below = answer.Kind is AnswerKind.Replied ? scope.Parts : scope.Parts.Select(part => part.AsRead());
        answer.Parts = [own with { IsHeld = _run is not null }, .. below];
        if (scope.Parts.Count > 0 || own.HasDraft)
            answer = WithinLimit(answer, ask.Run);
        if (_run is not null)
            _answers[ask.Turn] = answer;
        return answer;
    }

    /// <summary>Ends the hold as the signal says.</summary>
    public void Release(TransactionSignal signal)
    {
        if (signal.Kind is SignalKind.Stored)
            Adopt(signal);
        else if (signal.Kind is SignalKind.GiveUp && _hasDrafted)
            _entity.GiveUp();
        _turns.Clear();
        if (signal.Kind is not SignalKind.Stored)
            Undo();
        End();
    }

    private void Adopt(TransactionSignal stored)
    {
        var isPresent = _turns is [.., var last] && last.Id == stored.Turn && _appliedEvents == last.Changes.Events.Count;
        if (isPresent && _entity.IsLoaded && stored.Version > 0)
            _entity.OnDraftStored(Changes!, stored.Version);
        else
            _entity.Unload();
    }

    private async ValueTask<TransactionPart> KeepAsync(TransactionAsk ask, PendingCommit changes)
    {
        var part = await _drafts.MakeAsync(changes, ask.Run, ask.Turn).ConfigureAwait(false);
        Begin(ask.Run);
        _hasDrafted = true;
        _appliedEvents = changes.Events.Count;
        _turns.Add(new KeptTurn(ask.Turn, changes, _entity.KeepState()));
        return part;
    }

    private EntityAnswer WithinLimit(EntityAnswer answer, RunInfo run)
    {
        const int BytesPerPart = 128;
        var bytes = answer.Payload.Length + answer.Parts!.Sum(part => BytesPerPart
            + (3 * part.Stored.PersistenceId.Length) + part.Instance.Path.Length + (part.Stored.Draft?.Commit.Bytes.Length ?? 0));
        if (bytes <= MaxAnswerBytes)
            return answer;
        _drafts.Signal(answer.Parts![1..], new TransactionSignal(SignalKind.GiveUp, run.Id));
        var reason = $"the reply of {_entity.Name} and the changes below it may have {MaxAnswerBytes} bytes: "
            + "ask from the first handler, or use Send";
        return EntityAnswer.Of(AnswerKind.Refused, reason) with { EndsRun = true, Parts = [answer.Parts[0].AsRead()] };
    }

    private void Undo()
    {
        var events = Changes?.Events.Count ?? 0;
        if (_appliedEvents <= events)
            return;
        _entity.ReturnTo(_turns is [.., var last] ? last.State : _storedState!);
        _appliedEvents = events;
    }

    private void Begin(RunInfo run)
    {
        if (_run is not null)
            return;
        _version = _entity.Head.Version;
        _since = Stopwatch.GetTimestamp();
        _run = run;
    }

    // After a change of the version, no draft of this hold can be stored any more.
    private void OnLoaded()
    {
        _appliedEvents = 0;
        if (_run is not null && _entity.Head.Version != _version)
            End();
    }

    private void End()
    {
        TransactionMeter.RecordHold(_entity.Hosted.Name, Duration);
        _turns.Clear();
        _answers.Clear();
        _storedState = null;
        _appliedEvents = 0;
        _hasDrafted = false;
        _run = null;
    }

    /// <param name="Changes">Those of all turns up to this one.</param>
    private sealed record KeptTurn(long Id, PendingCommit Changes, object State);
}
