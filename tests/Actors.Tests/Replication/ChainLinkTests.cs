using Actors.Membership;
using Actors.Replication.Chain;
using Akka.Actor;

namespace Actors.Tests.ReplicationTests;

public sealed class ChainLinkTests : Akka.TestKit.Xunit2.TestKit
{
    private readonly MovingPeers _peers = new();
    private readonly ChainLink _link;

    public ChainLinkTests() => _link = new ChainLink(_peers, new GroupId("chain"), new MemberId(new NodeId("n2"), default, default));

    [Fact]
    public void A_link_keeps_its_ref_until_a_route_changes()
    {
        _peers.Version = 1;
        _peers.Target = TestActor;
        Assert.Same(TestActor, _link.Ref);

        _peers.Target = CreateTestProbe().Ref;
        Assert.Same(TestActor, _link.Ref);

        _peers.Version = 2;
        Assert.Same(_peers.Target, _link.Ref);
    }

    [Fact]
    public void A_link_follows_a_new_process_when_the_peers_report_no_changes()
    {
        _peers.Target = TestActor;
        Assert.Same(TestActor, _link.Ref);

        _peers.Target = CreateTestProbe().Ref;
        Assert.Same(_peers.Target, _link.Ref);
    }

    [Fact]
    public void A_link_finds_a_neighbour_that_admits_this_process_late()
    {
        _peers.Version = 1;
        Assert.True(_link.Ref.IsNobody());

        _peers.Target = TestActor;
        Assert.Same(TestActor, _link.Ref);
    }

    private sealed class MovingPeers : IPeers
    {
        public IActorRef Target { get; set; } = ActorRefs.Nobody;

        public long? Version { get; set; }

        long? IPeers.RouteVersion => Version;

        public IActorRef Replica(NodeId node, GroupId group) => Target;

        public IActorRef Participant(NodeId node, GroupId group) => throw new NotSupportedException();

        public IActorRef Client(string address) => throw new NotSupportedException();

        public string AddressOf(IActorRef local) => throw new NotSupportedException();
    }
}
