using System.Globalization;
using System.Text;
using Actors.Replication;
using Actors.Replication.Backlog;
using Actors.Replication.KeyValue;
using Actors.Replication.Operations;

namespace Actors.Typed.Messaging;

/// <summary>The backlog of a typed state machine.</summary>
/// <param name="apply">Applies a message, a timer, or the result of an effect.</param>
/// <param name="onReturned">Null for a state machine that only receives messages.</param>
/// <param name="emits">True for a state machine with effects.</param>
internal sealed class TypedRows(
    MachineCall call,
    Action<ReadOnlySpan<byte>, StepKind> apply,
    Func<ReadOnlySpan<byte>, bool> addsData,
    Action<ReturnedMessage>? onReturned,
    bool emits) : IBacklogRows
{
    public const string Recalled = "an operator has returned the message";

    private readonly EffectOutbox _effects = new(call);

    public bool MayHaveEffects => true;

    public bool MayLackMarks => HasBacklog;

    private bool HasBacklog => emits || onReturned is not null;

    private EffectSteps EffectSteps => field ??= new EffectSteps(call, _effects, result => apply(result, StepKind.Complete));

    public bool NeedsWallTime(ReadOnlySpan<byte> command) => HasBacklog;

    public bool TimerAddsData(byte[] key, IStateReader state) =>
        RowKeys.KindOf(key) is RowKind.Timer && WaitingRow.In(state, key) is { } row && addsData(row.Command.Span);

    public bool MayHaveMark(ReadOnlySpan<byte> key) =>
        RowKeys.KindOf(key) is RowKind.Channel or (>= RowKind.Message and <= RowKind.EffectHead);

    public BacklogMark? MarkOf(ReadOnlySpan<byte> key, ReadOnlySpan<byte> value) =>
        RowKeys.KindOf(key) is RowKind.Channel ? Channel.MarkOf(value) : WaitingRow.MarkOf(value);

    public Envelope? EnvelopeOf(byte[] key, IStateReader state)
    {
        if (RowKeys.KindOf(key) is RowKind.Channel)
            return Outbox.ClosingOf(key, state);
        return WaitingRow.In(state, key) is { List: BacklogList.Messages } row ? Outbox.EnvelopeOf(key, row, state) : null;
    }

    public EffectOffer? EffectOf(byte[] key, IStateReader state)
    {
        call.Begin(state, null);
        return EffectSteps.Offer();
    }

    public StoredTrace TraceOf(byte[] key, IStateReader state) => WaitingRow.In(state, key)?.Trace ?? default;

    public string? TargetOf(byte[] key, IStateReader state) =>
        RowKeys.KindOf(key) is RowKind.Message && WaitingRow.In(state, key) is { Refusal: null } ? RowKeys.TargetOf(key).Target : null;

    public byte[] IdentityOf(byte[] key, IStateReader state)
    {
        call.Begin(state, null);
        return RowKeys.KindOf(key) is RowKind.EffectHead ? BitConverter.GetBytes(_effects.FirstNumber) : [];
    }

    public byte[]? Sweep(byte[] from, ref int budget, ApplyContext context)
    {
        call.Begin(context.State, context, isOfClient: false);
        _effects.Adopt();
        return Outbox.Sweep(from, ref budget, context);
    }

    public void Pause(byte[] key, byte[] value, RestorePlan? plan, ApplyContext context)
    {
        var kind = RowKeys.KindOf(key);
        if (kind is RowKind.Channel && plan?.Restores(RowKeys.TargetOf(key).Target) is not true)
            Outbox.Renew(key, value, context);
        else if (kind is RowKind.Message or RowKind.Timer && WaitingRow.Decode(value) is { List: not BacklogList.Parked } row)
            Move(key, row, BacklogList.Paused, context);
        else if (kind is RowKind.EffectHead)
            context.State.Delete(key);      // it returns when the paused effects run
        else if (_effects.IsCount(key) && context.State.LibraryLevel >= GroupLevel.Backlogs)
            context.State.Put(RowKeys.PausedEffects, new WaitingRow(BacklogList.Paused, 0, value).Encode());
    }

    public string? Take(BacklogStep step, ApplyContext context)
    {
        call.Begin(context.State, context, isOfClient: false);
        if (step.Kind is StepKind.Deliver)
            return Deliver(Letter.Decode(step.Content), context);
        if (step.Kind > StepKind.Drop && context.State.LibraryLevel < GroupLevel.ClosingChannels)
            return null;
        switch (step.Kind, RowKeys.KindOf(step.Key))
        {
            case (StepKind.Forget, _):
                Received.Forget(ChannelEnd.Decode(step.Content), context);
                return "the channel is forgotten";
            case (StepKind.Close, RowKind.Channel):
                Outbox.Close(step.Key, ChannelEnd.Decode(step.Content), context.State);
                break;
            case (_, RowKind.EffectHead):
                return EffectSteps.Take(step);
            case (_, RowKind.Message or RowKind.Timer or RowKind.PausedEffects) when WaitingRow.In(context.State, step.Key) is { } row:
                context.Trace = row.Trace.Next();
                Take(step, row, context);
                break;
        }

        return null;
    }

    public void OnRefused(BacklogStep step, string reason, ApplyContext context)
    {
        if (step.Kind is StepKind.Deliver)
        {
            Letter.Decode(step.Content).Refuse(reason, context);
            return;
        }

        if (step.Kind is StepKind.Complete)
        {
            EffectSteps.KeepResult(step, BacklogList.Parked, reason);
            return;
        }

        var row = WaitingRow.In(context.State, step.Key)!;
        if (step.Kind is StepKind.Return or StepKind.Recall)
        {
            Outbox.Settle(step.Key, row, context, isParked: true);      // later messages do not wait for a parked return
            row = row with { Refusal = ReasonOf(step) };
        }

        Move(step.Key, row, BacklogList.Parked, context, reason);
    }

    public bool TryPostpone(BacklogStep step, string reason, ApplyContext context)
    {
        if (step.Kind is StepKind.Complete)
            EffectSteps.KeepResult(step, BacklogList.Timers, reason);
        return step.Kind is StepKind.Complete;
    }

    public string Describe(byte[] key, byte[] value, IStateReader state)
    {
        if (RowKeys.KindOf(key) is RowKind.Channel)
            return $"closing channel to {RowKeys.TargetOf(key).Target}";
        call.Begin(state, null);
        if (RowKeys.KindOf(key) is RowKind.EffectHead)
            return EffectSteps.Describe(EffectHead.Decode(value));
        var row = WaitingRow.Decode(value);
        var subject = RowKeys.KindOf(key) switch
        {
            RowKind.Timer => $"timer {KeyValueText.Describe(RowKeys.NameOf(key))}",
            RowKind.Message when RowKeys.TargetOf(key) is var (target, shardKey) =>
                $"{(row.Refusal is null ? "message to" : "return from")} {target}"
                + (shardKey is null ? "" : $" {KeyValueText.Describe(Encoding.UTF8.GetBytes(shardKey))}")
                + (row.Refusal is null ? "" : $" ({row.Refusal})"),
            _ => $"{EffectOutbox.CountIn(row.Command.Span)} effects",
        };
        return row.Trouble.Length > 0 ? $"{subject}: {row.Trouble}" : subject;
    }

    private static string ReasonOf(BacklogStep step) =>
        step.Kind is StepKind.Recall ? Recalled : Encoding.UTF8.GetString(step.Content.Span);

    private static void Move(byte[] key, WaitingRow row, BacklogList list, ApplyContext context, string trouble = "") =>
        context.State.Put(key, (row with { List = list, Trouble = trouble }).Encode());

    private string? Deliver(Letter letter, ApplyContext context)
    {
        if (!letter.TryTake(context))
            return letter.RefusalIn(context.State);
        if (context.State.LibraryLevel >= GroupLevel.StoredTraces)
            context.Trace = letter.Trace.Next();
        call.Run((long)letter.Channel ^ letter.Number, letter.Command.Span, command => apply(command, StepKind.Deliver));
        return null;
    }

    // A step that fits no case is a late copy.
    private void Take(BacklogStep step, WaitingRow row, ApplyContext context)
    {
        var key = step.Key;
        switch (step.Kind, RowKeys.KindOf(key), row.List)
        {
            case (StepKind.Fire, _, BacklogList.Timers) when row.Time <= step.Reached:
                context.State.Delete(key);
                call.Run(CallGuard.Hash(key, row.Time), row.Command.Span, command => apply(command, StepKind.Fire));
                break;
            case (StepKind.Confirm, _, BacklogList.Messages) or (StepKind.Drop, RowKind.Message, _):
                Outbox.Settle(key, row, context);
                break;
            case (StepKind.Restamp, _, BacklogList.Messages):
                Outbox.Restamp(key, row, long.Parse(step.Content.Span, CultureInfo.InvariantCulture), context.State);
                break;
            case (StepKind.Return, _, BacklogList.Messages):
            case (StepKind.Recall, RowKind.Message, _) when row.Refusal is null:
            case (StepKind.Run, _, _) when row.Refusal is not null:
                if (!Outbox.Settle(key, row, context))
                    break;
                var returned = new ReturnedMessage(RowKeys.TargetOf(key), row.Refusal ?? ReasonOf(step), row.Command, call.Codec);
                call.Run(CallGuard.Hash(key, row.Time), row.Command.Span, _ => onReturned!(returned));
                break;
            case (StepKind.Park, _, BacklogList.Messages):
                Move(key, row, BacklogList.Parked, context, ReasonOf(step));
                break;
            case (StepKind.Run, not RowKind.PausedEffects and var kind, _):
                Move(key, row, kind is RowKind.Timer ? BacklogList.Timers : BacklogList.Messages, context);
                break;
            case (StepKind.Run or StepKind.Drop, var kind, _):
                context.State.Delete(key);
                if (step.Kind is StepKind.Drop && kind is RowKind.PausedEffects)
                    _effects.Drop(EffectOutbox.CountIn(row.Command.Span));
                if (kind is RowKind.PausedEffects)
                    _effects.Announce(BacklogList.Effects);
                break;
        }
    }
}
