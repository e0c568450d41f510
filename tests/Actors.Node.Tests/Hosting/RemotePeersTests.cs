using Actors.Hosting;
using Actors.Membership;
using Akka.Actor;

namespace Actors.Tests.HostingTests;

public class RemotePeersTests : RealTimeTest
{
    private static readonly NodeId Self = new("n1");
    private static readonly NodeId Other = new("n2");
    private static readonly GroupId Group = new("g");

    private readonly ActorSystem _other;
    private readonly RemotePeers _here;
    private readonly RemotePeers _there;

    public RemotePeersTests() : base(Loopback.Remoting(), "peers")
    {
        _other = ActorSystem.Create("peers", Loopback.Remoting());
        var nodes = new SortedDictionary<NodeId, NodeAddress> { [Self] = AddressOf(Sys), [Other] = AddressOf(_other) };
        _here = Sys.NewRemotePeers(nodes);
        _there = _other.NewRemotePeers(nodes);
    }

    [Fact]
    public void A_replica_has_the_path_of_its_node_under_the_systems_own_protocol_and_name()
    {
        var address = ((ExtendedActorSystem)Sys).Provider.DefaultAddress.WithPort(AddressOf(_other).Port);

        Assert.Equal($"{address}/user/replication", _here.Replica(Other, Group).Path.ToString());
    }

    [Fact]
    public void A_chain_link_follows_a_node_to_its_new_address_and_ends_when_the_node_refuses_this_process()
    {
        var link = new Replication.Chain.ChainLink(_here, Group, new MemberId(Other, default, default));
        var moved = link.Ref.Path.Address.WithHost("localhost");

        _here.Move(Other, moved);
        Assert.Equal(moved, link.Ref.Path.Address);

        ((Clustering.IMemberNetwork)_here).Restrict((_, _) => false);
        Assert.True(link.Ref.IsNobody());
    }

    [Fact]
    public void An_actor_of_this_process_takes_larger_messages_than_the_others()
    {
        var actor = _here.AddressOf(TestActor);
        var digits = new string('0', 31);

        Assert.Equal(int.MaxValue, ((IPeers)_here).MaxMessageBytes(actor));
        Assert.Equal(128_000, ((IPeers)_there).MaxMessageBytes(actor));
        Assert.Equal(128_000, ((IPeers)_here).MaxMessageBytes($"client:p{digits}/user/client#1"));
    }

    [Fact]
    public async Task A_message_to_a_replica_arrives_after_each_restart_of_the_replica()
    {
        for (var incarnation = 1; incarnation <= 2; incarnation++)
        {
            var node = _other.ActorOf(Props.Create(() => new Forwarding(TestActor)), "replication");

            await AwaitAssertAsync(async () =>
            {
                _here.Replica(Other, Group).Tell($"hello {incarnation}");
                await ExpectMsgAsync($"hello {incarnation}", TimeSpan.FromMilliseconds(200));
            });
            await Stop(node);
        }
    }

    [Fact]
    public async Task The_replica_of_this_node_is_looked_up_for_each_call()
    {
        Assert.IsNotAssignableFrom<ActorRefWithCell>(_here.Replica(Self, Group));    // there is none yet

        for (var incarnation = 1; incarnation <= 2; incarnation++)
        {
            var node = Sys.ActorOf(Props.Create(() => new Forwarding(TestActor)), "replication");
            await AwaitConditionAsync(() => Task.FromResult(_here.Replica(Self, Group) is ActorRefWithCell));

            _here.Replica(Self, Group).Tell($"hello {incarnation}");

            await ExpectMsgAsync($"hello {incarnation}");
            await Stop(node);
        }
    }

    [Fact]
    public void An_unknown_node_and_a_malformed_address_lead_to_dead_letters()
    {
        Assert.Same(Sys.DeadLetters, _here.Replica(new NodeId("n9"), Group));
        Assert.Same(Sys.DeadLetters, _here.Client("no address"));
        Assert.Same(Sys.DeadLetters, _here.Client(""));
        Assert.Same(Sys.DeadLetters, _here.Client("akka.tcp://peers@127.0.0.1:1/user/x#one"));
        Assert.Same(Sys.DeadLetters, _here.Client("akka.tcp://peers@127.0.0.1:1/user/x#99999999999999999999"));
    }

    [Fact]
    public async Task A_return_address_works_from_another_node_and_from_the_same_one()
    {
        var probe = CreateTestProbe();
        var address = _here.AddressOf(probe);

        await AwaitAssertAsync(async () =>
        {
            _there.Client(address).Tell("from there");
            await probe.ExpectMsgAsync("from there", TimeSpan.FromMilliseconds(200));
        });
        _here.Client(address).Tell("from here");
        await probe.FishForMessageAsync(m => m is "from here");
    }

    [Fact]
    public async Task A_return_address_never_reaches_a_later_actor_with_the_same_name()
    {
        var first = Sys.ActorOf(Props.Create(() => new Forwarding(TestActor)), "client");
        var address = _here.AddressOf(first);
        await Stop(first);
        var second = Sys.ActorOf(Props.Create(() => new Forwarding(TestActor)), "client");

        await AwaitAssertAsync(async () =>
        {
            _there.Client(_here.AddressOf(second)).Tell("connected");
            await ExpectMsgAsync("connected", TimeSpan.FromMilliseconds(200));
        });

        foreach (var (peers, name) in new[] { (_here, "here"), (_there, "there") })
        {
            peers.Client(address).Tell("for the first");
            peers.Client(_here.AddressOf(second)).Tell(name);
        }

        var received = new HashSet<string>();
        while (!received.IsSupersetOf(["here", "there"]))
            received.Add(await ExpectMsgAsync<string>());
        Assert.DoesNotContain("for the first", received);
    }

    [Fact]
    public async Task Return_addresses_work_even_when_the_cache_is_full()
    {
        var probe = CreateTestProbe();
        var address = _here.AddressOf(probe);
        for (var i = 0; i < 3000; i++)
            Assert.NotSame(Sys.DeadLetters, _here.Client(address.Replace("#", $"-{i}#", StringComparison.Ordinal)));

        _here.Client(address).Tell("still there");

        await probe.ExpectMsgAsync("still there");
    }

    [Fact]
    public void An_address_belongs_to_the_node_that_listens_there()
    {
        Assert.Equal(Other, _here.NodeAt(((ExtendedActorSystem)_other).Provider.DefaultAddress));
        Assert.True(_here.NodeAt(new Address("akka.tcp", "peers", "127.0.0.1", 1)).IsNone);
        Assert.Equal((Self, Other), (_here.Self, _there.Self));
    }

    protected override void AfterAll()
    {
        Shutdown(_other);
        base.AfterAll();
    }

    private static NodeAddress AddressOf(ActorSystem system)
    {
        var address = ((ExtendedActorSystem)system).Provider.DefaultAddress;
        return new NodeAddress(address.Host, address.Port!.Value);
    }

    // The actor's name becomes free when the guardian has removed it. That may be a moment after its watchers are notified.
    private async Task Stop(IActorRef actor)
    {
        var guardian = (ActorRefWithCell)((IInternalActorRef)actor).Parent;
        await actor.GracefulStop(TimeSpan.FromSeconds(5));
        await AwaitConditionAsync(() => Task.FromResult(guardian.GetSingleChild(actor.Path.Name).IsNobody()));
    }
}
