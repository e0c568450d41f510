using Actors.Hosting.Http.Recording;
using Actors.Membership;
using Actors.Replication;
using CsCheck;

namespace Actors.Tests.NodeTests;

/// <summary>The events that a node writes, and how those of all nodes become one history.</summary>
public sealed class HistoryTests : IDisposable
{
    private const long Now = 1_800_000_000_000;

    private readonly string _folder = Directory.CreateTempSubdirectory("actors-history-").FullName;
    private readonly Clock _clock = new();
    private readonly Story _story = new();

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Fact]
    public void A_failover_is_told_with_the_node_that_led_before_and_its_silence()
    {
        Add(1, ReplicaRole.Backup, "n1", "n1 n2 n3");
        Add(5_000, ReplicaRole.Candidate, "", "n1 n2 n3", silence: 240);
        Add(5_010, ReplicaRole.Primary, "n2", "n1 n2 n3", silence: 260);
        Add(6_000, ReplicaRole.Primary, "n2", "n2 n3");
        Add(20_000, ReplicaRole.Primary, "n2", "n1 n2 n3");

        Assert.Equal(
            [
                new Event(5_010, "leader", "n2", "n2 became the primary of stock in place of n1, which had been silent for 0.26 s."),
                new Event(6_000, "left", "n1", "n1 was left out of stock."),
                new Event(20_000, "joined", "n1", "n1 is a member of stock."),
            ],
            _story.Take(30_000));
        Assert.Empty(_story.Take(40_000));
    }

    [Fact]
    public void Groups_that_change_together_share_an_event()
    {
        foreach (var group in Enumerable.Range(0, 300))
        {
            Add(group, ReplicaRole.Backup, "n1", "n1 n2", $"g{group}");
            Add(5_000 + group, ReplicaRole.Primary, "n2", "n1 n2", $"g{group}", silence: group == 7 ? 250 : 4_000);
            Assert.Empty(_story.Take(5_000 + group));
        }

        var told = Assert.Single(_story.Take(6_000));
        Assert.Equal("n2 became the primary of 300 groups in place of n1, which had been silent for 0.25 s.", told.Text);
    }

    [Fact]
    public void A_chain_that_loses_its_middle_is_told()
    {
        Add(1, ReplicaRole.Head, "n2", "n2 n1 n3");
        Add(9_000, ReplicaRole.Sealed, "n2", "n2 n1 n3");
        Add(9_001, ReplicaRole.Head, "n2", "n2 n3");

        Assert.Equal(["n2 became the head of stock.", "n1 was left out of stock."], _story.Take(20_000).Select(each => each.Text));
    }

    [Fact, Gate]
    public void A_hand_over_is_not_told_as_a_silence()
    {
        using var witnesses = new Witnesses("handed-over");
        using var run = new ReplicationTests.Story(3, settings => settings with { Id = witnesses.Group }).Begin();
        var (first, second) = (run.Primary, run.Backup);

        Assert.Equal("", run.Transfer(first, second));
        run.Repeatedly(() => run.Primary == second);

        Assert.Equal($"{second} became the primary of handed-over, because {first} handed over.", witnesses.Take()[^1]);
    }

    [Fact]
    public void A_view_that_is_not_committed_leaves_nobody_out()
    {
        var primary = StandingOf(ReplicaRole.Primary, "n2", "n1 n2 n3", "stock");
        _story.Add(primary, at: 1, silence: null);

        _story.Add(primary with { Members = [new NodeId("n2")] }, at: 1_000, silence: null);

        Assert.Equal(["n2 became the primary of stock."], _story.Take(20_000).Select(each => each.Text));
    }

    [Fact]
    public void Nodes_that_hear_the_same_events_in_any_order_have_the_same_history()
    {
        var events = Gen.Select(Gen.Int[0, 5], Gen.Int[1, 3], Gen.Bool, (age, length, isShared) =>
            new Event(Now - age, "left", "n1", new string('a', length)) { Subject = isShared ? "run" : null });

        events.Array.Sample(all =>
        {
            var (one, other) = (NewHistory(), NewHistory());
            one.Merge(all);
            other.Merge([.. Enumerable.Reverse(all), .. all]);
            Assert.Equal(one.Events, other.Events);
            Assert.InRange(one.Events.Count(each => each.Subject is not null), 0, 1);
        });
    }

    [Fact]
    public void The_history_survives_a_restart_for_15_minutes_and_a_damaged_file_is_an_empty_one()
    {
        var history = NewHistory();
        history.Add("trial", "n1", "n1 was cut off.");
        history.Merge([new Event(Now - 60_000, "evicted", "n2", "n2 was evicted.") { Subject = "run" }]);
        history.Save();

        Assert.Equal(history.Events, NewHistory().Events);
        _clock.Milliseconds += 14 * 60_000;
        Assert.Equal(["n1 was cut off."], NewHistory().Events.Select(each => each.Text));
        File.WriteAllText(History.PathIn(_folder), "[{}");
        Assert.Empty(NewHistory().Events);
    }

    [Fact]
    public void An_old_event_that_a_node_has_just_heard_of_is_passed_on()
    {
        var history = NewHistory();
        var old = new Event(Now - 60_000, "left", "n2", "n2 was left out of stock.");

        history.Merge([old]);

        Assert.Equal([old], history.HeardSince(Now - 1_000));
        Assert.Empty(history.Own);
    }

    [Fact]
    public void The_longest_wait_during_a_failover_is_told_once_and_a_slow_handler_is_not()
    {
        var (history, waits) = (NewHistory(), new CallerWaits("n2"));
        waits.Add(Now - 100_000, TimeSpan.FromSeconds(20));
        history.Merge([new Event(Now - 9_000, "leader", "n2", "n2 became the primary of stock.")]);
        waits.Add(Now - 8_500, TimeSpan.FromSeconds(0.67));
        waits.Add(Now, TimeSpan.FromSeconds(9.9));

        Assert.Null(waits.Take(Now + 1_000, history));
        Assert.Equal("Callers at n2 waited up to 9.90 s.", waits.Take(Now + 5_000, history)?.Text);
        Assert.Null(waits.Take(Now + 6_000, history));
    }

    private static Standing StandingOf(ReplicaRole role, string leader, string members, string group) => new(
        new GroupId(group), new NodeId("n2"), role, default, leader.Length > 0 ? new NodeId(leader) : default,
        [.. members.Split(' ').Select(member => new NodeId(member))]);

    private void Add(long at, ReplicaRole role, string leader, string members, string group = "stock", int? silence = null) =>
        _story.Add(StandingOf(role, leader, members, group), at, silence is { } time ? TimeSpan.FromMilliseconds(time) : null);

    private History NewHistory() => new(History.PathIn(_folder), _clock);

    private sealed class Clock : TimeProvider
    {
        public long Milliseconds { get; set; } = Now;

        public override DateTimeOffset GetUtcNow() => DateTimeOffset.FromUnixTimeMilliseconds(Milliseconds);
    }

    /// <summary>The stories of the nodes of one simulated group. Other tests have replicas too.</summary>
    private sealed class Witnesses : IDisposable
    {
        private readonly Dictionary<NodeId, Story> _stories = [];
        private long _count;

        public Witnesses(string group)
        {
            Group = new GroupId(group);
            Standing.Changed += Add;
        }

        public GroupId Group { get; }

        public List<string> Take() =>
            [.. _stories.Values.SelectMany(story => story.Take(long.MaxValue)).OrderBy(each => each.At).Select(each => each.Text)];

        public void Dispose() => Standing.Changed -= Add;

        private void Add(Standing standing)
        {
            if (standing.Group != Group)
                return;
            _stories.TryAdd(standing.Node, new Story());
            _stories[standing.Node].Add(standing, ++_count, TimeSpan.FromMilliseconds(40));
        }
    }
}
