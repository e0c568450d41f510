using Actors.Membership;

namespace Actors.Balancing;

/// <summary>What to do with a group.</summary>
internal enum PlacementAction
{
    /// <summary>The node joins the group.</summary>
    Join,

    /// <summary>The node leaves the group.</summary>
    Remove,

    /// <summary>The node leads the group.</summary>
    Lead,
}

/// <summary>One step towards a better placement.</summary>
internal readonly record struct PlacementStep(GroupId Group, PlacementAction Action, NodeId Node)
{
    /// <summary>What the node does, for a log or an operator.</summary>
    public string Verb => Action switch
    {
        PlacementAction.Join => "joins",
        PlacementAction.Remove => "leaves",
        _ => "leads",
    };
}
