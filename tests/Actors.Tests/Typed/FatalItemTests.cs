using Actors.Replication;
using Actors.Tests.ClusteringTests;
using Actors.Tests.StorageTests;
using Actors.Typed;
using Akka.Actor;

namespace Actors.Tests.TypedTests;

/// <summary>One word kills the node that runs it. A supervisor starts the node again, with its marks as they were at that moment.</summary>
public sealed class FatalItemTests : DeskStory
{
    private const string Blame = @"it has killed or hung n\d and n\d in the state machine Desk: deploy corrected code$";

    private readonly TemporaryFolder _folder = new();
    private readonly Dictionary<string, RunningCalls> _calls = [];
    private readonly List<string> _deaths = [];
    private Func<string, bool> _isFatal = word => word == "fatal";
    private bool _hangs;

    public FatalItemTests() => Begin(node => SettingsOf(() => new Desk(word => Run(node, word))) with
    {
        Parts = parts => parts with { Environment = shipped => shipped with { RunningCalls = Open(node) } },
    });

    [Theory, Gate]
    [MemberData(nameof(Targets))]
    public void A_command_is_refused_after_it_has_killed_two_nodes(string name)
    {
        for (var attempt = 0; attempt < 2; attempt++)       // the client may die with the first node
        {
            _ = Client(name).SubmitAsync("fatal", "token");
            Supervise();
        }

        Assert.Matches(Blame, RefusalOf(Client(name).SubmitAsync("fatal", "token")).Message);
        ShouldServe(name);
    }

    [Theory, Gate]
    [InlineData("desk", "later fatal", "fatal")]
    [InlineData("chain", "later fatal", "fatal")]
    [InlineData("orders", "later fatal", "fatal")]
    [InlineData("desk", "send orders fatal", "fatal")]
    [InlineData("orders", "send chain fatal", "fatal")]
    [InlineData("orders", "send desk refuse it", "returned")]
    public void A_timer_message_or_return_is_parked_after_it_has_killed_two_nodes(string name, string command, string fatal)
    {
        _isFatal = word => word == fatal;
        _ = Client(name).SubmitAsync(command);
        Supervise();

        Assert.Matches(Blame, Assert.Single(Cluster.Await(Admin.ListBacklogAsync(name, BacklogList.Parked))).Text);
        ShouldServe(name);
    }

    [Fact, Gate]
    public void The_batch_of_a_projection_is_blamed_although_each_try_has_another_fence_and_other_bytes()
    {
        _ = CommitAsync(1);
        Supervise();
        _ = CommitAsync(2);
        Supervise();

        Assert.True(Applied.IsBlame(Cluster.Await(CommitAsync(3))));
        ShouldServe("desk");

        Task<GroupReply> CommitAsync(long number)
        {
            var fence = new SliceFence("totals", 0, number);
            Cluster.Await(Target("desk").TrySubmitAsync(ProjectedState.Begin(ProjectStep.Open, fence).Memory));
            var commit = ProjectedState.Begin(ProjectStep.Commit, fence);
            commit.Text($"offset{number}");
            commit.Text("\"harmless\"");
            commit.Text("\"fatal\"".PadRight(10 + (int)number));
            return Target("desk").TrySubmitAsync(commit.Memory);
        }
    }

    [Fact, Gate]
    public void Equal_timers_that_each_ran_at_the_death_of_one_node_are_not_blamed()
    {
        for (var deaths = 1; deaths <= 3; deaths++)
        {
            _isFatal = _ => _deaths.Count < deaths;
            Submit("desk", "later x");
            Supervise();
        }

        Assert.Equal(3, _deaths.Count);
        Assert.Equal("x x x", NotesOf("desk"));
    }

    [Theory, Gate]
    [InlineData(true)]
    [InlineData(false)]
    public void A_query_is_refused_after_it_has_hung_two_nodes_but_not_after_it_ran_at_two_other_deaths(bool hangs)
    {
        _hangs = hangs;
        _isFatal = word => word == "peek" && _deaths.Count < 2;
        while (_deaths.Count < 2)
        {
            _ = Client("desk").QueryAsync("peek");
            Supervise();
        }

        var query = Client("desk").QueryAsync("peek");
        if (hangs)
            Assert.Matches(Blame, RefusalOf(query).Message);
        else
            Assert.Equal("peek", Cluster.Await(query));
        ShouldServe("desk");
    }

    protected override void Dispose(bool disposing)
    {
        base.Dispose(disposing);
        foreach (var calls in _calls.Values)
            calls.Dispose();
        _folder.Dispose();
    }

    private void ShouldServe(string name)
    {
        Assert.InRange(_deaths.Count, 2, 3);
        Submit(name, "next");
        Assert.Equal("next", NotesOf(name));
        ShouldAgree();
    }

    private void Supervise()
    {
        for (var second = 1; second <= 40; second++)
        {
            Cluster.Wait(1);
            foreach (var member in Cluster.Members)
            {
                if (member.IsUp)
                    member.Node.Replicas.Tell(WatchdogTick.Instance, ActorRefs.NoSender);
                else if (second % 4 == 0)
                    member.Start();
            }
        }
    }

    private string Run(string node, string word)
    {
        if (!_isFatal(word) || !Cluster[node].IsUp)
            return word;
        if (_hangs)
            Assert.NotNull(_calls[node].FindHang(ticks: 0));
        var marks = FileOf(node);
        _deaths.Add(node);
        File.Copy(marks, FileOf(node));
        Cluster[node].Stop();
        return word;
    }

    private string FileOf(string node) => Path.Combine(_folder.Root, $"{node}-{_deaths.Count(dead => dead == node)}");

    private RunningCalls Open(string node)
    {
        _calls.GetValueOrDefault(node)?.Dispose();
        return _calls[node] = new RunningCalls(FileOf(node));
    }
}
