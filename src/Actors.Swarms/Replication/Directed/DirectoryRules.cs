using System.Buffers;
using System.Runtime.CompilerServices;
using System.Text;
using Actors.GroupDirectory;
using Actors.Membership;
using Actors.Replication;

namespace Actors.Swarms;

/// <summary>Checks each change of a group's record against the rules in <c>src/Actors/GroupDirectory/README.md</c>.</summary>
/// <remarks>
/// Correct replicas seldom send a request that the directory must refuse. So for each new record, such requests are also tried on a copy of
/// the directory's state.
/// </remarks>
internal sealed class DirectoryRules(World world, GroupId group)
{
    // Present while the record must be in doubt, with the folders that have told. It is in the directory's state, so it survives crashes.
    private static readonly byte[] DoubtKey = "watched doubt"u8.ToArray();

    private readonly DirectoryMachine _machine = new();
    private readonly HashSet<(Epoch Epoch, bool IsActive, int Nodes, bool IsInDoubt)> _tried = [];
    private string _change = "";

    public GroupRecord? RecordIn(IStateReader state) => DirectoryCodec.Reply(Query(new ReadRecord(group), state)).Record;

    public void OnAcceptedLoss(IStateSpace state)
    {
        state.Put(DoubtKey, "told:"u8.ToArray());
        RequireNoLeases(state);
    }

    /// <summary>The directory has applied <paramref name="request"/> to the record <paramref name="before"/>.</summary>
    public void OnApplied(AuthorityRequest request, GroupRecord? before, ApplyContext context)
    {
        if (Check(request, before, context.State) is not { } record
            || !_tried.Add((record.Epoch, record.IsActive, record.View.Nodes.Count, context.State.Get(DoubtKey) is not null)))
            return;
        foreach (var other in OtherRequests(record))
        {
            var trial = new TrialContext(context);
            try
            {
                _machine.Apply(DirectoryCodec.Write(other), trial, new ArrayBufferWriter<byte>(512));
            }
            catch (CommandRejectedException)
            {
                continue;
            }

            Check(other, record, trial);
        }
    }

    private IEnumerable<AuthorityRequest> OtherRequests(GroupRecord record)
    {
        var (view, epoch, earlier) = (record.View, record.Epoch, new Epoch(record.Epoch.Value - 1));
        var stranger = new MemberId(new NodeId("stranger"), new Incarnation(1), new LogPosition(epoch, 1));
        var (first, last) = (view.Members[0], view.Members[^1]);
        yield return new HasJoined(group, earlier, last);
        yield return new HasJoined(group, epoch.Next(), last);
        yield return new HasJoined(group, epoch, last with { Joined = stranger.Joined });
        yield return new ChangeView(group, earlier, view.Without(view.Members.Count > 1 ? first : default));
        yield return new ChangeView(group, epoch, view with { Members = [.. view.Members.Reverse()] });
        yield return new ChangeView(group, epoch, view with { Members = [last] });
        yield return new ChangeView(group, epoch, view with { Members = [.. view.Members, stranger] });
        yield return new ChangeView(group, epoch, view with { Learners = [stranger] });
        yield return new TakeIn(group, stranger.Node, stranger.Incarnation);
        yield return new TakeIn(group, first.Node, stranger.Incarnation);
        yield return new TakeIn(group, view.Nodes[^1], stranger.Incarnation);
        yield return new ChangeNodes(group, first.Node, Join: false);
        yield return new GoOnFrom(group, earlier, last.Node, last.Incarnation, stranger.Joined);
        yield return new FoundGroup(group, first.Node, stranger.Incarnation, [first.Node], 1, LimitsOf(record));
        yield return new TellRecord(group, first.Node, first.Incarnation, record);
        foreach (var learner in view.Learners)
        {
            yield return new HasJoined(group, epoch, learner);
            yield return new ChangeView(group, epoch, view.WithPromoted(learner));
            yield return new ChangeView(group, epoch, new View([learner, .. view.Members], []));
            yield return new ChangeView(group, epoch, new View([learner], []));
        }
    }

    private static GroupLimits LimitsOf(GroupRecord record) => ViewRecord.Decode(LogEntry.FromFrame(record.Genesis).Payload).Limits;

    private GroupRecord? Check(AuthorityRequest request, GroupRecord? before, IStateSpace state)
    {
        var after = RecordIn(state);
        if (after is null)
            return null;
        _change = $"{request.GetType().Name} in epoch {before?.Epoch}";
        if (state.Get(DoubtKey) is { } told)
            CheckInDoubt(request, before, after, state, Encoding.ASCII.GetString(told));
        else if (before is null)
            CheckFounding(request, after);
        else if (!IsSame(before, after))
            CheckChange(request, before, after);
        Require(after.IsActive == AllHaveJoined(after), "Active Means All Joined", $"{after.Joined.Count} have joined {after.View}");
        return after;
    }

    private void CheckFounding(AuthorityRequest request, GroupRecord after) => Require(
        request is FoundGroup m && after.View.Members.Select(id => id.Node).SequenceEqual(m.Members) && after.Joined.Count == 0,
        "All Found A Group Once", $"the first view is {after.View}");

    private void CheckChange(AuthorityRequest request, GroupRecord before, GroupRecord after)
    {
        var (isNew, view) = (after.Epoch != before.Epoch, after.View);
        Require(request is not FoundGroup && after.Genesis.Span.SequenceEqual(before.Genesis.Span), "All Found A Group Once", $"{view}");
        Require(isNew ? after.Epoch == before.Epoch.Next() : view.SameAs(before.View), "Epochs Rise By One", $"{view} in {after.Epoch}");
        var named = request switch { ChangeView m => m.Expected, HasJoined m => m.Epoch, GoOnFrom m => m.Expected, _ => before.Epoch };
        Require(
            named == before.Epoch && request is not TellRecord, "Compare And Swap",
            $"the request for epoch {named} changes the record");
        IEnumerable<MemberId> joined = isNew ? [] : request is HasJoined has ? before.Joined.Union([has.Id]) : before.Joined;
        Require(
            after.Joined.SequenceEqual(joined) && after.Joined.All(view.IsMember),
            "Only Members Join", $"{string.Join(", ", after.Joined)} count as joined in {view}");
        var nodes = request is not ChangeNodes order ? before.View.Nodes
            : order.Join ? before.View.Nodes.Union([order.Node])
            : before.View.Nodes.Except([order.Node]);
        Require(
            view.Nodes.ToHashSet().SetEquals(nodes) && view.Members.Concat(view.Learners).All(id => view.Nodes.Contains(id.Node)),
            "Only Operators Choose The Nodes", $"{string.Join(", ", view.Nodes)} belong to {view}");
        if (request is GoOnFrom loss)
        {
            CheckLoss(loss, before, after);
            return;
        }

        CheckMembers(request, before, view);
        CheckServing(before, after);
    }

    private void CheckMembers(AuthorityRequest request, GroupRecord before, View view)
    {
        var added = view.Members.Except(before.View.Members).ToList();
        Require(
            view.Members.SequenceEqual([.. before.View.Members.Where(view.IsMember), .. added]),
            "Members Keep Their Order", $"{view} follows {before.View}");
        Require(
            added.TrueForAll(id => AllHaveJoined(before) && before.View.Learners.Contains(id)),
            "Members Were Learners", $"{view} follows {before.View}, which {before.Joined.Count} had joined");
        var ids = view.Members.Concat(view.Learners).ToList();
        Require(
            view.Learners.Count <= 1 && ids.DistinctBy(id => id.Node).Count() == ids.Count
            && view.Learners.Except(before.View.Learners).All(id => request is TakeIn && id.Joined.Epoch > before.Epoch),
            "One Learner With A New Id", $"{view} follows {before.View}");
    }

    // A member that leaves need not stay among the serving ones, because its id never comes back.
    private void CheckServing(GroupRecord before, GroupRecord after)
    {
        var members = after.View.Members;
        Require(members.Intersect(before.Serving).Any(), "Views Intersect", $"no member of {after.View} has served");
        var isRight = AllHaveJoined(after)
            ? after.Serving.SequenceEqual(members) && after.Reader == members[^1]
            : members.Intersect(after.Serving).SequenceEqual(members.Intersect(before.Serving)) && after.Reader == before.Reader;
        Require(
            isRight, "The Record Names Those That Served",
            $"{string.Join(", ", after.Serving)} with the reader {after.Reader}, when {after.Joined.Count} have joined {after.View}");
    }

    private void CheckLoss(GoOnFrom m, GroupRecord before, GroupRecord after) => Require(
        after.View is { Members: [var only], Learners: [] } && (only.Node, only.Incarnation) == (m.Node, m.Incarnation)
        && after.Serving.SequenceEqual([only]) && after.Reader == before.Reader
        && after.Losses is [.., var loss] && loss.At == new LogPosition(after.Epoch, m.Last.Index + 1),
        "A Loss Leaves One Folder", $"{after.View} continues from {m.Node} at {m.Last}");

    private void CheckInDoubt(AuthorityRequest request, GroupRecord? before, GroupRecord after, IStateSpace state, string told)
    {
        var newest = before;
        if (request is TellRecord m)
        {
            told += Name(m.Node, m.Incarnation);
            state.Put(DoubtKey, Encoding.ASCII.GetBytes(told));
            if (before is null || (m.Record.Epoch, m.Record.Joined.Count).CompareTo((before.Epoch, before.Joined.Count)) > 0)
                newest = m.Record;
        }

        if (newest is null || IsSame(newest, after))
        {
            Require(newest is not null, "A Record In Doubt Waits", $"{after.View} appears");
            RequireNoLeases(state);
            return;
        }

        state.Delete(DoubtKey);
        if (request is not GoOnFrom)
        {
            var serving = AllHaveJoined(newest) ? newest.View.Members : newest.View.Members.Intersect(newest.Serving);
            Require(
                serving.All(id => told.Contains(Name(id.Node, id.Incarnation), StringComparison.Ordinal)),
                "A Record In Doubt Waits", $"{after.View} begins before all that served in {newest.View} have told");
            Require(
                after.View.SameAs(newest.View) && after.Joined.Count == 0
                    && after.View.Members.Intersect(after.Serving).SequenceEqual(serving),
                "The Newest View Wins", $"{after.View} follows, but {newest.View} was told");
        }

        // The lost machines may have begun a view for each member that no other member knows.
        Require(after.Epoch.Value > newest.Epoch.Value + ViewRecord.MaxMembers, "Lost Epochs Are Skipped", $"epoch {after.Epoch} follows");

        static string Name(NodeId node, Incarnation folder) => $" {node}/{folder.Value};";
    }

    private void RequireNoLeases(IStateReader state) => Require(
        DirectoryCodec.Epochs(Query(new ReadEpochs([group]), state))[0] == ReadEpochs.InDoubt,
        "No Leases In Doubt", $"the directory names an epoch after its loss, before the members have told");

    /// <summary>Computed here again, because <see cref="GroupRecord.IsActive"/> is among the things that are checked.</summary>
    public static bool AllHaveJoined(GroupRecord record) => record.View.Members.All(record.Joined.Contains);

    private static bool IsSame(GroupRecord a, GroupRecord b) => a.Encode().AsSpan().SequenceEqual(b.Encode());

    private ReadOnlyMemory<byte> Query(AuthorityRequest request, IStateReader state)
    {
        var answer = new ArrayBufferWriter<byte>(512);
        _machine.Query(DirectoryCodec.Write(request), state, answer);
        return answer.WrittenMemory;
    }

    private void Require(bool holds, string property, [InterpolatedStringHandlerArgument(nameof(holds))] ref TextIfBroken detail)
    {
        if (!holds)
            world.Fail(property, $"{_change}: {detail.ToStringAndClear()}");
    }
}
