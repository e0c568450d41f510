using System.Text;
using Actors.Replication;
using Actors.Replication.Backlog;
using Actors.Replication.KeyValue;
using Actors.Replication.Operations;

namespace Actors.Typed.Messaging;

/// <summary>The backlog of a typed state machine.</summary>
/// <param name="apply">Applies a message or timer.</param>
/// <param name="onReturned">Null for a state machine that only receives messages.</param>
internal sealed class TypedRows(MachineCall call, Action<ReadOnlySpan<byte>, StepKind> apply, Action<ReturnedMessage>? onReturned)
    : IBacklogRows
{
    private readonly EffectOutbox _effects = new(call);

    public bool MayHaveEffects => true;

    public bool NeedsWallTime(ReadOnlySpan<byte> command) => onReturned is not null;

    public bool MayHaveMark(ReadOnlySpan<byte> key) => RowKeys.KindOf(key) >= RowKind.Message;

    public BacklogMark? MarkOf(ReadOnlySpan<byte> key, ReadOnlySpan<byte> value) => WaitingRow.MarkOf(value);

    public Envelope? EnvelopeOf(byte[] key, IStateReader state) =>
        WaitingRow.In(state, key) is { List: BacklogList.Messages } row ? Outbox.EnvelopeOf(key, row, state) : null;

    public void Pause(byte[] key, byte[] value, RestorePlan? plan, ApplyContext context)
    {
        var kind = RowKeys.KindOf(key);
        if (kind is RowKind.Channel && plan?.Restores(RowKeys.TargetOf(key).Target) is not true)
            Outbox.Renew(key, value, context);
        else if (kind is RowKind.Message or RowKind.Timer && WaitingRow.Decode(value) is { List: not BacklogList.Parked } row)
            Move(key, row, BacklogList.Paused, context);
        else if (_effects.IsCount(key) && context.State.LibraryLevel >= GroupLevel.Backlogs)
            context.State.Put(RowKeys.PausedEffects, new WaitingRow(BacklogList.Paused, 0, value).Encode());
    }

    public string? Take(BacklogStep step, ApplyContext context)
    {
        call.Begin(context.State, context, isOfClient: false);
        if (step.Kind is StepKind.Deliver)
        {
            var letter = Letter.Decode(step.Content);
            if (!letter.TryTake(context.State))
                return letter.RefusalIn(context.State);
            call.Run((long)letter.Channel ^ letter.Number, letter.Command.Span, command => apply(command, StepKind.Deliver));
        }
        else if (MayHaveMark(step.Key) && WaitingRow.In(context.State, step.Key) is { } row)
        {
            Take(step, row, context);
        }

        return null;
    }

    public void OnRefused(BacklogStep step, string reason, ApplyContext context)
    {
        if (step.Kind is StepKind.Deliver)
        {
            Letter.Decode(step.Content).Refuse(reason, context.State);
            return;
        }

        var row = WaitingRow.In(context.State, step.Key)!;
        if (step.Kind is StepKind.Return)
        {
            Outbox.Settle(step.Key, row, context.State);        // later messages do not wait for a parked return
            row = row with { Refusal = ReasonOf(step) };
        }

        Move(step.Key, row, BacklogList.Parked, context, reason);
    }

    public string Describe(byte[] key, byte[] value)
    {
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

    private static string ReasonOf(BacklogStep step) => Encoding.UTF8.GetString(step.Content.Span);

    private static void Move(byte[] key, WaitingRow row, BacklogList list, ApplyContext context, string trouble = "") =>
        context.State.Put(key, (row with { List = list, Trouble = trouble }).Encode());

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
                Outbox.Settle(key, row, context.State);
                break;
            case (StepKind.Return, _, BacklogList.Messages):
            case (StepKind.Run, _, _) when row.Refusal is not null:
                Outbox.Settle(key, row, context.State);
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
                break;
        }
    }
}
