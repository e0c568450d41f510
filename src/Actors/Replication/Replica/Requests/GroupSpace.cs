using Actors.Membership;
using Actors.Replication.Backlog;

namespace Actors.Replication;

/// <summary>What a replica knows of the disks of its group. The leader refuses data by the <see cref="SpaceRule"/>.</summary>
internal sealed class GroupSpace(ReplicaContext context, ReplicaStore store, DataGrowth growth, IMemberReports protocol)
{
    /// <summary>About what the group stores for a token, beside the token itself.</summary>
    private const int TokenOverhead = 64;

    private readonly GroupSettings _settings = context.Settings;
    private (MemberId Member, Epoch Epoch, TimeSpan Since) _overflow;       // an exhausted member for which data was ordered

    /// <summary>What this replica tells the one that it follows.</summary>
    public SpaceReport Report => (protocol.NextLink?.Space ?? default).Behind(store.Space);

    /// <summary>At the leader: an exhausted member that must leave the view, or stop leading. Usually none.</summary>
    public MemberId Overflowing
    {
        get
        {
            if (_overflow.Member.IsNone || !protocol.IsLeader)
                return default;
            var members = OfMembers();
            return StillOverflows(members) && SpaceRule.TakesData(members, _settings) ? _overflow.Member : default;
        }
    }

    /// <summary>The last half of the reserve is only for marked deletions. Such a member may be spared all other entries.</summary>
    private bool HasExhaustedMember => OfMembers().Exists(member => member.IsExhausted);

    public List<MemberSpace> OfMembers() => [.. protocol.View!.Members.Select(OfMember)];

    /// <summary>Null while this replica takes writes that add data.</summary>
    public string? WhyNoData()
    {
        if (!protocol.IsLeader || !KnowsFullDisk())
            return null;
        var members = OfMembers();

        // The view may be unable to change, for example without the directory.
        var timeToLeave = protocol.ForDisks(_settings.KickAfter + _settings.ElectionTimeout);
        var isOverdue = StillOverflows(members) && context.Now - _overflow.Since > timeToLeave;
        return isOverdue || !SpaceRule.TakesData(members, _settings) ? SpaceRule.RefusalFor(members) : null;
    }

    /// <summary>Returns why the request has no room. If it has room, the result is null, and a member may begin to overflow.</summary>
    /// <param name="limit">Given when the look-ahead must measure the request.</param>
    public string? Admit(in Request request, out GrowthLimit? limit)
    {
        limit = null;
        if (!KnowsFullDisk())
        {
            _overflow = default;
            return null;
        }

        var addsData = growth.AddsData(request);
        if (WhyNoData() is not { } why)
        {
            if (addsData)
                NoteOverflow();
            return null;
        }

        // Such a deletion adds a little. Very many of them would take the rest of the reserve.
        if (HasExhaustedMember && growth.WhyKept(request) is { } kept)
            return $"{why}; {kept}";
        if (growth.IsMeasured)
            limit = LimitOf(request, why, addsData);
        var needsRoom = addsData && (HasExhaustedMember || growth.SurelyNeedsRoom(request));
        return needsRoom ? why : null;
    }

    /// <summary>True for a step that <see cref="Admit"/> refuses while the group takes no data.</summary>
    public bool NeedsRoom(BacklogStep step) => growth.AddsData(step) && (HasExhaustedMember || growth.SurelyNeedsRoom(step));

    private static GrowthLimit LimitOf(in Request request, string refusal, bool addsData)
    {
        var limit = new GrowthLimit(refusal, IsMarked: !addsData);
        if (request.Kind is not RequestKind.Command)
            return limit;
        var tokenBytes = request.Token.IsEmpty ? 0 : request.Token.Length + TokenOverhead;
        return limit with { CommandBytes = request.Payload.Length, TokenBytes = tokenBytes, NeedsRehearsal = addsData };
    }

    private bool KnowsFullDisk()
    {
        foreach (var follower in protocol.Followers)
        {
            if (follower.Space.Full != 0)
                return true;
        }

        return Report.Full != 0;
    }

    private MemberSpace OfMember(MemberId member, int place)
    {
        if (member == store.Records.Id)
            return new(member, Report.IsFullAt(0), Report.IsExhaustedAt(0), CanAcknowledge: true);
        if (protocol.NextLink is { } next)
            return ReportedBy(next, place - 1);
        foreach (var follower in protocol.Followers)
        {
            if (follower.Id == member)
                return ReportedBy(follower, 0);
        }

        return new(member, IsFull: false, IsExhausted: false, CanAcknowledge: false);

        MemberSpace ReportedBy(Progress reporter, int bit) =>
            new(member, reporter.Space.IsFullAt(bit), reporter.Space.IsExhaustedAt(bit), protocol.CanAcknowledge(reporter));
    }

    private bool StillOverflows(List<MemberSpace> members) =>
        _overflow.Epoch == store.Epoch && members.Exists(member => member.Id == _overflow.Member && member.IsExhausted);

    private void NoteOverflow()
    {
        var members = OfMembers();
        if (StillOverflows(members))
            return;
        var waitsForAll = _settings.Commit is CommitRule.All;
        var exhausted = members.Find(member => member.IsExhausted && (waitsForAll || member.Id == store.Records.Id));
        _overflow = (exhausted.Id, store.Epoch, context.Now);
    }
}
