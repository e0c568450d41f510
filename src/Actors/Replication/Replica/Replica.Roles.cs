using Actors.Membership;
using Actors.Storage;
using Akka.Actor;
using Akka.Event;

namespace Actors.Replication;

/// <summary>The role of a replica, who hears of it, and how a node outside the view finds its way in.</summary>
internal abstract partial class Replica
{
    protected readonly Probes _probes = new();

    public ReplicaRole Role => _role;

    public bool IsLeader => _role is ReplicaRole.Primary or ReplicaRole.Head;

    public abstract View? View { get; }

    public abstract NodeId Leader { get; }

    public ProtocolDetails Details => new(
        ProtocolWait, IsClosed && IsOverdue, DiskConditions, Trailing, _losses, Execution, _wanted.MachineLevel,
        IsLeader ? _backlog.Status : null);

    protected bool IsJoining => _role is ReplicaRole.Joining;

    /// <summary>What the protocol waits for before the group takes writes again, in one line; usually null.</summary>
    protected virtual string? ProtocolWait => null;

    /// <inheritdoc cref="Standing.IsHandedOver"/>
    protected virtual bool IsHandedOver => false;

    /// <summary>A replica whose views come from the directory knows only committed ones.</summary>
    protected virtual View? LastCommittedView => View;

    private bool IsAloneAsPlanned => _settings.InitialMembers.Count == 1 && View is null or { Members.Count: 1, Learners.Count: 0 };

    /// <summary>The role selects the rows of the protocol's message table.</summary>
    protected void TakeRole(ReplicaRole role)
    {
        if (_role != role && role is not ReplicaRole.Outside)
        {
            var name = role.ToString().ToLowerInvariant();
            LogElection($"{_environment.Node} is {name} in epoch {Epoch} at {_log.Last}");
        }

        _role = role;
        _inspection.Divergences.KeepOnly([]);      // the followers may be others now
        _meter.Role(role, Epoch);
        ReportStanding();
        Context.Parent.Tell(new RoleChanged(_settings.Id, role));
    }

    /// <summary>The steps before a group's first election are no news, and neither are the elections of a single member.</summary>
    protected void LogElection(string step)
    {
        if (Epoch.Value <= 1 || IsAloneAsPlanned)
            _logger.Debug("[{0}] {1}", _settings.Id, step);
        else
            _logger.Info("[{0}] {1}", _settings.Id, step);
    }

    protected void ReportStanding()
    {
        ReportToRoot();
        if (Standing.IsWatched)
            PresentStanding().Report();
    }

    protected Standing PresentStanding() => new(_settings.Id.Name, _environment.Node, _role, Epoch, Leader, MembersOf(View))
    {
        IsHandedOver = IsHandedOver,
        CommittedMembers = MembersOf(LastCommittedView),
    };

    private static NodeId[] MembersOf(View? view) => [.. view?.Members.Select(member => member.Node) ?? []];

    protected void ReportToRoot() => _environment.Root?.Note(
        new ReplicaNote(_settings, _role, Epoch, View?.Nodes ?? [], _log.Last, _losses is [.., var loss] ? loss.At.Epoch : Epoch.Zero));

    /// <summary>Tells the group's nodes outside the view that there is a group to join. Such a node may have no replica yet.</summary>
    protected void Invite(View view)
    {
        foreach (var node in view.Nodes)
        {
            if (!view.Members.Concat(view.Learners).Any(id => id.Node == node))
                Send(node, new Awake(_settings.Id, Epoch, Id));
        }
    }

    /// <summary>Ends this replica, because its node does not belong to the group. The node then answers for it.</summary>
    protected void StayOutside()
    {
        TakeRole(ReplicaRole.Outside);
        _store.EndRun(new WriteSet());
    }

    // Another run of this node had another seed, and time never goes back within one run, so no round number repeats.
    protected long NewRound() => ((long)_environment.Seed << 32) + Now.Ticks;

    /// <summary>Warns once when this replica has asked to be taken in since <paramref name="since"/>, and nobody has answered.</summary>
    protected void WarnWhenUnanswered(TimeSpan since)
    {
        if (!_probes.AreIgnored(since, Now, 10 * _settings.ElectionTimeout))
            return;
        _logger.Warning(
            "[{0}] no node has answered {1} for {2} s, so {1} cannot join the group: no other node runs, or the other nodes have "
            + "a different address for {1} in actors.nodes, where another process may be running as {1}",
            _settings.Id, _environment.Node, (Now - since).TotalSeconds);
    }
}
