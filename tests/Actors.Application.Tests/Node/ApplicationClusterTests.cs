using Actors.Typed;
using Akka.Actor;
using Akka.Cluster;
using Akka.Configuration;
using Akka.Delivery;
using Akka.Hosting;
using Akka.Util;
using Microsoft.Extensions.Logging;

namespace Actors.Application.Tests;

/// <summary><c>AddActors</c> on a node and a client node, which have the same code and other settings.</summary>
[Gate]
public sealed class ApplicationClusterTests(ApplicationClusterTests.Pair pair) : IClassFixture<ApplicationClusterTests.Pair>
{
    [Fact]
    public async Task Entities_on_both_answer_with_each_plain_value_and_reach_the_projection()
    {
        foreach (var (from, to) in new[] { (pair.Node, pair.Client), (pair.Client, pair.Node) })
        {
            var diary = from[await IdOnAsync(to)];
            Assert.Equal(["tea!"], await diary.Ask(new Write("tea")));
            foreach (var (index, value) in Diary.PlainValues.Index())
                Assert.Equal(value, await diary.Ask(new Plain(index)));
        }

        await Eventually.TrueAsync(
            "two lines", async () => await pair.Client.Get<TypedGroup<Written, long>>().QueryAsync(new AllLines()) == 2);
        Assert.Equal("1!", await pair.Client.Get<TypedGroup<string, string>>().SubmitAsync("home"));
    }

    [Fact]
    public async Task A_peer_can_neither_name_a_type_nor_deploy_an_actor()
    {
        using var peer = StartPeer();
        var inbox = Inbox.Create(pair.Node.System);
        var target = await peer.ActorSelection(inbox.Receiver.Path.ToStringWithAddress(pair.Node.Cluster.SelfAddress))
            .ResolveOne(DiaryApp.Patience);

        target.Tell(new Unnamed("alone"));
        target.Tell(new Status.Success(new Unnamed("in a message of Akka")));
        peer.ActorOf(Props.Create<Deployed>().WithDeploy(new Deploy(new RemoteScope(pair.Node.Cluster.SelfAddress))));
        target.Tell("a text");

        Assert.Equal("a text", await inbox.ReceiveAsync(DiaryApp.Patience));
        await pair.Node.LogsAsync("in JSON with type names is refused");
        await pair.Node.LogsAsync("creates an actor on this node (serializer 3) is refused");
    }

    [Fact]
    public async Task A_peer_cannot_name_a_type_in_the_chunks_of_Akka_Delivery()
    {
        using var peer = StartPeer();
        var (node, settings) = (pair.Node.System, ProducerController.Settings.Create(peer) with { ChunkLargeMessagesBytes = 10 });
        var (producer, consumer) = (Inbox.Create(peer), Inbox.Create(node));
        var sending = peer.ActorOf(ProducerController.Create<Unnamed>(peer, "chunks", Option<Props>.None, settings));
        var receiving = node.ActorOf(ConsumerController.Create<Unnamed>(node, Option<IActorRef>.None));
        var remote =
            await peer.ActorSelection(receiving.Path.ToStringWithAddress(pair.Node.Cluster.SelfAddress)).ResolveOne(DiaryApp.Patience);
        receiving.Tell(new ConsumerController.Start<Unnamed>(consumer.Receiver));
        sending.Tell(new ProducerController.Start<Unnamed>(producer.Receiver));
        sending.Tell(new ProducerController.RegisterConsumer<Unnamed>(remote));

        ((ProducerController.RequestNext<Unnamed>)await producer.ReceiveAsync(DiaryApp.Patience)).SendNextTo.Tell(new Unnamed("in chunks"));

        await Eventually.TrueAsync("a refusal by the consumer", () => pair.Node.Log.Any(line =>
            line.Level is LogLevel.Error && line.Text.Contains("is refused") && line.Text.Contains("ConsumerController")));
    }

    private static ActorSystem StartPeer() => ActorSystem.Create("peer", ConfigurationFactory.ParseString("""
        akka { actor.provider = cluster, loglevel = OFF, stdout-loglevel = OFF, remote.dot-netty.tcp { hostname = "127.0.0.1", port = 0 } }
        """));

    private async Task<string> IdOnAsync(DiaryApp app)
    {
        for (var id = 0; id < 100; id++)
        {
            if (await pair.Node[$"{id}"].Ask(new Where()) == $"{app.Cluster.SelfAddress}")
                return $"{id}";
        }

        throw new InvalidOperationException($"no entity is on {app.Cluster.SelfAddress}");
    }

    public sealed class Pair : IAsyncLifetime
    {
        private readonly string _folder = Directory.CreateTempSubdirectory("actors-application-").FullName;

        public Pair()
        {
            var ports = Ports.Free(2);
            Node = AppOf(DiaryApp.NodeSettings(0, ports[..1], _folder));
            Client = AppOf([.. DiaryApp.SeedsAt(ports[..1]), $"Actors:Address=127.0.0.1:{ports[1]}"]);
        }

        internal DiaryApp Node { get; }

        internal DiaryApp Client { get; }

        public async Task InitializeAsync()
        {
            await Task.WhenAll(Client.StartAsync(), Node.StartAsync());
            await Eventually.TrueAsync("both have registered their regions", async () =>
                Client.Cluster.SelfMember.Status is MemberStatus.Up && await Client["first"].AskRepeating(new Knocks()) == 0);
        }

        public async Task DisposeAsync()
        {
            await Client.DisposeAsync();
            await Node.DisposeAsync();
            Directory.Delete(_folder, recursive: true);
        }

        // On a busy machine, a member of these two could lose its lease.
        private static DiaryApp AppOf(string[] settings) => new("Production", settings, builder =>
            builder.AddActors("diary", all => DiaryApp.Declare(all.ConfigureAkka(akka =>
                akka.AddHocon("akka.cluster.fast-failover.timeout = 60 s", HoconAddMode.Prepend)))));
    }

    private sealed class Deployed : ReceiveActor;
}
