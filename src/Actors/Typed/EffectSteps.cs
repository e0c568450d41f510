using System.IO.Hashing;
using System.Text;
using Actors.Replication;
using Actors.Replication.Backlog;
using Actors.Replication.KeyValue;
using Actors.Typed.Messaging;

namespace Actors.Typed;

/// <summary>What handlers, the courier and operators do to the first effect of an <see cref="EffectOutbox"/>.</summary>
/// <param name="apply">Applies the result of a handler.</param>
internal sealed class EffectSteps(MachineCall call, EffectOutbox outbox, Action<ReadOnlySpan<byte>> apply)
{
    private const string ClaimLost = "the effect has another claim, or is settled";
    private const int ShownBytes = 300;

    /// <summary>Null when no handler may claim the first effect now.</summary>
    public EffectOffer? Offer()
    {
        var stored = call.State.Get(RowKeys.EffectHead);
        if (stored is null || EffectHead.Decode(stored) is not { List: BacklogList.Effects } head || outbox.IsHeldByActor)
            return null;
        var (value, note) = (outbox.FirstValue, outbox.FirstNote);
        var id = IdOf(value, note);
        return new EffectOffer(CallGuard.Hash(stored, (long)id), id, head.Attempts + (int)outbox.ActorAttempts, value)
        {
            Key = note?.Key,
            ShardKey = Encoding.UTF8.GetString(call.State.ShardKey),
            IsLegacy = note is null,
            Trace = note?.Trace ?? default,
            CallerContext = note?.CallerContext ?? "",
        };
    }

    /// <summary>Returns null, or the refusal of a handler's step.</summary>
    public string? Take(BacklogStep step)
    {
        var head = EffectHead.In(call.State);
        if (step.Kind is StepKind.Claim or StepKind.Renew or StepKind.Complete or StepKind.Fail)
            return head is not null && TryTake(step.Kind, EffectStep.Decode(step.Content), head) ? null : ClaimLost;
        var isForOne = step.Content.IsEmpty;
        switch (step.Kind, head)
        {
            case (StepKind.Fire, { List: InnerLists.Calls or InnerLists.Failing }) when head.Time <= step.Reached:
                Begin(head.Claim == 0 ? head : head with { Trouble = "the claim has lapsed" });
                break;
            case (StepKind.Run, not null) when isForOne:
                outbox.ActorAttempts = 0;
                Begin(head with { IsOfHandler = head.IsOfHandler && head.List is not BacklogList.Effects });     // no handler may be left
                break;
            case (StepKind.Run, { Claim: 0, List: not BacklogList.Effects }):
                Begin(head);
                break;
            case (StepKind.Drop, { List: BacklogList.Paused }):
                outbox.Drop(outbox.LegacyCount);
                break;
            case (StepKind.Drop, { List: BacklogList.Parked }):
                outbox.Drop(1);
                break;
            case (StepKind.Drop, not null):
                outbox.Drop(isForOne ? 1 : outbox.Count);
                break;
        }

        return null;
    }

    /// <summary>The effect has happened, so it must not be repeated. A result that was not applied waits as a timer.</summary>
    public void KeepResult(BacklogStep step, BacklogList list, string reason)
    {
        var note = outbox.FirstNote;
        var name = $"result of effect {IdOf(outbox.FirstValue, note):x32}";
        var result = new WaitingRow(list, outbox.Now, EffectStep.Decode(step.Content).Detail) { Trouble = reason };
        call.Context.State.Put(RowKeys.Timer(name), result.Encode());
        outbox.Drop(1);
    }

    public string Describe(EffectHead head)
    {
        if (head.List is BacklogList.Paused)
            return $"{outbox.LegacyCount} effects from before the upgrade";
        var key = outbox.FirstNote?.Key is { } text ? $" {KeyValueText.Describe(Encoding.UTF8.GetBytes(text))}" : "";
        var condition = head switch
        {
            { Claim: not 0 } => "runs",
            { List: InnerLists.Failing } => "has failed",
            { List: BacklogList.Parked } => "was carried out",
            _ when outbox.IsHeldByActor => "belongs to an actor until all nodes run this release",
            _ => "waits for a handler",
        };
        var error = head.Trouble.Length > 0 ? $", error: {head.Trouble}" : "";
        return $"effect{key} {condition}, attempts {head.Attempts + outbox.ActorAttempts}, {outbox.Count - 1} behind it{error}, "
            + $"payload {KeyValueText.Describe(outbox.FirstValue, ShownBytes)}";
    }

    private static string TextOf(EffectStep step) => Encoding.UTF8.GetString(step.Detail.Span);

    // A restore before level 5 may have given one number to two effects.
    private UInt128 IdOf(byte[] value, EffectNote? note) =>
        note?.Id ?? XxHash128.HashToUInt128(value, CallGuard.Hash(call.State.ShardKey, outbox.FirstNumber));

    private void Begin(EffectHead head) =>
        (head with { List = BacklogList.Effects, Time = outbox.Now, Claim = 0 }).SaveTo(call.Context.State);

    private bool TryTake(StepKind kind, EffectStep step, EffectHead head)
    {
        if (kind is StepKind.Claim && step.Claim != 0 && Offer()?.Version == BitConverter.ToInt64(step.Detail.Span))
        {
            var list = head.Attempts == 0 ? InnerLists.Calls : InnerLists.Failing;
            head = head with { List = list, Attempts = head.Attempts + 1, Claim = step.Claim, IsOfHandler = true };
        }

        if (head.Claim == 0 || head.Claim != step.Claim)
            return false;
        if (kind is StepKind.Complete)
        {
            Complete(step.Detail);
            return true;
        }

        var parks = step.Time == EffectStep.UntilOperator && call.State.LibraryLevel >= GroupLevel.ParkedEffects;
        if (parks)
        {
            Park(head, TextOf(step));
            return true;
        }

        head = kind switch
        {
            StepKind.Fail => head with { List = InnerLists.Failing, Claim = 0, Trouble = TextOf(step) },
            StepKind.Renew when !step.Detail.IsEmpty => head with { List = InnerLists.Failing, Trouble = TextOf(step) },
            _ => head,
        };
        (head with { Time = outbox.Now + (long)step.Time.TotalMilliseconds }).SaveTo(call.Context.State);
        return true;
    }

    // The effect keeps its place, because an operator may let it run again to get its result. Later effects must not come before that.
    private void Park(EffectHead head, string reason)
    {
        if (outbox.IsFirstErased)
            outbox.Drop(1);     // a deleted shard key takes no result
        else
            (head with { List = BacklogList.Parked, Time = outbox.Now, Claim = 0, Trouble = reason }).SaveTo(call.Context.State);
    }

    private void Complete(ReadOnlyMemory<byte> result)
    {
        var (note, wasErased) = (outbox.FirstNote, outbox.IsFirstErased);
        var origin = (long)IdOf(outbox.FirstValue, note);
        outbox.Drop(1);
        if (result.IsEmpty || wasErased)
            return;
        call.Context.Trace = note?.Trace.Next() ?? default;
        call.Run(origin, result.Span, apply);
    }
}
