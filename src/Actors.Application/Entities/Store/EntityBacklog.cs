using System.Text;
using Actors.Persistence.Moves;
using Actors.Replication;
using Actors.Replication.Backlog;
using Actors.Replication.KeyValue;
using Actors.Replication.Operations;
using Actors.Typed;
using Actors.Typed.Messaging;

namespace Actors.Persistence.EntityStore;

/// <summary>The backlog of the journal. It gives each row to the rules of typed state machines, within the entity's space.</summary>
internal sealed class EntityBacklog : IBacklogRows
{
    private readonly MachineCall _call = new(JsonCodec.Default);

    private TypedRows Typed => field ??= new TypedRows(_call, Arrive, addsData: _ => false, OnReturned, emits: true);

    private EntitySpace Current => (EntitySpace)_call.Context;

    public bool IsInUse(IStateReader state) => state.Level >= JournalMachine.EighthLevel;

    public bool NeedsWallTime(ReadOnlySpan<byte> command) =>
        (command is [var kind, ..] && ((JournalRequest)kind).IsOfEntities())
        || command is [(byte)JournalRequest.Assemble, .., (byte)JournalRequest.CommitEntities];

    public bool MayHaveMark(ReadOnlySpan<byte> key) =>
        key is [JournalKeys.EntityKind, ..] && (Inbox.IsParcel(Inner(key)) || Typed.MayHaveMark(Inner(key)));

    public BacklogMark? MarkOf(ReadOnlySpan<byte> key, ReadOnlySpan<byte> value) => Typed.MarkOf(Inner(key), value);

    public void Pause(byte[] key, byte[] value, RestorePlan? plan, ApplyContext context)
    {
        if (EntitySpace.PrefixLength(key) == 0)
            return;
        if (!Inbox.IsParcel(Inner(key)))
            Typed.Pause([.. Inner(key)], value, plan, SpaceOf(key, context.State, context));
        else if (WaitingRow.Decode(value) is { List: not BacklogList.Parked } row)
            context.State.Put(key, (row with { List = BacklogList.Paused }).Encode());
    }

    public string? Take(BacklogStep step, ApplyContext context)
    {
        if (EntitySpace.PrefixLength(step.Key) == 0)
            return "the target is no typed state machine";
        MoveState.AdmitStep(step.Kind, context.State);
        var space = SpaceOf(step.Key, context.State, context);
        var key = Inner(step.Key).ToArray();
        if (Inbox.IsParcel(key))
            return TakeInInbox(step.Kind, key, space);

        var isMessage = RowKeys.KindOf(key) is RowKind.Message && space.Get(key) is not null;
        if (RowKeys.KindOf(key) is RowKind.EffectHead)
            ErasureLedger.NoteEffect(space, () => OfferIn(space));
        var refusal = Typed.Take(step with { Key = key }, space);
        if (isMessage && space.Get(key) is null)
            EntityOutbox.OnSettled(space, key);
        if (RowKeys.KindOf(key) is RowKind.EffectHead or RowKind.PausedEffects)
            DueList.ReviewEffects(space);
        return refusal;
    }

    public string Describe(byte[] key, byte[] value, IStateReader state)
    {
        var space = SpaceOf(key, state);
        var entity = KeyValueText.Describe(space.Id);
        var isInInbox = Inbox.IsParcel(Inner(key));
        var hasParcel = isInInbox || RowKeys.KindOf(Inner(key)) is RowKind.Timer;
        if (hasParcel && WaitingRow.Decode(value) is { List: BacklogList.Parked } parked)
            return $"{entity}: {ParcelIn(value).Describe()}: {parked.Trouble}";
        if (isInInbox)
            return $"{entity}: {ParcelIn(value).Describe()} waits for its handler";
        return $"{entity}: {Typed.Describe([.. Inner(key)], value, space)}";
    }

    public byte[] IdentityOf(byte[] key, IStateReader state) => Typed.IdentityOf([.. Inner(key)], SpaceOf(key, state));

    /// <summary>An operator names the type of the entities.</summary>
    public string? TargetOf(byte[] key, IStateReader state) => MessageAt(key, state)?.To.Type;

    /// <summary>From level 9 on, an operator may name one entity. That chooses its own items, and the messages to and from it.</summary>
    public bool IsChosenBy(string target, byte[] key, IStateReader state)
    {
        if (target is not [BacklogReview.OfEntity, .. var id] || state.Level < JournalMachine.NinthLevel)
            return target == TargetOf(key, state);
        var isOwn = Encoding.UTF8.GetString(SpaceOf(key, state).Id) == id;
        return isOwn || (MessageAt(key, state) is { } message && (message.From.PersistenceId == id || message.To.PersistenceId == id));
    }

    public Envelope? EnvelopeOf(byte[] key, IStateReader state)
    {
        if (Inbox.IsParcel(Inner(key)) || Typed.EnvelopeOf([.. Inner(key)], SpaceOf(key, state)) is not { ShardKey: { } id } envelope)
            return null;
        return envelope with { ShardKey = null, Space = EntitySpace.PrefixOf(Encoding.UTF8.GetBytes(id)) };
    }

    public StoredTrace TraceOf(byte[] key, IStateReader state) => Typed.TraceOf(key, state);

    /// <summary>Members fetch effects, so the leader's node is not offered any.</summary>
    public EffectOffer? OfferIn(EntitySpace space) => Typed.EffectOf(RowKeys.EffectHead, space);

    private static ReadOnlySpan<byte> Inner(ReadOnlySpan<byte> key) => key[EntitySpace.PrefixLength(key)..];

    private static Parcel ParcelIn(byte[] row) => Parcel.Decode(WaitingRow.Decode(row).Command);

    private static Parcel? MessageAt(byte[] key, IStateReader state)
    {
        var mayBeMessage = Inbox.IsParcel(Inner(key)) || RowKeys.KindOf(Inner(key)) is RowKind.Message;
        return mayBeMessage && ParcelIn(state.Get(key)!) is { Kind: ParcelKind.Message } message ? message : null;
    }

    private static EntitySpace SpaceOf(byte[] key, IStateReader state, ApplyContext? context = null) =>
        new(state, context, key[..EntitySpace.PrefixLength(key)]);

    private static string? TakeInInbox(StepKind step, byte[] key, EntitySpace space)
    {
        if (WaitingRow.In(space, key) is not { } row)
            return null;
        var inbox = new Inbox(space);
        switch (step)
        {
            case StepKind.Run:
                space.Put(key, (row with { List = BacklogList.Messages, Trouble = "" }).Encode());
                inbox.Announce(Parcel.Decode(row.Command));
                break;
            case StepKind.Drop:
                inbox.Remove(key);
                break;
            case StepKind.Recall:
                EntityOutbox.Send(space, inbox.Remove(key).Returned(TypedRows.Recalled));
                break;
        }

        return null;
    }

    private void Arrive(ReadOnlySpan<byte> command, StepKind step)
    {
        var inbox = new Inbox(Current);
        var parcel = step is StepKind.Complete ? new Parcel(ParcelKind.EffectResult, command.ToArray()) : Parcel.Decode(command.ToArray());
        var isFull = parcel.Kind is ParcelKind.Message && inbox.CountFrom(parcel.From) >= EntityOutbox.Limit;
        if (isFull && MoveState.PhaseOf(Current.Journal.State) is not MovePhase.Closed)     // a move waits until all channels are empty
            throw new NotNowException($"an entity of '{parcel.To.Type}' has not handled {EntityOutbox.Limit} messages of one sender");
        inbox.Append(parcel, Current.Trace);
    }

    private void OnReturned(ReturnedMessage message) =>
        new Inbox(Current).Append(Parcel.Decode(message.Bytes).Returned(message.Reason), Current.Trace);
}
