namespace Actors.Backups;

/// <summary>The points of one cluster in a target, and where its data came from.</summary>
/// <param name="ClusterId">The id of the cluster.</param>
/// <param name="ClusterName">Empty when its backups do not record it.</param>
/// <param name="LastPoint">The id of its newest backup or increment.</param>
public sealed record BackupTimeline(string ClusterId, string ClusterName, string LastPoint)
{
    /// <summary>The id of the cluster from which it was restored. Empty for none, and after a restore by 0.3.0 or earlier.</summary>
    public string ParentClusterId { get; init; } = "";

    /// <summary>The id of the parent's point that was restored.</summary>
    public string ParentPoint { get; init; } = "";

    /// <summary>True when the parent has saved after that restore, as production does beside a copy for staging.</summary>
    public bool HasParentContinued { get; init; }

    /// <summary>The number of its points that wrong clocks have dated. A restore to a time takes none of them.</summary>
    public int WrongDates { get; init; }
}

/// <summary>The point of another cluster from which a cluster was restored.</summary>
/// <param name="LastPoint">The newest point that the parent had at that restore.</param>
internal sealed record TimelineParent(string ClusterId, string Point, string LastPoint);
