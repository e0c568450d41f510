using System.Collections.Concurrent;
using System.Diagnostics;
using System.Net;
using Actors.SimulatedBank;
using Actors.TestKit;
using Actors.Typed;
using Akka.Actor;
using Akka.Cluster.Sharding;
using AppNamespace;

namespace Actors.Simulator.Tests;

[Gate]
public sealed class VirtualTimeTests
{
    private static readonly SimulateOptions Once = new() { Seeds = 1, Time = SimulatedTime.Virtual };

    [Fact]
    public Task The_template_keeps_its_carts_under_faults() => Simulate.ApplicationAsync<Cart>(Scenarios.CartsAsync, Swept(25));

    [Fact]
    public Task The_swarm_of_applications_keeps_its_properties() =>
        Simulate.ApplicationAsync<Ledger>(ApplicationSwarm.RunAsync, Swept(100) with { Arguments = [ApplicationSwarm.Shape] });

    [Fact]
    public Task Transactions_on_lists_are_strictly_serializable_under_faults() =>
        Simulate.ApplicationAsync<FixedList>(ListSwarm.RunAsync, Swept(25) with { Arguments = [ListSwarm.Shape] });

    [Fact]
    public async Task A_failure_names_its_seed_its_fewest_faults_and_the_logs_of_all_nodes()
    {
        var options = Once with { Seeds = 20, Arguments = ["--Bug=timer"] };
        var failure = await FailAsync(Scenarios.HoldsAsync, options);

        Assert.StartsWith($"Seed {failure.Seed} fails, also in a new process.", failure.Message);
        var advice = $"ACTORS_SEED={failure.Seed} ACTORS_FAULTS=";
        Assert.Contains(advice, failure.Message);
        var fewest = Simulate.ParseNumbers(failure.Message.Split(advice)[1].Split('.')[0])!;
        Assert.Matches($@"(?s)""held"".*It has {fewest.Count} of its 3 drawn faults", failure.Message);
        Assert.Equal(fewest.Count, failure.Log.Count(line => line.Contains(" fault ")));
        var job = SeedJob.Of(typeof(Wallet).Assembly, Scenarios.HoldsAsync, options) with { Seed = failure.Seed };
        foreach (var needed in fewest)
            Assert.Null((await ChildProcess.RunAsync(job with { Faults = [.. fewest.Except([needed])] })).Failure);
        Assert.All(["n1.1", "n2.1", "n3.1"], process => Assert.Contains(failure.Log, line => line.Contains($"{process}  Information")));
    }

    [LongTheory]
    [InlineData("repeat")]
    [InlineData("early")]
    [InlineData("saga")]
    [InlineData("timer")]
    public async Task The_default_seeds_find_a_planted_bug_and_pass_without_it(string bug)
    {
        Func<SimulatedCluster, Task> test = bug switch
        {
            "saga" => Scenarios.TransfersAsync,
            "timer" => Scenarios.HoldsAsync,
            _ => Scenarios.DepositsAsync,
        };
        var options = new SimulateOptions { Time = SimulatedTime.Virtual };

        Assert.Contains("Assert.", (await FailAsync(test, options with { Arguments = [$"--Bug={bug}"] })).Message);
        await Simulate.ApplicationAsync<Wallet>(test, options);
    }

    [Fact]
    public async Task Clocks_random_numbers_hash_codes_and_threads_repeat_in_a_new_process()
    {
        var job = JobOf("all") with { IsInspected = true };

        var other = await ChildProcess.RunAsync(job with { Seed = 2 });
        var first = await ChildProcess.RunAsync(job);
        var second = await ChildProcess.RunAsync(job, needsNewProcess: true);

        Assert.Null(first.Failure);
        Assert.Equal(first.Hash, second.Hash);
        Assert.Equal(Seen(first), Seen(second));
        Assert.NotEqual(Seen(first), Seen(other));

        static string Seen(SeedResult result) => result.Log.Last(line => line.Contains(" test "));
    }

    [Fact]
    public async Task A_seed_does_not_depend_on_the_test_that_its_process_ran_first()
    {
        var job = SeedJob.Of(typeof(Cart).Assembly, Scenarios.CartsAsync, Once) with { Seed = 1 };
        await ChildProcess.RunAsync(JobOf("all"), needsNewProcess: true);

        var afterOther = await ChildProcess.RunAsync(job);

        Assert.Equal(afterOther.Hash, (await ChildProcess.RunAsync(job, needsNewProcess: true)).Hash);
    }

    [Theory]
    [InlineData("http", "n1.1 calls 127.0.0.1 in Actors.SimulatedBank.Careless.DoAsync")]
    [InlineData("socket", "n1.1 opens a socket in Actors.SimulatedBank.Careless.DoAsync")]
    [InlineData("file", "careless.txt in Actors.SimulatedBank.Careless.DoAsync")]
    [InlineData("native", "a native thread starts work in Actors.SimulatedBank.Careless.OnNativeThread")]
    public async Task A_way_out_of_the_simulation_fails_the_run_and_names_the_method(string deed, string line) =>
        Assert.Contains($"{line}: replace that service with a fake", (await ChildProcess.RunAsync(JobOf(deed))).Failure);

    [Fact]
    public async Task A_run_that_depends_on_a_static_field_is_reported_with_that_field()
    {
        var failure = await FailAsync(Scenarios.CarelessAsync, Once with { Arguments = ["static"] });

        Assert.Matches("(?s)^Seed 1 passes, but does not repeat.*the static Actors.SimulatedBank.Careless.Calls:", failure.Message);
        Assert.Contains("where the test gets the answer to GET /careless/static at ", failure.Message);
    }

    [Fact]
    public Task A_fake_replaces_a_service_and_an_exit_restarts_only_its_node() => Simulate.ApplicationAsync<Wallet>(static async cluster =>
    {
        cluster.ConfigureServices = services =>
            services.ConfigureHttpClientDefaults(http => http.ConfigurePrimaryHttpMessageHandler(() => new FakeSite()));
        await cluster.StartAsync(faults: 0);

        Assert.Equal("fake", await cluster.Http.GetStringAsync("/careless/http"));
        Assert.Equal(HttpStatusCode.BadGateway, (await cluster.Nodes[1].Http.GetAsync("/careless/exit")).StatusCode);
        await cluster.HealAsync();
        Assert.Equal([1, 2, 1], cluster.Nodes.Select(node => node.Starts));
    }, Once);

    [Fact]
    public Task A_wait_for_several_handles_lets_other_work_run() => Simulate.ApplicationAsync<Wallet>(static async cluster =>
    {
        await cluster.StartAsync(faults: 0, nodes: 1);
        using ManualResetEvent first = new(initialState: false), second = new(initialState: false);

        Assert.Equal(WaitHandle.WaitTimeout, WaitHandle.WaitAny([first, second], TimeSpan.FromSeconds(1)));
        _ = Task.Run(second.Set);
        Assert.Equal(1, WaitHandle.WaitAny([first, second]));
        Assert.False(WaitHandle.WaitAll([first, second], millisecondsTimeout: 10));
        _ = Task.Run(first.Set);
        Assert.True(WaitHandle.WaitAll([first, second]));
    }, Once);

    [Fact]
    public Task Each_kind_of_blocking_wait_lets_other_work_run() => Simulate.ApplicationAsync<Wallet>(static async cluster =>
    {
        await cluster.StartAsync(faults: 0, nodes: 1);
        using var semaphore = new SemaphoreSlim(0);
        using var flag = new ManualResetEventSlim();
        using var countdown = new CountdownEvent(1);
        using var queue = new BlockingCollection<int>();
        var result = new TaskCompletionSource();
        (Func<TimeSpan, bool> Wait, Action Release)[] kinds =
        [
            (semaphore.Wait, () => semaphore.Release()), (flag.Wait, flag.Set), (countdown.Wait, () => countdown.Signal()),
            (timeout => queue.TryTake(out _, timeout), () => queue.Add(1)), (result.Task.Wait, result.SetResult),
        ];

        foreach (var (wait, release) in kinds)
        {
            var start = Stopwatch.GetTimestamp();
            _ = Task.Delay(TimeSpan.FromSeconds(3)).ContinueWith(_ => release(), TaskScheduler.Default);
            Assert.False(wait(TimeSpan.FromSeconds(1)));
            Assert.True(wait(TimeSpan.FromSeconds(10)));
            Assert.Equal(3, Stopwatch.GetElapsedTime(start).TotalSeconds, precision: 1);
        }
    }, Once);

    [Fact]
    public Task No_finalizer_runs_during_a_seed() => Simulate.ApplicationAsync<Wallet>(static async cluster =>
    {
        var finalized = new TaskCompletionSource();
        await Task.Run(() => GC.KeepAlive(new Finalizable(finalized)));

        GC.Collect();
        GC.WaitForPendingFinalizers();
        await cluster.StartAsync(faults: 0, nodes: 1);

        Assert.False(finalized.Task.IsCompleted);
    }, Once);

    [Fact]
    public Task Days_pass_until_the_timer_of_an_entity_fires_and_no_node_notices() =>
        Simulate.ApplicationAsync<Wallet>(HoldForDaysAsync, Once);

    [Fact]
    public Task Days_pass_until_the_stored_timer_of_a_passivated_entity_fires() =>
        Simulate.ApplicationAsync<Wallet>(ReserveForDaysAsync, Once with { Arguments = [ApplicationSwarm.Shape] });

    [Fact]
    public Task A_worker_with_its_own_Akka_and_a_client_node_reach_a_deadline_through_a_restart() =>
        Simulate.ApplicationAsync<Wallet>(WorkerAsync, Once with { Arguments = ["--Shape=worker"] });

    [Fact]
    public Task A_write_outlasts_a_short_loss_of_the_quorum() => Simulate.ApplicationAsync<Wallet>(ShortOutageAsync, Once);

    [Fact]
    public Task A_shard_gets_no_second_home_after_the_hand_off_of_a_former_coordinator() =>
        Simulate.ApplicationAsync<Wallet>(LateHandOffAsync, Once);

    [Fact]
    public Task A_shard_gets_no_second_home_in_a_region_that_the_application_starts_itself() =>
        Simulate.ApplicationAsync<Wallet>(LateOwnHandOffAsync, Once);

    private static async Task LateHandOffAsync(SimulatedCluster cluster)
    {
        await cluster.StartAsync(faults: 0);
        await HandOffLateAsync(cluster, "wallets");
    }

    private static async Task LateOwnHandOffAsync(SimulatedCluster cluster)
    {
        await cluster.StartAsync(faults: 0);
        foreach (var node in cluster.Nodes)
            await node.CallAsync(all => StartAsync(ShardingOf(all), all.GetRequiredService<IConfiguration>()));
        await HandOffLateAsync(cluster, "own");

        static Task<IActorRef> StartAsync(ClusterSharding sharding, IConfiguration settings) => sharding.StartAsync(
            "own", id => Props.Create<Wallet>(id, settings), sharding.Settings, HashCodeMessageExtractor.Create(1, _ => null));
    }

    private static ClusterSharding ShardingOf(IServiceProvider all) => ClusterSharding.Get(all.GetRequiredService<ActorSystem>());

    private static async Task HandOffLateAsync(SimulatedCluster cluster, string region)
    {
        await DepositAsync();
        var (home, shard) = Assert.Single(await ShardsAsync());
        var handOff = typeof(ShardRegion).Assembly.GetType("Akka.Cluster.Sharding.ShardCoordinator+HandOff")!;

        await home.CallAsync(all => RegionOf(all).Ask(Activator.CreateInstance(handOff, shard)!));
        await Task.Delay(TimeSpan.FromSeconds(3));

        Assert.Empty(await ShardsAsync());
        Assert.Equal(2, await DepositAsync());
        Assert.Equal([(home, shard)], await ShardsAsync());

        IActorRef RegionOf(IServiceProvider all) => ShardingOf(all).ShardRegion(region);

        async Task<long> DepositAsync() => await cluster.Nodes[0].CallAsync(
            all => RegionOf(all).Ask<long>(new ShardingEnvelope("a", new Deposit(Guid.CreateVersion7()))));

        async Task<List<(SimulatedNode, string)>> ShardsAsync()
        {
            List<(SimulatedNode, string)> shards = [];
            foreach (var node in cluster.Nodes)
            {
                var state = await node.CallAsync(all => RegionOf(all).Ask<CurrentShardRegionState>(GetShardRegionState.Instance));
                shards.AddRange(state.Shards.Select(each => (node, each.ShardId)));
            }

            return shards;
        }
    }

    private static async Task ShortOutageAsync(SimulatedCluster cluster)
    {
        await cluster.StartAsync(faults: 0);
        await DepositAsync();

        var stall = cluster.InjectAsync(FaultKind.DiskStall, TimeSpan.FromSeconds(4), cluster.Nodes);

        Assert.All(await DepositAsync(), balance => Assert.Equal(2, balance));
        await stall;

        Task<int[]> DepositAsync() => cluster.Nodes[0].CallAsync(all => Task.WhenAll(Enumerable.Range(0, 9).Select(
            async id => (int)await all.GetRequiredService<Entities<Wallet>>()[$"{id}"].Ask(new Deposit(Guid.CreateVersion7())))));
    }

    private static async Task HoldForDaysAsync(SimulatedCluster cluster)
    {
        await cluster.StartAsync(faults: 0);
        await cluster.Http.PostAsync($"/holds/long?seconds={2 * TimeSpan.SecondsPerDay}", content: null);
        var start = DateTime.UtcNow;

        await Task.Delay(TimeSpan.FromDays(2, seconds: -2));
        Assert.Equal(start.AddDays(2).AddSeconds(-2), DateTime.UtcNow);
        Assert.Equal("held", await cluster.Http.GetStringAsync("/holds/long"));
        await Task.Delay(TimeSpan.FromSeconds(3));

        Assert.Equal("done", await cluster.Http.GetStringAsync("/holds/long"));
        Assert.All(cluster.Nodes, node => Assert.Equal(1, node.Starts));
    }

    private static async Task ReserveForDaysAsync(SimulatedCluster cluster)
    {
        cluster.ConfigureServices = services => services.AddSingleton(new Witness(cluster.Log));
        await cluster.StartAsync(faults: 0);
        await AskAsync(new Reserve(1, 2 * (int)TimeSpan.MillisecondsPerDay));

        await Task.Delay(TimeSpan.FromDays(1));
        Assert.Single((await AskAsync(new GetEntries())).Numbers);
        await Task.Delay(TimeSpan.FromDays(1, minutes: 1));

        Assert.Equal(2, (await AskAsync(new GetEntries())).Numbers.Length);

        Task<TReply> AskAsync<TReply>(IRequest<TReply> request) =>
            cluster.Nodes[0].CallAsync(all => all.GetRequiredService<Entities<Show>>()["noon"].Ask(request));
    }

    private static async Task WorkerAsync(SimulatedCluster cluster)
    {
        await cluster.StartAsync(faults: 0, clientNodes: 1);
        var client = cluster.Nodes.Single(node => node.IsClient);
        var deposit = new Deposit(Guid.CreateVersion7());
        Assert.Equal(1, await client.CallAsync(all => all.GetRequiredService<Entities<Wallet>>()["a"].Ask(deposit)));
        await SubmitAsync(days: 1);
        await cluster.InjectAsync(FaultKind.GracefulShutdown, TimeSpan.FromSeconds(1), cluster.Nodes[0]);

        await Task.Delay(TimeSpan.FromHours(23));
        Assert.Equal(0, await SubmitAsync(days: 0));
        await Task.Delay(TimeSpan.FromHours(1));
        Assert.Equal(1, await SubmitAsync(days: 0));

        Task<long> SubmitAsync(int days) => client.CallAsync(all => all.GetRequiredService<TypedGroup<int, long>>().SubmitAsync(days));
    }

    private static SimulateOptions Swept(int count)
    {
        var seeds = SeedsAttribute.Swept(count);
        return Once with { FirstSeed = seeds[0], Seeds = seeds.Count };
    }

    private static SeedJob JobOf(string deed) =>
        SeedJob.Of(typeof(Wallet).Assembly, Scenarios.CarelessAsync, Once with { Arguments = [deed] }) with { Seed = 1 };

    private static Task<SeedFailedException> FailAsync(Func<SimulatedCluster, Task> test, SimulateOptions options) =>
        Assert.ThrowsAsync<SeedFailedException>(() => Simulate.ApplicationAsync<Wallet>(test, options));

    private sealed class Finalizable(TaskCompletionSource finalized)
    {
        ~Finalizable() => finalized.SetResult();
    }

    private sealed class FakeSite : HttpMessageHandler
    {
        protected override Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken cancellationToken) =>
            Task.FromResult(new HttpResponseMessage { Content = new StringContent("fake") });
    }
}
