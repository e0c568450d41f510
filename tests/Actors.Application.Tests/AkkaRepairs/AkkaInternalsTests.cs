using System.Reflection;
using System.Runtime.Serialization;
using System.Text;
using System.Text.RegularExpressions;
using Actors.Hosting;
using Actors.Hosting.Connections;
using Actors.Hosting.Monitoring;
using Actors.Persistence.Failover;
using Actors.Timing;
using Akka.Actor;
using Akka.Actor.Setup;
using Akka.Cluster;
using Akka.Cluster.Hosting;
using Akka.Cluster.Sharding;
using Akka.Configuration;
using Akka.Event;
using Akka.Hosting;
using Akka.Remote;
using Akka.Serialization;
using AkkaCluster = Akka.Cluster.Cluster;

namespace Actors.Application.Tests;

/// <summary>The internals of Akka that we depend on, where no test of a feature would notice a change.</summary>
public sealed class AkkaInternalsTests
{
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(60);
    private static readonly Assembly Remote = typeof(RemoteSettings).Assembly;

    private static PortProbes NoProbes => new(NodePlatform.Machine, jobs: null!, matters: _ => false, onRefusal: () => { });

    // Without its own timer, the leader acts only at a tick of the accelerator.
    [Fact, Gate]
    public async Task The_ticks_reach_the_leader_and_the_regions_are_found()
    {
        const string NoTicks = "akka.cluster.leader-actions-interval = 1 h";
        var extractor = HashCodeMessageExtractor.Create(2, _ => "1");
        await using var fixture = await MemoryApp.StartAsync(akka => akka.AddHocon(NoTicks, HoconAddMode.Prepend)
            .WithShardRegion<ShardRegion>("echoes", _ => Props.Create<FastFailoverTests.Echo>(), extractor, new ShardOptions()));
        var system = (ExtendedActorSystem)fixture.System;
        var region = ActorRegistry.For(system).Get<ShardRegion>();
        await region.Ask<IActorRef>("self", Patience);
        var accelerator = new GossipAccelerator(system, HostParts.Of(system).Host.Node.Jobs);
        Assert.Equal([region], accelerator.Regions());

        var left = AkkaCluster.Get(system).LeaveAsync();

        await new Poller(Patience).UntilAsync(() =>
        {
            accelerator.Begin();
            return left.IsCompleted;
        });
    }

    [Fact, Gate]
    public async Task A_join_through_seed_nodes_is_held_until_it_is_allowed_and_a_member_has_a_receiver_of_heartbeats()
    {
        var joins = new HeldJoins();
        joins.Claim();
        var mailbox = $"akka.actor.mailbox.unbounded-queue-based.mailbox-type = \"{typeof(GatedMailbox).AssemblyQualifiedName}\"";
        using var system = Start($"{NoTransport.Hocon}\n{mailbox}", joins);
        var cluster = AkkaCluster.Get(system);

        cluster.JoinSeedNodes([cluster.SelfAddress]);
        await new Poller(Patience).UntilAsync(() => joins.Wanted(cluster) == cluster.SelfAddress);
        Assert.Empty(cluster.State.Members);
        joins.Allow(cluster, cluster.SelfAddress);

        await new Poller(Patience).UntilAsync(() => cluster.SelfMember.Status is MemberStatus.Up);
        await system.ActorSelection("/system/cluster/heartbeatReceiver").ResolveOne(Patience);
    }

    // Only the newcomer gossips by itself. Its contact does so once, when it downs itself.
    [Fact, Gate]
    public async Task A_newcomer_sees_which_earlier_members_know_it()
    {
        const string NoGossip = "akka.cluster.gossip-interval = 1 h";
        using ActorSystem first = Start($"{NoGossip}\n{Loopback()}"), second = Start($"{NoGossip}\n{Loopback()}");
        using var third = (ExtendedActorSystem)Start(Loopback());
        var (contact, other) = await JoinAsync(first, second);
        var members = new AkkaMembers(third, node: null!, journal: default, NoProbes);
        members.Subscribe();

        AkkaCluster.Get(third).Join(contact.SelfAddress);
        await new Poller(Patience).UntilAsync(() => AckOf(contact) is JoinAck.Given);
        Assert.Equal((JoinAck.Missing, JoinAck.NotNeeded), (AckOf(other), members.All[members.Self].Ack));
        contact.Down(contact.SelfAddress);

        await new Poller(Patience).UntilAsync(() =>
        {
            members.RefreshAcks();
            return AckOf(other) is JoinAck.Given;
        });

        JoinAck AckOf(AkkaCluster member) => members.All.GetValueOrDefault(MemberNames.RunOf(member.SelfUniqueAddress)).Ack;
    }

    [Theory, Gate]
    [InlineData("min-nr-of-members = 1", false)]
    [InlineData("min-nr-of-members = 2", true)]
    [InlineData("role.web.min-nr-of-members = 1", true)]
    public async Task A_member_sees_that_too_few_have_joined(string setting, bool waits)
    {
        using var system = (ExtendedActorSystem)Start($"{NoTransport.Hocon}\nakka.cluster.{setting}");
        var members = new AkkaMembers(system, node: null!, journal: default, NoProbes);
        var joined = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        members.Published += _ =>
        {
            if (members.All.Count > 0)
                joined.TrySetResult();
        };
        members.Subscribe();

        AkkaCluster.Get(system).Join(AkkaCluster.Get(system).SelfAddress);
        await joined.Task.WaitAsync(Patience);

        Assert.Equal(waits, members.WaitsForOthers);
    }

    [Fact, Gate]
    public async Task The_event_of_a_quarantine_makes_a_living_member_unreachable()
    {
        using var first = Start(Loopback());
        using var second = Start(Loopback());
        var (observer, member) = await JoinAsync(first, second);

        first.EventStream.Publish(new QuarantinedEvent(member.SelfAddress, member.SelfUniqueAddress.Uid));

        await new Poller(Patience).UntilAsync(() => observer.State.Unreachable.Count == 1 || observer.State.Members.Count == 1);
    }

    [Fact, Gate]
    public async Task A_failed_connection_to_a_quarantined_address_begins_a_pause_and_a_new_process_there_ends_it()
    {
        using var system = (ExtendedActorSystem)Start(Loopback());
        var backoff = new QuarantineBackoff(new StoppedClock());
        backoff.Subscribe(system);
        var port = Ports.Free();
        var address = system.Provider.DefaultAddress.WithPort(port);

        ((IRemoteActorRefProvider)system.Provider).Quarantine(address, 1);
        await new Poller(Patience).UntilAsync(() =>
        {
            system.ActorSelection(new RootActorPath(address) / "user").Tell(new Identify(null));
            return backoff.IsPaused(address);
        });

        using var successor = Start(Loopback(port));
        await new Poller(Patience).UntilAsync(() =>
        {
            var isPaused = backoff.IsPaused(address);
            successor.ActorSelection(new RootActorPath(system.Provider.DefaultAddress) / "user").Tell(new Identify(null));
            return !isPaused;
        });
    }

    [Fact, Gate]
    public async Task A_coordinator_waits_neither_for_a_lost_write_of_its_state_nor_for_a_removed_member()
    {
        var hocon = $$"""
            akka.actor.default-mailbox.mailbox-type = "{{typeof(GatedMailbox).AssemblyQualifiedName}}"
            akka.cluster.sharding { state-store-mode = ddata, updating-state-timeout = 1 h, distributed-data.durable.keys = [] }
            """;
        var gates = new Gates(SystemClock.Instance);
        Array.ForEach([gates.Entities, gates.Singletons], gate => gate.OpenUntil(TimeSpan.MaxValue));
        using var first = Start($"{hocon}\n{Loopback()}", gates);
        using var second = Start($"{hocon}\n{Loopback()}");
        var cluster = AkkaCluster.Get(first);
        await cluster.JoinAsync(cluster.SelfAddress).WaitAsync(Patience);
        var region = StartRegion(first);
        await region.Ask<IActorRef>("1", Patience);
        var (_, member) = await JoinAsync(first, second);

        // The second member can read the write, but has no replicator yet.
        ClusterSharding.Get(second);
        var lost = new TaskCompletionSource();
        second.EventStream.Subscribe(second.ActorOf(Props.Create(() => new LostWrites(lost))), typeof(AllDeadLetters));
        var answer = region.Ask<IActorRef>("2", Patience);
        await lost.Task.WaitAsync(Patience);
        StartRegion(second);
        await answer;

        await second.Terminate();
        answer = region.AskRepeating<IActorRef>("3", Patience);
        cluster.Down(member.SelfAddress);
        first.EventStream.Publish(new QuarantinedEvent(member.SelfAddress, member.SelfUniqueAddress.Uid));
        await answer;

        static IActorRef StartRegion(ActorSystem system)
        {
            var (sharding, extractor) = (ClusterSharding.Get(system), HashCodeMessageExtractor.Create(50, message => $"{message}"));
            return sharding.Start("echoes", Props.Create<FastFailoverTests.Echo>(), ClusterShardingSettings.Create(system), extractor);
        }
    }

    [Fact, Gate]
    public void Each_checked_serializer_has_the_name_and_the_id_of_the_one_that_it_replaces()
    {
        using var system = Start(NoTransport.Hocon);
        var ours = WholeNode.Defaults.GetConfig("akka.actor.serializers");
        var akkas = system.Settings.Config.GetConfig("akka.actor.serializers");

        foreach (var name in new[] { "json", "daemon-create", "proto", "akka-misc", "akka-system-msg" })
            Assert.Equal(IdOf(akkas, name), IdOf(ours, name));

        int IdOf(Config serializers, string name)
        {
            var type = Type.GetType(serializers.GetString(name), throwOnError: true)!;
            var settings = system.Settings.Config.GetConfig($"akka.actor.serialization-settings.{name}");
            object[] arguments = settings.IsNullOrEmpty() ? [system] : [system, settings];
            return ((Serializer)Activator.CreateInstance(type, arguments)!).Identifier;
        }
    }

    [Fact, Gate]
    public void An_exception_in_its_own_Protobuf_message_is_checked_too()
    {
        using var system = Start(NoTransport.Hocon);
        var message = Assert.Single(Remote.GetTypes(), type => type.Name == "ExceptionData");
        byte[] namesObject = [0x0A, 13, .. "System.Object"u8];

        Assert.Throws<SerializationException>(() => new CheckedProtobuf((ExtendedActorSystem)system).FromBinary(namesObject, message));
    }

    [Fact]
    public void Akka_has_each_log_line_that_the_host_logger_lowers()
    {
        byte[] binaries = [.. File.ReadAllBytes(Remote.Location), .. File.ReadAllBytes(typeof(AkkaCluster).Assembly.Location)];
        var beginnings = Regex.Match(HostLogger.LinkNoise().ToString(), @"\((.+)\)").Groups[1].Value.Split('|');

        Assert.All(beginnings, text => Assert.True(binaries.AsSpan().IndexOf(Encoding.Unicode.GetBytes(text)) >= 0, text));
    }

    private static string Loopback(int? port = null) =>
        $"akka.remote.dot-netty.tcp {{ hostname = \"127.0.0.1\", port = {port ?? Ports.Free()} }}";

    private static async Task<(AkkaCluster Founder, AkkaCluster Member)> JoinAsync(ActorSystem first, ActorSystem second)
    {
        var (founder, member) = (AkkaCluster.Get(first), AkkaCluster.Get(second));
        await founder.JoinAsync(founder.SelfAddress).WaitAsync(Patience);
        member.Join(founder.SelfAddress);
        await new Poller(Patience).UntilAsync(() => founder.State.Members.Count(other => other.Status is MemberStatus.Up) == 2);
        return (founder, member);
    }

    private static ActorSystem Start(string hocon, params Setup[] setups)
    {
        var config = $$"""
            akka { actor.provider = cluster, loglevel = OFF, stdout-loglevel = OFF }
            akka.cluster { downing-provider-class = "", failure-detector.acceptable-heartbeat-pause = 1 h }
            akka.cluster { gossip-interval = 100 ms, leader-actions-interval = 100 ms, periodic-tasks-initial-delay = 100 ms }
            akka.coordinated-shutdown.run-by-actor-system-terminate = off
            {{hocon}}
            """;
        return ActorSystem.Create("test", ActorSystemSetup.Create([BootstrapSetup.Create().WithConfig(config), .. setups]));
    }

    public sealed class LostWrites(TaskCompletionSource lost) : UntypedActor
    {
        protected override void OnReceive(object message)
        {
            if (message is AllDeadLetters letter && letter.Message.GetType().Name == "Write")
                lost.TrySetResult();
        }
    }
}
