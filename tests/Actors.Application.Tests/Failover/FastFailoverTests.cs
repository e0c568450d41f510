using System.Net;
using System.Net.Sockets;
using Actors.Hosting;
using Actors.Persistence.Failover;
using Actors.Persistence.Members;
using Akka.Actor;
using Akka.Cluster.Hosting;
using Akka.Cluster.Sharding;
using Akka.Configuration;
using Akka.Hosting;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;

namespace Actors.Application.Tests;

public sealed class FastFailoverTests
{
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(60);

    [Fact, Gate]
    public async Task An_entity_answers_on_one_node_and_again_after_a_restart()
    {
        await using var fixture = await MemoryApp.StartAsync(akka => WithEchoes(akka), MemoryApp.WithFailover);
        await Find<ShardRegion>(fixture).Ask<IActorRef>("self", Patience);

        await fixture.RestartAsync();

        await Find<ShardRegion>(fixture).Ask<IActorRef>("self", Patience);
        await Eventually.TrueAsync(
            "the check is healthy", () => HostParts.Of(fixture.System).Failover.Health.Status is HealthStatus.Healthy);
    }

    [Fact]
    public async Task A_probe_sees_the_refusal_of_a_closed_port_and_none_at_an_open_one()
    {
        using var socket = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
        socket.Bind(new IPEndPoint(IPAddress.Loopback, Ports.Free()));
        socket.Listen();
        var address = new Address("akka.tcp", "test", "127.0.0.1", ((IPEndPoint)socket.LocalEndPoint!).Port);
        Assert.False(await NodePlatform.Machine.IsRefusedAsync(address, Patience));

        socket.Close();

        await new Poller(Patience).UntilAsync(() => NodePlatform.Machine.IsRefusedAsync(address, Patience));
    }

    [Theory, Gate]
    [InlineData("akka.cluster.fast-failover.timeout = 1 s", "akka.cluster.fast-failover.timeout = 1 s is refused: write a time from 2 s")]
    [InlineData("akka.cluster.fast-failover.timeout = soon", "akka.cluster.fast-failover.timeout = soon is refused")]
    public async Task A_setting_that_does_not_fit_fails_the_start_in_one_line(string hocon, string line)
    {
        var start = MemoryApp.StartAsync(akka => akka.AddHocon(hocon, HoconAddMode.Prepend), MemoryApp.WithFailover);

        Assert.Contains(line, (await Assert.ThrowsAsync<ConfigurationException>(() => start)).Message);
    }

    [Fact]
    public void It_keeps_the_resolver_and_the_roles_of_the_application()
    {
        var builder = Builder().WithClustering(new ClusterOptions { Roles = ["web"] }).WithJournalPart();

        var config = WithFailover(builder.AddHocon("akka.cluster.downing-provider-class = \"\"", HoconAddMode.Prepend)).Configuration;

        Assert.True(string.IsNullOrEmpty(config.Value.GetString(RosterDowning.ResolverKey)));
        Assert.Equal(
            ["web", AkkaMembers.Role, ErasureRoles.Known, ReconnectStrategy.Role], config.Value.GetStringList("akka.cluster.roles"));
    }

    [Fact]
    public void The_application_can_restore_the_timeout_of_Akka_for_system_messages()
    {
        const string Key = "akka.remote.initial-system-message-delivery-timeout";
        var builder = Builder().WithClustering().WithJournalPart().AddHocon($"{Key} = 3 m", HoconAddMode.Append);

        Assert.Equal(TimeSpan.FromMinutes(3), WithFailover(builder).Configuration.Value.GetTimeSpan(Key));
    }

    [Fact]
    public void It_is_refused_beside_another_default_mailbox()
    {
        var own = Builder().AddHocon("akka.actor.default-mailbox.mailbox-type = Mine", HoconAddMode.Prepend).WithClustering();

        Assert.Contains("= Mine is", Assert.Throws<ConfigurationException>(() => WithFailover(own)).Message);
    }

    private static AkkaConfigurationBuilder Builder() => new(new ServiceCollection(), "test");

    private static AkkaConfigurationBuilder WithFailover(AkkaConfigurationBuilder akka) =>
        akka.WithFeatures(new FailoverFeature(akka.Hocon()));

    private static IActorRef Find<TKey>(MemoryApp fixture) => ActorRegistry.For(fixture.System).Get<TKey>();

    private static AkkaConfigurationBuilder WithEchoes(AkkaConfigurationBuilder akka) => akka
        .WithShardRegion<ShardRegion>("echoes", _ => Props.Create<Echo>(), HashCodeMessageExtractor.Create(2, _ => "1"), new ShardOptions())
        .WithSingleton<Echo>("echo", Props.Create<Echo>());

    public sealed class Echo : UntypedActor
    {
        protected override void OnReceive(object message) => Sender.Tell(message is "child" ? Context.ActorOf<Echo>() : Self);
    }
}
