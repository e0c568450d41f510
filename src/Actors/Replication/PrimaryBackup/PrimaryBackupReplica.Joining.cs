using Actors.Membership;
using Akka.Actor;
using Akka.Event;

namespace Actors.Replication.PrimaryBackup;

/// <summary>Joining: a data folder has no membership, because it is new or because its member was kicked.</summary>
/// <remarks>
/// A group is founded once. The first initial member founds it when every initial member has answered in one round that it is empty. The founding entry names their data folders.
/// A node that finds its folder there starts as a founding member. Any other node, such as a wiped machine, asks to be taken in as a learner.
/// So two wiped nodes of three can never found a second, empty group.
/// A founder may also be wiped while its founding entry is on its way. A node that tells the founder that it is empty therefore starts a new round of its own.
/// It then ignores that founding entry, which answers an earlier round.
/// With <see cref="GroupSettings.HasDefaultMembers"/>, the group may live on nodes that are no initial members any more. The founder then waits a while for the other nodes too.
/// An initial member that hears of the group keeps its first entry, and never counts as empty again.
/// </remarks>
internal sealed partial class PrimaryBackupReplica
{
    private readonly SortedDictionary<NodeId, (Incarnation Folder, LogPosition Past)> _empty = [];     // the nodes that have answered that they are empty

    private TimeSpan _joiningSince;

    private void EnterJoining()
    {
        Timers.Cancel(ElectionTick.Instance);
        StopHeartbeat();
        EndIdleness();
        _primary.Name(default);
        (_quorumLost, _joiningSince) = (false, Now);
        _probes.Begin(NewRound());
        SetRole(ReplicaRole.Joining);
        _store.Save();
        Timers.StartPeriodicTimer(ProbeTick.Instance, ProbeTick.Instance, TimeSpan.Zero, _settings.IsLossy ? _settings.ElectionTimeout / 2 : _settings.ElectionTimeout);      // lossy: a replica that votes for a primary should soon count as its follower
    }

    private void OnProbeTick()
    {
        _quorumLost = Now - _joiningSince > 10 * _settings.ElectionTimeout;     // before that, clients may look elsewhere
        if (IsBegunByRoot)
        {
            BeginOrJoin();
            return;
        }

        WarnWhenUnanswered(_joiningSince);
        if (IsEmpty && _records.Genesis.IsEmpty && Changed is null)
            AskWhoIsEmpty();
        else
            SendToOthers(JoinRequest());
    }

    // Every round asks all nodes again. A node that was empty a while ago may have been taken in since, by a member that is empty now.
    private void AskWhoIsEmpty()
    {
        _empty.Clear();
        _probes.AskAnew();
        SendToOthers(new Probe(_settings.Id, _environment.Cluster, _environment.Node, _environment.Incarnation, _probes.Round));
        if (!(RecordedFounders ?? _settings.InitialMembers).Contains(_environment.Node))
            return;
        _empty[_environment.Node] = (_environment.Incarnation, Past);
        FoundUnlessElsewhere();
    }

    private Join JoinRequest() => new(_settings.Id, _environment.Cluster, _environment.Node, _environment.Incarnation);

    private bool IsEmpty => _log.Last.Index == 0;

    private void OnProbed(Probed m)
    {
        if (m.Cluster != _environment.Cluster || !IsEmpty || m.Round != _probes.Round)
            return;
        _probes.Answered();
        if (m.Genesis.IsEmpty)
        {
            _empty[m.Node] = (m.Incarnation, m.Past);
            FoundUnlessElsewhere();
            return;
        }

        if (!TryReadGenesis(m.Genesis, out var genesis))
        {
            _logger.Warning("[{0}] {1} sent a first entry that cannot be read; ignored", _settings.Id, m.Node);
            return;
        }

        if (CheckedView(genesis).View.Of(_environment.Node, _environment.Incarnation) is { IsNone: false })
        {
            StartWith(genesis);
            return;
        }

        if (_settings.HasDefaultMembers && _settings.InitialMembers.Contains(_environment.Node))
        {
            _records.TakeGenesis(genesis.Frame);
            _probes.AskAnew();      // the other answers of this round found no group
            _store.Save();
        }

        Send(m.Node, JoinRequest());
    }

    private static bool TryReadGenesis(ReadOnlyMemory<byte> frame, out LogEntry genesis)
    {
        genesis = default;
        try
        {
            genesis = LogEntry.FromFrame(frame);
            _ = ViewRecord.Decode(genesis.Payload);
            return genesis.Kind is EntryKind.View && genesis.Follows(default);
        }
        catch (Wire.MalformedException)
        {
            return false;
        }
    }

    // A node that is silent for long may not exist yet, so it must not keep the cluster from starting.
    private void FoundUnlessElsewhere()
    {
        if (!_settings.HasDefaultMembers || _environment.Nodes.All(_empty.ContainsKey) || Now - _joiningSince > 10 * _settings.ElectionTimeout)
            Found();
    }

    private void Found()
    {
        var founders = RecordedFounders ?? _settings.InitialMembers;
        if (Founder != _environment.Node || founders is [] || !founders.All(_empty.ContainsKey))
            return;
        var members = founders.Order().Select(n => new MemberId(n, _empty[n].Folder, LogPosition.Zero)).ToList();
        var past = founders.Max(n => _empty[n].Past);       // zero unless the group is lossy
        var position = new LogPosition(past.Epoch.Next(), 1);
        var record = new ViewRecord(new View(members, []), _settings.Commit, GroupLimits.Of(_settings))
        {
            Losses = past.Epoch > Epoch.Zero ? WithLoss(LossAt(position, founders.Max(n => _empty[n].Past.Index))) : [],
        };
        var draft = new EntryDraft(EntryKind.View, default, 0, 0, default, record.Encode());
        var first = LogEntry.Create(position, default, _environment.Clock.UtcNow.ToUnixTimeMilliseconds(), draft);
        if (!_settings.IsLossy && _environment.Root?.MayFound(_settings, first) is false)
            return;
        _logger.Info("[{0}] founding the group with {1}", _settings.Id, record.View);
        StartWith(first);
    }

    // Every founding member starts with the same entry, so their logs agree although no primary sent it.
    private void StartWith(LogEntry genesis)
    {
        Timers.Cancel(ProbeTick.Instance);
        if (Epoch < genesis.Epoch)
            _records.Vote(genesis.Epoch, default);
        _log.Offer(LogPosition.Zero, default, [genesis], 0, OnEntry, OnRemoved);
        _records.TakeId(_views.Newest.Of(_environment.Node, _environment.Incarnation));
        _store.Save();
        EnterBackup(default);
    }

    // The entries that the primary sends to this folder prove that it was taken in under a new id. If the primary only does not know yet that the old id is out, it will say so later.
    private void OnAppendWhileJoining(Append m)
    {
        if (m.To.Node != _environment.Node || m.To.Incarnation != _environment.Incarnation || (m.To.Joined == LogPosition.Zero && IsEmpty))
            return;
        Timers.Cancel(ProbeTick.Instance);
        _records.TakeId(m.To);
        _logger.Info("[{0}] taken in as {1}", _settings.Id, Id);
        EnterBackup(m.From.Node);
        OnAppend(m);
    }

    private void OnProbe(Probe m)
    {
        if (m.Cluster != _environment.Cluster || m.Node == _environment.Node)
            return;
        if (IsEmpty ? !IsJoining : _log.Durable == 0)
            return;     // a crash might lose the log, or its first entries are about to come
        if (IsEmpty && (IsBegunByRoot || !MayFoundWith(m.Node)))
            return;     // the sender must not found the group
        if (IsEmpty && m.Node == Founder)
            _probes.AskAnew();
        Send(m.Node, new Probed(_settings.Id, _environment.Cluster, _environment.Node, _environment.Incarnation, m.Round, _records.Genesis) { Past = Past });
    }

    private NodeId Founder => RecordedFounders?.Order().FirstOrDefault() ?? _settings.Founder;

    private LogPosition Past => _settings.IsLossy ? new LogPosition(Epoch, _records.Past) : LogPosition.Zero;

    private sealed class ProbeTick : INoSerializationVerificationNeeded
    {
        public static readonly ProbeTick Instance = new();
    }
}
