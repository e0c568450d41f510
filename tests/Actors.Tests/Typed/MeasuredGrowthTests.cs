using Actors.TestKit;
using Actors.Tests.ClusteringTests;
using Actors.Typed;

namespace Actors.Tests.TypedTests;

/// <summary>All disks are full. The class marks only the commands that begin with "marked".</summary>
public sealed class MeasuredGrowthTests : DeskStory
{
    [Theory, Gate]
    [MemberData(nameof(Targets))]
    public void The_measured_growth_decides_on_a_command_of_a_class_that_runs_once(string name)
    {
        BeginFull(name, runsOnce: true, "put a 5000", "put b 5000", "put c 5000", "tick");
        var lastIndex = LastIndexOf(name);

        ShouldBeRefused(name, "put d 10");
        ShouldBeRefused(name, "put a 5000");
        Assert.Equal(lastIndex, LastIndexOf(name));
        ShouldBeRefused(name, "marked put d 2000");

        Submit(name, "remove a");
        Submit(name, "put b 4000");
        Submit(name, "marked put e 10");
        Assert.Equal("b c e 2", Submit(name, "tick"));
        ShouldAgree();
    }

    [Fact]
    public void A_token_counts_as_growth_and_its_repetition_gets_the_first_reply()
    {
        Begin(_ => SettingsOf(() => new Shelf(runsOnce: true)));
        var first = Cluster.Await(Client("desk").SubmitAsync("put a 5000", "first"));
        LeaveFree(0.9);

        Assert.Equal(first, Cluster.Await(Client("desk").SubmitAsync("put a 5000", "first")));
        Assert.True(RefusalOf(Client("desk").SubmitAsync("show", "second")).IsDiskFull);
        Assert.Equal("0", Cluster.Await(Client("desk").SubmitAsync("remove a", "second")));
    }

    [Theory, Gate]
    [InlineData("orders", true, "remove a")]
    [InlineData("chain", true, "remove a")]
    [InlineData("orders", false, "marked remove a")]
    [InlineData("chain", false, "marked remove a")]
    public void A_timer_that_adds_no_data_runs_while_the_others_wait(string name, bool runsOnce, string removal)
    {
        BeginFull(name, runsOnce, "put a 5000", "later 1 put b 500", "later 2 send put c 500", $"later 3 {removal}");

        Cluster.Wait(15);
        Assert.Equal("0", NotesOf(name));

        LeaveFree(10);
        Cluster.Wait(5);
        Assert.Equal(name is "orders" ? "b c 0" : "b 0", NotesOf(name));
        ShouldAgree();
    }

    [Fact, Gate]
    public void The_last_half_of_the_reserve_is_only_for_marked_commands()
    {
        BeginFull("desk", runsOnce: true, "put a 5000", "put b 5000");
        LeaveFree(0.4);

        ShouldBeRefused("desk", "remove a");
        Assert.Equal("b 0", Submit("desk", "marked remove a"));
    }

    private void BeginFull(string name, bool runsOnce, params string[] commands)
    {
        Begin(_ => SettingsOf(() => new Shelf(runsOnce)));
        Array.ForEach(commands, command => Submit(name, command));
        LeaveFree(0.9);
    }

    private void LeaveFree(double reserves)
    {
        foreach (var member in Cluster.Members)
            SimVolume.LeaveFree(Cluster.Simulation, member.Machine, reserves);
        Cluster.Wait(2);
    }

    private void ShouldBeRefused(string name, string command) => Assert.True(RefusalOf(Client(name).SubmitAsync(command)).IsDiskFull);

    private long LastIndexOf(string name) =>
        Cluster.Await(Admin.StatusAsync(Cluster.GroupOf(name, "o1"))).Max(replica => replica.LastIndex);

    /// <summary>Each reply has the keys and the number of ticks.</summary>
    private sealed class Shelf(bool runsOnce) : MessagingStateMachine<string, string>
    {
        protected override bool RunsOnce => runsOnce;

        private StateDictionary<string, string> Items => Dictionary<string, string>("items");

        protected override bool AddsData(string command) => !command.StartsWith("marked", StringComparison.Ordinal);

        protected override string Apply(string command)
        {
            switch (command.Split(' '))
            {
                case ["marked", .. var words]: return Apply(string.Join(' ', words));
                case ["put", var key, var size]: Items[key] = new string('x', int.Parse(size, null)); break;
                case ["remove", var key]: Items.Remove(key); break;
                case ["tick"]: Counter("ticks").Add(1); break;
                case ["send", .. var words]: Send("orders", "o1", string.Join(' ', words)); break;
                case ["later", var turn, .. var words]:
                    Schedule(turn, TimeSpan.FromSeconds(5 + int.Parse(turn, null)), string.Join(' ', words));
                    break;
            }

            return string.Join(' ', Items.Keys.Append($"{Counter("ticks").Value}"));
        }
    }
}
