using System.Runtime.CompilerServices;
using Actors.Membership;
using Actors.Replication;
using Actors.Storage;
using Akka.Event;

namespace Actors.Swarms;

/// <summary>
/// Checks that replicas act only in the view that the directory has given them, as <c>docs/internals/replication.md</c> describes.
/// </summary>
/// <remarks>
/// It sees each step of a replica: the message, the role, the writes, and what is sent, even if the network drops it. So a broken rule is
/// found when it is broken, and not only when a crash and a client happen to show the damage.
/// </remarks>
internal sealed class ViewInvariants
{
    private readonly Simulation _simulation;
    private readonly GroupSettings _settings;
    private readonly GroupKeys _keys;
    private readonly ViewHistory _views = new();
    private readonly JoinInvariants _joins;
    private readonly LeaseInvariants _leases;
    private readonly Dictionary<SimActor, ReplicaRun> _runs = [];
    private readonly List<(ReplicaRun Tail, long Index, long Sequence)> _unanswered = [];      // commands that the last step has committed
    private readonly bool _isAlone;
    private (long Step, ReplicaMessage? Message) _stale;        // the last message of an earlier epoch that a replica has handled
    private (long Step, long AtLeast) _lending;                 // the last request to lend a state

    public ViewInvariants(Simulation simulation, GroupSettings settings, GroupKeys keys, int nodes)
    {
        (_simulation, _settings, _keys, _isAlone) = (simulation, settings, keys, nodes == 1);
        _joins = new JoinInvariants(simulation, keys, _views);
        _leases = new LeaseInvariants(simulation.World, settings, _views, node => new LogOnDisk(simulation.Node(node), keys));
        Rules = new DirectoryRules(simulation.World, settings.Id);
        simulation.WatchStandings(OnStanding);
        simulation.World.OnSent = OnSent;
    }

    public DirectoryRules Rules { get; }

    public ViewHistory History => _views;

    public LateReads LateReads { get; } = new();

    private bool IsChain => _settings.Protocol is Protocol.Chain;

    /// <summary>The replica of the present step. Null in the step of another actor.</summary>
    private ReplicaRun? Running => _simulation.World.Running is { } actor ? _runs.GetValueOrDefault(actor) : null;

    /// <summary>A node starts with its own settings of the group.</summary>
    public void OnStart(NodeId node, GroupSettings own) => _leases.OnStart(node, own);

    /// <summary>The directory has applied a request.</summary>
    public void OnRecord(GroupRecord record)
    {
        _leases.OnRecord(record);
        _views.Add(record);
    }

    /// <summary>An actor begins to handle a message.</summary>
    public void OnHandled(object message)
    {
        RequireAnswered();
        if (message is not ReplicationMessage || Running is not { } run)
            return;
        run.IsProbed |= message is Probed;
        if (message is not ReplicaMessage m)
            return;
        if (m.Epoch < run.Seen && m is not ViewChanged)
            _stale = (_simulation.Steps, m);
        if (m is LendState lend)
            _lending = (_simulation.Steps, lend.AtLeast);
        run.See(m.Epoch);
    }

    /// <summary>An actor sends a message to an actor on its own node.</summary>
    public void OnTold(object message)
    {
        // A replica that stops looks at its clock after each message, also after one that it has dropped.
        if (message is LogEvent or ReadyToStop || Running is not { } run)
            return;
        RequireNotStale(run, message);
        if (message is not StoreWrite write)
            return;
        foreach (var entry in _joins.OnWrite(run, write.Writes))
        {
            Require(
                entry.Kind is not EntryKind.Command || entry.Epoch != run.Epoch || !HasTooFew(run.Epoch),
                "Too Few Members Write Nothing", $"{run.Node} orders {entry.Position} in {_views[run.Epoch]!.View}");
        }
    }

    /// <summary>A replica applies a command that no replica has applied before. So it is the one that has committed it.</summary>
    public void OnCommitted(long index)
    {
        if (Running is not { } run || !RequireServing(run, "commits"))
            return;
        var view = _views[run.Epoch]!.View;
        Require(run.Node == view.Members[IsChain ? ^1 : 0].Node, "Commit By All", $"{run.Node} commits entry {index} in {view}");
        _joins.OnCommitted(run, index, view);
        _leases.OnSpeaking(run, "commits");
        if (run.Waiting.Remove(index, out var sequence) && !HasTooFew(run.Epoch))
            _unanswered.Add((run, index, sequence));
    }

    // A damaged entry ends the step before the answers are sent.
    private void RequireAnswered()
    {
        foreach (var (tail, index, _) in _unanswered)
        {
            Require(
                tail.Life.Node.Disk.WasDamaged, "New Tails Answer Waiting Clients",
                $"{tail.Node} has forwarded entry {index} with the name of its client, and commits it without an answer");
        }

        _unanswered.Clear();
    }

    /// <summary>A node asks the directory. Returns the check for the answer, or null.</summary>
    public Action<AuthorityReply>? OnAsk(AuthorityRequest request)
    {
        if (Running is not { } run)
            return null;
        switch (request)
        {
            case HasJoined m:
                _joins.OnJoined(run, m);
                break;
            case TakeIn:
                Require(
                    run.IsProbed || _isAlone, "Only Reachable Machines Ask",
                    $"{run.Node} asks to be taken in, but no node has answered it");
                break;
            case ChangeView m when m.Next.Members.Except(_views[m.Expected]?.View.Members ?? m.Next.Members).Any():
                _leases.OnSpeaking(run, "proposes a new tail");
                break;
            case GoOnFrom:
                Require(!run.HasServingRole, "Serving Members Accept No Loss", $"{run.Node} gives up the others as {run.Role}");
                break;
            case ReadRecord:
                var latest = _views.Latest?.Epoch;
                return reply => RequireLatest(reply is { Record: { } record, Awaited: [] } ? record.Epoch : ReadEpochs.InDoubt, latest);
        }

        return null;
    }

    /// <summary>A node asks the directory for the epoch, which may give it a lease. Returns the check for the answer.</summary>
    public Action<IReadOnlyList<Epoch>?> OnAsk(ReadEpochs request)
    {
        var (life, latest) = (_simulation.World.RunningLife!, _views.Latest?.Epoch);
        var askedAt = life.Node.Clock.Elapsed;
        return epochs =>
        {
            foreach (var (_, epoch) in request.Groups.Zip(epochs ?? []).Where(answer => answer.First == _settings.Id))
            {
                RequireLatest(epoch, latest);
                _leases.OnGranted(life, epoch, askedAt);
            }
        };
    }

    private void RequireLatest(Epoch answer, Epoch? latest) => Require(
        answer == ReadEpochs.InDoubt || !(answer < latest),
        "Directory Reads Are Linearizable", $"the directory names epoch {answer}, but epoch {latest} began before the question");

    private void OnStanding(Standing standing)
    {
        if (standing.Group != _settings.Id || _simulation.World.Running is not { Life: { } life } actor)
            return;
        if (!_runs.TryGetValue(actor, out var run))
            _runs.Add(actor, run = new ReplicaRun(life, new LogOnDisk(life.Node, _keys)));
        run.Play(standing);
        if (run.HasServingRole)
            RequireServing(run, $"becomes {run.Role}");
    }

    private void OnSent(object message)
    {
        if (message is Stale || Running is not { } run)
            return;
        RequireNotStale(run, message);
        if (message is Replies replies)
            OnReplies(run, LateReads.Filter(replies));
        else if (message is ViewChanged)
            run.ToldAt = run.Now;
        else if (message is Awake)
            RequireTelling(run);
        else if (message is ReplicaMessage m)
            OnSent(run, m);
    }

    // At each heartbeat, a head invites the nodes outside its view. After a loss, it must also have told them the view by the heartbeat
    // before.
    private void RequireTelling(ReplicaRun run)
    {
        if (run.InvitedAt == run.Now)
            return;
        Require(
            _views[run.Epoch]?.Losses is null or [] || run.InvitedAt - run.ToldAt <= _settings.KickAfter,
            "Those Given Up Are Told", $"{run.Node} has not told the nodes outside its view for {run.InvitedAt - run.ToldAt}");
        run.InvitedAt = run.Now;
    }

    private void OnSent(ReplicaRun run, ReplicaMessage m)
    {
        var name = m.GetType().Name;
        Require(
            m.Epoch >= run.Seen, "A Later Epoch Stops A Member",
            $"{m.From} sends {name} in epoch {m.Epoch} after it has seen {run.Seen}");
        if (m is Append or Appended or PassReads)
            Require(
                run.Disk.Promised >= m.Epoch, "Durable Promises",
                $"{m.From} sends {name} in epoch {m.Epoch} before its promise is durable");
        switch (m)
        {
            case Append append:
                RequireNeighbour(append);
                _joins.OnAppend(append);
                if (IsChain)
                    run.NoteWaiting(append);
                break;
            case Appended appended:
                _joins.OnAppended(run, appended);
                break;
            case PassReads:
                RequireServing(run, "passes reads on");
                break;
            case CommittedVersion version when RequireServing(run, "names its commit index"):
                _joins.RequireEarlierViews(run.Node, run, version.Commit);
                break;
            case StateOffer offer when IsChain && _views[m.Epoch]?.View is { } view && view.Learners.Contains(offer.To):
                Require(
                    m.From == view.Members[view.Members.Count > 2 ? ^2 : ^1], "The Middle Lends The State",
                    $"{m.From} offers it in {view}");
                Require(
                    _lending.Step != _simulation.Steps || offer.Position.Index >= _lending.AtLeast,
                    "The Middle Lends The State",
                    $"{m.From} offers the state at {offer.Position}; the tail's log begins at {_lending.AtLeast}");
                break;
        }
    }

    private void RequireNeighbour(Append m)
    {
        var view = _views[m.Epoch]?.View;
        var line = view?.Members.Concat(view.Learners).ToList() ?? [];
        var to = line.IndexOf(m.To);
        Require(to > 0 && line[IsChain ? to - 1 : 0] == m.From, "Entries Follow The View", $"{m.From} sends to {m.To} in {view}");
    }

    private void OnReplies(ReplicaRun run, Replies m)
    {
        foreach (var reply in m.Items)
        {
            if (reply.Kind is RequestKind.Command)
                _unanswered.RemoveAll(command => command.Sequence == reply.Sequence);
            if (reply.Kind is RequestKind.StaleRead || reply.Result.Outcome is not Outcome.Ok || !RequireServing(run, "answers"))
                continue;
            var view = _views[run.Epoch]!.View;
            if (reply.Kind is RequestKind.Command)
                OnWritten(run, reply, view);
            if (reply.Kind is RequestKind.Read)
                _leases.OnRead(run);
            if (reply.Kind is RequestKind.BarrierRead || (reply.Kind is RequestKind.Read && run.Node == view.Members[^1].Node))
            {
                _joins.RequireEarlierViews(reply.Kind is RequestKind.Read ? run.Node : view.Members[0].Node, run, reply.Result.Index);
                _leases.OnSpeaking(run, "answers a read");
            }
        }
    }

    private void OnWritten(ReplicaRun run, in Reply reply, View view)
    {
        Require(!HasTooFew(run.Epoch), "Too Few Members Write Nothing", $"{run.Node} answers a write in {view}");
        // A command with a token gets the result of the first command with that token.
        if (run.Life.Node.Disk.IsRotten || run.Disk.At(reply.Result.Index) is not { Token.Length: 0 } entry)
            return;
        Require(
            (entry.Session, entry.Sequence) == (reply.Session, reply.Sequence), "Answers Name Their Entry",
            $"{run.Node} answers request {reply.Sequence} of session {reply.Session} with the result of another one, at {entry.Position}");
    }

    private bool HasTooFew(Epoch epoch) => _views[epoch]?.View.Members.Count < _settings.MinInView;

    private bool RequireServing(ReplicaRun run, string act)
    {
        var isActive = run.HasServingRole && _views.IsActive(run.Epoch);
        Require(
            isActive, "Only Active Views Serve",
            $"{run.Node} {act} in epoch {run.Epoch}, but is no member of a view that all have joined");
        Require(
            run.Epoch >= run.Seen, "A Later Epoch Stops A Member",
            $"{run.Node} {act} in epoch {run.Epoch} after it has seen {run.Seen}");
        return isActive;
    }

    private void RequireNotStale(ReplicaRun run, object effect) => Require(
        _stale.Step != _simulation.Steps, "Earlier Epochs Are Ignored",
        $"in epoch {run.Seen}, an older {_stale.Message!.GetType().Name} makes {run.Node} send {effect.GetType().Name}");

    private void Require(bool holds, string property, [InterpolatedStringHandlerArgument(nameof(holds))] ref TextIfBroken detail)
        => _simulation.World.Require(holds, property, ref detail);
}
