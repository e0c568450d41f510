using System.Runtime.CompilerServices;
using Actors.Membership;
using Actors.Replication;

namespace Actors.Swarms;

/// <summary>Checks elections and commits by the votes and acknowledgements that were sent, not by what a primary believes.</summary>
/// <remarks>
/// An election or commit needs a majority of the last committed view. It also needs a majority of each later view up to the commit. So committed views intersect. An entry
/// is committed by a primary of its own epoch, or together with a later entry (Ongaro and Ousterhout, ATC 2014, section 5.4.2).
/// </remarks>
internal sealed class QuorumInvariants(
    Simulation simulation, GroupSettings settings, GroupKeys keys, SentLogs sent, GroupSightings sightings,
    Func<MemberId, bool> isReplaced)
{
    private readonly Dictionary<(Epoch Epoch, MemberId From), long> _acknowledged = [];
    private readonly Dictionary<(Epoch Epoch, NodeId Node, Incarnation Folder), MemberId> _votes = [];      // votes count for each data folder, because its member id can change
    private readonly Dictionary<MemberId, Epoch> _promised = [];
    private readonly SortedDictionary<Epoch, MemberId> _primaries = [];
    private readonly HashSet<MemberId> _departed = [];          // members that a committed view has left out
    private View? _view;        // the last committed view
    private long _commit;       // the highest commit index checked
    private readonly List<(Epoch By, View View, long Index)> _views = [];       // all committed views, each with the epoch that committed it and its index
    private (long Index, UInt128 Hash, Epoch By) _answered;     // the highest entry that was answered to a client, and the epoch of that answer
    private (Epoch Epoch, long Commit) _told;                   // the last commit index that the latest primary has sent
    private readonly CatchUps _caughtUp = new(simulation, settings);
    private LogPosition _newestView;
    private View? _proposed;    // the view at that position

    /// <summary>The members of the smallest view that was ever proposed.</summary>
    public int FewestMembers { get; private set; } = int.MaxValue;

    /// <summary>A primary answers a client, so the entries are committed.</summary>
    public void OnReplies(Replies m)
    {
        var reign = sent.LastReign(m.From);
        foreach (var reply in m.Items)
        {
            if (reply.Kind is RequestKind.Command && reply.Result.Index > _answered.Index && sent.At(reply.Result.Index, reign) is { } entry)
                _answered = (entry.Index, entry.Hash, reign);
        }
    }

    /// <summary>A member acknowledges.</summary>
    public void OnAppended(Appended m)
    {
        OnPromised(m.From, m.Epoch);
        var id = (m.Epoch, m.From);
        _acknowledged[id] = Math.Max(m.Durable, _acknowledged.GetValueOrDefault(id));
    }

    /// <summary>A primary begins to handle an acknowledgement of a member or learner.</summary>
    public void OnHandled(Appended m)
    {
        if (_told.Epoch == m.Epoch)
            _caughtUp.OnAcknowledged(m.From, _acknowledged.GetValueOrDefault((m.Epoch, m.From)), _told.Commit);
    }

    /// <summary>A member votes for <paramref name="candidate"/>.</summary>
    public void OnVote(Vote m, MemberId candidate)
    {
        OnPromised(m.From, m.Epoch);
        if (!_votes.TryAdd(Vote(m.Epoch, m.From), candidate))
            Require(_votes[Vote(m.Epoch, m.From)] == candidate, "One Vote", $"{m.From} voted for {_votes[Vote(m.Epoch, m.From)]} and for {candidate} in epoch {m.Epoch}");
    }

    /// <summary>A member asks for votes. It has already voted for itself.</summary>
    public void OnCandidate(MemberId from, Epoch epoch)
    {
        OnAct(from, epoch);
        Require(_votes.GetValueOrDefault(Vote(epoch, from), from) == from, "One Vote", $"{from} asks for votes in epoch {epoch}, but it voted for another member");
    }

    /// <summary>A primary sends its commit index. Returns the view that it proposes, if that view is new.</summary>
    public View? OnAppend(Append m)
    {
        OnAct(m.From, m.Epoch);
        if (_view is null)
        {
            var genesis = sent.Begin();
            _commit = genesis.Index;
            OnCommitted(ViewRecord.Decode(genesis.Payload).View, genesis.Epoch, _commit);
        }

        sent.Add(m);
        View? proposal = null;
        foreach (var entry in m.Entries)
            proposal = OnSent(m.From, entry, m.Epoch) ?? proposal;

        if (_primaries.TryAdd(m.Epoch, m.From))
        {
            RequireComplete(m);
            OnElected(m.From, m.Epoch);
        }

        if (m.Epoch >= _told.Epoch)
        {
            Require(m.Epoch > _told.Epoch || m.Commit >= _told.Commit, "Commits Never Regress", $"{m.From} sends the commit index {m.Commit} after {_told.Commit}");
            _told = (m.Epoch, m.Commit);
        }

        if (m.Commit > _commit)
            OnCommit(m.Commit, m.Epoch);
        return proposal;
    }

    private View? OnSent(MemberId primary, in LogEntry entry, Epoch epoch)
    {
        Require(sent.IsOnlyOne(entry), "Log Matching", $"there are two entries {entry.Position}");
        if (entry.Kind is not EntryKind.View || entry.Epoch != epoch || entry.Position <= _newestView)
            return null;
        var view = ViewRecord.Decode(entry.Payload).View;
        foreach (var id in view.Members.Where(id => id != primary && _proposed?.Learners.Contains(id) == true))
            Require(_caughtUp.Contains(id), "Learners Catch Up First", $"{primary} makes {id} a member although it lacks committed entries, so writes wait for it");
        (_newestView, _proposed) = (entry.Position, view);
        FewestMembers = Math.Min(FewestMembers, view.Members.Count);
        return view;
    }

    /// <summary>
    /// True when the replica of <paramref name="node"/> is a member whose log reaches <paramref name="applied"/> and every committed entry, and is the same up to there.
    /// </summary>
    public bool HoldsAllCommitted(NodeId node, long applied)
    {
        var (log, index) = (new LogOnDisk(simulation.Node(node), keys), Math.Max(applied, _commit));
        return _view?.IsMember(log.Member) == true && log.HoldsDurably(index)
            && (log.DurableAt(index) is not { } own || (sent.At(index) is { } committed && own.Hash == committed.Hash));     // cut entries were committed, so they are the same everywhere
    }

    /// <summary>An operator has accepted a loss. Everything in the log of <paramref name="node"/> is committed now, up to this view with one member.</summary>
    public void OnLossAccepted(NodeId node, in LogEntry entry)
    {
        sent.GoOnFrom(node, entry);
        _commit = entry.Index;
        OnCommitted(ViewRecord.Decode(entry.Payload).View, entry.Epoch, _commit);
        (_newestView, _proposed) = (entry.Position, _view);
    }

    // Every primary has all entries that were answered in earlier epochs (Ongaro and Ousterhout, section 5.4.3). The hash of an entry also identifies all entries before it.
    private void RequireComplete(Append m)
    {
        if (m.Epoch <= _answered.By)
            return;     // the votes came late, and a later epoch already has a primary
        Require(m.Previous.Index >= _answered.Index, "Leader Completeness", $"{m.From} leads epoch {m.Epoch} with a log up to {m.Previous}, but entry {_answered.Index} was answered");
        var disk = simulation.Node(m.From.Node).Disk;
        if (!disk.IsRotten && new LogOnDisk(simulation.Node(m.From.Node), keys).At(_answered.Index) is { } entry)
            Require(entry.Hash == _answered.Hash, "Leader Completeness", $"{m.From} leads epoch {m.Epoch} with another entry {_answered.Index} than the one that was answered");
    }

    private void OnAct(MemberId from, Epoch epoch) => Require(
        epoch >= _promised.GetValueOrDefault(from), "Promises Never Regress", $"{from} acts in epoch {epoch} after a promise of epoch {_promised.GetValueOrDefault(from)}");

    private void OnPromised(MemberId from, Epoch epoch)
    {
        OnAct(from, epoch);
        _promised[from] = epoch;
    }

    // The primary may know of commits that were never sent. So each view that its predecessor view has agreed to may be the view in force.
    // When the votes came late, the primary does not know the views of later epochs.
    private void OnElected(MemberId primary, Epoch epoch)
    {
        var isLate = epoch <= _views[^1].By;
        var (_, view, index) = _views.FindLast(v => v.By < epoch);
        if (sent.After(isLate ? index : _commit, epoch) is not { } entries)
            return;     // the only member of a view has ordered entries and then sent just the state, so later views are not known here
        foreach (var entry in entries)
        {
            if (IsMajority(view, Agrees))
                return;
            if (entry.Kind is EntryKind.View && entry.Epoch < epoch && IsMajority(view, id => Holds(id, entry.Position, epoch)))
                view = ViewRecord.Decode(entry.Payload).View;
        }

        RequireMajority(view, Agrees, "Election Quorum", new LogPosition(epoch, _commit));

        bool Agrees(MemberId id) => id == primary || _votes.GetValueOrDefault(Vote(epoch, id)) == primary;
    }

    // A new commit index was found by the primary of the epoch of its entry. Earlier commits may never have been sent. So each view must
    // have agreed up to the next view entry, and the next view from there on.
    private void OnCommit(long index, Epoch epoch)
    {
        if (sent.After(_commit, epoch) is not { } entries || entries.Count < index - _commit)
            return;     // not all entries are known yet; the next message is checked again
        var last = entries[(int)(index - _commit) - 1].Position;
        var before = _view!;
        foreach (var entry in entries.Take((int)(index - _commit)))
        {
            if (entry.Kind is not EntryKind.View)
                continue;
            RequireMajority(_view!, id => Holds(id, entry.Position, last.Epoch), "Commit Quorum", entry.Position);
            var view = ViewRecord.Decode(entry.Payload).View;
            sightings.OnView(_view!, view);
            RequireOneStep(_view!, view);
            OnCommitted(view, last.Epoch, entry.Index);
        }

        _commit = index;
        RequireNoReturn(before, _view!);
        RequireMajority(_view!, id => Holds(id, last, last.Epoch), "Commit Quorum", last);
        if (_view!.Members.Count == 2 && _view.Members.Any(isReplaced))
        {
            var isCopied = _acknowledged.Any(answer => answer.Key.Epoch == last.Epoch && answer.Value >= last.Index);
            Require(isCopied, "Two Copies", $"{last} is committed, and only the primary has it");
        }
    }

    private void OnCommitted(View view, Epoch by, long index)
    {
        _view = view;
        _views.Add((by, view, index));
    }

    // Two views in a row differ by at most one member that leaves and one that enters. So their majorities intersect.
    private void RequireOneStep(View before, View after)
    {
        var (left, entered) = (before.Members.Except(after.Members).ToList(), after.Members.Except(before.Members).ToList());
        Require(left.Count <= 1 && entered.Count <= 1 && left.Count < before.Members.Count, "Views Intersect", $"{after} follows {before}");
    }

    // A member id that was left out never returns. Views that are committed together count as one step, because the earlier ones were never in force alone.
    private void RequireNoReturn(View before, View after)
    {
        _departed.UnionWith(before.Members.Except(after.Members));
        var returned = after.Members.Concat(after.Learners).FirstOrDefault(_departed.Contains);
        Require(returned.IsNone, "Kicked For Ever", $"{returned} is back in {after}, which follows {before}");
    }

    /// <summary>True when <paramref name="id"/> acknowledged the entry in the entry's own epoch, or in a later one up to <paramref name="until"/>.</summary>
    private bool Holds(MemberId id, LogPosition entry, Epoch until)
    {
        for (var epoch = entry.Epoch; epoch <= until; epoch = epoch.Next())
        {
            if (_acknowledged.GetValueOrDefault((epoch, id)) >= entry.Index || (_primaries.GetValueOrDefault(epoch) == id && HasOnDisk(id.Node, entry.Index)))
                return true;
        }

        return false;
    }

    private bool HasOnDisk(NodeId node, long index)
    {
        var at = simulation.Node(node);
        return at.Disk.WasDamaged || new LogOnDisk(at, keys).HoldsDurably(index);
    }

    private static (Epoch, NodeId, Incarnation) Vote(Epoch epoch, MemberId id) => (epoch, id.Node, id.Incarnation);

    // In a view of two, a member is a quorum alone when the other one is replaced.
    private bool IsMajority(View view, Func<MemberId, bool> agrees)
    {
        if (view.Members is [var one, var other] && ((isReplaced(other) && agrees(one)) || (isReplaced(one) && agrees(other))))
            return true;
        var missing = view.Members.Count - Quorum.Majority(view.Members.Count);
        foreach (var member in view.Members)
        {
            if (!agrees(member) && --missing < 0)
                return false;
        }

        return true;
    }

    private void RequireMajority(View view, Func<MemberId, bool> agrees, string property, LogPosition at)
        => Require(IsMajority(view, agrees), property, $"{at} has only {view.Members.Count(agrees)} members of {view}");

    private void Require(bool holds, string property, [InterpolatedStringHandlerArgument(nameof(holds))] ref TextIfBroken detail)
        => simulation.World.Require(holds, property, ref detail);
}
