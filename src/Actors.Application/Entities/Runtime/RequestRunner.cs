using System.Diagnostics;
using Actors.Indexes;
using Actors.Persistence;
using Actors.Persistence.EntityStore;
using Actors.Replication;
using Actors.Replication.Operations;
using Actors.Transactions;
using Akka.Actor;
using Akka.Event;

namespace Actors.EntityRuntime;

/// <summary>Answers the requests of one entity, so that each counts once. The README has the rules.</summary>
/// <param name="transactions">Called only for a transaction.</param>
internal sealed class RequestRunner(StoredEntity entity, InboxRunner inbox, Func<EntityTransactions> transactions)
{
    private const string TooManyRecoveries = "too many entities of its node wait for their recovery: call fewer new ones at a time";

    /// <summary>The caller of a slower handler may have repeated. Without a receipt, it would wait for a second run.</summary>
    private static readonly TimeSpan SlowHandler = TimeSpan.FromMilliseconds(900);

    /// <summary>A <c>Tell</c> that must run again keeps its id, so its asks count once.</summary>
    private (object Message, RequestId Id)? _repeatedTell;

    /// <summary>That of the latest request; null if its handler has not run.</summary>
    public CallOrigin? Origin { get; private set; }

    /// <summary>Never throws. Null when the request must run again, after a missed commit or after earlier <c>Tell</c>s.</summary>
    /// <param name="message">An <see cref="EntityRequest"/>, or the plain message of a <c>Tell</c>.</param>
    public async ValueTask<EntityAnswer?> RunAsync(object message, IActorRef sender)
    {
        Origin = null;
        var call = message as EntityRequest;
        var traceParent = (sender as ITracedSender)?.TraceParent;
        TurnMeter? meter = null;
        EntityAnswer? answer;
        try
        {
            var sent = call is null ? message : entity.Host.Messages.Read(call.Payload)!;
            entity.Host.Messages.RequireWhole(sent);
            var request = entity.Hosted.Class.Accept(sent, entity.Host.Upgrades);
            meter = new TurnMeter(entity.Hosted.Name, request, TraceOf(call?.TraceParent ?? traceParent));
            var isLoaded = entity.IsLoaded || await entity.TryLoadAsync(RefusableCaller(call, sender)).ConfigureAwait(false);
            if (inbox.HoldsRequests)
            {
                meter.Value.Span?.Stop();
                return null;
            }

            answer = isLoaded
                ? await AnswerAsync(sent, request, call, meter.Value).ConfigureAwait(false)
                : EntityAnswer.Of(Outcome.Overloaded, TooManyRecoveries);
        }
        catch (OperationFailedException e)
        {
            answer = EntityAnswer.Of(AnswerKind.Retry, e.Message);
        }
        catch (Exception e)
        {
            entity.Host.Log.Error(e, "{0} cannot run a request", entity.Name);
            answer = EntityAnswer.Of(AnswerKind.Broken, PortableReplies.MessageOf(e));
            answer.IsTransient = e is ConstructorFailedException;
        }

        if (answer is not null)
            _repeatedTell = null;
        else if (call is null && Origin is not null)
            _repeatedTell = (message, Origin.Request);
        meter?.End(answer?.Kind ?? AnswerKind.Retry);
        return answer;
    }

    /// <summary>Null for the ask of a handler, whose work is under way.</summary>
    private static ICaller? RefusableCaller(EntityRequest? call, IActorRef sender) =>
        call is { Callers: null } ? (sender as AskSender)?.Caller : null;

    private static StoredTrace TraceOf(string? traceParent) =>
        ActivityContext.TryParse(traceParent, traceState: null, isRemote: true, out var span) ? new StoredTrace(span) : default;

    /// <summary>Null when the request has not run before.</summary>
    private EntityAnswer? FirstAnswer(
        EntityRequest call, object request, long? canonical, long? canonicalAsSent, RequestLineage? lineage, ReceiptLookup lookup)
    {
        const string TooOld = "the call is older than its receipt would be, so it may have counted: check the caller's clock";
        if (lookup.Answer.IsEmpty)
            return lookup.MayBeForgotten ? EntityAnswer.Of(Outcome.Unknown, TooOld) : null;
        var first = ReadReceipt(lookup);
        if (first.IsErased)
            return first;
        if (first.ContextFingerprint is { } context && context != RequestFingerprint.OfContext(call.Context))
            return EntityAnswer.Of(Outcome.TokenReused, EntityAnswer.TokenReuse);
        var hasSameBytes = first.Fingerprint == RequestFingerprint.OfPayload(call);
        var hasSameValues = first.CanonicalFingerprint is { } stored && (stored == canonical || stored == canonicalAsSent);
        var isOtherVersion = first.Lineage is not null && lineage?.IsOtherVersionOf(first.Lineage) is true;
        var isSame = hasSameBytes || hasSameValues || (isOtherVersion && IsSameAfterUpgrades(request, call, first.Lineage!));
        return isSame ? first with { Lineage = null } : EntityAnswer.Of(Outcome.TokenReused, EntityAnswer.TokenReuse);
    }

    /// <exception cref="OperationFailedException">This node lacks the upgrade, so the call must wait for one that has it.</exception>
    private bool IsSameAfterUpgrades(object request, EntityRequest call, RequestLineage first)
    {
        const string LacksUpgrade = "the token was used for another version of this request, and only a node with the Upgrade can "
            + "compare them: finish the roll-out, or check the entity's state";
        var upgrades = entity.Host.Upgrades;
        var messages = entity.Host.Messages;
        var newest = upgrades.ToNewest(request);
        if (!first.LeadsTo(newest.GetType(), upgrades))
            throw new OperationFailedException(Outcome.Unknown, LacksUpgrade);
        if (messages.Read(SealedRequest.Open(first.Sealed, call)) is not { } earlier)
            return false;
        return messages.CanonicalFingerprintOf(newest) is { } own && own == messages.CanonicalFingerprintOf(upgrades.ToNewest(earlier));
    }

    // An erasure cannot find the receipts of calls, so they keep their answers until they expire or are purged.
    private EntityAnswer ReadReceipt(ReceiptLookup lookup)
    {
        var stored = EntityAnswer.Decode(lookup.Answer);
        return stored.IsErased || stored.Erasure < entity.Erasure ? EntityAnswer.OfErased() : stored;
    }

    /// <summary>Null without a token of the caller. This node makes it when the caller has sent none.</summary>
    private long? CanonicalFingerprintOf(object request, EntityRequest? call) =>
        call is { Id.IsToken: true, NeedsReceipt: true, Alias: null }
            ? call.CanonicalFingerprint ?? entity.Host.Messages.CanonicalFingerprintOf(request)
            : null;

    private bool MayHaveReceipt(EntityRequest call) => call.NeedsReceipt || call.Id.IsToken || call.Id.Time <= entity.Head.RepeatedUpTo;

    /// <summary>For an ask without a receipt of its bytes: true when its number cannot tell which earlier ask it repeats.</summary>
    /// <param name="hasEarlierAsk">True when an earlier run of the handler has made an ask with this number.</param>
    private async ValueTask<bool> IsOneOfSeveralAsync(EntityRequest call, bool hasEarlierAsk)
    {
        if (call.First is not { } first)
            return hasEarlierAsk && call.SecondAlias is { } second && await HasReceiptAsync(second).ConfigureAwait(false);
        if (hasEarlierAsk)
            return true;

        // The first ask has then taken the receipt of a single earlier one, which this ask may repeat as well.
        return !await HasReceiptAsync(first.Token).ConfigureAwait(false) && await HasReceiptAsync(first.Alias).ConfigureAwait(false);
    }

    private async Task<bool> HasReceiptAsync(RequestId id) =>
        !(await entity.Journal.FindReceiptAsync(entity.Address.PersistenceId, id).ConfigureAwait(false)).Answer.IsEmpty;

    /// <param name="request">What the upgrades have made of <paramref name="sent"/>; usually the same object.</param>
    private async ValueTask<EntityAnswer?> AnswerAsync(object sent, object request, EntityRequest? call, TurnMeter meter)
    {
        var hold = call?.Transaction is null ? null : transactions().Hold;
        if (hold is not null && await hold.PrepareAsync(call!.Transaction!).ConfigureAwait(false) is { } known)
            return known;
        if (inbox.HoldsRequests)
            return null;
        var canonicalAsSent = CanonicalFingerprintOf(sent, call);
        var isUpgraded = canonicalAsSent is not null && !ReferenceEquals(sent, request);
        var canonical = isUpgraded ? entity.Host.Messages.CanonicalFingerprintOf(request) : canonicalAsSent;
        var lineage = canonicalAsSent is null ? null : RequestLineage.Of(sent, request, call!.FormerTypes, entity.Host.Upgrades);
        if (call is not null && MayHaveReceipt(call))
        {
            var lookup = await entity.Journal.FindReceiptAsync(entity.Address.PersistenceId, call.Id).ConfigureAwait(false);
            if (!entity.Confirm(lookup.Version))
                return null;
            if (lookup.Answer.IsEmpty && hold is not null)
                lookup = lookup with { Answer = hold.ReceiptOf(call.Id) };
            if (FirstAnswer(call, request, canonical, canonicalAsSent, lineage, lookup) is { } first)
                return first;
        }

        if (call?.Alias is { } alias)
        {
            var lookup = await entity.Journal.FindReceiptAsync(entity.Address.PersistenceId, alias).ConfigureAwait(false);
            if (!entity.Confirm(lookup.Version))
                return null;
            if (await IsOneOfSeveralAsync(call, hasEarlierAsk: !lookup.Answer.IsEmpty).ConfigureAwait(false))
                return EntityAnswer.Of(AnswerKind.Unmatched);
            if (!lookup.Answer.IsEmpty)
                return ReadReceipt(lookup);
        }

        var start = Stopwatch.GetTimestamp();
        var id = call?.Id ?? (_repeatedTell is var (tell, earlier) && ReferenceEquals(tell, sent) ? earlier : RequestId.New());
        var origin = new CallOrigin(entity.Name, id, (IReadOnlyList<string>?)call?.Callers ?? [])
        {
            Context = call?.Context ?? CallerContext.Empty,
        };
        Origin = origin;
        var identity = new RequestIdentity(canonical, lineage);
        if (hold is not null)
            return await DraftAsync(hold, request, call!, identity, meter).ConfigureAwait(false);
        if (await DecideAsync(request, call, meter).ConfigureAwait(false) is not { } decision)
            return null;
        var isSlow = Stopwatch.GetElapsedTime(start) > SlowHandler;
        var needsReceipt = call is not null && (call.NeedsReceipt || origin.HasAsked || isSlow);
        try
        {
            return await FinishAsync(decision, call, needsReceipt, identity, meter).ConfigureAwait(false);
        }
        catch (KeyTakenException taken)
        {
            return await FinishAsync(StoredEntity.Refused(decision, taken), call, needsReceipt, identity, meter).ConfigureAwait(false);
        }
    }

    /// <summary>Null when a transaction must run again.</summary>
    private async ValueTask<Decision?> DecideAsync(object request, EntityRequest? call, TurnMeter meter)
    {
        var now = DateTimeOffset.UtcNow;
        if (!entity.Hosted.Class.IsTransactional(request))
            return await entity.DecideAsync(request, Origin!, now, meter.Span, hasCaller: true).ConfigureAwait(false);
        var mayHaveRun = call is not null && MayHaveReceipt(call);
        return await transactions().Root.DecideAsync(request, Origin!, now, meter.Span, hasCaller: true, mayHaveRun).ConfigureAwait(false);
    }

    // Only the root stores a receipt, unless the ask has a token.
    private async ValueTask<EntityAnswer?> DraftAsync(
        EntityHold hold, object request, EntityRequest call, RequestIdentity identity, TurnMeter meter)
    {
        if (hold.Run is null && !await entity.PrepareForDraftsAsync().ConfigureAwait(false))
            return null;
        var scope = Origin!.Transaction = transactions().BeginTurn(call.Transaction!);
        var decision = await hold.DecideAsync(request, Origin, meter.Span).ConfigureAwait(false);
        if (call.NeedsReceipt && decision.Failure is null)
            decision.Changes.Commit.TokenReceipts.Add((call.Id, ReceiptOf(decision, call, identity)));
        if (decision.Changes.HasChanges)
            decision.Changes.Commit.Trace = meter.Next;
        return await hold.AnswerAsync(call.Transaction!, scope, request, decision).ConfigureAwait(false);
    }

    private static ReadOnlyMemory<byte> ReceiptOf(Decision decision, EntityRequest call, RequestIdentity identity)
    {
        var answer = decision.Answer;
        answer.HasReceipt = true;
        answer.Erasure = decision.Changes.LastErasure;
        answer.Fingerprint = RequestFingerprint.OfPayload(call);
        answer.CanonicalFingerprint = identity.Canonical;
        if (call is { Id.IsToken: true, Alias: null })
            answer.ContextFingerprint = RequestFingerprint.OfContext(call.Context);
        answer.WasAskedByEntity = call is { Id.IsToken: true, Alias: null, Callers: not null };
        answer.Lineage = identity.Lineage is null ? null : identity.Lineage with { Sealed = SealedRequest.Of(call) };
        var receipt = answer.Encode();
        answer.Lineage = null;
        return receipt;
    }

    private ValueTask<EntityAnswer?> FinishAsync(
        Decision decision, EntityRequest? call, bool needsReceipt, RequestIdentity identity, TurnMeter meter)
    {
        decision.Answer.HasAsked = Origin!.HasAsked;
        if (!decision.Answer.IsDecision || (!decision.Changes.HasChanges && !needsReceipt))
            return new(decision.Answer);
        decision.Changes.Commit.Trace = meter.Next;
        if (call?.Alias is not null)
        {
            decision.Changes.Commit.Alias = call.Alias;
            decision.Answer.StoredBy = call.Id;
        }

        if (call is not null)
        {
            decision.Changes.Commit.Request = call.Id;
            decision.Changes.Commit.Answer = ReceiptOf(decision, call, identity);
        }

        return new(CommitAsync(decision.Changes, decision.Answer, call));
    }

    private async Task<EntityAnswer?> CommitAsync(PendingCommit changes, EntityAnswer answer, EntityRequest? call)
    {
        try
        {
            var repeatedAt = call is { NeedsReceipt: true } ? call.Id.Time : 0;
            return await entity.TryCommitAsync(changes, repeatedAt).ConfigureAwait(false) ? answer : null;
        }
        catch (OperationFailedException e) when (e.NotApplied)
        {
            return EntityAnswer.Of(e.Outcome, e.Message) with { HasAsked = answer.HasAsked };
        }
        catch (IndexIncompleteException) when (call is null)
        {
            return null;        // nobody would repeat a Tell
        }
        catch (Exception e) when (e is not KeyTakenException)
        {
            return EntityAnswer.Of(AnswerKind.Retry, e.Message);
        }
    }

    /// <summary>What a receipt keeps, so that it recognizes its request in another form.</summary>
    private readonly record struct RequestIdentity(long? Canonical, RequestLineage? Lineage);
}
