using System.Collections.Concurrent;
using Actors.SimulatedBank;
using Actors.TestKit;
using Akka.Actor;
using Akka.Cluster;

namespace Actors.Simulator.Tests;

[Gate]
public sealed class DeathWatchTests
{
    private static readonly SimulateOptions Options = new() { Seeds = 2, Time = SimulatedTime.Virtual };

    [Fact]
    public Task Death_watch_stays_exact_across_partitions_that_evict_nobody() => Simulate.ApplicationAsync<Wallet>(WatchAsync, Options);

    private static async Task WatchAsync(SimulatedCluster cluster)
    {
        await cluster.StartAsync(faults: 0);
        var (here, there) = (cluster.Nodes[0], cluster.Nodes[1]);
        ConcurrentQueue<string> terminated = [];
        List<string> stopped = [];
        var watcher = await OnAsync(here, system => system.ActorOf(Props.Create<Watcher>(terminated)));

        // The last partition outlasts Akka's three minutes for a system message.
        foreach (var seconds in new[] { 9 + cluster.Random.Next(4), 20, 200 })
        {
            var (before, during, after) = (await StartAsync("before"), await StartAsync("during"), await StartAsync("after"));
            await WatchAsync(before);
            await Task.Delay(TimeSpan.FromSeconds(2));

            var duration = TimeSpan.FromSeconds(seconds);
            var partition = Task.WhenAll(cluster.Nodes.Select(node => cluster.InjectAsync(FaultKind.Partition, duration, node)));
            await Task.Delay(TimeSpan.FromSeconds(1));
            await StopAsync(before);
            await WatchAsync(during);
            await partition;
            await cluster.HealAsync();
            await AssertTerminatedAsync();

            await WatchAsync(after);
            await StopAsync(during);
            await StopAsync(after);
            await AssertTerminatedAsync();
        }

        Assert.All(cluster.Nodes, node => Assert.Equal(1, node.Starts));

        async Task<IActorRef> StartAsync(string name)
        {
            var path = await OnAsync(there, system => system.ActorOf(Props.Empty, $"{name}-{stopped.Count}").Path
                .ToSerializationFormatWithAddress(Cluster.Get(system).SelfAddress));
            return await OnAsync(here, system => system.Provider.ResolveActorRef(path));
        }

        Task WatchAsync(IActorRef actor) => here.CallAsync(_ => watcher.Ask(actor));

        Task StopAsync(IActorRef actor)
        {
            stopped.Add(actor.Path.Name);
            return there.CallAsync(all => SystemOf(all).Provider.ResolveActorRef(actor.Path).GracefulStop(TimeSpan.FromSeconds(1)));
        }

        Task AssertTerminatedAsync() => cluster.EventuallyAsync(() =>
        {
            Assert.Equal(string.Join(' ', stopped.Order()), string.Join(' ', terminated.Order()));
            return Task.CompletedTask;
        });
    }

    private static ExtendedActorSystem SystemOf(IServiceProvider all) => (ExtendedActorSystem)all.GetRequiredService<ActorSystem>();

    private static Task<T> OnAsync<T>(SimulatedNode node, Func<ExtendedActorSystem, T> work) =>
        node.CallAsync(all => Task.FromResult(work(SystemOf(all))));

    private sealed class Watcher : ReceiveActor
    {
        public Watcher(ConcurrentQueue<string> terminated)
        {
            Receive<IActorRef>(actor => Sender.Tell(Context.Watch(actor)));
            Receive<Terminated>(news => terminated.Enqueue(news.ActorRef.Path.Name));
        }
    }
}
