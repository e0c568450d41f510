using Actors.Replication;

namespace Actors.Hosting.Projections;

/// <summary>Makes the <see cref="ProjectionAdmin"/> of a node, which knows the projections of this program.</summary>
internal sealed class ProjectionAdmins(IHostedNode host, RebuildPolicy rebuilds)
{
    /// <inheritdoc cref="IHostedNode.Projections"/>
    public ProjectionRoster? Roster => host.Projections;

    public ProjectionAdmin Of(IReplicatedGroup control, TimeProvider time) => new(control, time, Roster, rebuilds);

    /// <summary>Null in a cluster without projections. Its application may have a group of that name.</summary>
    public ProjectionAdmin? Find() => host.Node.DescriptorOf(ProjectionControl.Group)?.MachineType == typeof(ProjectionControl)
        ? Of(host.Node.Replication.Group(ProjectionControl.Group), TimeProvider.System)
        : null;
}
