using System.Runtime.CompilerServices;
using Actors.Membership;
using Actors.Replication;
using Actors.Storage;

namespace Actors.Swarms;

/// <summary>Checks a replicated group at every step, by what can be seen from outside: messages, disks, applied commands and answers.</summary>
/// <remarks>
/// Election Safety and State Machine Safety are Raft's (Ongaro and Ousterhout, ATC 2014). The project adds two rules. A replica acknowledges or votes only for what its disk
/// would still have after a crash at this instant. A client gets an answer only when enough disks have the entry.
/// </remarks>
internal sealed class GroupInvariants
{
    private readonly Simulation _simulation;
    private readonly GroupSettings _settings;
    private readonly Dictionary<Epoch, long> _reportedSyncs = [];       // the longest one of each epoch, in ticks
    private readonly IReadOnlyList<NodeId> _nodes;
    private readonly GroupKeys _keys;
    private readonly LossyInvariants? _lossy;           // only for a lossy group: its log is not on disk, and the other checks look at disks
    private readonly GroupSightings? _sightings;        // only for a group that is not lossy
    private readonly QuorumInvariants? _quorums;        // only for a group that decides on its views itself
    private readonly LateReads _lateReads = new();
    private readonly ReadConfirmations? _reads;         // only for primary-backup
    private readonly VoteInvariants? _votes;            // only for a group that decides on its views itself
    private readonly DirectedInvariants? _directed;     // only for a group whose views come from the directory
    private readonly ChangeInvariants? _changes;        // only for a group that changes its mode
    private readonly AnswerInvariants _answers;
    private readonly MemoryBounds _bounds;
    private readonly bool _hitsReader;
    private readonly SortedDictionary<Epoch, MemberId> _primaries = [];
    private int _lossyElections;
    private bool _areTwo;       // see OnHistoriesPart
    private readonly Dictionary<(NodeId Node, TimeSpan Began), TimeSpan> _blockedInSync = [];       // not the fault of the disk
    private readonly Dictionary<NodeId, TimeSpan> _blockedUntil = [];       // when each node last stopped in the middle of a query

    public GroupInvariants(Simulation simulation, GroupSettings settings, IReadOnlyList<NodeId> nodes, SimGroupOptions options)
    {
        var changesMode = options.ChangesMode;
        (_simulation, _settings, _nodes, _keys) = (simulation, settings, nodes, new GroupKeys(settings.Id, settings.IsLossy));
        var sent = new SentLogs(simulation, _keys);
        if (settings.IsLossy)
            _lossy = new LossyInvariants(simulation, Promised);
        else if (changesMode)
            _changes = new ChangeInvariants(simulation, settings, _keys);
        else
            _sightings = new GroupSightings(simulation, settings, _keys);
        if (settings.Authority is ViewAuthority.Directory && !changesMode)
            _directed = new DirectedInvariants(simulation, _keys, settings);
        else if (_sightings is not null)
            _quorums = new QuorumInvariants(simulation, settings, _keys, sent, _sightings, id => options.IsReplaced(default, id, Epoch));
        if (settings.Protocol is Protocol.PrimaryBackup && _sightings is not null)
            _reads = new ReadConfirmations(simulation);
        if (_quorums is not null)
            _votes = new VoteInvariants(simulation, _keys);
        if (_directed is not null)
            Views = new ViewInvariants(simulation, settings, _keys, nodes.Count);
        _directed?.Expect();
        _hitsReader = simulation.RandomFor("target").Chance(settings.HasLeases ? 0.8 : 0.5);
        _lossy?.Expect();
        Applied = new AppliedHistory(simulation.World, (index, node) => sent.At(index) ?? Log(node).At(index));
        Applied.RanFirst = index => Views?.OnCommitted(index);
        var replica = ReplicationNode.ReplicaName(settings.Id);
        _answers = new AnswerInvariants(simulation, settings, Applied, _reads, replica);
        simulation.World.Observer = (actor, message) =>
        {
            _answers.OnHandled(actor, message);
            Views?.OnHandled(message);
            if (message is Requests requests && actor.Name.EndsWith(replica, StringComparison.Ordinal))
                _directed?.OnRequests(actor.Life!.Node.Id, requests);
            if (message is RequestVote vote && actor.Name.EndsWith(replica, StringComparison.Ordinal))
                _votes?.OnHandled(actor.Life!.Node, vote);
            if (message is Appended m && actor.Life is { } life && actor.Name.EndsWith(replica, StringComparison.Ordinal))
            {
                _directed?.OnHandled(life, m);
                _quorums?.OnHandled(m);
            }
        };
        simulation.World.OnTold = (_, message) =>
        {
            Views?.OnTold(message);
            if (message is RoleChanged { Role: ReplicaRole.Primary } && _lossy is not null)
                _lossyElections++;
        };
        simulation.Network.DroppedAtSender += message =>
        {
            if (message is Appended m && m.Group == settings.Id && settings.Protocol is Protocol.Chain)
                _directed?.NoteCommitOfTail(m);
        };
        _bounds = new MemoryBounds(simulation, settings, nodes, _keys);
        _bounds.Watch(settings.ElectionTimeout);
    }

    /// <summary>Watches the state machine of one run of a replica. The replicas of a lossy group may differ, so they are not watched.</summary>
    public IStateMachine Watched(NodeId node, IStateMachine machine) => _lossy is null ? Applied.Watched(node, machine) : machine;

    /// <summary>The commands that the replicas have applied.</summary>
    public AppliedHistory Applied { get; }

    /// <summary>Only for a group that always gets its views from the directory.</summary>
    public ViewInvariants? Views { get; }

    /// <summary>The latest primary.</summary>
    public NodeId Primary { get; private set; }

    /// <summary>The node that answers linearizable reads: the primary, or the tail of the newest view.</summary>
    public NodeId Reader { get; private set; }

    /// <summary>The target of faults that hit the leader: the primary, or for a chain the head in some runs and the tail in others.</summary>
    public NodeId Target => _hitsReader ? Reader : Primary;

    /// <summary>The size of the smallest view so far. Only for a durable group that decides on its views itself.</summary>
    public int FewestMembers => Math.Min(_settings.InitialMembers.Count, _quorums!.FewestMembers);

    /// <summary>The highest index that was answered to a client.</summary>
    public long LastAnswered { get; private set; }

    /// <summary>True after a failover of a lossy group, and while there are two histories.</summary>
    public bool MayHaveLostWrites => _areTwo || _lossyElections > 1;

    /// <summary>The epoch of <see cref="Primary"/>.</summary>
    public Epoch Epoch { get; private set; }

    /// <summary>A node starts with the durable data of its disk. Its state must contain the effect of all entries that were cut off the log.</summary>
    public void OnStart(SimNode node)
    {
        var log = Log(node.Id);
        Require(log.DurableBase.Position.Index <= log.DurableState, "State Covers The Cut", $"the log of {node.Id} is cut up to {log.DurableBase.Position}, but its state is only applied up to {log.DurableState}");
    }

    /// <summary>
    /// An operator accepts a loss while the lost members are still alive. Until they connect again there are two histories, so nothing can be checked. The run then checks
    /// the history that remains.
    /// </summary>
    public void OnHistoriesPart() => (_areTwo, Applied.IsOver) = (true, true);

    public void OnReadsMayBeParked()
    {
        _lateReads.AreHidden = true;
        Views?.LateReads.AreHidden = true;
    }

    /// <summary>A message leaves a node.</summary>
    public void OnMessage(ReplicationMessage message)
    {
        if (_areTwo)
        {
            if (message is Append first && first.Epoch >= Epoch)
                (Epoch, Primary, Reader) = (first.Epoch, first.From.Node, first.From.Node);
            return;
        }

        if (_lossy is not null)
        {
            OnLossyMessage(_lossy, message);
            return;
        }

        _sightings?.OnMessage(message);
        _changes?.OnMessage(message);
        _votes?.OnMessage(message);
        switch (message)
        {
            case Append m: OnAppend(m); break;
            case Appended m: OnAppended(m); break;
            case Mismatch m: OnMismatch(m); break;
            case Replies m: OnReplies(_lateReads.Filter(m)); break;
            case RequestVote { Pre: false } m: _quorums?.OnCandidate(m.From, m.Epoch); break;
            case Vote { Pre: false, Granted: true } m: OnVote(m); break;
            case ViewChanged m: OnView(m); break;
            case PassReads m: _directed?.OnPassed(m); break;
            case ReadsPassed m: _directed?.OnAnswered(m); break;
            case Probed { Genesis.IsEmpty: false } m: RequireDurable(m.Node, 1); break;
        }
    }

    private void OnLossyMessage(LossyInvariants lossy, ReplicationMessage message)
    {
        switch (message)
        {
            case Append m:
                lossy.OnAppend(m);
                if (m.Epoch >= Epoch)
                    (Epoch, Primary, Reader) = (m.Epoch, m.From.Node, m.From.Node);
                if (m.From.Node == Primary)
                    _simulation.Moment(GroupMoment.Message, m.From.Node);
                break;
            case Vote { Pre: false, Granted: true } m:
                lossy.OnVote(m);
                _simulation.Moment(GroupMoment.Vote, m.From.Node);
                break;
            case Replies m:
                lossy.OnReplies(m);
                _simulation.Moment(GroupMoment.Answer, m.From);
                break;
        }
    }

    /// <summary>A client gets an answer to a command.</summary>
    public void OnAnswer(in GroupReply reply)
    {
        if (_lossy is not null || _areTwo || reply.Outcome is not Outcome.Ok || reply.Index == 0)
            return;
        LastAnswered = Math.Max(LastAnswered, reply.Index);
        var holders = new Dictionary<UInt128, int>();
        var cut = 0;        // cut entries were committed, so they are the same on all disks
        foreach (var node in _nodes)
        {
            if (IsRotten(node))
                continue;
            if (Log(node).DurableAt(reply.Index) is { } entry)
                holders[entry.Hash] = holders.GetValueOrDefault(entry.Hash) + 1;
            else if (Log(node).HoldsDurably(reply.Index))
                cut++;
        }

        var needed = _changes?.Copies(reply.Index) ?? _settings.Commit switch
        {
            CommitRule.All => Math.Min(_settings.MinInView, _settings.InitialMembers.Count),
            _ => Quorum.Majority(FewestMembers),
        };
        needed -= _nodes.Count(node => _simulation.Node(node).Disk.WasDamaged);
        var held = cut + (holders.Count == 0 ? 0 : holders.Values.Max());
        Require(held >= needed, "Durability", $"entry {reply.Index} was answered while only {held} disks have it; {needed} are needed");
    }

    /// <summary>
    /// True when the log or state of this node's replica has every entry that was answered or applied anywhere. It is not enough that the replica is a member of the last known
    /// view, not even with the commit rule <c>all</c>: a primary that others do not hear may have continued without it.
    /// </summary>
    public bool HoldsAllAnswered(NodeId node)
    {
        var last = Math.Max(LastAnswered, Applied.LastIndex);
        return !_simulation.Node(node).Disk.WasDamaged && (_directed?.HoldsAllCommitted(node, last) ?? _quorums?.HoldsAllCommitted(node, last) ?? false);
    }

    /// <summary>An operator has accepted a loss: this node's replica is the whole group now.</summary>
    public void OnLossAccepted(NodeId node)
    {
        _quorums?.OnLossAccepted(node, Log(node).Last);
        _reads?.OnLossAccepted(node);
        _answers.OnLossAccepted(node);
    }

    /// <summary>A replica has read its state for a query, and then stops for <paramref name="duration"/> before it answers.</summary>
    public void OnQuery(NodeId node, TimeSpan duration)
    {
        _simulation.World.Block(duration.Ticks);
        if (duration > TimeSpan.Zero)
            _blockedUntil[node] = _simulation.Now;
        if (duration > TimeSpan.Zero && _simulation.Node(node).Disk.SyncingSince is { } began)
            _blockedInSync[(node, began)] = _blockedInSync.GetValueOrDefault((node, began)) + duration;
        _sightings?.OnBlocked(duration);
        _reads?.OnQuery(node);
    }

    /// <summary>A client gets an answer to a stale read of <paramref name="key"/>.</summary>
    public void OnStaleValue(string key, in GroupReply reply)
    {
        if (_lossy is null && !_areTwo)
            _answers.OnStaleValue(key, reply);
    }

    private void OnReplies(Replies m)
    {
        _answers.OnReplies(m);
        _quorums?.OnReplies(m);
        _directed?.OnReplies(m, Promised(m.From).Epoch);
        if (m.Items.Any(reply => reply.Kind is RequestKind.Command && reply.Result.Outcome is Outcome.Ok))
            _simulation.Moment(GroupMoment.Answer, m.From);
        if (m.Items.Any(reply => reply.Kind is RequestKind.Command && reply.Result.Outcome is Outcome.Unavailable))
            _simulation.Moment(GroupMoment.Refusal, m.From);
    }

    /// <summary>The directory has applied a request.</summary>
    public void OnDirectory(AuthorityRequest request, AuthorityReply reply)
    {
        if (!_areTwo)
            _changes?.OnDirectory(request, reply.Changed);
        if (reply.Record is { } record)
            OnRecord(request, record);
    }

    private void OnRecord(AuthorityRequest request, GroupRecord record)
    {
        _directed?.OnView(request, record);
        Views?.OnRecord(record);
        _reads?.OnView(record.Epoch, record.View);
        _sightings?.OnNodes(record.View.Nodes);
        if (record.Epoch >= Epoch)
            (Epoch, Primary, Reader) = (record.Epoch, record.View.Members[0].Node, record.View.Members[_settings.Protocol is Protocol.Chain ? ^1 : 0].Node);
    }

    private void OnView(ViewChanged m)
    {
        if (m.From.IsNone)
            return;
        if (m.Record is { IsActive: false } record && record.View.Members.Except(record.Serving).Any())
            _simulation.Moment(GroupMoment.Promotion, m.From.Node);
        _simulation.Moment(m.Record.IsActive ? GroupMoment.Vote : m.Record.View.Learners.Count > 0 ? GroupMoment.TakingIn : GroupMoment.Proposal, m.From.Node);
    }

    private void OnAppend(Append m)
    {
        if (_directed is not null)
        {
            _directed.OnAppend(m);
            _bounds.OnAppend(m);
            _reads?.OnAppend(m);
            if (m.From.Node == Target)
                _simulation.Moment(GroupMoment.Message, m.From.Node);
            RequireDiskGoes(m.From, m.Epoch);
            return;
        }

        if (_changes?.ModeOf(m).Protocol is Protocol.Chain)
            return;     // every link sends entries
        if (_primaries.TryGetValue(m.Epoch, out var primary))
            Require(primary == m.From, "Election Safety", $"epoch {m.Epoch} has two primaries, {primary} and {m.From}");
        else
            OnElected(m.From, m.Epoch);
        if (m.Epoch >= Epoch)
            (Epoch, Primary, Reader) = (m.Epoch, m.From.Node, m.From.Node);
        _bounds.OnAppend(m);
        _reads?.OnAppend(m);
        if (_quorums?.OnAppend(m) is { } proposal)
            _simulation.Moment(proposal.Learners.Count > 0 ? GroupMoment.TakingIn : GroupMoment.Proposal, m.From.Node);
        if (m.From.Node == Primary)
            _simulation.Moment(GroupMoment.Message, m.From.Node);
        RequireDiskGoes(m.From, m.Epoch);
    }

    // A primary that forgets its epoch in a crash can win the same epoch again.
    private void OnElected(MemberId primary, Epoch epoch)
    {
        _primaries.Add(epoch, primary);
        var promise = Promised(primary.Node);
        Require(promise.Epoch >= epoch, "Durable Votes", $"{primary} leads epoch {epoch}, but its disk has {promise}");
    }

    // A primary whose disk has been busy for too long must stop its heartbeats. The replica checks this at every heartbeat, by a clock that may drift.
    // If the replica stopped in the middle of a query, the heartbeat waits in its mailbox behind earlier messages.
    private void RequireDiskGoes(MemberId sender, Epoch epoch)
    {
        var node = _simulation.Node(sender.Node);
        if (node.Disk.SyncingSince is not { } began || node.CurrentLife is not { } life || life.PausedUntil > began.Ticks)
            return;

        // A simulated sync notes its end in advance, by the node's clock. If that clock then speeds up, the node sees the end too early.
        var early = (_simulation.Now - began) * _settings.MaxClockDrift;
        var sync = new TimeSpan(Math.Max(_reportedSyncs.GetValueOrDefault(epoch), node.Disk.LatestSyncAt(_simulation.Now + early).Ticks));
        var patience = Storage.SyncTimes.Stretch(_settings.KickAfter, sync * (1 + SwarmScenarios.ClockDrift(_settings)));
        var waits = _simulation.Now - began - _blockedInSync.GetValueOrDefault((sender.Node, began));
        var limit = (patience * 1.05 + 2 * _settings.HeartbeatInterval) / (1 - SwarmScenarios.ClockDrift(_settings));
        Require(waits <= limit || _simulation.Now <= _blockedUntil.GetValueOrDefault(sender.Node), "Stalled Disks Fall Silent", $"{sender} still sends entries, although its disk has been busy with one sync for {waits.TotalMilliseconds} ms");
    }

    private void OnAppended(Appended m)
    {
        _reportedSyncs[m.Epoch] = Math.Max(_reportedSyncs.GetValueOrDefault(m.Epoch), m.Disk?.Sync.Ticks ?? 0);
        if (m.Durable > 0 && !IsRotten(m.From.Node))
        {
            RequireDurable(m.From.Node, m.Durable);
            if (Log(m.From.Node).DurableAt(m.Durable) is { } entry && _primaries.TryGetValue(m.Epoch, out var primary) && !IsRotten(primary.Node) && Leads(primary.Node, m.Epoch) && Log(primary.Node).At(m.Durable) is { } own)
                Require(entry.Hash == own.Hash, "Log Matching", $"{m.From} acknowledged entry {entry.Position}, but its primary {primary} has {own.Position}");
        }

        var promised = Promised(m.From.Node);
        Require(promised.Epoch >= m.Epoch, "Durable Promises", $"{m.From} acknowledged in epoch {m.Epoch}, but its disk has a promise of {promised.Epoch}");
        _quorums?.OnAppended(m);
        _directed?.OnAppended(m);
        if (_directed is not null && m.From.Node == Target)
            _simulation.Moment(GroupMoment.Message, m.From.Node);
        _bounds.OnAnswer(m.From);
        _reads?.OnAnswer(m.Epoch, m.From, m.Number);
    }

    private void RequireDurable(NodeId node, long index)
        => Require(IsRotten(node) || Log(node).HoldsDurably(index), "Durable Acks", $"{node} acknowledges entry {index}, but would lose it in a crash now");

    private void OnMismatch(Mismatch m)
    {
        _bounds.OnAnswer(m.From);
        _reads?.OnAnswer(m.Epoch, m.From, m.Number);
    }

    private void OnVote(Vote m)
    {
        var promise = Promised(m.From.Node);
        Require(promise.Epoch > m.Epoch || (promise.Epoch == m.Epoch && !promise.VotedFor.IsNone), "Durable Votes", $"{m.From} voted in epoch {m.Epoch}, but its disk has {promise}");
        if (promise.Epoch == m.Epoch)
            _quorums?.OnVote(m, promise.VotedFor);
        _simulation.Moment(GroupMoment.Vote, m.From.Node);
    }

    private LogOnDisk Log(NodeId node) => new(_simulation.Node(node), _keys);

    // True when the node has not yet written a promise of a later epoch, synced or not. After that its log is no longer the log of this epoch.
    private bool Leads(NodeId node, Epoch epoch) => _simulation.Node(node).Disk.Get(Table.Meta, _keys.Promise) is { } bytes && Promise.Decode(bytes).Epoch == epoch;

    private bool IsRotten(NodeId node) => _simulation.Node(node).Disk.IsRotten;

    private Promise Promised(NodeId node) =>
        _simulation.Node(node).Disk.GetDurable(Table.Meta, _keys.Promise) is { } bytes ? Promise.Decode(bytes) : default;

    private void Require(bool holds, string property, [InterpolatedStringHandlerArgument(nameof(holds))] ref TextIfBroken detail)
        => _simulation.World.Require(holds, property, ref detail);
}
