using Actors.Persistence.IndexStore;
using Actors.Replication;
using Actors.Typed;
using Actors.Typed.Messaging;
using Actors.Wire;

namespace Actors.Persistence.EntityStore;

/// <summary>A commit with the rows that its check and its storing share.</summary>
/// <param name="List">Null when no index can concern it.</param>
internal sealed record StagedCommit(EntityCommit Commit, EntitySpace Space, IdRecord? Record, RowList? List)
{
    /// <summary>The message of another commit may have listed the id since.</summary>
    public StagedCommit Refreshed() => Record is null ? this with { Record = IdRecord.Of(Space.Journal.State, Space.Id) } : this;
}

/// <summary>Applies the commits of one command. Each has its own result.</summary>
internal sealed class EntityCommits(ApplyContext context)
{
    private static readonly long LastTime = DateTimeOffset.MaxValue.ToUnixTimeMilliseconds();

    private readonly EventWrites _events = new(context);
    private readonly Receipts _receipts = new(context.State);
    private readonly IndexedCommits _indexes = new(context);
    private readonly List<(EntitySpace Space, long Mark)> _erased = [];

    public void Apply(ref ByteReader reader, ByteWriter answer)
    {
        while (reader.Remaining > 0)
        {
            var staged = Stage(EntityCommit.Decode(reader.Block()));
            var (result, index) = Check(staged);
            if (result is CommitResult.Stored)
                Store(staged);
            else if (result is not (CommitResult.Undeclared or CommitResult.Unclaimed))
                DropParts(staged.Commit);
            answer.Byte((byte)result);
            answer.Int64(index == 0 ? context.Index : index);
        }

        End();
    }

    /// <param name="mayBeNew">False when the commit is stored without a check of its version.</param>
    public StagedCommit Stage(EntityCommit commit, bool mayBeNew = true)
    {
        var space = EntitySpace.Of(context, commit.PersistenceId.Span);
        var record = IdRecord.Of(context.State, space.Id);
        var isNew = mayBeNew && record is null && commit.Head.Version == 0;     // with another version, the commit is fenced
        return new StagedCommit(commit, space, record, _indexes.ListOf(commit, space, isNew));
    }

    /// <summary>Why the commit cannot be stored, with the id of the index if that is the reason.</summary>
    public (CommitResult Result, long Index) Check(StagedCommit staged)
    {
        var result = Check(staged.Commit, staged.Space, staged.Record);
        return result is CommitResult.Stored && staged.List is not null ? _indexes.Check(staged.Commit, staged.List) : (result, 0);
    }

    public void Store(StagedCommit staged) => Store(staged.Commit, staged.Space, staged.Record, staged.List);

    public void MarkStale(EntitySpace space) => _indexes.MarkStale(space.Id);

    public void DropParts(EntityCommit commit)
    {
        var events = new ByteReader(commit.Events);
        if (events.Remaining > 0)
            _events.DropParts(ref events);
        Uploads.Drop(context.State, commit.Snapshot?.Content.Upload ?? 0);
    }

    /// <summary>Call it last.</summary>
    public void End()
    {
        _events.End();
        _indexes.End();
        _receipts.Expire(context, hasErasure: _erased.Count > 0);
        var erasures = new Erasures(context);
        _erased.ForEach(each => erasures.Begin(each.Space, each.Mark, context.WallTime));
    }

    private static CommitResult Check(EntityCommit commit, EntitySpace space, IdRecord? record)
    {
        if (EntityHead.In(space).Version != commit.Head.Version || (record?.Highest ?? 0) != commit.Highest)
            return CommitResult.Fenced;

        // The handler of a parcel may always send, so two full outboxes never wait for each other.
        if (commit.Handled == 0)
            return commit.Messages.Exists(message => EntityOutbox.IsFull(space, message)) ? CommitResult.OutboxFull : CommitResult.Stored;
        var isWaiting = WaitingRow.In(space, Inbox.KeyOf(commit.Handled)) is { List: BacklogList.Messages };
        return isWaiting ? CommitResult.Stored : CommitResult.Fenced;
    }

    private static void Settle(EntitySpace space, long number, string? refusal)
    {
        var key = Inbox.KeyOf(number);
        var keepsId = refusal is not null && space.Level >= JournalMachine.NinthLevel;
        RequestId? firstId = keepsId ? new InboxItem(number, WaitingRow.In(space, key)!).Id : null;
        var parcel = new Inbox(space).Remove(key) with { FirstId = firstId };
        if (refusal is null)
            return;
        if (parcel.Kind is ParcelKind.Message)
        {
            EntityOutbox.Send(space, parcel.Returned(refusal));
            return;
        }

        var name = parcel.Kind is ParcelKind.Timer ? parcel.Text : $"refused parcel {number}";
        space.Put(RowKeys.Timer(name), new WaitingRow(BacklogList.Parked, space.WallTime, parcel.Encode()) { Trouble = refusal }.Encode());
    }

    private static void Change(EntitySpace space, TimerChange timer)
    {
        new Inbox(space).RemoveTimer(timer.Name);
        if (timer.Payload.IsEmpty)
        {
            space.Delete(RowKeys.Timer(timer.Name));
            return;
        }

        var due = Math.Clamp(Math.Max(timer.Time, space.WallTime + timer.Delay), space.WallTime, LastTime);
        var parcel = new Parcel(ParcelKind.Timer, timer.Payload) { Text = timer.Name };
        space.Put(RowKeys.Timer(timer.Name), new WaitingRow(BacklogList.Timers, due, parcel.Encode()) { Trace = space.Trace }.Encode());
    }

    private static void StoreBacklog(EntityCommit commit, EntitySpace space)
    {
        space.RegisterId();
        commit.Messages.ForEach(message => EntityOutbox.Send(space, message));
        commit.Timers.ForEach(timer => Change(space, timer));
        if (commit.Effects.Count == 0)
            return;
        var call = new MachineCall(JsonCodec.Default);
        call.Begin(space, space);
        var outbox = new EffectOutbox(call);
        commit.Effects.ForEach(effect => outbox.Add(effect.Payload.ToArray(), effect.Key));
        DueList.ReviewEffects(space);
    }

    private void Store(EntityCommit commit, EntitySpace space, IdRecord? record, RowList? list)
    {
        space.Trace = commit.Trace;
        commit.Head.Advance(space);
        var events = new ByteReader(commit.Events);
        var highest = events.Remaining > 0 ? _events.Append(space.Id, record, commit.FirstEvent, ref events) : commit.Highest;
        if (list is not null)
            _indexes.Store(commit, list, highest);
        if (commit.Request is { } request)
            _receipts.Add(space, request, commit.Answer.ToArray(), commit.Erasure);
        if (commit.Alias is { } alias)
            _receipts.Add(space, alias, commit.Answer.ToArray(), commit.Erasure);
        foreach (var (token, answer) in commit.TokenReceipts)
            _receipts.Add(space, token, answer.ToArray(), commit.Erasure);
        if (commit.Handled > 0)
            Settle(space, commit.Handled, commit.Refusal);
        if (commit.BacklogItems > 0)
            StoreBacklog(commit, space);
        commit.Snapshot?.SaveTo(space);
        if (commit.Erasure > 0)
            _erased.Add((space, commit.Erasure));
    }
}
