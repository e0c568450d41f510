using System.Collections.Concurrent;
using Actors.Clustering;
using Actors.Hosting;
using Actors.Replication;
using Actors.Replication.Operations;
using Actors.SimulatedBank;
using Actors.TestKit;
using Akka.Actor;

namespace Actors.Simulator.Tests;

/// <summary>Processes that die while the handlers of timers run.</summary>
[Gate]
public sealed class FatalParcelTests
{
    private const string Journal = "persistence";
    private const int Innocents = 12;

    private static readonly SimulateOptions Options = new() { Seeds = 1, Time = SimulatedTime.Virtual };

    [Fact]
    public Task A_timer_that_kills_its_nodes_is_parked_and_no_other_one() => Simulate.ApplicationAsync<Wallet>(KillAsync, Options);

    [Fact]
    public Task Crashes_park_no_timer_that_waits_for_a_service() => Simulate.ApplicationAsync<Wallet>(WaitAsync, Options);

    [Fact]
    public Task Old_timers_run_at_the_same_time_after_a_graceful_restart() => Simulate.ApplicationAsync<Wallet>(RestartAsync, Options);

    private static async Task KillAsync(SimulatedCluster cluster)
    {
        var world = await StartAsync(cluster, nodes: 3);
        await LightAsync(cluster, [.. Enumerable.Range(0, Innocents).Select(number => $"slow{number}"), Fuse.Fatal]);

        // The first death leaves no mark.
        for (var death = 0; death < 1 + 3; death++)
        {
            await UntilAsync(cluster, () => Assert.NotEmpty(world.Victims));
            Assert.True(world.Victims.TryDequeue(out var victim));
            await cluster.InjectAsync(FaultKind.Crash, TimeSpan.FromSeconds(1), victim);
        }

        await cluster.HealAsync();
        await UntilAsync(cluster, () => Assert.Equal(Innocents, world.Burnt.Count));
        await cluster.EventuallyAsync(async () => Assert.EndsWith("died in its handler", Assert.Single(await ParkedAsync(cluster)).Text));
        Assert.Empty(world.Victims);

        world.IsFixed = true;
        await cluster.Nodes[0].CallAsync(services => AdminOf(services).RunBacklogAsync(Journal, BacklogList.Parked));
        await UntilAsync(cluster, () => Assert.Contains(Fuse.Fatal, world.Burnt.Keys));
    }

    private static async Task WaitAsync(SimulatedCluster cluster)
    {
        var world = await StartAsync(cluster, nodes: 1);
        await LightAsync(cluster, [Fuse.Waiting]);

        for (var crash = 0; crash < 5; crash++)
        {
            // The second attempt of this process has begun.
            await UntilAsync(cluster, () => Assert.InRange(world.Victims.Count, 2, int.MaxValue));
            world.Victims.Clear();
            await cluster.InjectAsync(FaultKind.Crash, TimeSpan.FromSeconds(1), cluster.Nodes[0]);
        }

        world.IsFixed = true;
        await UntilAsync(cluster, () => Assert.Single(world.Burnt));
    }

    private static async Task RestartAsync(SimulatedCluster cluster)
    {
        var world = await StartAsync(cluster, nodes: 1);
        await LightAsync(cluster, [$"{Fuse.Waiting}1", $"{Fuse.Waiting}2"]);
        await UntilAsync(cluster, () => Assert.NotEmpty(world.Victims));

        await cluster.InjectAsync(FaultKind.RollingRestart, TimeSpan.FromSeconds(1), cluster.Nodes[0]);
        await cluster.HealAsync();

        // Each attempt takes 5 s, so suspects would be that far apart.
        var starts = world.Attempts.Where(attempt => attempt.Process == 2).Select(attempt => attempt.Time);
        await UntilAsync(cluster, () => Assert.InRange(starts.Count(), 2, int.MaxValue));
        Assert.InRange(starts.ElementAt(1) - starts.First(), TimeSpan.Zero, TimeSpan.FromSeconds(3));
    }

    private static async Task<World> StartAsync(SimulatedCluster cluster, int nodes)
    {
        var world = new World();
        cluster.ConfigureServices = services =>
        {
            services.Select(service => service.ImplementationInstance).OfType<ActorsBuilder>().Single().AddEntity<Fuse>("fuses");
            services.AddSingleton(world);
        };
        await cluster.StartAsync(faults: 0, nodes: nodes);
        return world;
    }

    private static Task<bool[]> LightAsync(SimulatedCluster cluster, string[] ids) => cluster.Nodes[0].CallAsync(services =>
        Task.WhenAll(ids.Select(id => services.GetRequiredService<Entities<Fuse>>()[id].Ask(new Light()))));

    private static Task UntilAsync(SimulatedCluster cluster, Action assert) =>
        cluster.EventuallyAsync(() => Task.Run(assert), TimeSpan.FromMinutes(5));

    private static IClusterAdmin AdminOf(IServiceProvider services) => services.GetRequiredService<ActorSystem>().GetClusterAdmin();

    private static Task<IReadOnlyList<BacklogItem>> ParkedAsync(SimulatedCluster cluster) =>
        cluster.Nodes[0].CallAsync(services => AdminOf(services).ListBacklogAsync(Journal, BacklogList.Parked));

    [Name("fuse-light")] internal sealed record Light : IRequest<bool>;

    [Name("fuse-burn")] internal sealed record Burn;

    [Name("fuse")] internal sealed record FuseState;

    /// <summary>What outlives the processes.</summary>
    internal sealed class World
    {
        public bool IsFixed { get; set; }

        /// <summary>The nodes on which a fatal or a waiting handler has begun.</summary>
        public ConcurrentQueue<SimulatedNode> Victims { get; } = [];

        public ConcurrentQueue<(int Process, DateTime Time)> Attempts { get; } = [];

        public ConcurrentDictionary<string, bool> Burnt { get; } = [];
    }

    internal sealed class Fuse(World world, SimulatedNode node) : Entity<FuseState>, IHandles<Light, bool>, IHandlesAsync<Burn>
    {
        public const string Fatal = "fatal";
        public const string Waiting = "waiting";

        public bool Handle(Light request)
        {
            Schedule("burn", TimeSpan.FromSeconds(2), new Burn());
            return true;
        }

        public async Task HandleAsync(Burn message)
        {
            var isBroken = !world.IsFixed && (Id == Fatal || Id.StartsWith(Waiting, StringComparison.Ordinal));
            world.Attempts.Enqueue((node.Starts, DateTime.UtcNow));
            if (isBroken)
                world.Victims.Enqueue(node);
            await Task.Delay(TimeSpan.FromSeconds(5));
            if (isBroken)
                throw new OperationFailedException(Outcome.Unavailable, "the service is away");
            world.Burnt[Id] = true;
        }

        protected override FuseState Apply(FuseState state, object change) => state;
    }
}
