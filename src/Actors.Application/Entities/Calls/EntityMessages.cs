using System.Runtime.InteropServices;
using Actors.Persistence.EntityStore;
using Actors.Replication;
using Actors.Replication.Operations;
using Actors.Transactions;
using Actors.Wire;
using Akka.Event;

namespace Actors.EntityRuntime;

/// <summary>A message that only an <see cref="Entity{TState}"/> and its callers take.</summary>
internal abstract record EntityMessage
{
    public abstract ReadOnlyMemory<byte> Encode();
}

/// <summary>Tells an entity to read its inbox.</summary>
internal sealed record WakeEntity : EntityMessage, IDeadLetterSuppression
{
    public static readonly WakeEntity Instance = new();

    public override ReadOnlyMemory<byte> Encode() => default;
}

/// <summary>The two ids of a handler's first ask of a type to an entity.</summary>
internal readonly record struct FirstAsk(RequestId Token, RequestId Alias)
{
    public static FirstAsk Decode(ReadOnlyMemory<byte> bytes) =>
        new(RequestId.Decode(bytes[..(bytes.Length / 2)]), RequestId.Decode(bytes[(bytes.Length / 2)..]));

    public byte[] Encode() => [.. Token.Encode(), .. Alias.Encode()];
}

/// <summary>One attempt of an ask.</summary>
internal sealed record EntityRequest : EntityMessage
{
    private enum Field
    {
        Id = 1,
        Payload = 2,
        NeedsReceipt = 3,
        TraceParent = 4,
        Caller = 5,
        Alias = 6,
        CanonicalFingerprint = 7,
        Context = 8,
        SecondAlias = 9,
        First = 10,
        FormerType = 11,
        TokenKey = 12,
        Transaction = 13,
    }

    public RequestId Id { get; set; }

    /// <summary>A second id for the ask of a handler, which stays when the payload changes. See <see cref="AskTokens"/>.</summary>
    public RequestId? Alias { get; set; }

    /// <summary>For a handler's first ask of its type to this entity, the alias that a second one would have.</summary>
    public RequestId? SecondAlias { get; set; }

    /// <summary>For each later ask of that type.</summary>
    public FirstAsk? First { get; set; }

    /// <summary>See <see cref="MessageCodec"/>.</summary>
    public ReadOnlyMemory<byte> Payload { get; set; }

    /// <summary>With a token of the caller, <see cref="RequestFingerprint.Canonical"/>. Only the caller knows all its members.</summary>
    public long? CanonicalFingerprint { get; set; }

    /// <summary>With a token of the caller, <see cref="RequestLineage.FormerTypesOf"/>. The entity's node may lack the upgrades.</summary>
    public List<long>? FormerTypes { get; set; }

    /// <summary>With a token of the caller, <see cref="SealedRequest.KeyOf"/>.</summary>
    public ReadOnlyMemory<byte> TokenKey { get; set; }

    /// <summary>True for a repetition, and with a token of the caller. Even a read or a refusal is stored then.</summary>
    public bool NeedsReceipt { get; set; }

    public string? TraceParent { get; set; }

    public CallerContext Context { get; set; } = CallerContext.Empty;

    /// <summary>See <see cref="CallOrigin.CallersOf"/>.</summary>
    public List<string>? Callers { get; set; }

    /// <summary>Null unless a transaction asks.</summary>
    public TransactionAsk? Transaction { get; set; }

    /// <summary>For the text of a failure.</summary>
    public static string NameOf(object request) => request is EntityRequest ? "the request" : request.GetType().Name;

    public static EntityRequest Decode(ReadOnlyMemory<byte> bytes)
    {
        var request = new EntityRequest();
        for (var field = new FieldReader(bytes); field.Next();)
        {
            switch ((Field)field.Number)
            {
                case Field.Id: request.Id = RequestId.Decode(field.Bytes()); break;
                case Field.Payload: request.Payload = field.Bytes(); break;
                case Field.NeedsReceipt: request.NeedsReceipt = field.Bool(); break;
                case Field.TraceParent: request.TraceParent = field.Text(); break;
                case Field.Alias: request.Alias = RequestId.Decode(field.Bytes()); break;
                case Field.SecondAlias: request.SecondAlias = RequestId.Decode(field.Bytes()); break;
                case Field.First: request.First = FirstAsk.Decode(field.Bytes()); break;
                case Field.CanonicalFingerprint: request.CanonicalFingerprint = field.Int64(); break;
                case Field.FormerType: (request.FormerTypes ??= []).Add(field.Int64()); break;
                case Field.TokenKey: request.TokenKey = field.Bytes(); break;
                case Field.Transaction: request.Transaction = TransactionAsk.Decode(field.Bytes()); break;
                case Field.Context: request.Context = CallerContext.Parse(field.Text()); break;
                case Field.Caller: (request.Callers ??= []).Add(field.Text()); break;
            }
        }

        return request;
    }

    public override ReadOnlyMemory<byte> Encode()
    {
        var bytes = new ByteWriter(48 + Payload.Length);
        var fields = new FieldWriter(bytes);
        fields.Bytes((int)Field.Id, Id.Encode());
        fields.Bytes((int)Field.Payload, Payload.Span);
        fields.Bool((int)Field.NeedsReceipt, NeedsReceipt);
        if (TraceParent is not null)
            fields.Text((int)Field.TraceParent, TraceParent);
        if (Alias is { } alias)
            fields.Bytes((int)Field.Alias, alias.Encode());
        if (SecondAlias is { } second)
            fields.Bytes((int)Field.SecondAlias, second.Encode());
        if (First is { } first)
            fields.Bytes((int)Field.First, first.Encode());
        if (CanonicalFingerprint is { } canonical)
            fields.Int64((int)Field.CanonicalFingerprint, canonical);
        foreach (var former in CollectionsMarshal.AsSpan(FormerTypes))
            fields.Int64((int)Field.FormerType, former);
        if (!TokenKey.IsEmpty)
            fields.Bytes((int)Field.TokenKey, TokenKey.Span);
        if (Transaction is not null)
            fields.Bytes((int)Field.Transaction, Transaction.Encode().Span);
        if (Context.Json.Length > 0)
            fields.Text((int)Field.Context, Context.Json);
        foreach (var caller in CollectionsMarshal.AsSpan(Callers))
            fields.Text((int)Field.Caller, caller);
        return bytes.Memory;
    }
}

/// <summary>The numbers are on the wire and in receipts, so they stay.</summary>
internal enum AnswerKind
{
    /// <summary>This and the next two are decisions of a handler.</summary>
    Replied = 1,
    Refused = 2,
    Threw = 3,

    /// <summary>The entity cannot start, or does not know the request.</summary>
    Broken = 4,

    /// <summary>See <see cref="EntityAnswer.Outcome"/>.</summary>
    NotStored = 5,

    /// <summary>The journal has not answered. A repetition finds out what it has stored.</summary>
    Retry = 6,

    /// <summary>The node runs an ordinary actor under this name, which has not got the request.</summary>
    NotAnEntity = 7,

    /// <summary>The ask of a handler has not run, because it may repeat one of several earlier asks. See <see cref="AskTokens"/>.</summary>
    Unmatched = 8,

    /// <summary>The transaction of the ask must run again.</summary>
    Conflict = 9,
}

/// <summary>The answer to an <see cref="EntityRequest"/>. A receipt has the same form.</summary>
internal sealed record EntityAnswer : EntityMessage, IDeadLetterSuppression
{
    /// <summary>The other request may be this one, as another release has sent it. So a new token could count it twice.</summary>
    public const string TokenReuse = "the token was used for another request, which may have counted: check the entity's state";

    private enum Field
    {
        Kind = 1,
        Payload = 2,
        Reason = 3,
        Outcome = 4,
        HasReceipt = 5,
        Fingerprint = 6,
        StoredBy = Receipts.StoredByField,
        IsTransient = 8,
        CanonicalFingerprint = 9,
        HasAsked = 10,
        IsErased = Receipts.ErasedField,
        Erasure = 12,
        ContextFingerprint = 13,
        WasAskedByEntity = Receipts.AskedByEntityField,
        Lineage = 15,
        TakenIndex = 20,
        Part = 21,
        EndsRun = 22,
    }

    public AnswerKind Kind { get; set; }

    /// <summary>The reply; empty for null.</summary>
    public ReadOnlyMemory<byte> Payload { get; set; }

    public string Reason { get; set; } = "";

    public Outcome Outcome { get; set; }

    public bool HasReceipt { get; set; }

    /// <summary>With a token, <see cref="RequestFingerprint.OfPayload"/>.</summary>
    public long Fingerprint { get; set; }

    /// <summary>With a token of the caller, <see cref="RequestFingerprint.Canonical"/>. Null below level 9 of the journal.</summary>
    public long? CanonicalFingerprint { get; set; }

    /// <summary>With a token, <see cref="RequestFingerprint.OfContext"/>. A receipt without it answers each context.</summary>
    public long? ContextFingerprint { get; set; }

    /// <summary>Only in a receipt with a token of the caller. Those of 0.5.0 lack it.</summary>
    public RequestLineage? Lineage { get; set; }

    /// <summary>For a receipt with an alias, the id of the request that has stored it.</summary>
    public RequestId? StoredBy { get; set; }

    /// <summary>True in the receipt of a handler's ask with a token of its own. Only the journal reads it.</summary>
    public bool WasAskedByEntity { get; set; }

    /// <summary>True when a <see cref="AnswerKind.Broken"/> entity may start at the next request.</summary>
    public bool IsTransient { get; set; }

    /// <summary>See <see cref="CallOrigin.HasAsked"/>. Such a call may count, although this answer is a failure.</summary>
    public bool HasAsked { get; set; }

    /// <summary>True when only the fact is left that the request has run.</summary>
    public bool IsErased { get; set; }

    /// <summary>In a receipt, the entity's last erasure at that time. A later one makes the answer count as erased.</summary>
    public long Erasure { get; set; }

    /// <inheritdoc cref="OperationFailedException.TakenIndex"/>
    public string? TakenIndex { get; set; }

    /// <summary>In a transaction, the entities that the ask has reached. No receipt has them.</summary>
    public List<TransactionPart>? Parts { get; set; }

    /// <summary>True for a failure of a whole transaction, which no handler can catch.</summary>
    public bool EndsRun { get; set; }

    public bool IsDecision => Kind is AnswerKind.Replied or AnswerKind.Refused or AnswerKind.Threw;

    public static EntityAnswer Of(AnswerKind kind, string reason = "") => new() { Kind = kind, Reason = reason };

    public static EntityAnswer Of(Outcome outcome, string reason) => Of(AnswerKind.NotStored, reason) with { Outcome = outcome };

    /// <summary>That outcome says too that the request may have counted, and does not run again.</summary>
    public static EntityAnswer OfErased() =>
        Of(Outcome.TokenReused, "the request has run before, and its reply is erased") with { IsErased = true, HasReceipt = true };

    public static EntityAnswer Decode(ReadOnlyMemory<byte> bytes)
    {
        var answer = new EntityAnswer();
        for (var field = new FieldReader(bytes); field.Next();)
        {
            switch ((Field)field.Number)
            {
                case Field.Kind: answer.Kind = (AnswerKind)field.Int64(); break;
                case Field.Payload: answer.Payload = field.Bytes(); break;
                case Field.Reason: answer.Reason = field.Text(); break;
                case Field.Outcome: answer.Outcome = (Outcome)field.Int64(); break;
                case Field.HasReceipt: answer.HasReceipt = field.Bool(); break;
                case Field.Fingerprint: answer.Fingerprint = field.Int64(); break;
                case Field.StoredBy: answer.StoredBy = RequestId.Decode(field.Bytes()); break;
                case Field.CanonicalFingerprint: answer.CanonicalFingerprint = field.Int64(); break;
                case Field.ContextFingerprint: answer.ContextFingerprint = field.Int64(); break;
                case Field.TakenIndex: answer.TakenIndex = field.Text(); break;
                case Field.Lineage: answer.Lineage = RequestLineage.Decode(field.Bytes()); break;
                case Field.Part: (answer.Parts ??= []).Add(TransactionPart.Decode(field.Bytes())); break;
                case Field.EndsRun: answer.EndsRun = field.Bool(); break;
                case Field.HasAsked: answer.HasAsked = field.Bool(); break;
                case Field.IsErased: answer.IsErased = field.Bool(); break;
                case Field.Erasure: answer.Erasure = field.Int64(); break;
                case Field.IsTransient: answer.IsTransient = field.Bool(); break;
            }
        }

        return answer;
    }

    public override ReadOnlyMemory<byte> Encode()
    {
        var bytes = new ByteWriter(40 + Payload.Length);
        var fields = new FieldWriter(bytes);
        fields.Int64((int)Field.Kind, (long)Kind);
        fields.Bytes((int)Field.Payload, Payload.Span);
        fields.Text((int)Field.Reason, Reason);
        fields.Int64((int)Field.Outcome, (long)Outcome);
        fields.Bool((int)Field.HasReceipt, HasReceipt);
        fields.Int64((int)Field.Fingerprint, Fingerprint);
        if (StoredBy is { } storedBy)
            fields.Bytes((int)Field.StoredBy, storedBy.Encode());
        if (TakenIndex is not null)
            fields.Text((int)Field.TakenIndex, TakenIndex);
        foreach (var part in CollectionsMarshal.AsSpan(Parts))
            fields.Bytes((int)Field.Part, part.Encode().Span);
        if (EndsRun)
            fields.Bool((int)Field.EndsRun, EndsRun);
        if (HasAsked)
            fields.Bool((int)Field.HasAsked, HasAsked);
        if (WasAskedByEntity)
            fields.Bool((int)Field.WasAskedByEntity, WasAskedByEntity);
        if (IsErased)
            fields.Bool((int)Field.IsErased, IsErased);
        if (Erasure > 0)
            fields.Int64((int)Field.Erasure, Erasure);
        if (IsTransient)
            fields.Bool((int)Field.IsTransient, IsTransient);
        if (CanonicalFingerprint is { } canonical)
            fields.Int64((int)Field.CanonicalFingerprint, canonical);
        if (ContextFingerprint is { } context)
            fields.Int64((int)Field.ContextFingerprint, context);
        if (Lineage is { } lineage)
            fields.Bytes((int)Field.Lineage, lineage.Encode());
        return bytes.Memory;
    }

    /// <summary>The exception of an answer that is no reply. A refusal is as that of a group.</summary>
    /// <param name="entity">Such as <c>Cart 'ann'</c>.</param>
    public Exception FailureOf(string entity, object request)
    {
        var text = $"{entity} could not answer {request.GetType().Name}: {Reason}";
        Exception failure = Kind switch
        {
            AnswerKind.Refused => new OperationFailedException(Outcome.Failed, Reason) { TakenIndex = TakenIndex },
            AnswerKind.NotStored => new OperationFailedException(Outcome, text) { IsErased = IsErased },
            AnswerKind.Threw or AnswerKind.Broken => new EntityFailedException(text, IsTransient) { HasChangedNothing = true },
            _ => new EntityFailedException(text, isTransient: true),
        };
        return HasAsked ? failure.With(FailureMark.MayBeApplied) : failure;
    }
}
