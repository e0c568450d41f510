using Actors.Hosting;
using Akka.Actor;
using Akka.Remote;

namespace Actors.Application.Tests;

[Gate]
public sealed class QuarantinedJoinTests
{
    [Fact]
    public async Task A_process_that_is_quarantined_before_its_join_ends_for_a_restart()
    {
        await using var cluster = new MixedCluster();
        var node = await cluster.StartNodeAsync(app => app.AddEntity<Diary>("diaries"));
        await node["ann"].AskRepeating(new Where());

        var client = await cluster.StartClientAsync(app => app.ConfigureAkka(akka => akka.WithFeatures(new Quarantine(node.System))));

        await client.System.WhenTerminated.WaitAsync(DiaryApp.Patience);
        await client.LogsAsync("has quarantined this process before its join");
    }

    private sealed class Quarantine(ExtendedActorSystem by) : NodeFeature
    {
        public override IEnumerable<StartStep> Steps => [StartStep.In(NodeStage.Store, parts => Begin(parts.System))];

        private void Begin(ExtendedActorSystem system) =>
            ((IRemoteActorRefProvider)by.Provider).Quarantine(system.Provider.DefaultAddress, AddressUidExtension.Uid(system));
    }
}
