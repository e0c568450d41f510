using System.Runtime.CompilerServices;
using Actors.Membership;
using Actors.Replication;

namespace Actors.Swarms;

/// <summary>Checks a group whose views come from the directory, by its messages and disks. The group is a chain, or a primary and its backups.</summary>
/// <remarks>
/// For a chain this includes the Update Propagation Invariant of van Renesse and Schneider (OSDI 2004, section 3.2): a member has every entry that its
/// successor has.
/// </remarks>
internal sealed class DirectedInvariants(Simulation simulation, GroupKeys keys, GroupSettings settings)
{
    private const string Repaired = "a chain went on after a change of its view";
    private const string Grew = "a learner became the tail";
    private const string OneLeft = "one link was left";
    private const string WentOn = "a group went on in a view of the directory";
    private const string LastOne = "the last eligible replica went on alone";
    private const string ReadsOn = "a tail that was left out answered by its lease";

    private readonly bool _isChain = settings.Protocol is Protocol.Chain;
    private readonly SortedDictionary<Epoch, View> _views = [];
    private readonly Dictionary<Epoch, Life?> _leaders = [];      // in primary-backup, the run of the primary that has sent messages in this epoch
    private readonly Dictionary<LogPosition, UInt128> _entries = [];
    private readonly Dictionary<MemberId, Epoch> _acted = [];
    private readonly HashSet<MemberId> _departed = [];
    private readonly Dictionary<MemberId, (Life? Life, Epoch Epoch, long Commit)> _told = [];      // the commit index that a member last got from its successor, in this epoch and run
    private readonly Dictionary<Life, (MemberId Id, long Commit)> _commits = [];    // the highest commit index that each run has sent under its present id; an accepted loss may have undone earlier commits
    private readonly CatchUps _caughtUp = new(simulation, settings);
    private readonly PassedReads _reads = new(simulation);
    private readonly LinkReads? _links = settings.Reads is ReadGuard.Any ? new(simulation) : null;
    private (Epoch Epoch, View? View) _active;
    private (long Index, UInt128 Hash) _answered;       // the highest entry that was answered to a client
    private long _committed;
    private (long Index, UInt128 Hash) _known;          // the highest entry that any member has sent as committed
    private Epoch _spoken;      // the latest epoch in which the tail has committed or answered something

    /// <summary>Registers the events that a good sweep must see.</summary>
    public void Expect()
    {
        string[] ofChain = [Repaired, Grew, OneLeft, ReadsOn, .. _links is null ? [] : new[] { LinkReads.Clean, LinkReads.Dirty }];
        foreach (var name in _isChain ? ofChain : [WentOn, LastOne])
            simulation.Sometimes(name);
    }

    /// <summary>The directory has decided on a view, or has recorded a member that joined it.</summary>
    public void OnView(AuthorityRequest request, GroupRecord record)
    {
        if (_views.TryGetValue(record.Epoch, out var known))
        {
            Require(known.SameAs(record.View), "One View", $"epoch {record.Epoch} has two views, {known} and {record.View}");
        }
        else
        {
            if (request is ChangeView change)
                OnChange(change.Expected, record);
            _views.Add(record.Epoch, record.View);
            if (record.IsAfterLoss)
                (_active, _answered) = ((new Epoch(record.Epoch.Value - 1), null), default);      // after an accepted loss, the state before it no longer counts
        }

        _reads.OnView(record);
        if (record.IsActive && record.Epoch > _active.Epoch)
            OnActive(record);
    }

    /// <summary>A chain member passes reads on to its successor.</summary>
    public void OnPassed(PassReads m) => _reads.OnPassed(m, _views[m.Epoch]);

    /// <summary>The tail tells the head that it has answered reads.</summary>
    public void OnAnswered(ReadsPassed m) => _reads.OnAnswered(m, _views[m.Epoch]);

    /// <summary>A member begins to handle requests.</summary>
    public void OnRequests(NodeId at, Requests m) => _links?.OnRequests(at, m);

    private void OnChange(Epoch expected, GroupRecord record)
    {
        Require(expected.Next() == record.Epoch, "Compare And Swap", $"{record.View} was proposed for another view than the one before epoch {record.Epoch}");
        foreach (var id in record.View.Members.Except(_views[expected].Members))
            Require(_caughtUp.Contains(id), "Learners Catch Up First", $"{id} becomes a member but lacks committed entries, so the others wait for it");
    }

    private void OnActive(GroupRecord record)
    {
        if (_active.View is { } before)
        {
            simulation.Reached(_isChain ? Repaired : WentOn);
            Require(before.Members.Intersect(record.View.Members).Any(), "Views Intersect", $"{record.View} follows {before}");
            if (_isChain && before.Learners.Intersect(record.View.Members).Any())
                simulation.Reached(Grew);
            _departed.UnionWith(before.Members.Except(record.View.Members));
        }

        if (record.View.Members.Count == 1)
            simulation.Reached(_isChain ? OneLeft : LastOne);
        var returned = record.View.Members.FirstOrDefault(_departed.Contains);
        Require(returned.IsNone, "Kicked For Ever", $"{returned} is back in {record.View}");
        foreach (var member in record.View.Members)
            Require(Holds(member, _answered.Index, _answered.Hash), "Answers Survive", $"{member} is in the active view {record.Epoch} without entry {_answered.Index}, which was answered");
        _active = (record.Epoch, record.View);
        if (_isChain)
            simulation.Moment(GroupMoment.Tail, record.View.Members[^1].Node);
    }

    /// <summary>A chain member forwards entries, or a primary sends them.</summary>
    public void OnAppend(Append m)
    {
        _links?.OnAppend(m);
        OnAct(m.From, m.Epoch, m.Commit);
        if (!_isChain)
            OnLed(m);
        foreach (var entry in m.Entries)
        {
            if (!_entries.TryAdd(entry.Position, entry.Hash))
                Require(_entries[entry.Position] == entry.Hash, "Log Matching", $"there are two entries {entry.Position}");
        }

        if (_isChain && m.Entries.Count > 0)
            Require(Holds(m.From, m.Entries[^1].Index, m.Entries[^1].Hash), "Forwarded Is Durable", $"{m.From} forwards entry {m.Entries[^1].Position}, which a crash now would take away");
    }

    private void OnLed(Append m)
    {
        var life = simulation.Node(m.From.Node).CurrentLife;
        Require(_views.GetValueOrDefault(m.Epoch)?.Members[0] == m.From, "The View Names The Primary", $"{m.From} leads epoch {m.Epoch}, whose view is {_views.GetValueOrDefault(m.Epoch)}");
        if (!_leaders.TryAdd(m.Epoch, life))
            Require(_leaders[m.Epoch] == life, "One Life Leads An Epoch", $"{m.From} leads epoch {m.Epoch} after it was started again");
        OnCommit(m.From, m.Epoch, m.Commit);
    }

    // In a view that is not active yet, the commit index is that of the view before.
    private void OnCommit(MemberId from, Epoch epoch, long commit)
    {
        foreach (var member in epoch == _active.Epoch ? _views[epoch].Members : [])
            Require(Unknown(member) || Log(member.Node).HoldsDurably(commit), "Commit By All", $"{from} says that {commit} is committed in {_views[epoch]}, but {member} does not have it");
    }

    /// <summary>A member acknowledges entries to its predecessor or primary. The founding entry is not checked, because all members get it from the directory.</summary>
    public void OnAppended(Appended m)
    {
        _links?.OnAppended(m);
        OnAct(m.From, m.Epoch, m.Commit);
        if (!_views.TryGetValue(m.Epoch, out var view) || !view.IsMember(m.From))
            return;
        if (_isChain && m.Durable > 1 && !Unknown(m.From) && Log(m.From.Node).DurableAt(m.Durable) is { } entry)
        {
            foreach (var upper in view.Members.TakeWhile(id => id != m.From))
                Require(Holds(upper, m.Durable, entry.Hash), "Update Propagation", $"{m.From} has entry {entry.Position}, but its predecessor {upper} does not have it");
        }

        NoteCommitOfTail(m);
        OnCommit(m.From, m.Epoch, m.Commit);
    }

    /// <summary>A commit belongs to the epoch in which the tail first acknowledges it, even when the network drops that acknowledgement.</summary>
    public void NoteCommitOfTail(Appended m)
    {
        if (_views.GetValueOrDefault(m.Epoch)?.Members[^1] == m.From && m.Commit > _committed)
            (_committed, _spoken) = (m.Commit, Later(_spoken, m.Epoch));
    }

    /// <summary>A member that has promised <paramref name="epoch"/> answers a client.</summary>
    public void OnReplies(Replies m, Epoch epoch)
    {
        var isTail = _views.TryGetValue(epoch, out var view) && view.Members[^1].Node == m.From;
        if (!isTail && view is not null)
            _links?.OnReplies(m, view.Members.FirstOrDefault(id => id.Node == m.From), epoch);
        foreach (var reply in m.Items)
        {
            if (reply.Kind is RequestKind.Read)
            {
                // An answer that was ready when the machine stopped leaves when the machine continues. The member checked its lease before that, so the late answer does no harm.
                var isLate = simulation.World.ToldAt < simulation.Now.Ticks;
                Require(isLate || epoch >= _spoken, "Removed Readers Are Silent", $"{m.From} answers a read by its lease of epoch {epoch} after the tail of epoch {_spoken} has answered or committed something");
                if (_views.Last().Value.Members.All(id => id.Node != m.From))
                    simulation.Reached(ReadsOn);
            }

            // The result of an entry that was committed earlier tells nothing new. A silent tail may send it to a client that repeats its command.
            var isNews = reply.Kind is RequestKind.Command ? reply.Result.Index > Math.Max(_committed, _answered.Index) : reply.Kind is RequestKind.Read or RequestKind.BarrierRead;
            if (isTail && reply.Result.Outcome is Outcome.Ok && isNews)
                _spoken = Later(_spoken, epoch);
            if (reply.Kind is RequestKind.Command && reply.Result.Index > _answered.Index && Undamaged(m.From, reply.Result.Index) is { } entry)
                _answered = (entry.Index, entry.Hash);
        }
    }

    /// <summary>A chain member begins to handle an acknowledgement of its successor. A tail learns no commit index from the learner behind it.</summary>
    public void OnHandled(Life life, Appended m)
    {
        _caughtUp.OnAcknowledged(m.From, m.Durable, _commits.GetValueOrDefault(life).Commit);
        if (!_isChain || !_views.TryGetValue(m.Epoch, out var view) || view.Members.TakeWhile(id => id != m.From).LastOrDefault() is not { IsNone: false } link || !view.IsMember(m.From))
            return;
        var told = _told.GetValueOrDefault(link);
        if (told.Life == life && told.Epoch == m.Epoch)
            _told[link] = told with { Commit = Math.Max(told.Commit, m.Commit) };
    }

    /// <summary>
    /// True when the log of <paramref name="node"/>'s replica reaches <paramref name="applied"/> and every committed entry, and is the same up to there. False when that
    /// cannot be known.
    /// </summary>
    public bool HoldsAllCommitted(NodeId node, long applied)
        => applied <= _known.Index && new LogOnDisk(simulation.Node(node), keys).DurableAt(_known.Index)?.Hash == _known.Hash;

    private void OnAct(MemberId from, Epoch epoch, long commit)
    {
        if (commit > _known.Index && Undamaged(from.Node, commit) is { } entry)
            _known = (commit, entry.Hash);
        Require(epoch >= _acted.GetValueOrDefault(from), "Promises Never Regress", $"{from} acts in epoch {epoch} after it acted in {_acted.GetValueOrDefault(from)}");
        _acted[from] = epoch;
        var (life, told) = (simulation.Node(from.Node).CurrentLife, _told.GetValueOrDefault(from));
        if (life is not null)
            _commits[life] = (from, _commits.TryGetValue(life, out var sent) && sent.Id == from ? Math.Max(commit, sent.Commit) : commit);
        if (told.Life == life && told.Epoch == epoch)
            Require(commit >= told.Commit, "Commits Run Up", $"{from} got the commit index {told.Commit} from its successor, but sends {commit}");
        else
            _told[from] = (life, epoch, 0);     // the member is in this epoch now, and must follow the commit indexes that it gets there
    }

    private static Epoch Later(Epoch a, Epoch b) => a > b ? a : b;

    private bool Holds(MemberId id, long index, UInt128 hash) => Log(id.Node).MayHold(id, index, hash);

    private bool Unknown(MemberId id) => !Log(id.Node).Shows(id);

    // Null also when the disk is rotten, because the damaged entry may be this one.
    private LogEntry? Undamaged(NodeId node, long index) => simulation.Node(node).Disk.IsRotten ? null : Log(node).At(index);

    private LogOnDisk Log(NodeId node) => new(simulation.Node(node), keys);

    private void Require(bool holds, string property, [InterpolatedStringHandlerArgument(nameof(holds))] ref TextIfBroken detail)
        => simulation.World.Require(holds, property, ref detail);
}
