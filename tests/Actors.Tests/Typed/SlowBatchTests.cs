using Actors.Replication;
using Actors.Tests.ClusteringTests;
using Actors.Typed;

namespace Actors.Tests.TypedTests;

/// <summary>200 invoices of 60 ms each are due together.</summary>
public sealed class SlowBatchTests : DeskStory
{
    private const int Invoices = 200;

    private static readonly TimeSpan InvoiceTime = TimeSpan.FromMilliseconds(60);

    private int _computed;

    [Theory, Gate]
    [InlineData("orders", "orders", "timers", true)]
    [InlineData("orders", "orders", "timers", false)]
    [InlineData("chain", "chain", "timers", true)]
    [InlineData("desk", "orders", "messages", true)]
    [InlineData("desk", "orders", "messages", false)]
    public void Clients_are_served_between_slow_calls_and_no_election_follows(string source, string target, string kind, bool runsOnce)
    {
        Begin(_ => SettingsOf(() => new Billing(Compute, runsOnce)));
        Submit(target, "many-cheap");
        Cluster.Wait(3);
        var epoch = EpochOf(target);

        Submit(source, kind);
        var longest = TimeSpan.Zero;
        for (var done = ""; done != $"{Invoices}";)
        {
            var start = Cluster.Simulation.Now;
            done = Submit(target, "count");
            longest = TimeSpan.FromTicks(Math.Max(longest.Ticks, (Cluster.Simulation.Now - start).Ticks));
        }

        Cluster.Wait(2);
        Assert.InRange(longest, TimeSpan.Zero, 10 * InvoiceTime);
        Assert.Equal(epoch, EpochOf(target));
        Assert.Equal(runsOnce ? Invoices : 3 * Invoices, _computed);
        ShouldAgree();
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void Quick_timers_share_few_entries(bool runsOnce)
    {
        Begin(_ => SettingsOf(() => new Billing(Compute, runsOnce)));
        Submit("desk", "many-cheap");
        var before = LeaderOf("desk").LastIndex;

        Cluster.Wait(3);

        Assert.Null(LeaderOf("desk").Backlog);
        Assert.InRange(LeaderOf("desk").LastIndex - before, 2, 8);
    }

    private void Compute()
    {
        _computed++;
        Cluster.Simulation.World.Block(InvoiceTime.Ticks);
    }

    private ReplicaStatus LeaderOf(string name) =>
        Cluster.Await(Admin.StatusAsync(Cluster.GroupOf(name, "o1"))).Single(ReplicaStatus.Leads);

    private long EpochOf(string name) => LeaderOf(name).Epoch.Value;

    private sealed class Billing(Action compute, bool runsOnce) : MessagingStateMachine<string, string>
    {
        protected override bool RunsOnce => runsOnce;

        protected override string Apply(string command)
        {
            switch (command)
            {
                case "many-cheap": Repeat(1_000, i => Schedule($"{i}", TimeSpan.FromSeconds(1), "count")); break;
                case "timers": Repeat(Invoices, i => Schedule($"{i}", TimeSpan.FromSeconds(1), "invoice")); break;
                case "messages": Repeat(Invoices, _ => Send("orders", "o1", "invoice")); break;
                case "invoice":
                    compute();
                    Counter("invoices").Add(1);
                    break;
            }

            return $"{Counter("invoices").Value}";
        }

        private static void Repeat(int count, Action<int> action) => Enumerable.Range(0, count).ToList().ForEach(action);
    }
}
