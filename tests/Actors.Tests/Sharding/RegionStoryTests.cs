using Actors.Clustering;
using Actors.Membership;
using Actors.Replication;
using Actors.Replication.KeyValue;
using Actors.Replication.Operations;
using Actors.Sharding;
using Actors.Swarms;
using Actors.Tests.BacklogTests;
using Actors.Tests.ClusteringTests;
using Actors.Typed;

namespace Actors.Tests.ShardingTests;

/// <summary>The regions of a cluster change. It has the keyspace <c>users</c>, and numbers its nodes as they start.</summary>
public sealed class RegionStoryTests : IDisposable
{
    private const string OneNodeInUs = "region us has 1 node (n4), and keyspace 'users' needs 2 there: start more, or correct actors.zone";
    private const string Broken = "keyspace 'users' breaks its promise survive = region";

    private SimCluster _cluster = null!;

    private IClusterAdmin Admin => _cluster["n1"].Admin;

    private Keyspace Users => _cluster["n1"].Node.Balancers[0].Keyspace;

    private ClusterReport Status => _cluster.Await(Admin.ExamineAsync());

    private List<string> Lines => Status is var status ? [.. status.Troubles.Select(trouble => trouble.Line), .. status.Warnings] : [];

    public void Dispose() => _cluster.Dispose();

    [Fact, Gate]
    public void The_last_node_of_a_third_region_leaves_only_by_force_and_the_status_warns_until_the_promise_holds_again()
    {
        Begin(Surviving, "eu", "us", "ap", "eu");
        NodeId[] last = [new("n3")];

        Assert.Equal(
            $"without n3, {Broken}, because each shard would stop if region eu were lost: start another node first, or add --force",
            Refusal(Admin.DecommissionAsync(last)));
        _cluster.Await(Admin.ForceDecommissionAsync(last));
        _cluster.Require("n3 leaves", () => _cluster.Await(Admin.GetDecommissionAsync("n3")).IsDone ? null : "it waits");
        _cluster["n3"].Stop();

        Assert.Equal([$"{Broken}: users.s1 would stop if region eu were lost"], Lines);
        Assert.Equal(Lines, _cluster["n2"].Node.Regions.Breaches);
        Assert.Equal(Lines, Region("us").Promises.Single().Breaches);
        Add("sa");
        AwaitCleanStatus();
        Assert.Contains("n5", _cluster.NodesOf("users.s1"), StringComparison.Ordinal);
    }

    [Fact, Gate]
    public void A_dead_node_of_a_third_region_is_decommissioned_with_a_warning()
    {
        Begin(Surviving, "eu", "us", "ap", "eu");
        _cluster["n3"].Stop();

        _cluster.Retire("n3");

        Assert.StartsWith($"without n3, {Broken}", _cluster.Await(Admin.GetDecommissionAsync("n3")).Warnings.Single());
        Assert.StartsWith(Broken, Lines.Single());
    }

    [Fact, Gate]
    public void A_leaving_copy_waits_for_the_other_node_of_its_region()
    {
        Begin(Surviving, "eu", "us", "ap", "eu", "ap");
        var (holder, other) = _cluster.NodesOf("users.s1").Contains("n3", StringComparison.Ordinal) ? ("n3", "n5") : ("n5", "n3");
        _cluster[other].Stop();
        Assert.EndsWith("--force", Refusal(Admin.DecommissionAsync([holder])));

        _cluster.Await(Admin.ForceDecommissionAsync([new NodeId(holder)]));
        _cluster.Wait(30);
        Assert.Contains(holder, _cluster.NodesOf("users.s1"), StringComparison.Ordinal);
        _cluster[other].Start();
        _cluster.Retire(holder);

        Assert.Contains(other, _cluster.NodesOf("users.s1"), StringComparison.Ordinal);
    }

    [Fact, Gate]
    public void A_region_gets_its_shard_when_its_second_node_comes_late_and_until_then_the_answer_and_the_status_name_it()
    {
        Begin(WithHomes, "eu", "eu", "eu");
        var before = Users.Map!.Version;
        Add("us");
        _cluster.Wait(75);

        Assert.Equal([OneNodeInUs], Lines);
        Assert.Equal((Outcome.Unavailable, OneNodeInUs), Put("us/bob"));
        Assert.Equal(before, Users.Map.Version);
        Add("us");
        AwaitWrite("us/bob");
        AwaitCleanStatus();
    }

    [Theory, Gate]
    [InlineData(true), InlineData(false)]
    public void A_keyspace_does_not_begin_in_a_region_with_one_node(bool hasHomes)
    {
        const string Line = "region us has 1 node (n3), and keyspace 'users' needs 2 there: start more, or correct actors.zone";
        Start(keyspace => hasHomes ? WithHomes(keyspace) : keyspace with { HomeRegion = "us" }, "eu", "eu", "us");
        _cluster.Wait(30);

        Assert.Equal([Line], Lines);
        Assert.Equal((Outcome.Unavailable, Line), Put("us/bob"));
        Add("us");
        AwaitWrite("us/bob");
        AwaitCleanStatus();
        Assert.Equal(["n3", "n4"], Region("us").Shards.SelectMany(shard => _cluster.NodesOf(shard.Value).Split(' ')).Distinct());
    }

    [Fact, Gate]
    public void One_start_with_a_mistyped_zone_is_named_and_changes_no_map()
    {
        Begin(WithHomes, "eu", "eu", "eu");
        var before = Users.Map!.Version;

        Restart("n2", "au");
        _cluster.Wait(70);
        Assert.StartsWith("region au has 1 node (n2)", Lines[0]);
        Assert.Equal("keyspace 'users' breaks its promise home = key: users.s1 is stored outside region eu, on n2", Lines[1]);
        Restart("n2", "eu");

        AwaitCleanStatus();
        Assert.Equal(before, Users.Map.Version);
    }

    [Theory, Gate]
    [InlineData(true), InlineData(false)]
    public void A_hand_over_that_an_older_release_began_for_one_node_blocks_no_split_and_ends(bool wasMistyped)
    {
        Begin(keyspace => WithHomes(keyspace) with { Shards = 0 }, "eu", "eu", "eu");
        Add("us");
        _cluster.Wait(5);
        _cluster.Await(Users.Table!.ChangeAsync(map => map.Extend("us", _cluster["n1"].Node.Balancers[0].Settings)));
        _cluster.Wait(75);
        Assert.Contains($"group users.s4 has not begun: {OneNodeInUs}", Lines);

        Add("eu");
        _cluster.Require("the new node gets a shard to lead", () => Users.Shards.Count == 4 ? null : "no split");
        Assert.Contains(Users.Map!.Moves, move => move.State is MoveState.GivenUp);
        if (wasMistyped)
            Restart("n4", "eu");
        else
            Add("us");

        AwaitWrite(wasMistyped ? "eu/ann" : "us/bob");
        AwaitCleanStatus();
        _cluster.Require("all hand-overs end", () => Users.Map.Moves.FirstOrDefault(move => move.IsUnderWay)?.ToString());
    }

    [Fact, Gate]
    public void A_shard_that_an_older_release_gave_to_one_node_names_its_region_until_it_begins()
    {
        Begin(WithHomes, "eu", "eu", "eu");
        Add("ap");
        _cluster.Wait(5);
        var settings = _cluster["n1"].Node.Balancers[0].Settings;
        _cluster.Await(Users.Table!.ChangeAsync(map => map.Extend("ap", settings).Decide(map.Version + 1, isTaken: true)));
        _cluster.Wait(10);

        var (outcome, error) = Put("ap/cho");
        Assert.Equal(Outcome.Unavailable, outcome);
        Assert.StartsWith("region ap has 1 node (n4), and keyspace 'users' needs 2 there", error);
        Assert.All(Lines, line => Assert.EndsWith(error, line));
        Add("ap");
        AwaitWrite("ap/cho");
    }

    [Fact, Gate]
    public void After_the_map_has_chosen_its_target_a_range_waits_for_it_and_the_status_says_so()
    {
        Begin(keyspace => WithHomes(keyspace) with { Copies = 1 }, "eu", "eu", "eu");
        Add("us");
        _cluster.Simulation.RunUntil(() => _cluster.Running.Any(HasDecided), TimeSpan.FromMinutes(1));
        _cluster["n4"].Stop();
        _cluster.Wait(90);

        Assert.Contains("the hand-over from users.s1 to users.s2 is decided, and its keys wait", string.Join('\n', Lines));
        Assert.Equal(Outcome.Ok, Put("eu/ann").Outcome);
        _cluster["n4"].Start();
        AwaitWrite("us/bob");
        AwaitCleanStatus();

        static bool HasDecided(SimMember member) => member.Node.Balancers[0].Keyspace.Map?.HasShardIn("us") is true;
    }

    [Theory, Gate]
    [InlineData("us"), InlineData("ap")]        // the last and the first range
    public void An_empty_region_is_closed_until_it_is_opened_and_its_nodes_can_leave(string region)
    {
        Begin(keyspace => WithHomes(keyspace) with { Shards = 0 }, "eu", "eu", "eu", region, region, region);
        AwaitWrite($"{region}/bob");
        AwaitWrite("eu/ann");
        _cluster.Require("each node leads a shard", () => Region(region).Shards.Count == 3 ? null : "no split");
        Assert.Equal(
            $"region {region} has keys in keyspace 'users', and stays open: first delete them, such as '{region}/bob'",
            Refusal(Admin.CloseRegionAsync(region)));
        Assert.Equal(
            $"keyspace 'users' needs 3 nodes in region {region}, and would have 0 without n4, n5, n6: "
            + $"first start 3 more there, or run 'actors regions close {region}'",
            Refusal(Admin.DecommissionAsync(["n4", "n5", "n6"])));

        _cluster.Await(new KeyValueClient(Users.Keys).TryDeleteAsync($"{region}/bob"));
        _cluster.Await(Admin.CloseRegionAsync(region));
        _cluster.Await(Admin.CloseRegionAsync(region));
        _cluster.Retire("n4", "n5", "n6");
        Add(region, region);
        _cluster.Wait(30);

        Assert.True(Region(region) is { IsClosed: true, Shards: [], Promises: [] });
        Assert.Equal(
            (Outcome.Failed, $"region {region} of keyspace 'users' is closed: use one of eu, or run 'actors regions open {region}'"),
            Put($"{region}/bob"));
        Assert.StartsWith("eu is the last region of keyspace 'users'", Refusal(Admin.CloseRegionAsync("eu")));
        AwaitCleanStatus();
        _cluster.Await(Admin.OpenRegionAsync(region));
        var early = _cluster.Running.Select(member => new KeyValueClient(member.Node.Replication.FindKeyspace("users")!.Keys))
            .Select(keys => keys.TryPutAsync($"{region}/bob", "early")).ToList();
        Assert.All(early, put => Assert.Equal(Outcome.Unavailable, _cluster.Await(put).Outcome));
        AwaitWrite($"{region}/bob");
        Assert.True(_cluster.Await(new KeyValueClient(Users.Keys).TryGetAsync("eu/ann")).Found);
    }

    [Fact, Gate]
    public void A_keyspace_that_begins_later_leaves_a_closed_region_out()
    {
        Begin(WithHomes, "eu", "eu", "eu", "us", "us");
        AwaitCleanStatus();
        _cluster.Await(Admin.CloseRegionAsync("us"));

        foreach (var member in _cluster.Members)
        {
            var users = member.Settings.Keyspaces[0];
            member.Settings = member.Settings with { Keyspaces = [users, users with { Name = "later", Shards = 2 }] };
            member.Start();
            _cluster.Wait(3);
        }

        AwaitCleanStatus();
        Assert.True(Region("us") is { IsClosed: true, Shards: [] });
    }

    [Fact, Gate]
    public void An_unknown_region_cannot_be_closed()
    {
        Begin(WithHomes, "eu", "eu", "eu");

        Assert.Throws<KeyNotFoundException>(() => _cluster.Await(Admin.CloseRegionAsync("su")));
    }

    [Fact, Gate]
    public void The_home_of_a_whole_keyspace_cannot_be_closed()
    {
        Begin(keyspace => keyspace with { HomeRegion = "eu" }, "eu", "eu", "us");

        Assert.StartsWith("keyspace 'users' has home = eu", Refusal(Admin.CloseRegionAsync("eu")));
    }

    [Fact, Gate]
    public void The_refusal_to_close_a_region_names_a_shard_key_of_a_state_machine()
    {
        Begin(keyspace => WithHomes(keyspace) with { StateMachine = () => new Diary(1) }, "eu", "eu", "eu", "us", "us");
        _cluster.Await(new TypedGroup<string, string>(Users.Of("eu/ann"u8.ToArray())).SubmitAsync("note a"));
        _cluster.Await(new TypedGroup<string, string>(Users.Of("us/bob"u8.ToArray())).SubmitAsync("note b"));

        Assert.EndsWith("such as 'us/bob'", Refusal(Admin.CloseRegionAsync("us")));
    }

    [Theory, Gate]
    [InlineData(0), InlineData(3)]
    public void A_lost_region_is_named_and_begins_again_with_two_nodes(int copies)
    {
        Begin(keyspace => WithHomes(keyspace) with { Copies = copies }, "eu", "eu", "eu");
        Add("us", "us");
        AwaitWrite("us/bob");
        _cluster.Wait(30);
        NodeId[] lost = [new("n4"), new("n5")];
        Array.ForEach(lost, node => _cluster[node.Value].Stop());
        _cluster.Wait(20);
        Assert.Equal(lost, Region("us").Down);
        Assert.Empty(Region("eu").Down);

        Assert.Equal(TooFew(have: 0), Refusal(Admin.DecommissionAsync(lost, isDead: true)));
        Add("us");
        _cluster.Wait(10);
        Assert.Equal(TooFew(have: 1), Refusal(Admin.DecommissionAsync(lost, isDead: true)));
        Add("us");
        _cluster.Wait(10);
        _cluster.Await(Admin.DecommissionAsync(lost, isDead: true));
        _cluster.Require("the dead nodes leave", () =>
        {
            foreach (var plan in _cluster.Await(Admin.PlanLossesAsync()).Plans)
                _cluster.Await(Admin.AcceptLossAsync(plan));
            return _cluster.Root.Draining is [var node, ..] ? $"{node} waits: {string.Join("; ", Lines)}" : null;
        });

        AwaitWrite("us/bob");
        Assert.Equal(copies == 0 ? [] : ["keyspace 'users' breaks its promise home = key: users.s2 has 2 of 3 copies"], Lines);

        static string TooFew(int have) =>
            $"keyspace 'users' needs 2 nodes in region us, and would have {have} without n4, n5: first start {2 - have} more there";
    }

    [Fact, Gate]
    public void A_dead_node_of_a_region_that_serves_needs_a_new_one_in_that_region()
    {
        Begin(WithHomes, "eu", "eu", "eu", "us", "us", "us");
        _cluster["n6"].Stop();
        _cluster.Wait(10);

        Assert.Equal(
            "keyspace 'users' needs 3 nodes in region us, and would have 2 without n6: first start 1 more there",
            Refusal(Admin.DecommissionAsync(["n6"], isDead: true)));
    }

    [Fact, Gate]
    public void A_mistyped_home_is_named_with_the_known_regions_until_it_is_corrected()
    {
        const string Line = "keyspace 'users' has home = uss, but no node is in that region: "
            + "set home to one of eu, us, or start nodes with actors.zone = uss";
        Start(keyspace => keyspace with { HomeRegion = "uss" }, "eu", "us", "us");
        var client = NewClient();
        _cluster.Wait(30);

        Assert.Equal([Line], Lines);
        Assert.Equal((Outcome.Unavailable, Line), Put("bob"));
        Assert.Equal((Outcome.Unavailable, Line), Put("bob", client));
        foreach (var member in _cluster.Members)
        {
            member.Settings = member.Settings with { Keyspaces = [member.Settings.Keyspaces[0] with { HomeRegion = "us" }] };
            member.Start();
            _cluster.Wait(3);
        }

        AwaitWrite("bob", client);
        AwaitCleanStatus();
    }

    [Fact, Gate]
    public void A_client_node_gets_the_answer_that_names_a_region_with_one_node()
    {
        Begin(WithHomes, "eu", "eu", "eu");
        var client = NewClient();
        AwaitWrite("eu/ann", client);
        Add("us");
        _cluster.Wait(10);

        Assert.Equal((Outcome.Unavailable, OneNodeInUs), Put("us/bob", client));
        Assert.Equal(Outcome.Failed, Put("su/bob", client).Outcome);
        Add("us");
        AwaitWrite("us/bob", client);
    }

    private static KeyspaceSettings WithHomes(KeyspaceSettings keyspace) => keyspace with { HasHomes = true };

    private static KeyspaceSettings Surviving(KeyspaceSettings keyspace) => keyspace with { SurvivesRegion = true, Group = same => same };

    private void Start(Func<KeyspaceSettings, KeyspaceSettings> promise, params string[] regions)
    {
        var settings = SimSettings.Of(3).WithKeyspace("users", shards: 1);
        _cluster = new SimCluster(1, settings with { Keyspaces = [promise(settings.Keyspaces[0])] });
        Add(regions);
    }

    private void Begin(Func<KeyspaceSettings, KeyspaceSettings> promise, params string[] regions)
    {
        Start(promise, regions);
        _cluster.Wait(30);
        AwaitCleanStatus();
    }

    private void Add(params string[] regions)
    {
        foreach (var region in regions)
        {
            var name = $"n{_cluster.Members.Count + 1}";
            _cluster.Add(name, _cluster.Settings with { Zone = $"{region}/{name}" });
        }
    }

    private void Restart(string node, string zone)
    {
        _cluster[node].Settings = _cluster[node].Settings with { Zone = zone };
        _cluster[node].Start();
    }

    private RegionStatus Region(string name) => _cluster.Await(Admin.RegionsAsync()).Single(region => region.Name == name);

    private KeyValueClient NewClient()
    {
        var pod = new SimClientNode(_cluster, "pod", () => ["n1"]);
        _cluster.Wait(1);
        return new KeyValueClient(pod.Client.Node.Replication.Keyspace("users").Keys);
    }

    private (Outcome Outcome, string Error) Put(string key, KeyValueClient? client = null)
    {
        var result = _cluster.Await((client ?? new KeyValueClient(Users.Keys)).TryPutAsync(key, "1"));
        return (result.Outcome, result.Error);
    }

    private void AwaitWrite(string key, KeyValueClient? client = null) =>
        _cluster.Require($"{key} is written", () => Put(key, client) is (not Outcome.Ok, var why) ? why : null);

    private void AwaitCleanStatus() => _cluster.Require("the status is clean", () => Lines.FirstOrDefault());

    private string Refusal(Task order)
    {
        var refusal = Assert.Throws<OperationFailedException>(() => _cluster.Await(order));
        Assert.Equal(Outcome.Failed, refusal.Outcome);
        return refusal.Message;
    }
}
