using Actors.Hosting;
using Actors.Persistence.Failover;
using Actors.TestKit;
using Akka.Actor;
using Akka.Cluster.Hosting;
using Akka.Cluster.Sharding;
using Akka.Hosting;

namespace Actors.Persistence.Tests;

public sealed class GossipAcceleratorTests
{
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(60);

    [Fact]
    public void This_version_of_Akka_has_the_ticks_that_accelerate_a_failover() => Assert.True(GossipAccelerator.IsPossible);

    // Without its own timer, the leader acts only at a tick of the accelerator.
    [Fact, Gate]
    public async Task The_ticks_reach_the_leader_and_the_regions_are_found()
    {
        const string NoTicks = "akka.cluster.leader-actions-interval = 1 h";
        var extractor = HashCodeMessageExtractor.Create(2, _ => "1");
        await using var fixture = await JournalFixture.StartAsync(akka => akka.AddHocon(NoTicks, HoconAddMode.Prepend)
            .WithShardRegion<ShardRegion>("echoes", _ => Props.Create<FastFailoverTests.Echo>(), extractor, new ShardOptions()));
        var system = (ExtendedActorSystem)fixture.System;
        var region = ActorRegistry.For(system).Get<ShardRegion>();
        await region.Ask<IActorRef>("self", Patience);
        var accelerator = new GossipAccelerator(system, IHostedNode.Of(system).Node.Jobs);
        Assert.Equal([region], accelerator.Regions());

        var cluster = Akka.Cluster.Cluster.Get(system);
        var left = cluster.LeaveAsync();

        await new Poller(Patience).UntilAsync(() =>
        {
            accelerator.Begin();
            return left.IsCompleted;
        });
    }
}
