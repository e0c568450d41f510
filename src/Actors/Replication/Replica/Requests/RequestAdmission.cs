using Actors.Membership;
using Actors.Replication.Backlog;
using Actors.Replication.Operations;
using Akka.Actor;

namespace Actors.Replication;

/// <summary>Decides whether the leader orders, answers, defers or drops a write. It appends nothing itself.</summary>
/// <remarks>
/// It has three queues. Deferred requests wait for a backup or for the clocks. Held refusals wait for a read round.
/// Held messages wait for the decision on a change of protocol, so that their clients need not look for another leader.
/// </remarks>
internal sealed class RequestAdmission(
    ReplicaContext context, ReplicaStore store, ClientResponder clients, GroupSpace space, GroupClock clock, IOrderingState protocol)
{
    private const int MaxHeldMessages = 1024;

    private static readonly AdmissionDecision Drop = new(AdmissionVerdict.Drop);

    private readonly GroupSettings _settings = context.Settings;
    private readonly Applier _applier = store.Applier;
    private readonly PendingWrites _pending = clients.Pending;
    private readonly RequestNumbers _numbers = new();
    private readonly BackupHold _backupHold = new(context.Self, context.Timers);
    private readonly DeferredRequests _deferred = new(context.Settings);
    private readonly Queue<(Epoch Epoch, long After, string ReplyTo, long Number, Reply Refusal)> _heldRefusals = new();
    private readonly List<Requests> _heldMessages = [];
    private bool _awaitsClocks;

    public bool HoldsRefusals => _heldRefusals.Count > 0;

    private Epoch Epoch => store.Epoch;

    /// <summary>False for a message that the network has copied or delayed. See <see cref="RequestNumbers"/>.</summary>
    public bool IsNew(Requests m) => _numbers.IsNew(m.ReplyTo, m.Number);

    public AdmissionDecision Decide(Requests m, in Request request)
    {
        if (WhyTooLarge(request) is { } tooLarge)
            return Refuse(m, request, Outcome.TooLarge, tooLarge);
        if (DecideBySession(m, request) is { } decision)
            return decision;
        if (_applier.Identity.RefusalOf(request) is { } misfit)
            return Refuse(m, request, misfit.Outcome, misfit.Reason);
        var changesKeys = request.Kind is RequestKind.Command || Operation.IsOfBacklog(request.Payload.Span);
        if (changesKeys && _applier.WhyClosed() is { } closed)
            return Refuse(m, request, Outcome.Unavailable, closed);
        if (_backupHold.Defers(request, Epoch))
            return Defer(m, request);
        if (WhyOverloaded(request) is { } overloaded)
            return Refuse(m, request, Outcome.Overloaded, overloaded);
        if (!protocol.MayOrder)
            return protocol.WhyNotOrdered.Length == 0 ? Drop : Refuse(m, request, Outcome.Unavailable, protocol.WhyNotOrdered);
        if (protocol.LacksTerms && request.Kind is not RequestKind.Register)
            return Answer(m, request, LookAhead.NotBegun);
        return DecideBySpace(m, request, out var limit) ?? (DecideByClocks(m, request) with { Limit = limit });
    }

    /// <summary>A client knows the earlier copies within its session, but not the earlier uses of a token.</summary>
    public AdmissionDecision RefuseForSpace(Requests m, in Request request, string why)
    {
        var refusal = Refuse(m, request, Outcome.Overloaded, why);
        return request.Token.IsEmpty ? refusal : refusal with { Verdict = AdmissionVerdict.AnswerAfterRound };
    }

    /// <summary>The request may begin or end the hold of a backup.</summary>
    public void OnOrdered(in Request request) => _backupHold.OnOrdered(request, Epoch);

    // ---- The queues ----

    /// <summary>Returns the deferred requests that are to be decided again.</summary>
    public List<(Requests Message, Request Request)> EndBackupHold(HoldEnds m) => _backupHold.TryEnd(m.Cut) ? _deferred.TakeAll(Epoch) : [];

    /// <inheritdoc cref="EndBackupHold"/>
    public List<(Requests Message, Request Request)> EndWaitForClocks()
    {
        if (!_awaitsClocks)
            return [];
        _awaitsClocks = false;
        return _deferred.TakeAll(Epoch);
    }

    /// <param name="after">A round above this number releases the refusal.</param>
    public void HoldRefusal(Requests m, Reply refusal, long after)
    {
        if (_heldRefusals.Count >= _settings.MaxPendingEntries)
            _heldRefusals.Dequeue();
        _heldRefusals.Enqueue((Epoch, after, m.ReplyTo, m.Number, refusal));
    }

    /// <summary>Sends the refusals from before the round with the number <paramref name="confirmed"/>.</summary>
    public void ReleaseRefusals(long confirmed)
    {
        while (_heldRefusals.TryPeek(out var held))
        {
            var isOfThisEpoch = held.Epoch == Epoch;
            if (isOfThisEpoch && held.After >= confirmed)
                return;
            _heldRefusals.Dequeue();
            if (isOfThisEpoch)
                clients.SendReplies(held.ReplyTo, held.Number, [held.Refusal]);
        }
    }

    /// <summary>False when too many messages wait already.</summary>
    public bool TryHold(Requests m)
    {
        if (_heldMessages.Count == MaxHeldMessages)
            return false;
        _heldMessages.Add(m);
        return true;
    }

    public Requests[] TakeHeld()
    {
        Requests[] held = [.. _heldMessages];
        _heldMessages.Clear();
        return held;
    }

    // ---- The checks. Null lets the request pass. ----

    private string? WhyTooLarge(in Request request)
    {
        var isOverLimit = request.Kind is RequestKind.Command && request.Payload.Length > _settings.MaxCommandBytes;
        if (isOverLimit && !RowLimits.AllowsRequest(_settings.Id, request.Payload.Span))
            return $"the command of {request.Payload.Length} bytes is over max-command-bytes ({_settings.MaxCommandBytes})";
        return null;
    }

    // These look-ups only save work. The ones at the time of applying decide.
    private AdmissionDecision? DecideBySession(Requests m, in Request request)
    {
        var opensSession = request.Kind is RequestKind.Register;
        if (!opensSession && _pending.HasOrdered(m.Session, request.Sequence))
            return Drop;
        if (!protocol.KnowsReplies)
            return null;
        if (opensSession)
        {
            var full = _applier.WhyNoSession(protocol.NextTimestamp);
            return full is { Length: > 0 } ? Refuse(m, request, Outcome.Overloaded, full) : null;
        }

        var wasOpened = m.Session.Index <= _applier.Position.Index;
        return _applier.Find(m.Session, request.Sequence, m.Lowest, out var known) switch
        {
            Seen.Duplicate => Answer(m, request, _applier.Identity.WithNames(Operation.KindOf(request), known)),
            Seen.OutOfWindow => Drop,
            Seen.UnknownSession when wasOpened => Refuse(m, request, Outcome.Expired, "the session has expired"),
            _ => null,
        };
    }

    private string? WhyOverloaded(in Request request)
    {
        if (_pending.Count >= _settings.MaxPendingEntries || _pending.Bytes >= _settings.MaxPendingBytes)
            return $"{_pending.Count} entries of {_pending.Bytes} bytes are waiting for their commit already";
        if (request.Kind is RequestKind.Command && _pending.Budget is { HasRoom: false })
            return RequestBudget.Refusal;
        return null;
    }

    private AdmissionDecision? DecideBySpace(Requests m, in Request request, out GrowthLimit? limit)
    {
        var why = space.Admit(request, out limit);
        if (why is null && limit is not { NeedsRehearsal: true })
            return null;
        if (request.Token.IsEmpty || !MayRepeatToken(request))
            return why is null ? null : RefuseForSpace(m, request, why);

        // A repetition gets its first reply, however much the command would add.
        if (limit is not null)
            limit = limit with { NeedsRehearsal = false };
        return null;
    }

    private bool MayRepeatToken(in Request request)
    {
        for (var index = store.Log.Last.Index; index > _applier.Position.Index; index--)
        {
            if (store.Log.Read(index).Token.Span.SequenceEqual(request.Token.Span))
                return true;
        }

        return _applier.MayKnowToken(request.Token.Span, request.Payload.Span);
    }

    private AdmissionDecision DecideByClocks(Requests m, in Request request)
    {
        if (request.Kind is RequestKind.Register)
            return new(AdmissionVerdict.Order);
        if (_awaitsClocks)
            return Defer(m, request);       // so that the requests keep their order
        if (!NeedsWallTime(request))
            return new(AdmissionVerdict.Order);
        if (clock.Read() is { Stamp: > 0 } time)
            return new(AdmissionVerdict.Order, WallTime: time.Stamp);
        _awaitsClocks = true;
        context.Timers.StartSingleTimer(nameof(ClocksLate), new ClocksLate(), _settings.HeartbeatInterval);
        return Defer(m, request);
    }

    private bool NeedsWallTime(in Request request)
    {
        if (_applier.Backlog is not { } backlog)
            return false;
        var payload = request.Payload.Span;
        var usesTime = request.Kind is RequestKind.Operation ? Operation.IsOfBacklog(payload) : backlog.Rows.NeedsWallTime(payload);

        // An entry that is not applied yet may raise the level.
        return usesTime && (_applier.Level >= GroupLevel.Backlogs || protocol.HasPendingTerms || !protocol.KnowsReplies);
    }

    private AdmissionDecision Defer(Requests m, in Request request)
    {
        _deferred.Add(m, request, Epoch);
        return new(AdmissionVerdict.Defer);
    }

    private AdmissionDecision Refuse(Requests m, in Request request, Outcome outcome, string why) =>
        new(AdmissionVerdict.Answer, clients.Refusal(m, request, outcome, why));

    private static AdmissionDecision Answer(Requests m, in Request request, Applied result) =>
        new(AdmissionVerdict.Answer, new Reply(request.Kind, request.Sequence, m.Session, 0, result));

    public sealed record ClocksLate : INoSerializationVerificationNeeded;
}
