using Actors.SimulatedBank;
using Actors.TestKit;

namespace Actors.Simulator.Tests;

[Gate]
public sealed class UpgradeTests
{
    private const int Meters = 12;

    [Fact]
    public Task Old_events_and_timers_count_once_through_crashes() =>
        Simulate.ApplicationAsync<Wallet>(CrashAsync, new SimulateOptions { Seeds = 1, Time = SimulatedTime.Virtual });

    private static async Task CrashAsync(SimulatedCluster cluster)
    {
        cluster.ConfigureServices = services => services.Select(service => service.ImplementationInstance).OfType<ActorsBuilder>().Single()
            .AddEntity<Meter>("meters").Upgrade<UsedV1, Used>(old => new Used(1000L * old.Kilowatts));
        await cluster.StartAsync(faults: 0);
        await AskAllAsync(cluster, new Use(Kilowatts: 2));

        foreach (var node in cluster.Nodes)
            await cluster.InjectAsync(FaultKind.Crash, TimeSpan.FromSeconds(1), node);
        await cluster.HealAsync();

        await cluster.EventuallyAsync(async () => Assert.All(await AskAllAsync(cluster, new Use(0)), watts => Assert.Equal(4000, watts)));
    }

    private static Task<long[]> AskAllAsync(SimulatedCluster cluster, Use request) => cluster.Nodes[0].CallAsync(services =>
        Task.WhenAll(Enumerable.Range(0, Meters).Select(id => services.GetRequiredService<Entities<Meter>>()[$"{id}"].Ask(request))));

    [Name("meter-use")] internal sealed record Use(int Kilowatts) : IRequest<long>;

    [Name("meter-used-1")] internal sealed record UsedV1(int Kilowatts);

    [Name("meter-used-2")] internal sealed record Used(long Watts);

    internal sealed class Meter : Entity<long>, IHandles<Use, long>, IHandles<Used>
    {
        public long Handle(Use request)
        {
            if (request.Kilowatts == 0)
                return State;
            Record(new UsedV1(request.Kilowatts));
            Schedule("again", TimeSpan.FromSeconds(2), new UsedV1(request.Kilowatts));
            return State;
        }

        public void Handle(Used message) => Record(message);

        protected override long Apply(long state, object change) => state + ((Used)change).Watts;
    }
}
