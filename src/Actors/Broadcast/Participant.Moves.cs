using Actors.Membership;

namespace Actors.Broadcast;

/// <summary>This part replaces the members that leave the cluster, one view at a time.</summary>
/// <remarks>
/// Each step follows from the view in the register, and is written only over that view. A view with replacements has the size to which the
/// group returns. So any member can take the next step, and no member is replaced twice.
/// </remarks>
internal abstract partial class Participant
{
    private const string Moving = "the members are being replaced";
    private const int MissedGreetings = 3;      // after so many, a candidate is not taken in

    private MoveMembers? _nextMove;             // waits for the change that is under way

    private void OnMoveMembers(MoveMembers m)
    {
        if (_change is null)
        {
            Begin(held => Moved(held, m), m.Done);
            return;
        }

        _nextMove?.Done(Moving);
        _nextMove = m;
    }

    private (GroupView? Next, string Refusal) Moved(GroupView? held, MoveMembers m)
    {
        var nodes = held?.Nodes ?? Settings.Members;
        if (!nodes.Any(m.Leaving.Contains))
            return (null, "");
        var free = m.Candidates.Except(nodes).Except(m.Leaving).Where(MayBeMember).ToList();
        if (free.Count == 0 && nodes.All(m.Leaving.Contains))
            return (null, "all members leave, and no node can replace them: start another node");
        var goal = held is { Goal: > 0 } ? held.Goal : nodes.Count;
        var (next, refusal) = held is null || held.Members.All(member => m.Dead.Contains(member.Node) || IsOver(member))
            ? FoundedWithout(held, [.. nodes.Except(m.Dead)], free, goal)
            : Counts && held.Number == View!.Number ? Step(held with { Goal = goal }, m, free) : (null, "");
        return (next?.Members.Count > goal ? next with { Goal = goal } : next, refusal);
    }

    private (GroupView? Next, string Refusal) Step(GroupView view, MoveMembers m, List<NodeId> free)
    {
        var dead = view.Nodes.Where(m.Dead.Contains).ToList();
        var restarted = Heard.Except(view.Members).Where(life => !dead.Contains(life.Node)).ToList();
        var lost = dead.Count + restarted.Count;
        if (lost == 0 && !IsWhole)
            return (null, $"the members {string.Join(", ", Members)} must all be up, and exchange their messages");
        if (!view.Survives(lost, IsWhole, Settings.Spec))
        {
            var others = string.Join(", ", Members.Except(dead).Except(restarted.Select(life => life.Node)));
            return (null, $"too many members are dead or were restarted: restart {others} too, so that the group begins again");
        }

        // A view with a dead or restarted member never becomes whole. So all of them get their replacements in one step.
        var wanted = Math.Min(view.Goal + Math.Max(1, dead.Count), BroadcastSettings.MaxMembers) - view.Members.Count;
        if (Choose(free, wanted, out var refusal) is not { } joining)
            return (null, refusal);
        if (joining.Count + restarted.Count > 0)
            return (view.WithAll([.. joining, .. restarted], IsWhole, Settings.Spec, out refusal), refusal);

        // No member removes itself: it might be turned off as the only one that knows the new view.
        var leaves = dead.Concat(Members.Where(m.Leaving.Contains)).First();
        return leaves == Id.Node ? (null, "") : (view.Without(leaves, IsWhole, Settings.Spec, out refusal), refusal);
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

    private bool Answers(NodeId node)
    {
        var heardAt = Peers.FirstOrDefault(peer => peer.Node == node)?.HeardAt ?? _outside.GetValueOrDefault(node).HeardAt;
        return node == Id.Node || Now - heardAt <= TimeSpan.FromSeconds(1) + MissedGreetings * Settings.DigestInterval;
    }
}
