using System.IO.Hashing;
using System.Text;
using Actors.Replication.Backlog;
using Actors.Replication.Operations;
using Actors.Wire;

namespace Actors.Replication;

/// <summary>The operations on the backlog. Each step succeeds or fails by itself, and has a revision of its own.</summary>
internal sealed partial class Applier
{
    private const int ReviewedRows = 1_000;
    private const int LongestText = 400;

    /// <summary>A reply takes more while it is shorter. The rest of its room is for one more text and a cursor.</summary>
    private const int OpenReplyBytes = 2 << 10;

    private static readonly byte[] BacklogFenceKey = [StateSpace.CoreSpace, 9];

    private long _wallTime;
    private long _backlogFence;     // see OperationKind.FenceBacklog

    /// <summary>Null when the state machine has no backlog.</summary>
    public BacklogIndex? Backlog => _space.Backlog;

    public bool TakesSteps => Level >= GroupLevel.Backlogs && Restoring is null && !_isDeleted;

    /// <summary>Receivers may have seen the numbers of lost effects. New numbers follow the revisions, so these must jump.</summary>
    private bool JumpsAfterLoss => Level >= GroupLevel.EffectJumps && Backlog is { Rows.MayHaveEffects: true };

    private UInt128 UniqueId => Hash ^ XxHash128.HashToUInt128(Encoding.UTF8.GetBytes(Group.Value), Revision);

    // A review names keys, which must not outlive a purge in a session.
    private static Applied ReplyToKeep(in LogEntry entry, in Applied reply) =>
        entry.Kind is EntryKind.Operation && entry.Payload.Span is [(byte)OperationKind.BacklogReview, ..] && reply.Outcome is Outcome.Ok
            ? new Applied(Outcome.Unknown, default, 0, "the reply was lost: ask again")
            : reply;

    private void JumpAfterLoss()
    {
        if (!JumpsAfterLoss)
            return;
        _context.ContinueFrom(RevisionJumps.AfterLoss(_context));
        Events.StartAfter(Revision);        // a watch that has seen lost changes is no longer ahead of the group, and must still end
    }

    private void FenceBacklog(long revision)
    {
        RequireLevel(GroupLevel.RestorePlans);
        _backlogFence = Math.Max(_backlogFence, revision);
        _space.Set(BacklogFenceKey, BitConverter.GetBytes(_backlogFence));
        _context.ContinueFrom(revision + RevisionJumps.Shortest);
    }

    private void OperateOnBacklog(in Operation operation)
    {
        RequireLevel(GroupLevel.Backlogs);
        if (Restoring is { } restoring)
            throw new CommandRejectedException(restoring.Line);
        if (operation.Kind is OperationKind.BacklogReview)
        {
            Review(BacklogReview.Decode(operation.Content)).Write(_reply);
            return;
        }

        if (operation.Number > 0 && operation.Number <= _backlogFence)
            throw new CommandRejectedException("the steps are from before the restore of the keyspace");

        // One reason to wait is enough for the courier's warning.
        var hasWaited = false;
        for (var r = new ByteReader(operation.Content); r.Remaining > 0 && _reply.Length < MaxReplyBytes - OpenReplyBytes;)
        {
            var result = Take(BacklogStep.Read(ref r));
            var waits = result.Outcome is not (Outcome.Ok or Outcome.Failed);
            (waits && hasWaited ? result with { Reason = "" } : result).Write(_reply);
            hasWaited |= waits;
        }
    }

    private StepResult Take(BacklogStep step)
    {
        if (Backlog?.Rows is not { } rows)
            return new StepResult(Outcome.Failed, "the target is no typed state machine");
        _context.ContinueFrom(Revision + 1);
        StepResult result;
        try
        {
            result = rows.Take(step, _context) is { } refusal ? new(Outcome.Failed, refusal) : new(Outcome.Ok);
            _context.Announce();
        }
        catch (Exception e) when (IsOfTheCommand(e))
        {
            _space.Undo();
            _space.Begin();
            var failure = Failed(e);
            result = new StepResult(failure.Outcome, failure.Error);
            if (result.Outcome is Outcome.Failed)
                rows.OnRefused(step, result.Reason, _context);
        }

        _space.Commit();
        _space.Begin();
        _context.Start();
        return result;
    }

    private BacklogPage Review(BacklogReview review)
    {
        var (changed, refusal, bytes, items) = (0, "", 0, new List<BacklogItem>());
        foreach (var (seen, key) in Backlog?.Scan(review.List, review.From).Take(ReviewedRows + 1).Index().ToList() ?? [])
        {
            if (seen == ReviewedRows || bytes > OpenReplyBytes)
                return new BacklogPage(changed, refusal, key.Bytes, items);
            var (row, id) = (key.Row, BacklogReview.IdOf(key.Row));
            if ((review.Id.Length > 0 && review.Id != id) || !Backlog!.Rows.Serves(row, _space) || _space.GetFull(key.Bytes) is null)
                continue;
            if (review.Step is { } step)
            {
                var result = Take(new BacklogStep(step, row));
                (changed, refusal) = result.Outcome is Outcome.Ok ? (changed + 1, refusal) : (changed, $"{id}: {result.Reason}");
                continue;
            }

            var text = Backlog.Rows.Describe(row, _space.Get(row)!);
            items.Add(new BacklogItem(id, BacklogPage.TimeOf(key.Time), text.Length > LongestText ? text[..LongestText] : text));
            bytes += 32 + Encoding.UTF8.GetByteCount(items[^1].Text);
        }

        return new BacklogPage(changed, refusal, [], items);
    }
}
