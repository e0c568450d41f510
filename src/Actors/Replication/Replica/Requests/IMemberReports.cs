using Actors.Membership;

namespace Actors.Replication;

/// <summary>What <see cref="GroupSpace"/> reads of the protocol.</summary>
internal interface IMemberReports
{
    /// <summary>True for a primary, and for the head of a chain.</summary>
    bool IsLeader { get; }

    /// <summary>The view in force, as far as this replica knows; null before the first.</summary>
    View? View { get; }

    /// <summary>The followers of a primary. Each one reports for itself.</summary>
    ReadOnlySpan<Progress> Followers { get; }

    /// <summary>The next link of a chain. It also reports for the links behind it.</summary>
    Progress? NextLink { get; }

    /// <summary>False for a follower that is silent, or that must fetch the state before it takes entries.</summary>
    bool CanAcknowledge(Progress follower);

    /// <summary>Lengthens a time-out for something that waits for the group's disks.</summary>
    TimeSpan ForDisks(TimeSpan timeout);
}
