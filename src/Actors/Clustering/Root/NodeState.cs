namespace Actors.Clustering;

/// <summary>Where a node is in its life.</summary>
public enum NodeState : byte
{
    /// <summary>The cluster knows its name. It gets no copies yet.</summary>
    Joining = 0,

    /// <summary>It may hold copies. A stop does not change that.</summary>
    Active = 1,

    /// <summary>Its decommission has begun, and its copies move away.</summary>
    Draining = 2,

    /// <summary>No group has it, and the machine may be turned off. Its name can be used again with an empty data folder.</summary>
    Removed = 3,
}
