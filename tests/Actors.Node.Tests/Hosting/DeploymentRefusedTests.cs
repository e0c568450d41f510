using Akka.Actor;
using Akka.Configuration;
using Akka.Event;
using Xunit.Abstractions;

namespace Actors.Tests.HostingTests;

public sealed class DeploymentRefusedTests(ITestOutputHelper output) : RealTimeTest("akka.loglevel = WARNING", output: output)
{
    [Fact, Gate]
    public async Task Another_system_cannot_create_an_actor_on_a_node()
    {
        using var node = ActorSystem.Create("node", Loopback.Node);
        node.EventStream.Subscribe(TestActor, typeof(LogEvent));
        var planted = CreateTestProbe();
        node.EventStream.Subscribe(planted, typeof(Planted));
        using var other = ActorSystem.Create("other", Loopback.Remoting());

        Deploy(other, node);

        await FishForMessageAsync(e => $"{e}".Contains("a message that creates an actor on this node (serializer 3) is refused", StringComparison.Ordinal), TimeSpan.FromSeconds(20));
        await planted.ExpectNoMsgAsync(TimeSpan.FromMilliseconds(500));
    }

    [Fact]
    public async Task An_application_can_allow_remote_deployment()
    {
        using var node = ActorSystem.Create("node", ConfigurationFactory
            .ParseString("akka.actor.serializers.daemon-create = \"Akka.Remote.Serialization.DaemonMsgCreateSerializer, Akka.Remote\"")
            .WithFallback(Loopback.Node));
        node.EventStream.Subscribe(TestActor, typeof(Planted));
        using var other = ActorSystem.Create("other", Loopback.Remoting());

        Deploy(other, node);

        await ExpectMsgAsync<Planted>(TimeSpan.FromSeconds(20));
    }

    private static void Deploy(ActorSystem from, ActorSystem to)
    {
        var there = new RemoteScope(Loopback.AddressOf(to));
        from.ActorOf(Props.Create<Planted>().WithDeploy(Akka.Actor.Deploy.None.WithScope(there)));
    }

    /// <summary>Announces itself in the system that has created it.</summary>
    private sealed class Planted : UntypedActor
    {
        public Planted() => Context.System.EventStream.Publish(this);

        protected override void OnReceive(object message)
        {
        }
    }
}
