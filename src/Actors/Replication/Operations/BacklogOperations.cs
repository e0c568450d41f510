using System.Globalization;
using System.Text;
using Actors.Replication.Backlog;
using Actors.Wire;

namespace Actors.Replication.Operations;

/// <summary>Applies the operations on the backlog. Each step succeeds or fails by itself, and has a revision of its own.</summary>
internal sealed class BacklogOperations(
    StateSpace space, ApplyContext context, PendingEvents events, RestoreOperations restores, CallMonitor calls, Func<long> entryIndex)
{
    private const int ReviewedRows = 1_000;
    private const int LongestText = 400;
    private const int LongestEffectText = 800;

    /// <summary>A reply takes more while it is shorter. The rest of its room is for one more text and a cursor.</summary>
    private const int OpenReplyBytes = 2 << 10;

    private static readonly byte[] FenceKey = [StateSpace.CoreSpace, 9];

    private long _fence;        // see OperationKind.FenceBacklog

    private bool IsRecordFull => context.Record is { IsFull: true };

    public void Load()
    {
        var fence = space.LibraryLevel >= GroupLevel.RestorePlans ? space.GetFull(FenceKey) : null;
        _fence = fence is null ? 0 : BitConverter.ToInt64(fence);
        space.Backlog?.Load();
    }

    public void Fence(long revision)
    {
        _fence = Math.Max(_fence, revision);
        space.Set(FenceKey, BitConverter.GetBytes(_fence));
        context.ContinueFrom(revision + RevisionJumps.Shortest);
    }

    public void TakeSteps(in Operation steps, ByteWriter reply)
    {
        restores.RequireNoneUnderWay();
        if (steps.Revision > 0 && steps.Revision <= _fence)
            throw new CommandRejectedException("the steps are from before the restore of the keyspace");

        // One reason to wait is enough for the courier's warning.
        var hasWaited = false;
        var reader = new ByteReader(steps.Content);
        while (reader.Remaining > 0 && reply.Length < Applier.MaxReplyBytes - OpenReplyBytes && !IsRecordFull)
        {
            if (context.Record?.TryEndBatch(reader.Remaining) is true)
                return;
            var result = Take(BacklogStep.Read(ref reader));
            var waits = result.MustWait;
            (waits && hasWaited ? result with { Reason = "" } : result).Write(reply);
            hasWaited |= waits;
        }
    }

    public BacklogPage Review(in Operation operation)
    {
        restores.RequireNoneUnderWay();
        var review = BacklogReview.Decode(operation.Content, space.LibraryLevel);
        if (space.Backlog is not { } backlog)
            return new BacklogPage(0, "", [], []);
        var changed = 0;
        var refusal = "";
        var bytes = 0;
        var items = new List<BacklogItem>();
        foreach (var (seen, key) in backlog.Scan(review.List, review.From).Take(ReviewedRows + 1).Index().ToList())
        {
            if (seen == ReviewedRows || bytes > OpenReplyBytes || IsRecordFull)
                return new BacklogPage(changed, refusal, key.Bytes, items);
            var row = key.Row;
            if (!backlog.Rows.Serves(row, space) || space.GetFull(key.Bytes) is null)
                continue;
            var id = BacklogReview.IdOf([.. row, .. backlog.Rows.IdentityOf(row, space)]);
            var isOtherItem = review.Id.Length > 0 && review.Id != id;
            if (isOtherItem || (review.Target is not null && !backlog.Rows.IsChosenBy(review.Target, row, space)))
                continue;
            if (review.Step is { } step)
            {
                var result = Take(new BacklogStep(step, row, review.Id.Length == 0 ? BacklogStep.ForAll : []));
                if (result.Outcome is Outcome.Ok)
                    changed++;
                else
                    refusal = $"{id}: {result.Reason}";
                continue;
            }

            var text = backlog.Rows.Describe(row, space.Get(row)!, space);
            var longest = review.List < BacklogList.Effects ? LongestText : LongestEffectText;
            items.Add(new BacklogItem(id, BacklogPage.TimeOf(key.Time), text.Length > longest ? text[..longest] : text));
            bytes += 32 + Encoding.UTF8.GetByteCount(items[^1].Text);
        }

        return new BacklogPage(changed, refusal, [], items);
    }

    private static CallKind KindOf(BacklogStep step) => step.Kind switch
    {
        StepKind.Deliver => CallKind.Message,
        StepKind.Return or StepKind.Recall => CallKind.Return,
        StepKind.Fire => CallKind.Timer,
        StepKind.Complete => CallKind.EffectResult,
        _ => CallKind.BacklogStep,
    };

    private StepResult Take(BacklogStep step)
    {
        if (space.Backlog?.Rows is not { } rows || !rows.IsInUse(space))
            return new StepResult(Outcome.Failed, "the target is no typed state machine");
        context.ContinueFrom(context.Index + 1);
        StepResult result;
        try
        {
            calls.Begin(KindOf(step), entryIndex());
            context.Trace = default;
            result = new StepResult(Outcome.Ok);
            if (step.Kind is StepKind.Sweep)
                space.Backlog.Sweep.Continue(context);
            else if (rows.Take(step, context) is { } refusal)
                result = new StepResult(Outcome.Failed, refusal);
            calls.End();
            events.Announce();
        }
        catch (Exception e) when (Applied.IsDeterministic(e))
        {
            calls.End(e);
            space.Undo();
            space.Begin();
            var failure = Applied.Failure(e, context.Index);
            var isBlamedMessage = e is BlamedException && step.Kind is StepKind.Deliver;
            result = new StepResult(isBlamedMessage ? StepResult.Blamed : failure.Outcome, failure.Error);
            if (e is NotNowException { ChannelFloor: { } floor })
                result = new StepResult(StepResult.Stale, floor.ToString(CultureInfo.InvariantCulture));
            else if (e is NotNowException && rows.TryPostpone(step, result.Reason, context))
                result = new StepResult(Outcome.Ok);
            if (result.Outcome is Outcome.Failed)
                rows.OnRefused(step, result.Reason, context);
        }

        space.Commit();
        space.Begin();
        events.Clear();
        return result;
    }
}
