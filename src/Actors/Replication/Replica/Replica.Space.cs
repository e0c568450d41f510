using Actors.Membership;
using Actors.Storage;
using Akka.Actor;

namespace Actors.Replication;

/// <summary>Full disks: the leader refuses data by the <see cref="SpaceRule"/>, or spares an exhausted replica.</summary>
internal abstract partial class Replica
{
    private readonly DataGrowth _growth;
    private readonly Queue<(Epoch Epoch, long After, string ReplyTo, long Number, Reply Refusal)> _heldRefusals = new();
    private (MemberId Member, Epoch Epoch, TimeSpan Since) _overflow;       // an exhausted member for which data was ordered

    /// <summary>The next link of a chain.</summary>
    protected virtual Progress? NextLink => null;

    /// <summary>At the leader: an exhausted member that must leave the view, or stop leading. Usually none.</summary>
    protected MemberId Overflowing =>
        !_overflow.Member.IsNone && IsLeader && SpaceOfMembers() is var members && StillOverflows(members)
        && SpaceRule.TakesData(members, _settings) ? _overflow.Member : default;

    private SpaceReport SpaceReport => (NextLink?.Space ?? default).Behind(_store.Space);

    private bool KnowsFullDisk => SpaceReport.Full != 0 || Array.Exists(_followers.All, follower => follower.Space.Full != 0);

    /// <summary>True when entries are committed without this follower.</summary>
    protected abstract bool CanDoWithout(Progress follower);

    protected List<MemberSpace> SpaceOfMembers() => [.. View!.Members.Select(SpaceOf)];

    private MemberSpace SpaceOf(MemberId member, int place)
    {
        if (member == Id)
            return new(member, SpaceReport.IsFullAt(0), SpaceReport.IsExhaustedAt(0), IsHeard: true);
        if ((NextLink ?? _followers.Find(member)) is not { } via)
            return new(member, IsFull: false, IsExhausted: false, IsHeard: false);
        var bit = NextLink is null ? 0 : place - 1;
        return new(member, via.Space.IsFullAt(bit), via.Space.IsExhaustedAt(bit), IsHeard(via));
    }

    protected virtual bool IsHeard(Progress follower) => SilenceSince(follower.HeardAt) < ForDisks(_settings.KickAfter);

    private bool StillOverflows(List<MemberSpace> members) =>
        _overflow.Epoch == Epoch && members.Exists(member => member.Id == _overflow.Member && member.IsExhausted);

    // ---- Requests ----

    /// <summary>Null while this replica takes writes that add data.</summary>
    private string? WhyNoData()
    {
        if (!IsLeader || !KnowsFullDisk)
            return null;
        var members = SpaceOfMembers();

        // The view may be unable to change, for example without the directory.
        var isOverdue = StillOverflows(members) && Now - _overflow.Since > ForDisks(_settings.KickAfter + _settings.ElectionTimeout);
        return isOverdue || !SpaceRule.TakesData(members, _settings) ? SpaceRule.RefusalFor(members) : null;
    }

    /// <summary>False when the request must not be ordered. Without a <paramref name="refusal"/>, one follows later.</summary>
    private bool HasSpaceFor(Requests m, in Request request, out Reply? refusal)
    {
        refusal = null;
        if (!KnowsFullDisk)
        {
            _overflow = default;
            return true;
        }

        if (!_growth.AddsData(request))
            return true;
        if (WhyNoData() is not { } why)
        {
            NoteOverflow();
            return true;
        }

        // A client knows the earlier copies within its session, but not the earlier uses of a token.
        if (!request.Token.IsEmpty && MayRepeatToken(request))
            return true;
        if (request.Token.IsEmpty)
            refusal = _clients.Refusal(m, request, Outcome.Overloaded, why);
        else
            HoldRefusal(m, _clients.Refusal(m, request, Outcome.Overloaded, why));
        return false;
    }

    // A newer leader may have applied the token. So the refusal waits for a round, as a barrier read does.
    private void HoldRefusal(Requests m, Reply refusal)
    {
        if (_heldRefusals.Count >= _settings.MaxPendingEntries)
            _heldRefusals.Dequeue();
        _heldRefusals.Enqueue((Epoch, DemandReadRound(), m.ReplyTo, m.Number, refusal));
        PumpSoon();
    }

    /// <summary>Sends the refusals from before the round with the number <paramref name="confirmed"/>.</summary>
    protected void ReleaseRefusals(long confirmed)
    {
        while (_heldRefusals.TryPeek(out var held) && (held.After < confirmed || held.Epoch != Epoch))
        {
            _heldRefusals.Dequeue();
            if (held.Epoch == Epoch)
                _clients.SendReplies(held.ReplyTo, held.Number, [held.Refusal]);
        }
    }

    private bool MayRepeatToken(in Request request)
    {
        for (var index = _log.Last.Index; index > _applier.Position.Index; index--)
        {
            if (_log.Read(index).Token.Span.SequenceEqual(request.Token.Span))
                return true;
        }

        return _applier.MayKnowToken(request.Token.Span, request.Payload.Span);
    }

    private void NoteOverflow()
    {
        var members = SpaceOfMembers();
        if (StillOverflows(members))
            return;
        var waitsForAll = _settings.Commit is CommitRule.All;
        _overflow = (members.Find(member => member.IsExhausted && (waitsForAll || member.Id == Id)).Id, Epoch, Now);
    }

    // ---- Followers ----

    /// <summary>True for a learner that must not become a member. It would take some more data before each removal.</summary>
    protected bool StaysOut(Progress learner) => learner.Space.IsExhaustedAt(0) && _store.Space < SpaceLevel.Full && CanDoWithout(learner);

    /// <summary>True when the follower gets no further entries for now, because it has no space for the next batch.</summary>
    private bool Spares(Progress follower)
    {
        if (!follower.Space.IsExhaustedAt(0) || !CanDoWithout(follower))
            follower.IsSpared = false;
        else if (!follower.IsSpared)
            follower.IsSpared = _log.Slice(follower.Next, Sendable, GroupSettings.MaxBatchBytes).Any(_growth.AddsData);
        return follower.IsSpared;
    }

    // A transfer that waits would keep a snapshot and the log, and so fill this disk too.
    private void WithholdState(Progress follower)
    {
        follower.IsSpared = true;
        follower.LacksState = false;
        _transfer.Senders.Stop(follower.Id);
    }
}
