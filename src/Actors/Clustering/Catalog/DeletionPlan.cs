namespace Actors.Clustering;

/// <summary>A group or keyspace that is to be deleted with all its data.</summary>
/// <param name="Name">Its name.</param>
/// <param name="IsKeyspace">False for a group.</param>
public sealed record DeletionPlan(string Name, bool IsKeyspace)
{
    /// <summary>How often the name has been created. A later generation is not deleted. 0 stands for the present one.</summary>
    public int Generation { get; init; }

    /// <summary>
    /// True when the deletion does not wait for groups that cannot commit it. Their replicas that are cut off may still answer writes,
    /// which are lost.
    /// </summary>
    public bool IsForced { get; init; }

    /// <summary>What a person should know before the deletion.</summary>
    public string Warning { get; init; } = "";
}
