using Actors.Hosting.Projections;
using Actors.Replication;

namespace Actors.Hosting.Monitoring;

/// <summary>The groups that get their entries from the library itself. An operator does not count these as writes.</summary>
internal static class Housekeeping
{
    public static bool IsDoneBy(string group) =>
        group == ProjectionControl.Group.Value || group == "leases" || ReservedGroups.Metadata.Contains(group);
}
