using Actors.Membership;
using Akka.Event;

namespace Actors.Broadcast;

/// <summary>This part keeps a group at its size, one view at a time. It replaces members that were restarted or leave.</summary>
/// <remarks>
/// Each step follows from the view in the register, and is written only over that view. A view that is too large or too small has the size
/// to which the group returns. So any member can take the next step, and no member is replaced twice.
/// </remarks>
internal abstract partial class Participant
{
    private const string Moving = "the members are being replaced";
    private const int MissedGreetings = 3;      // after so many, a candidate is not taken in
    private const int AnySize = 1;              // as a goal: no leaving member needs a replacement, and two members are allowed

    private MoveMembers? _nextMove;             // waits for the change that is under way

    /// <summary>In a group of all nodes, each incarnation writes itself into the view. So no member that is down holds it up.</summary>
    private bool MustJoin => Settings.AllNodes && !Counts;

    /// <summary>True when the other members have all own messages. Otherwise it asks them again.</summary>
    protected virtual bool ConfirmOwnMessages() => true;

    private void OnMoveMembers(MoveMembers m)
    {
        IsLeaving = Settings.AllNodes && m.Leaving.Concat(m.Dead).Contains(Id.Node);
        if (!MayNeedStep(m) && !MustJoin)
        {
            m.Done("");
        }
        else if (_change is null)
        {
            Begin(held => Moved(held, m with { Leaving = [.. m.Leaving.Union(m.Dead)] }), m.Done);
        }
        else
        {
            _nextMove?.Done(Moving);
            _nextMove = m;
        }
    }

    // A healthy group leaves the register alone. Each member reads it once in each view, because only the register has the goal.
    private bool MayNeedStep(MoveMembers m) => m.Leaving.Count > 0 || Members.Any(m.Dead.Contains) || (IsMember
        ? _held?.Number != View!.Number || !Heard.SequenceEqual(View.Members) || (_held.Goal > Members.Count && Free(Members, m).Any(Runs))
        : View is null && _held?.Has(Id.Node) is true);

    private IEnumerable<NodeId> Free(IReadOnlyList<NodeId> members, MoveMembers m) =>
        m.Candidates.Except(members).Except(m.Leaving).Where(MayBeMember);

    private (GroupView? Next, string Refusal) Moved(GroupView? held, MoveMembers m)
    {
        foreach (var member in held?.Members ?? [])
            RequireLatest(member);      // after a wipe, only the register may know of an incarnation with a higher number

        // The register has lost views in an accepted loss. If the answer is only late, the write fails.
        if (View is { } own && (own.Number == held?.Number ? !own.Members.SequenceEqual(held.Members) : own.Number > (held?.Number ?? 0)))
            return (IsMember ? own with { Number = own.Number + 1, IsFounding = false } : null, "");

        if (MustJoin && !m.Leaving.Contains(Id.Node) && Joined(held, m) is { } joined)
            return (joined, "");

        var nodes = held?.Nodes ?? Settings.Members;
        var hasLeaving = nodes.Any(m.Leaving.Contains);
        var free = Free(nodes, m).Where(node => hasLeaving || Runs(node)).ToList();
        if (free.Count == 0 && nodes.All(m.Leaving.Contains))
            return (null, "all members leave, and no node can replace them: start another node");
        var goal = held is { Goal: > 0 } ? held.Goal : nodes.Count;
        if (Settings.AllNodes)
            goal = AnySize;
        var (next, refusal) = held is null || held.Members.All(member => m.Dead.Contains(member.Node) || IsOver(member))
            ? hasLeaving ? FoundedWithout(held, [.. nodes.Except(m.Dead)], free, goal) : (null, "")
            : Counts && held.Number == View!.Number ? Step(held with { Goal = goal }, m, free) : (null, "");
        if (next is null || Settings.AllNodes)
            return (next, refusal);
        return (next.Members.Count != goal ? next with { Goal = goal } : next, refusal);
    }

    /// <summary>The view with this incarnation. Null while it cannot join.</summary>
    private GroupView? Joined(GroupView? held, MoveMembers m)
    {
        if (held is null)
        {
            var running = Nodes.Except(m.Leaving).Where(Answers).Select(LifeOf).OfType<ParticipantId>();
            return GroupView.Found(1, running.Take(BroadcastSettings.MaxMembers));
        }

        if (held.Members.Contains(Id))
            return held;
        var isFull = !held.Has(Id.Node) && held.Members.Count >= BroadcastSettings.MaxMembers;
        var awaitsState = TakesState && View is null;       // only a member that answers can give it
        if (isFull || awaitsState)
            return null;
        return (held with { Goal = AnySize }).Mended([Id], [], isWhole: false, Settings.Spec, out _);
    }

    private (GroupView? Next, string Refusal) Step(GroupView view, MoveMembers m, List<NodeId> free)
    {
        var dead = view.Nodes.Where(m.Dead.Contains).ToList();
        var leaving = dead.Count > 0 ? dead : [.. Members.Where(m.Leaving.Contains).Take(1)];
        var restarted = Heard.Except(view.Members).Where(life => !dead.Contains(life.Node)).ToList();
        if (Settings.AllNodes)
            restarted.RemoveAll(life => !m.Leaving.Contains(life.Node));        // it joins by itself, unless a rollback has made it fixed
        if (dead.Count + restarted.Count == 0 && !IsWhole)
            return (null, $"the members {string.Join(", ", Members)} must all be up, and exchange their messages");

        // A view with a dead or restarted member never becomes whole. So all of them get their replacements in one step.
        var wanted = Math.Min(view.Goal + leaving.Count, BroadcastSettings.MaxMembers) - view.Members.Count;
        var joining = Choose(free, wanted, out var refusal);
        if (restarted.Count > 0 || joining is [_, ..])
            return Mended(view, [.. joining ?? [], .. restarted], []);
        if (joining is null || leaving.Count == 0)
            return (null, refusal);

        if (Settings.AllNodes && dead.Count == 0)
            return MayRemove(leaving[0]) ? (view.Without(leaving[0], IsWhole, Settings.Spec, out refusal), refusal) : (null, "");

        // Otherwise no member removes itself: it might be turned off as the only one that knows the new view.
        return leaving.Contains(Id.Node) ? (null, "")
            : dead.Count > 0 ? Mended(view, [], dead)
            : (view.Without(leaving[0], IsWhole, Settings.Spec, out refusal), refusal);
    }

    // Only the member itself knows when its last broadcast is safe. If it stops before it has told of its view, FollowCluster reads it.
    private bool MayRemove(NodeId leaving) => leaving == Id.Node
        ? ConfirmOwnMessages()
        : Now - Peers.First(peer => peer.Node == leaving).HeardAt > Settings.StabilityTimeout;

    private (GroupView? Next, string Refusal) Mended(GroupView view, List<ParticipantId> lives, List<NodeId> dead)
    {
        var next = view.Mended(lives, dead, IsWhole, Settings.Spec, out var refusal);
        if (next is not null && !view.Survives(view.Members.Except(next.Members).Count(), IsWhole, Settings.Spec))
            Log.Warning("[{0}] too many members are dead or were restarted: the group continues, but may have lost messages", Settings.Id);
        return (next, refusal);
    }

    /// <summary>No incarnation of the view runs. The nodes that are not dead found the group again, with candidates.</summary>
    private (GroupView? Next, string Refusal) FoundedWithout(GroupView? held, List<NodeId> living, List<NodeId> free, int goal)
    {
        if (!(living.Count > 0 ? living : free).Contains(Id.Node))
            return (null, "");
        if (Choose(living, living.Count, out var refusal) is not { } staying
            || Choose(free, goal - living.Count, out refusal) is not { } joining)
        {
            return (null, refusal);
        }

        return Settings.Spec.NeedsMajority && goal > 1 && staying.Count + joining.Count == 2
            ? (null, "a majority of 2 members is both of them: start another node")
            : (GroupView.Found((held?.Number ?? 0) + 1, [.. staying, .. joining], haveNothing: !IsMember), "");
    }

    /// <summary>The first <paramref name="wanted"/> nodes that answer, or all if there are fewer. Null while too few answer.</summary>
    private List<ParticipantId>? Choose(List<NodeId> nodes, int wanted, out string refusal)
    {
        refusal = "";
        var chosen = nodes.Where(Answers).Select(LifeOf).OfType<ParticipantId>().Take(wanted).ToList();
        if (chosen.Count >= Math.Min(wanted, nodes.Count))
            return chosen;
        var silent = nodes.Except(chosen.Select(life => life.Node)).ToList();
        foreach (var node in silent)
            SayHello(node, asks: true);
        refusal = $"{Id.Node} has not heard from {string.Join(", ", silent)}: each must run with the group in its configuration";
        return null;
    }

    private bool Runs(NodeId node) => Answers(node) && LifeOf(node) is not null;

    private bool Answers(NodeId node)
    {
        var heardAt = Peers.FirstOrDefault(peer => peer.Node == node)?.HeardAt ?? _outside.GetValueOrDefault(node).HeardAt;
        return node == Id.Node || Now - heardAt <= TimeSpan.FromSeconds(1) + MissedGreetings * Settings.DigestInterval;
    }
}
