using System.Diagnostics;
using System.Net;
using System.Net.Sockets;
using Actors.Hosting;
using Actors.Hosting.Connections;
using Actors.Membership;
using Actors.Node;
using Actors.Replication;
using Actors.Tests.StorageTests;
using Actors.Timing;
using Akka.Actor;
using Akka.Configuration;
using Xunit.Abstractions;

namespace Actors.Tests.HostingTests;

/// <summary>Two processes with Akka.Remote, here two actor systems, and the direct connections between them.</summary>
public sealed class DirectConnectionsTests : RealTimeTest
{
    private static readonly NodeId Other = new("n2");
    private static readonly GroupId Group = new("g");
    private static readonly TimeSpan SendAgainAfter = TimeSpan.FromSeconds(1);

    private readonly List<ActorSystem> _others = [];

    public DirectConnectionsTests(ITestOutputHelper output) : base(Remoting(0), "direct", output)
    {
    }

    private DirectConnections Here => HostParts.Of(Sys).DirectConnections;

    private static Config Remoting(int port) => Loopback.Remoting(port).WithFallback(ActorsConfig.Default);

    [Fact, Gate]
    public async Task Messages_change_to_a_direct_connection_and_stay_in_order()
    {
        var replica = ReplicaOn(StartOther());

        await ConnectAsync(replica);

        for (var number = 1; number <= 1000; number++)
            Send(replica, number);
        for (var number = 1; number <= 1000; number++)
            Assert.Equal(number, await ReceiveAsync());
    }

    [Fact, Gate]
    public async Task A_node_counts_as_closed_only_when_its_side_has_ended_the_connection()
    {
        var other = StartOther();
        var address = Loopback.AddressOf(other);
        var peers = Sys.NewRemotePeers(new Dictionary<NodeId, NodeAddress>());
        peers.Move(Other, address);
        await ConnectAsync(peers.Replica(Other, Group));
        Here.To(address).Close();
        Assert.False(peers.HasClosed(Other));
        await ConnectAsync(peers.Replica(Other, Group));

        await other.Terminate();

        await AwaitAssertAsync(() =>
        {
            Send(peers.Replica(Other, Group), 1);       // a route that is not in use is forgotten
            Assert.True(peers.HasClosed(Other));
        });
    }

    [Fact, Gate]
    public async Task Connections_are_made_after_an_extension_has_added_its_defaults()
    {
        var other = StartOther();
        foreach (var system in new[] { Sys, other })
        {
            _ = HostParts.Of(system).DirectConnections;
            system.Settings.InjectTopLevelFallback(ConfigurationFactory.ParseString("akka.some-extension.setting = 1"));       // as Akka.Persistence does
        }

        await ConnectAsync(ReplicaOn(other));
    }

    [Theory, Gate, Seeds(1)]
    public async Task Messages_stay_in_order_while_connections_break(int seed)
    {
        var random = new Random(seed);
        var other = StartOther();
        var replica = ReplicaOn(other);
        await ConnectAsync(replica);

        const int last = 20_000;
        for (var number = 1; number <= last; number++)
        {
            Send(replica, number);
            if (random.Next(2000) == 0)
                Here.To(Loopback.AddressOf(other)).Close();
            if (random.Next(100) == 0)
                await Task.Yield();
        }

        for (long received = 0; received <= last;)
        {
            if (await ReceiveOneAsync(TimeSpan.FromMilliseconds(500)) is not StatusRequest { Number: var next })
            {
                Send(replica, last + 1);        // messages are lost where the path changes, perhaps the last ones too
                continue;
            }

            Assert.True(next > received, $"{next} came after {received}");
            received = next;
        }
    }

    [Fact, Gate]
    public async Task Messages_reach_a_process_that_has_restarted()
    {
        var other = StartOther();
        var replica = ReplicaOn(other);
        await ConnectAsync(replica);
        var port = Loopback.AddressOf(other).Port!.Value;
        await other.Terminate();

        StartOther(port);

        await ConnectAsync(replica);
    }

    [Fact]
    public async Task A_process_without_direct_connections_gets_its_messages_by_Akka_Remote()
    {
        var replica = ReplicaOn(StartOther(hasConnections: false));

        await AwaitAssertAsync(async () =>
        {
            Send(replica, 1);
            Assert.Equal(1, await ReceiveAsync(SendAgainAfter));
        });

        Assert.False(Here.To(Loopback.AddressOf(_others[0])).IsConnected(SystemClock.Instance.Elapsed));
    }

    [Fact, Gate]
    public async Task Connections_use_the_certificates_of_Akka_Remote()
    {
        using var folder = new TemporaryFolder();
        new DevelopmentCertificates(folder.Root).Create([("n1", []), ("n2", [])], TimeSpan.FromDays(90));
        var (here, other) = (Secured("n1"), Secured("n2"));
        _ = HostParts.Of(other).DirectConnections;
        other.ActorOf(Props.Create(() => new Forwarding(TestActor)), ReplicationNode.Name);
        var replica = ReplicaOn(other, here);

        await AwaitAssertAsync(async () =>
        {
            Send(replica, 1);
            Assert.Equal(1, await ReceiveAsync(SendAgainAfter));
            Assert.True(HostParts.Of(here).DirectConnections.To(Loopback.AddressOf(other)).IsConnected(SystemClock.Instance.Elapsed));
        });

        ActorSystem Secured(string name)
        {
            var config = ConfigurationFactory.ParseString("akka.remote.dot-netty.tcp.enable-ssl = on").WithFallback(Remoting(0));
            _others.Add(ActorSystem.Create("direct", BootstrapSetup.Create().WithConfig(config).And(NodeIdentity.Load(folder.Root, name).ToSetup())));
            return _others[^1];
        }
    }

    [Theory, Gate]
    [InlineData("GET / HTTP/1.1\r\nHost: 127.0.0.1\r\n\r\n")]
    [InlineData("actors direct 1\nthis is the greeting for another process, 56 bytes")]
    public async Task A_stranger_is_disconnected(string greeting)
    {
        var other = StartOther();
        var replica = ReplicaOn(other);
        await ConnectAsync(replica);
        using var stranger = new TcpClient();
        await stranger.ConnectAsync("127.0.0.1", HostParts.Of(other).DirectConnections.Listener!.Port);

        await stranger.GetStream().WriteAsync(System.Text.Encoding.ASCII.GetBytes(greeting));

        var answered = await stranger.GetStream().ReadAsync(new byte[1]).AsTask().ContinueWith(read => read.IsFaulted ? 0 : read.Result);
        Assert.Equal(0, answered);
        Send(replica, 7);
        Assert.Equal(7, await ReceiveAsync());
    }

    [Fact]
    public async Task A_connection_that_answers_no_ping_is_closed()
    {
        using var listener = new TcpListener(IPAddress.Loopback, 0);
        listener.Start();
        var opening = OutgoingConnection.OpenAsync("127.0.0.1", ((IPEndPoint)listener.LocalEndpoint).Port, null, new Greeting(1, 2, 3), 1000, Log);
        using var silent = await listener.AcceptTcpClientAsync();
        await silent.GetStream().WriteAsync(new byte[1]);
        using var connection = await opening;

        Assert.True(connection.IsAlive(TimeSpan.Zero));
        Assert.True(connection.IsAlive(TimeSpan.FromSeconds(4)));
        Assert.False(connection.IsAlive(TimeSpan.FromSeconds(4.1)));
    }

    [Fact, Gate]
    public async Task Idle_connections_take_no_threads_and_do_not_keep_a_peer_out()
    {
        var other = StartOther();
        var before = Process.GetCurrentProcess().Threads.Count;
        var idle = Enumerable.Range(0, 600)
            .Select(_ => new TcpClient("127.0.0.1", HostParts.Of(other).DirectConnections.Listener!.Port)).ToList();

        await ConnectAsync(ReplicaOn(other));

        Assert.InRange(Process.GetCurrentProcess().Threads.Count - before, int.MinValue, 200);      // other tests start threads too
        idle.ForEach(connection => connection.Dispose());
    }

    [Fact, Gate]
    public async Task A_connection_on_which_no_ping_comes_is_closed()
    {
        using var listener = new ConnectionListener(
            new IPEndPoint(IPAddress.Loopback, 0), process: 1, tls: null, Here.Senders, 1000, TimeSpan.FromMilliseconds(100), Log);
        using var dead = new TcpClient("127.0.0.1", listener.Port);
        var stream = dead.GetStream();

        await stream.WriteAsync(new Greeting(1, 2, 3).ToBytes());

        Assert.Equal(1, await stream.ReadAsync(new byte[1]));
        await Assert.ThrowsAnyAsync<IOException>(() => stream.ReadExactlyAsync(new byte[1]).AsTask().WaitAsync(TimeSpan.FromSeconds(30)));
    }

    [Fact, Gate]
    public async Task With_direct_connections_switched_off_no_port_is_open_and_messages_arrive()
    {
        var other = StartOther(settings: "actors.direct.enabled = off");
        var replica = ReplicaOn(other);

        await AwaitAssertAsync(async () =>
        {
            Send(replica, 1);
            Assert.Equal(1, await ReceiveAsync(SendAgainAfter));
        });

        Assert.Null(HostParts.Of(other).DirectConnections.Listener);
    }

    [Fact]
    public void A_port_that_is_in_use_is_named()
    {
        var taken = Here.Listener!.Port;

        var error = Assert.Throws<ConfigurationException>(() => StartOther(settings: $"actors.direct.port = {taken}"));

        Assert.StartsWith($"actors.direct.port = {taken}: cannot listen on 127.0.0.1:{taken}", error.Message, StringComparison.Ordinal);
    }

    protected override void AfterAll()
    {
        foreach (var other in _others)
            Shutdown(other);
        base.AfterAll();
    }

    private ActorSystem StartOther(int port = 0, bool hasConnections = true, string settings = "")
    {
        var other = ActorSystem.Create("direct", ConfigurationFactory.ParseString(settings).WithFallback(Remoting(port)));
        _others.Add(other);
        if (hasConnections)
            _ = HostParts.Of(other).DirectConnections;
        other.ActorOf(Props.Create(() => new Forwarding(TestActor)), ReplicationNode.Name);
        return other;
    }

    private IActorRef ReplicaOn(ActorSystem other, ActorSystem? from = null)
    {
        var address = Loopback.AddressOf(other);
        return (from ?? Sys).NewRemotePeers(new Dictionary<NodeId, NodeAddress> { [Other] = new(address.Host, address.Port!.Value) })
            .Replica(Other, Group);
    }

    /// <summary>Sends messages until they take a direct connection. Afterwards none is on its way.</summary>
    private async Task ConnectAsync(IActorRef replica)
    {
        await AwaitAssertAsync(async () =>
        {
            Send(replica, 0);
            Assert.Equal(0, await ReceiveAsync(SendAgainAfter));
            Assert.True(Here.To(replica.Path.Address).IsConnected(SystemClock.Instance.Elapsed));
        });
        Send(replica, -1);
        while (await ReceiveAsync() != -1)
        {
        }
    }

    private static void Send(IActorRef replica, long number) => replica.Tell(new StatusRequest(Group, "", number), ActorRefs.NoSender);

    private async Task<long> ReceiveAsync(TimeSpan? limit = null) => (await ExpectMsgAsync<StatusRequest>(limit)).Number;
}
