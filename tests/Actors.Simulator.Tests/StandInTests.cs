using System.Threading.Channels;
using Actors.Hosting;
using Actors.Hosting.Connections;
using Actors.Storage;
using Actors.TestKit;
using Akka.Actor;
using Akka.Configuration;
using Akka.Remote.Transport;
using Google.Protobuf;

namespace Actors.Simulator.Tests;

/// <summary>The network in memory keeps the promises of TCP, and the disk in memory those of a store.</summary>
public sealed class StandInTests : IDisposable
{
    private static readonly TimeSpan Timeout = TimeSpan.FromMinutes(1);

    private readonly MemoryNetwork _network = new(new SeededRandom(1));
    private readonly List<ActorSystem> _systems = [];

    public void Dispose() => _systems.ForEach(system => system.Dispose());

    [Theory, Gate]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_transport_keeps_the_order_then_reports_the_close_and_then_refuses(bool isInMemory)
    {
        var (client, _, _) = await ListenAsync(isInMemory);
        var (server, address, atServer) = await ListenAsync(isInMemory);
        var platform = HostParts.Of(client.System).Plan.Platform;
        var connection = await client.Associate(address);
        var atClient = new Reader();
        connection.ReadHandlerSource.SetResult(atClient);

        Assert.All(Enumerable.Range(0, 100), i => Assert.True(connection.Write(ByteString.CopyFromUtf8($"{i}"))));
        for (var i = 0; i < 100; i++)
            Assert.Equal($"{i}", Assert.IsType<InboundPayload>(await atServer.NextAsync()).Payload.ToStringUtf8());
        Assert.False(await platform.IsRefusedAsync(address, Timeout));
        await server.Shutdown();

        Assert.IsType<Disassociated>(await atClient.NextAsync());
        await new Poller(Timeout).UntilAsync(() => platform.IsRefusedAsync(address, Timeout));      // a starting child holds all sockets
        await Assert.ThrowsAsync<InvalidAssociationException>(() => client.Associate(address));
        await client.Shutdown();
    }

    [Fact, Gate]
    public async Task A_cut_is_silent_even_about_a_closed_port_and_loses_no_frame()
    {
        var (client, own, _) = await ListenAsync(isInMemory: true);
        var (server, address, atServer) = await ListenAsync(isInMemory: true);
        var connection = await client.Associate(address);
        var healed = new TaskCompletionSource();
        _ = _network.CutAsync((from, _) => from.Port == address.Port, healed.Task);

        connection.Write(ByteString.CopyFromUtf8("late"));
        await client.Shutdown();
        var next = atServer.NextAsync();
        Assert.False(await HostParts.Of(server.System).Plan.Platform.IsRefusedAsync(own, TimeSpan.FromMilliseconds(100)));
        Assert.False(next.IsCompleted);
        healed.SetResult();

        Assert.IsType<InboundPayload>(await next);
        Assert.IsType<Disassociated>(await atServer.NextAsync());
    }

    [Fact]
    public void A_kill_keeps_all_writes_and_a_power_loss_the_synced_ones_and_any_beginning_of_the_others()
    {
        var survivors = Enumerable.Range(1, 30).Select(seed =>
        {
            var disk = new MemoryDisk(new SeededRandom(seed), onWrite: () => { });
            var store = disk.Open(new WorkOwner("first")).Store;
            for (byte key = 1; key <= 4; key++)
            {
                var writes = new WriteSet();
                writes.Put(Table.Log, new[] { key }, new[] { key });
                store.Write(writes, sync: key == 2);
            }

            Assert.Equal("1234", KeysOn(disk));
            disk.LosePower();
            return KeysOn(disk);
        });

        Assert.Equal(["12", "123", "1234"], survivors.Distinct().Order());

        static string KeysOn(MemoryDisk disk) =>
            string.Concat(disk.Open(new WorkOwner("next")).Store.Scan(Table.Log, [], to: null).Select(row => row.Key[0]));
    }

    private async Task<(Transport, Address, Reader)> ListenAsync(bool isInMemory)
    {
        var at = new NodeAddress("127.0.0.1", Ports.Free());
        var platform = isInMemory ? new MemoryPlatform(_network, new Endpoint(new WorkOwner($"{at}"), at)) : NodePlatform.Machine;
        _systems.Add(ActorSystem.Create("contract", BootstrapSetup.Create().And(NodePlan.Empty.On(platform))));
        var config = ConfigurationFactory.ParseString($"hostname = {at.Host}\nport = {at.Port}\nconnection-timeout = 60 s");
        Transport transport = isInMemory ? new MemoryTransport(_systems[^1], config) : new StreamTransport(_systems[^1], config);
        var (address, acceptor) = await transport.Listen();
        var reader = new Reader();
        acceptor.SetResult(reader);
        return (transport, address, reader);
    }

    private sealed class Reader : IAssociationEventListener, IHandleEventListener
    {
        private readonly Channel<IHandleEvent> _events = Channel.CreateUnbounded<IHandleEvent>();

        public void Notify(IAssociationEvent ev) => ((InboundAssociation)ev).Association.ReadHandlerSource.SetResult(this);

        public void Notify(IHandleEvent ev) => _events.Writer.TryWrite(ev);

        public Task<IHandleEvent> NextAsync() => _events.Reader.ReadAsync().AsTask().WaitAsync(Timeout);
    }
}
