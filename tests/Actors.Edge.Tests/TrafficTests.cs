using Actors.Edge.Control;
using Akka.Configuration;

namespace Actors.Edge.Tests;

/// <summary>The bytes to viewers. Each answer has 1,000.</summary>
public sealed class TrafficTests : IDisposable
{
    private readonly TestNetwork _network = new("traffic-alarm = 4500 B per month") { Content = new string('x', 1_000) };

    private TrafficAccount Account => Assert.Single(_network.Run("c1", host => host.Node.Control.TrafficAsync(default))).Account;

    public void Dispose() => _network.Dispose();

    [Fact]
    public void The_sum_of_all_edges_outlives_restarts_and_leaves_out_what_edges_send_each_other()
    {
        _network.GetAtOnce(TestNetwork.Edges[..4], "/a");
        _network.Wait(11);
        Assert.Equal((4_000, 4_000), (Account.OnDay, Account.InMonth));
        Assert.Empty(Warnings());

        _network.Node("e1").Crash();
        _network.Node("e1").Restart();
        _network.Wait(3);
        _network.Get("e1");
        _network.Wait(12);

        Assert.Equal(5_000, Account.InMonth);
        Assert.EndsWith(
            "the viewers of all edges have got more than traffic-alarm = 4.5 kB per month",
            Assert.Single(Warnings()), StringComparison.Ordinal);

        IEnumerable<string> Warnings() => TestNetwork.Edges.SelectMany(edge => _network.StatusOf(edge).Warnings);
    }

    [Fact]
    public void Bytes_count_once_although_the_answers_of_the_control_group_are_lost()
    {
        _network.Get("e1");
        _network.Wait(11);
        _network.Simulation.Network.SetFaults(new("c1"), new("e1"), new TestKit.LinkFaults { Loss = 1 });
        for (var i = 0; i < 4; i++, _network.Wait(15))
            _network.Get("e1");

        _network.Simulation.Heal();
        _network.Wait(25);

        Assert.Equal(5_000, Account.InMonth);
    }

    [Theory]
    [InlineData("2030-12-30", 1, 2, 3)]
    [InlineData("2030-12-31", 0, 2, 3)]
    [InlineData("2031-01-01", 0, 0, 2)]
    [InlineData("2031-12-30", 0, 0, 0)]
    public void A_new_day_or_month_begins_at_zero(string day, long onDay, long inMonth, long before)
    {
        var account = new TrafficAccount("d", new DateOnly(2030, 12, 30), 1, 2, 3).On(DateOnly.ParseExact(day, "O"));

        Assert.Equal((onDay, inMonth, before), (account.OnDay, account.InMonth, account.InMonthBefore));
    }

    [Fact]
    public void More_distributions_than_a_page_holds_are_all_listed()
    {
        const long Petabyte = 1L << 50;
        foreach (var number in Enumerable.Range(10, 11))
        {
            var bytes = Enumerable.Range(10, TrafficLedger.BatchSize).ToDictionary(i => $"d00000{number}{i}", _ => Petabyte);
            _network.Run("e1", host => host.Node.Control.AddTrafficAsync(new TrafficBatch(1, number, bytes)));
        }

        var all = _network.Run("c1", host => host.Node.Control.TrafficAsync(default));

        Assert.Equal(11 * TrafficLedger.BatchSize * Petabyte, all.Sum(each => each.Account.InMonth));
    }

    [Fact]
    public void An_edge_forgets_a_deleted_distribution_after_it_has_reported_its_bytes()
    {
        _network.Get("e1");
        _network.Change(control => control.DeleteAsync(TestNetwork.Host));

        _network.Wait(25);

        Assert.Empty(_network["e1"].Edge!.Follower.Sites.Log.Sent);
        Assert.Equal(1_000, Account.InMonth);
    }

    [Theory]
    [InlineData(TrafficLedger.Level, "last-month new older")]
    [InlineData(TrafficLedger.ExpiryLevel, "last-month new")]
    public void The_ledger_removes_an_account_without_bytes_in_this_month_and_the_last(byte level, string kept)
    {
        var group = new DirectGroup(new ControlMachine());
        group.Space.Level = level;
        var context = new TestContext(group.Space, 0);
        var today = DateOnly.FromDateTime(context.Timestamp.UtcDateTime);
        group.Space.Write("traffic/last-month", new TrafficAccount("last-month", today.AddMonths(-1), 1, 1, 0));
        group.Space.Write("traffic/older", new TrafficAccount("older", today.AddMonths(-2), 1, 1, 0));

        TrafficLedger.Add(context, "e1", new TrafficBatch(1, 1, new Dictionary<string, long> { ["new"] = 1 }));

        Assert.Equal(kept, string.Join(' ', TrafficLedger.Page(group.Space, "").Select(account => account.Distribution)));
    }

    [Fact]
    public void An_alarm_needs_its_period()
    {
        var refusal = Assert.Throws<ConfigurationException>(() => _network.Set("traffic-alarm = 1 TB"));

        Assert.Contains("traffic-alarm = 1 TB must be a size above 0 for a day or a month", refusal.Message, StringComparison.Ordinal);
    }
}
