using Actors.Hosting;
using Actors.Replication;
using Akka.Hosting;

namespace Actors.Persistence;

/// <summary>The group of the <see cref="ReplicatedLease"/>.</summary>
/// <param name="group">Changes the settings that the group has at first.</param>
internal sealed class LeaseFeature(Func<GroupSettings, GroupSettings>? group) : NodeFeature
{
    public Func<GroupSettings, GroupSettings> Group => group ?? (same => same);

    public override IEnumerable<StartStep> Steps => [StartStep.In(NodeStage.Application, parts => _ = parts.Journals.Leases)];

    public override void Configure(AkkaConfigurationBuilder akka) => akka.AddHocon(JournalFeature.Defaults, HoconAddMode.Append);
}
