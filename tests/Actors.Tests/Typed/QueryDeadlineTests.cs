using Actors.Replication;
using Actors.Tests.ClusteringTests;
using Actors.Typed;

namespace Actors.Tests.TypedTests;

/// <summary>The folders form a cycle, and each read of one takes 5 ms.</summary>
public sealed class QueryDeadlineTests : DeskStory
{
    private const string Overdue = "the query has run for 9 s without an end: let it read less, or raise the time-out of the request";

    private int _runs;

    [Theory]
    [InlineData("desk", true)]
    [InlineData("chain", false)]
    [InlineData("orders", false)]
    public void An_endless_query_fails_for_good_and_the_group_serves_again(string name, bool runsOnce)
    {
        BeginWithCycle(name, runsOnce);

        var refusal = RefusalOf(Client(name).QueryAsync("top"));
        Cluster.Wait(2);

        Assert.Equal(Outcome.Failed, refusal.Outcome);
        Assert.EndsWith(Overdue, refusal.Message, StringComparison.Ordinal);
        Assert.Equal("", Submit(name, "link 3 4"));
        Assert.Equal(1, _runs);
    }

    [Theory, Gate]
    [InlineData("catch")]
    [InlineData("scan")]
    public void A_query_fails_also_when_it_catches_the_exception_or_stays_in_a_scan(string query)
    {
        BeginWithCycle("desk");

        Assert.EndsWith(Overdue, RefusalOf(Client("desk").QueryAsync(query)).Message, StringComparison.Ordinal);
    }

    [Theory, Gate]
    [MemberData(nameof(Targets))]
    public void A_client_that_waits_longer_gives_its_query_more_time_up_to_the_call_timeout(string name)
    {
        BeginWithCycle(name);
        RefusalOf(Client(name).QueryAsync("steps 2400"));
        Cluster.Wait(2);

        Assert.Equal("1", Cluster.Await(Client(name).QueryAsync("steps 2400", timeout: TimeSpan.FromSeconds(20))));
        Cluster.Wait(30);
        var refusal = RefusalOf(Client(name).QueryAsync("top", timeout: TimeSpan.FromHours(1)));
        Assert.Matches("has run for 27 s .* raise actors.call-timeout$", refusal.Message);
    }

    [Fact]
    public void A_query_that_follows_the_cycle_by_recursion_fails_and_ends_no_process()
    {
        BeginWithCycle("desk");

        var refusal = RefusalOf(Client("desk").QueryAsync("depth"));

        Assert.Contains("end its recursion", refusal.Message, StringComparison.Ordinal);
    }

    // A simulation has no thread that could keep a busy leader in its place.
    private static GroupSettings Patient(GroupSettings group)
    {
        var time = TimeSpan.FromSeconds(30);
        return group with { ElectionTimeout = time, KickAfter = 2 * time, MaxLagTime = 2 * time };
    }

    private void BeginWithCycle(string name, bool runsOnce = true)
    {
        var settings = SettingsOf(() => new Folders(this, runsOnce));
        var orders = settings.Keyspaces[0] with { Group = Patient };
        Begin(_ => settings with { Groups = [.. settings.Groups.Select(Patient)], Keyspaces = [orders] });
        Submit(name, "link 1 2");
        Submit(name, "link 2 1");
    }

    private sealed class Folders(QueryDeadlineTests test, bool runsOnce) : StateMachine<string, string>
    {
        private readonly Action _begin = () => test._runs++;
        private readonly Action<int> _work = ms => test.Cluster.Simulation.World.Block(TimeSpan.FromMilliseconds(ms).Ticks);

        protected override bool RunsOnce => runsOnce;

        private StateDictionary<string, string> Parents => Dictionary<string, string>("parents");

        protected override string Apply(string command)
        {
            switch (command.Split(' '))
            {
                case ["link", var folder, var parent]: Parents[folder] = parent; break;
                case ["top"]: return Climb(int.MaxValue);
                case ["steps", var steps]: return Climb(int.Parse(steps, null));
                case ["catch"]: return $"{Record.Exception(() => Climb(int.MaxValue))?.Message}";
                case ["scan"]: Scan(); break;
                case ["depth"]: return $"{DepthOf("1")}";
            }

            return "";
        }

        private int DepthOf(string folder) => Parents.TryGetValue(folder, out var parent) ? DepthOf(parent) + 1 : 0;

        private void Scan()
        {
            foreach (var _ in Parents)
                _work(9_100);
        }

        private string Climb(int steps)
        {
            _begin();
            var folder = "1";
            for (; steps > 0 && Parents.TryGetValue(folder, out var parent); steps--)
            {
                _work(5);
                folder = parent;
            }

            return folder;
        }
    }
}
