using Actors.Broadcast;
using Actors.Clustering;
using Actors.Hosting;
using Actors.Membership;
using Actors.Replication;
using Actors.Replication.KeyValue;
using Actors.Swarms;
using Akka.Configuration;

namespace Actors.Tests.ClusteringTests;

/// <summary>Groups with the defaults of a real settings file, in a cluster that is no longer on its initial nodes.</summary>
public sealed class LaterGroupsStoryTests : IDisposable
{
    private const string Lossy = "groups.cache { durability = memory, commit = one, reads = stale }";
    private const string ByLog = "broadcast.news { reliability = uniform, ordering = total, ordered-by = log }";

    private readonly Dictionary<NodeId, Catalog> _catalogs = [];
    private SimCluster _cluster = null!;
    private NodeSettings _file = null!;

    public static TheoryData<int> Seeds => [.. Enumerable.Range(1, 4)];

    private SimMember Last => _cluster.Running.Last();

    [Theory, Gate]
    [InlineData(1, "")]
    [InlineData(3, "n1 n2 n3")]
    public void Added_and_created_groups_get_three_copies_and_serve_after_a_restart_of_all_nodes(int initial, string retired)
    {
        Begin(initial, retired);
        RollOut($"{Lossy} \n groups.chain.protocol = chain, keyspaces.orders.shards = 2");
        Create("made-cache", new() { ["durability"] = "memory", ["commit"] = "one", ["reads"] = "stale" });
        Create("made-chain", new() { ["protocol"] = "chain" });
        _cluster.Started += (member, _) => AddAsJournalDoes(member);
        _cluster.Running.ToList().ForEach(AddAsJournalDoes);
        ShouldServe("first");
        Assert.All(_cluster.Root.Groups.Values, group => Assert.Equal(3, group.Nodes.Count));
        Assert.All(_cluster.Await(Last.Admin.ExamineAsync()).Groups, group => Assert.Equal(group with { Survives = 1 }, group));

        RestartAll();
        ShouldServe("second");

        void AddAsJournalDoes(SimMember member) =>
            member.Node.AddGroup(_file.LaterGroup(new GroupId("journal"), () => new KeyValueMachine(), SimSettings.Patient));
    }

    [Theory, Gate]
    [InlineData("", false)]
    [InlineData("min-in-view = 1", true)]
    public void A_chain_in_a_cluster_that_has_grown_from_one_node_writes_to_one_copy_only_on_request(string setting, bool writes)
    {
        Begin(1, "", added: 4);
        RollOut($"groups.chain {{ protocol = chain \n {setting} }}");
        _cluster.Settle();

        foreach (var node in _cluster.NodesOf("chain").Split(' ')[..2])
            _cluster[node].Stop();
        _cluster.Wait(10);

        var put = new KeyValueClient(Last.Node.Replication.Group(new GroupId("chain"))).TryPutAsync("k", "v");
        Assert.Equal(writes, _cluster.Await(put).Outcome is Outcome.Ok);
    }

    [Theory, Gate]
    [InlineData("", false)]
    [InlineData("min-in-view = 1", true)]
    public void A_chain_that_began_on_one_node_writes_to_one_of_three_copies_only_on_request(string setting, bool writes)
    {
        Begin(1, "", added: 0, first: $"groups.chain {{ protocol = chain \n {setting} }}");
        ShouldServe("alone");
        foreach (var node in (string[])["x1", "x2", "x3", "x4"])
            _cluster.Add(node);
        _cluster.Settle();
        var stopped = _cluster.NodesOf("chain").Split(' ')[..2];

        foreach (var node in stopped)
            _cluster[node].Stop();
        _cluster.Wait(10);

        var put = new KeyValueClient(Last.Node.Replication.Group(new GroupId("chain"))).TryPutAsync("k", "v");
        Assert.Equal(writes, _cluster.Await(put).Outcome is Outcome.Ok);
        Assert.Equal(writes, !Troubles().Exists(line => line.Contains("has 1 of at least 2 members", StringComparison.Ordinal)));
        _cluster[stopped[0]].Start();
        _cluster[stopped[1]].Start();
        ShouldServe("again");
    }

    [Fact]
    public void A_lossy_group_grows_with_its_cluster_and_outlives_its_first_node()
    {
        Begin(1, "n1", first: Lossy);
        Assert.Equal("x1 x2 x3", _cluster.NodesOf("cache"));

        RestartAll();
        ShouldServe("again");
    }

    [Theory, Gate]
    [MemberData(nameof(Seeds))]
    public void A_lossy_group_becomes_whole_when_nodes_restart_during_its_move(int seed)
    {
        Begin(3, "", first: Lossy, seed: seed);
        var random = new Random(seed);
        _cluster.Await(Last.Admin.DecommissionAsync(SimSettings.Names(3)));
        for (var i = 0; i < 3; i++)
        {
            _cluster.Wait(4 * random.NextDouble());
            _cluster.Running.Where(_ => seed % 2 == 0 || random.Next(2) == 0).ToList().ForEach(member => member.Start());
        }

        _cluster.Wait(5);
        _cluster.Retire("n1", "n2", "n3");
        ShouldServe("moved");
    }

    [Theory, Gate]
    [InlineData("")]
    [InlineData("groups.cache.members = [n1, n2, n3]")]
    [InlineData("groups.cache.copies = 1")]
    public void A_lossy_group_begins_again_when_its_missing_node_is_declared_dead(string setting)
    {
        Begin(3, "", added: 1, first: $"{Lossy} \n {setting}");
        var dead = _cluster.NodesOf("cache").Split(' ')[0];
        _cluster[dead].Stop();
        RestartAll();
        Assert.Equal([$"group cache waits for {dead}; if a machine is gone: actors nodes decommission --dead NAME"], Troubles());

        _cluster.Retire(dead);
        ShouldServe("again");
    }

    [Theory, Gate]
    [InlineData("n1 n2")]
    [InlineData("n1 n2 n3")]
    public void Other_nodes_found_a_broadcast_group_with_agreed_views_in_place_of_those_that_are_gone(string retired)
    {
        Begin(3, retired);
        RollOut("broadcast.news.views = agreed");
        ShouldDeliverAtThreeMembers();

        RestartAll();
        ShouldDeliverAtThreeMembers();
    }

    [Theory, Gate]
    [InlineData("broadcast.news { }", "n1 n2 n3")]
    [InlineData(ByLog, "n1 n2")]
    public void A_broadcast_group_whose_fixed_members_are_gone_names_the_setting_that_helps(string group, string retired)
    {
        Begin(3, retired);
        RollOut(group);
        Assert.Contains("(actors.broadcast.news.all-nodes = on), or other members", Troubles()[0], StringComparison.Ordinal);

        RollOut($"{group} \n broadcast.news.members = [x1, x2, x3]");
        ShouldDeliverAtThreeMembers();
        Assert.Empty(Troubles());
        Assert.All(_cluster.Root.Groups.Values, each => Assert.Equal(3, each.Nodes.Count));

        RestartAll();
        ShouldDeliverAtThreeMembers();
    }

    [Fact, Gate]
    public void A_broadcast_group_that_a_log_orders_takes_other_members_before_a_decommission()
    {
        Begin(3, "", first: ByLog);
        RollOut($"{ByLog} \n broadcast.news.members = [n2, n3, x3]");
        _cluster.Retire("n1");
        ShouldDeliverAtThreeMembers();
    }

    public void Dispose() => _cluster.Dispose();

    private static IBroadcastGroup NewsAt(SimMember member) => member.Node.Broadcast!.Group(new GroupId("news"));

    private void Begin(int initial, string retired, int added = 3, string first = "", int seed = 1)
    {
        _cluster = new SimCluster(seed, SimSettings.Of(initial));
        _cluster.Started += (member, _) =>
        {
            member.Node.StartBroadcast(_file.BroadcastGroups);
            _catalogs[member.Name] = member.Node.StartCatalog(new DefinitionReader(_file), Akka.Event.NoLogger.Instance);
        };
        Read(first);
        _cluster.Begin();
        for (var i = 1; i <= added; i++)
            _cluster.Add($"x{i}");
        _cluster.Settle();
        if (retired.Length > 0)
            _cluster.Retire(retired.Split(' '));
    }

    private void Read(string groups)
    {
        _file = ReplicationOptions.Read(ConfigurationFactory.ParseString($$"""
            actors {
              cluster = shop, node = any, data-directory = unused
              initial-nodes = [{{string.Join(", ", _cluster.Settings.InitialNodes)}}]
              groups.default { }
              {{groups}}
            }
            """)).Validated();
        _cluster.Settings = _cluster.Settings with
        {
            Groups = [.. _file.Groups.Where(group => !group.HasDefaultMembers).Select(SimSettings.Patient)],
            Keyspaces = _file.Keyspaces,
            Broadcast = _file.BroadcastGroups.FirstOrDefault(group => group.MayJoin is not null),
        };
    }

    private void RollOut(string groups)
    {
        Read(groups);
        foreach (var member in _cluster.Running.ToList())
        {
            member.Settings = _cluster.Settings;
            member.Start();
            _cluster.Wait(8);
        }
    }

    private void RestartAll()
    {
        _cluster.Running.ToList().ForEach(member => member.Start());
        _cluster.Wait(15);
    }

    private void Create(string name, Dictionary<string, string> settings) =>
        Assert.Equal("", _cluster.Await(_catalogs[Last.Name].Creations.CreateAsync(new Definition(name, IsKeyspace: false, settings))));

    private List<string> Troubles() => [.. _cluster.Await(Last.Admin.ExamineAsync()).Troubles.Select(trouble => trouble.Line)];

    private void ShouldServe(string value)
    {
        _cluster.Settle();
        _cluster.Write(value);
        _cluster.Wait(1);       // the reads of a lossy group are stale
        _cluster.ShouldRead(value);
    }

    private void ShouldDeliverAtThreeMembers()
    {
        var members = _cluster.Await(NewsAt(Last).MembersAsync()).Members.Select(member => NewsAt(_cluster[member.Node.Value])).ToList();
        Assert.Equal(3, members.Count);
        var heard = members.ConvertAll(NextAsync);
        var (_, id) = _cluster.Await(members[^1].TryBroadcastAsync(new byte[1]));
        Assert.All(_cluster.Await(Task.WhenAll(heard)), delivered => Assert.Equal(id, delivered.Id));
    }

    // FirstAsync would end the listener on another thread than the simulation's.
    private static async Task<Delivered> NextAsync(IBroadcastGroup group)
    {
        await foreach (var delivered in group.ListenAsync().ConfigureAwait(false))
            return delivered;
        throw new InvalidOperationException("the node is not a member");
    }
}
