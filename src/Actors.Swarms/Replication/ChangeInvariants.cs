using Actors.Membership;
using Actors.Replication;
using Actors.Storage;

namespace Actors.Swarms;

/// <summary>Checks the changes of a group's mode, by the directory's answers, the disks and the messages.</summary>
internal sealed class ChangeInvariants
{
    private const string GivenUp = "a change was given up";
    private const string Learnt = "a member learnt of an active change when it asked to give it up";
    private const string Without = "a group changed without one of its nodes";

    private readonly Simulation _simulation;
    private readonly GroupSettings _settings;
    private readonly GroupKeys _keys;
    private readonly List<ModeRecord> _active = [];
    private readonly HashSet<LogPosition> _closing = [], _givenUp = [];

    public ChangeInvariants(Simulation simulation, GroupSettings settings, GroupKeys keys)
    {
        (_simulation, _settings, _keys) = (simulation, settings, keys);
        foreach (var name in ChangeSwarm.Modes.SelectMany(mode => new[] { From(mode), To(mode) }).Concat([GivenUp, Learnt, Without]))
            simulation.Sometimes(name);
    }

    public GroupMode ModeOf(ReplicationMessage m) => ModeAfter(_active.Find(change => change.Since == m.ModeSince));

    /// <summary>The fewest disks that must hold the answered entry at <paramref name="index"/>.</summary>
    public int Copies(long index)
    {
        var change = _active.FindLast(change => change.At.Index < index);
        return ModeAfter(change).Commit is CommitRule.All ? _settings.MinInView : Quorum.Majority(change?.First.View.Members.Count ?? _settings.InitialMembers.Count);
    }

    public void OnDirectory(AuthorityRequest request, ModeRecord? latest)
    {
        if (latest is not null && !_active.Exists(change => change.At == latest.At))
            OnActivated(latest);
        var entry = request switch { GiveUpChange m => m.At, ActivateChange m => m.Change.At, _ => LogPosition.Zero };
        if (entry > (latest?.At ?? LogPosition.Zero) && _givenUp.Add(entry))
            _simulation.Reached(GivenUp);
        else if (request is GiveUpChange && entry == latest?.At)
            _simulation.Reached(Learnt);
    }

    public void OnMessage(ReplicationMessage message)
    {
        var end = _active.Find(change => change.Since > message.ModeSince);
        switch (message)
        {
            case Append { Entries: [.., var last] } m:
                _simulation.World.Require(end is null || last.Position <= end.At, "One Mode At A Time", $"{m.From} sends entry {last.Position} in a mode that has ended at {end!.At}");
                if (last.ClosesLog && _closing.Add(last.Position))
                    _simulation.Moment(GroupMoment.Closing, m.From.Node);
                break;
            case RequestVote { Pre: false } m:
                var mayStand = !_closing.Contains(m.Last) || _givenUp.Contains(m.Last) || m.Last.Epoch < m.ModeSince;
                _simulation.World.Require(mayStand, "Closed Logs Elect Nobody", $"{m.From} asks for votes, and the directory has not given up its change entry {m.Last}");
                break;
            case Replies { Number: > 0 } m when _active is [.., var latest] && m.Items.Any(reply => reply is { Kind: RequestKind.Read, Result.Outcome: Outcome.Ok }):
                // A read that had to wait has the number 0. It came before the change entry, so its answer may leave later.
                var stored = ModeRecord.Decode(_simulation.Node(m.From).Disk.GetDurable(Table.Meta, _keys.Mode));
                _simulation.World.Require(stored?.Since == latest.Since, "Leases End With Their Mode", $"{m.From} reads by a lease from before the change at {latest.At}");
                break;
        }
    }

    private void OnActivated(ModeRecord change)
    {
        _simulation.World.Require(!_givenUp.Contains(change.At), "Changes Are Decided Once", $"the change at {change.At} is activated after it was given up");
        foreach (var node in change.First.View.Members.Select(member => _simulation.Node(member.Node)).Where(node => !node.Disk.WasDamaged))
        {
            var log = new LogOnDisk(node, _keys);
            var held = log.DurableAt(change.At.Index)?.Position ?? log.DurableBase.Position;
            _simulation.World.Require(held == change.At, "Every Member Holds The Change", $"the change at {change.At} is activated, and {node.Id} does not hold its entry");
        }

        _simulation.Reached(From(ModeAfter(_active.LastOrDefault())));
        _simulation.Reached(To(change.Mode));
        if (change.First.View.Members.Count < change.First.View.Nodes.Count)
            _simulation.Reached(Without);
        _active.Add(change);
        _simulation.Moment(GroupMoment.Activation, change.First.View.Members[0].Node);
    }

    private GroupMode ModeAfter(ModeRecord? change) => change?.Mode ?? GroupMode.Of(_settings);

    private static string From(GroupMode mode) => $"a group changed from {mode}";

    private static string To(GroupMode mode) => $"a group changed to {mode}";
}
