using System.Threading.Channels;
using Actors.Delivery;
using Actors.Hosting;
using Actors.Storage;
using Actors.Tests.StorageTests;
using Akka.Actor;
using Akka.Configuration;
using Akka.Hosting;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Hosting;

namespace Actors.Tests.DeliveryTests;

/// <summary>One program with a link on several nodes, with real remoting.</summary>
public sealed class LinkedNodesTests : IAsyncLifetime
{
    private const string Remoting = "akka { actor.provider = remote, remote.dot-netty.tcp { hostname = 127.0.0.1, port = 0 } }";

    private static readonly TimeSpan Limit = TimeSpan.FromSeconds(20);

    private readonly List<IHost> _hosts = [];
    private readonly Channel<object> _orders = Channel.CreateUnbounded<object>();

    [Fact, Gate]
    public async Task Health_names_the_clash_of_two_senders_with_one_name()
    {
        var shop = await StartShopAsync();
        var first = await StartDeskAsync(shop, isUnique: false);
        await SendAsync(first);
        var second = await StartDeskAsync(shop, isUnique: false);
        await SendAsync(second);

        Assert.Equal(DeliveryStatus.Unknown, (await SendAsync(first)).Status);

        var health = await HealthAsync(first);
        Assert.Equal(HealthStatus.Degraded, health.Status);
        Assert.Matches("^link desk to .* has ended: .*another sender with this name.*UniqueSenderNames", health.Description);
        Assert.DoesNotContain("ready", health.Tags);
        Assert.Equal(HealthStatus.Healthy, (await HealthAsync(second)).Status);
    }

    [Fact, Gate]
    public async Task With_unique_names_one_program_sends_from_three_nodes()
    {
        var shop = await StartShopAsync();
        IHost[] desks = [await StartDeskAsync(shop), await StartDeskAsync(shop), await StartDeskAsync(shop)];

        foreach (var desk in desks.Concat(desks))
            Assert.Equal(DeliveryStatus.Delivered, (await SendAsync(desk)).Status);
    }

    [Theory, Gate]
    [InlineData(false, "^desk$")]
    [InlineData(true, "^desk--[0-9a-f]{12}$")]
    public async Task A_stored_outbox_keeps_its_name_and_its_messages_at_another_address(bool wasUnique, string name)
    {
        using var folder = new TemporaryFolder();
        using var store = folder.OpenStore();
        var before = await StartDeskAsync("akka://shop/user/nobody", wasUnique, store);
        var stored = await SendAsync(before);
        await before.StopAsync();

        var after = await StartDeskAsync(await StartShopAsync(), isUnique: true, store);

        Assert.Equal(DeliveryStatus.Stored, stored.Status);
        Assert.Equal(1, await NextOrderAsync());
        Assert.Matches(name, SenderOf(after).Path.Name);
        await after.StopAsync();
    }

    [Fact, Gate]
    public async Task A_producer_may_use_its_buffer_again_after_the_first_outcome()
    {
        using var store = new InMemoryStore();
        var desk = await StartDeskAsync("akka://shop/user/orders", store: store);
        var system = desk.Services.GetRequiredService<ActorSystem>();
        byte[] buffer = [1];
        await SenderOf(desk).Ask<DeliveryOutcome>(new Send(buffer), Limit);

        buffer[0] = 2;
        new ReliableDelivery(system).Receiver("orders", StartClerk(system), PayloadCodec.Bytes);

        Assert.Equal(1, await NextOrderAsync());
        await desk.StopAsync();
    }

    [Fact, Gate]
    public async Task Health_names_a_consumer_that_has_stopped()
    {
        await StartShopAsync();
        var system = _hosts[0].Services.GetRequiredService<ActorSystem>();
        var receiver = await system.ActorSelection("/user/orders").ResolveOne(Limit);

        system.ActorSelection("/user/clerk").Tell(PoisonPill.Instance);
        await receiver.WatchAsync().WaitAsync(Limit);

        var health = await HealthAsync(_hosts[0]);
        Assert.Equal(HealthStatus.Degraded, health.Status);
        Assert.Contains("its consumer akka://shop/user/clerk has stopped", health.Description, StringComparison.Ordinal);
    }

    public Task InitializeAsync() => Task.CompletedTask;

    public async Task DisposeAsync()
    {
        await Task.WhenAll(_hosts.Select(host => host.StopAsync()));
        _hosts.ForEach(host => host.Dispose());
    }

    private static IActorRef SenderOf(IHost desk) => desk.Services.GetRequiredService<IRequiredActor<Orders>>().ActorRef;

    private static Task<DeliveryOutcome> SendAsync(IHost desk) => SenderOf(desk).Ask<DeliveryOutcome>(new Send(new byte[] { 1 }), Limit);

    private static async Task<HealthReportEntry> HealthAsync(IHost host) =>
        (await host.Services.GetRequiredService<HealthCheckService>().CheckHealthAsync()).Entries["links"];

    private async Task<int> NextOrderAsync() => Assert.Single((byte[])await _orders.Reader.ReadAsync().AsTask().WaitAsync(Limit));

    private IActorRef StartClerk(ActorSystem system) => system.ActorOf(Props.Create(() => new Clerk(_orders.Writer)), "clerk");

    /// <returns>The receiver's path.</returns>
    private async Task<string> StartShopAsync()
    {
        var shop = await StartAsync(links => links.AddReceiver("orders", PayloadCodec.Bytes, (system, _) => StartClerk(system)));
        return $"{((ExtendedActorSystem)shop.Services.GetRequiredService<ActorSystem>()).Provider.DefaultAddress}/user/orders";
    }

    private Task<IHost> StartDeskAsync(string to, bool isUnique = true, IStore? store = null) => StartAsync(links =>
    {
        links.Store = store;
        links.UniqueSenderNames = isUnique;
        links.AddSender<Orders>("desk", PayloadCodec.Bytes, to, new DeliverySettings { Level = AckLevel.Delivered });
    });

    // The second call shows that the parts of a program can each add their links.
    private async Task<IHost> StartAsync(Action<ReliableLinksOptions> links)
    {
        var builder = Host.CreateEmptyApplicationBuilder(null);
        builder.Services.AddHealthChecks();
        builder.Services.AddAkka("shop", akka => akka
            .AddHocon(ConfigurationFactory.ParseString(Remoting), HoconAddMode.Append)
            .WithReliableLinks(links)
            .WithReliableLinks(_ => { }));
        var host = builder.Build();
        _hosts.Add(host);
        await host.StartAsync();
        return host;
    }

    private sealed class Orders;

    private sealed class Clerk(ChannelWriter<object> orders) : UntypedActor
    {
        protected override void OnReceive(object message) => orders.TryWrite(message);
    }
}
