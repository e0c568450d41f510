using System.Text.Json;
using Actors.Clustering;
using Actors.Membership;
using Actors.Replication;
using Actors.Replication.KeyValue;
using Actors.Replication.Operations;
using Actors.Sharding;
using Actors.Storage;
using Actors.Swarms;
using Actors.TestKit;

namespace Actors.Tests.ClusteringTests;

/// <summary>Groups and keyspaces are created and deleted while nodes come and go.</summary>
public sealed class CatalogStoryTests : IDisposable
{
    private static readonly GroupId Carts = new("carts");
    private static readonly NodeId[] Three = SimSettings.Names(3);
    private static readonly SimSettings Shop = SimSettings.Of(3).WithCopies("stock", group => group with { Protocol = Protocol.Chain });

    private readonly Dictionary<string, Catalog> _catalogs = [];
    private SimCluster _cluster = null!;

    [Fact]
    public void A_new_group_begins_without_a_node_whose_disk_is_full()
    {
        var cluster = Begin(Shop);
        SimVolume.LeaveFree(cluster.Simulation, cluster["n3"].Machine, 0.9);

        Create("copies");
        cluster.Wait(15);

        Assert.Equal(Three[..2], ReplicaStatus.LeaderIn(cluster.Await(cluster["n1"].Admin.StatusAsync(Carts)))!.Nodes.Order());
    }

    [Theory, Gate]
    [InlineData("members")]
    [InlineData("copies")]
    [InlineData("chain")]
    [InlineData("lossy")]
    [InlineData("keyspace")]
    public void A_deletion_frees_every_disk_and_the_name_begins_again_empty_with_higher_revisions(string kind)
    {
        var cluster = Begin(Shop);
        Assert.Equal("", Create(kind));
        var old = Keys("n1");
        var revision = Put(old, "old").Revision;
        cluster.Wait(2);
        cluster["n3"].Stop();
        cluster.Wait(10);

        cluster.Await(Delete(kind));
        cluster.Wait(1);

        Assert.Equal([false, false, true], cluster.Members.Select(HasRows));
        Assert.DoesNotContain(cluster.Root.Groups.Keys, group => group.Value.StartsWith("carts", StringComparison.Ordinal));
        Assert.Equal(kind == "lossy", Create(kind).Length > 0);
        cluster["n3"].Start();
        cluster.Settle();
        Assert.False(cluster["n3"].Holds(Carts) || cluster["n3"].Holds(new GroupId("carts.s1")));
        Assert.All(Three, node => Assert.Equal("", Get(Keys(node.Value))));
        Assert.True(Put(Keys("n3"), "new").Revision > revision);
        Assert.Equal(Applier.Deleted.Text, Get(old));

        cluster.Await(Delete(kind));
        cluster.Wait(2);
        Assert.DoesNotContain(cluster.Members, HasRows);
    }

    [Theory, Gate]
    [InlineData("members")]
    [InlineData("chain")]
    public void A_group_begins_without_a_node_that_is_down_and_takes_it_in_once(string kind)
    {
        var cluster = Begin(Shop);
        cluster["n3"].Stop();
        cluster.Wait(5);

        Assert.Equal("", Create(kind));
        Put(Keys("n1"), "kept");
        cluster["n3"].Start();
        cluster.Wait(15);

        Assert.Equal("n1 n2 n3", cluster.NodesOf("carts"));
        cluster.Await(cluster["n1"].Admin.RemoveAsync(Carts, Three[2]));
        cluster.Wait(15);
        Assert.Equal("n1 n2", cluster.NodesOf("carts"));
    }

    [Fact]
    public void A_node_starts_its_created_groups_without_any_quorum()
    {
        var cluster = Begin(Shop);
        Create("members", members: "n1");
        Put(Keys("n1"), "kept");

        cluster["n2"].Stop();
        cluster["n3"].Stop();
        cluster["n1"].Start();
        cluster.Wait(5);

        Assert.Equal("kept", Get(Keys("n1")));
        Assert.Equal(Outcome.Unavailable, Failure(Delete("members")).Outcome);
        Assert.Null(cluster["n1"].Node.SettingsOf(ReleasedCatalog.Group));
    }

    [Fact]
    public void A_group_that_has_never_begun_is_deleted_without_force()
    {
        var cluster = Begin(Shop);
        cluster["n3"].Stop();
        cluster.Wait(5);
        Assert.Equal("group 'carts' begins when all of its members are up: n1, n3", Create("members", members: "n1 n3"));

        cluster.Await(Delete("members"));
        cluster["n3"].Start();

        cluster.Settle();
        Assert.All(cluster.Members, node => Assert.Null(node.Node.SettingsOf(Carts)));
    }

    [Fact]
    public void A_group_without_a_quorum_needs_force_and_then_holds_up_no_decommission()
    {
        var cluster = Begin(Shop with { InitialNodes = SimSettings.Names(4) });
        Create("members", members: "n3 n4");
        cluster["n4"].Stop();
        cluster.Wait(5);

        Assert.StartsWith("group 'carts' stays.", Failure(Delete("members")).Message, StringComparison.Ordinal);
        var plan = cluster.Await(_catalogs["n1"].Deletions.PlanAsync("carts", isKeyspace: false));
        Assert.Contains("may still answer writes", plan.Warning, StringComparison.Ordinal);
        cluster.Await(_catalogs["n1"].Deletions.DeleteAsync(plan));

        cluster.Retire("n4");
        Assert.False(HasRows(cluster["n3"]));
    }

    [Fact]
    public void A_group_that_has_committed_its_deletion_serves_nothing_even_after_a_restart()
    {
        var cluster = Begin(Shop);
        Create("members");
        Put(Keys("n1"), "old");

        cluster.Await(cluster["n1"].Node.ClientOf(Carts).Operations.DeleteAsync(OperationKind.Delete, 1, default));
        cluster.Wait(5);
        RestartAll();

        Assert.Equal(Applier.Deleted.Text, Get(Keys("n2")));
        Assert.Equal(Applier.Deleted.Text, cluster.Await(Keys("n2").TryPutAsync("k", "new")).Error);
    }

    [Theory, Gate]
    [InlineData("chain")]
    [InlineData("keyspace")]
    public void A_deletion_happens_entirely_or_not_at_all_whenever_all_nodes_crash(string kind)
    {
        var cluster = Begin(Shop);
        HashSet<DefinitionState> met = [];
        for (var delay = 1.0; !met.Contains(DefinitionState.Deleted); delay *= 1.4)
        {
            if (Definition() is null or { IsDeleted: true })
                Create(kind);
            Put(Keys("n1"), "old");
            _ = Delete(kind);
            cluster.Wait(delay / 1000);
            met.Add(Definition()!.State);

            RestartAll();

            if (Definition()!.State is DefinitionState.Live)
                Assert.Equal("old", Get(Keys("n2")));
            else
                Assert.DoesNotContain(cluster.Members, HasRows);
            Assert.True(delay < 10_000);
        }

        Assert.Equal([DefinitionState.Live, DefinitionState.Deleting, DefinitionState.Deleted], met.Order());

        Definition? Definition() => cluster.Root.DefinitionOf("carts", kind == "keyspace");
    }

    [Fact]
    public void A_client_node_writes_to_the_next_generation_and_gets_its_status()
    {
        var cluster = Begin(Shop);
        var replication = new SimClientNode(cluster, "pod", () => ["n1"]).Client.Node.Replication;
        Create("members");
        cluster.Await(Delete("members"));
        Create("members");

        Put(new KeyValueClient(replication.Group(Carts)), "new");
        Assert.Equal(3, cluster.Await(replication.StatusAsync(Carts, TimeSpan.FromSeconds(1))).Count);
    }

    [Fact]
    public void A_client_outside_the_cluster_reaches_the_next_generation_and_shares_no_session_there()
    {
        var cluster = Begin(Shop);
        var (first, second) = (Outsider("c1"), Outsider("c2"));
        Create("members");
        Put(new KeyValueClient(first.Connect(Carts)), "old");
        var plan = cluster.Await(_catalogs["n1"].Deletions.PlanAsync("carts", isKeyspace: false));
        cluster.Await(_catalogs["n1"].Deletions.DeleteAsync(plan));
        Assert.Equal(Applier.Deleted.Text, Get(new KeyValueClient(first.Connect(Carts))));

        // This session opens at the same position as the first one, and uses its next number.
        Create("members");
        Put(new KeyValueClient(second.Connect(Carts)), "one");
        Put(new KeyValueClient(second.Connect(Carts)), "two");
        var written = cluster.Await(new KeyValueClient(first.Connect(Carts)).TryPutAsync("k", "mine"));

        Assert.Equal(written.Outcome is Outcome.Ok ? "mine" : "two", Get(Keys("n2")));
        Assert.Contains("plan it again", Failure(_catalogs["n1"].Deletions.DeleteAsync(plan)).Message, StringComparison.Ordinal);
        cluster.Await(first.Connect(Carts).Operations.DeleteAsync(OperationKind.Delete, plan.Generation, default));
        Put(new KeyValueClient(first.Connect(Carts)), "still there");
    }

    [Fact]
    public void A_keyspace_is_deleted_during_a_split_and_its_next_generation_splits_and_refuses_old_positions()
    {
        var cluster = Begin(Shop);
        Create("keyspace");
        var position = cluster.Await(Keyspace().PositionAsync(default));
        var watch = Keyspace().WatchAsync(default, position).FirstAsync(change => !change.Change.IsPosition).AsTask();
        _ = Keyspace().SplitAsync(Keyspace().Shards[0]);
        cluster.Wait(0.02);

        cluster.Await(Delete("keyspace"));
        Assert.Equal(Applier.Deleted.Text, Failure(watch).Message);
        cluster.Wait(5);
        Assert.DoesNotContain(cluster.Members, HasRows);

        Create("keyspace");
        cluster.Write("new");
        cluster.Await(Keyspace().SplitAsync(Keyspace().Shards[0]));
        cluster.ShouldRead("new");
        Assert.Equal("carts.s10001 carts.s10003 carts.s10002", string.Join(' ', Keyspace().Shards));
        Assert.Throws<CompactedException>(() => cluster.Await(Keyspace().WatchAsync(default, position).FirstAsync().AsTask()));

        IKeyspace Keyspace() => cluster["n1"].Node.Replication.Keyspace("carts");
    }

    [Fact]
    public void One_of_two_equal_creations_wins()
    {
        var cluster = Begin(Shop);

        List<Task<string>> both = [.. Three[..2].Select(node => _catalogs[node.Value].Creations.CreateAsync(Wanted("copies")))];
        cluster.Wait(6);

        Assert.Equal("group 'carts' exists already", Failure(both.Single(task => !task.IsCompletedSuccessfully)).Message);
    }

    [Fact]
    public void A_census_does_not_bring_a_deleted_group_back()
    {
        var cluster = Begin(Shop);
        Create("members");
        cluster["n3"].Stop();
        cluster.Wait(10);
        cluster.Await(Delete("members"));
        cluster.Wait(1);
        cluster["n1"].Stop();
        cluster["n2"].Stop();

        cluster["n3"].Start();
        cluster.Wait(10);
        cluster.Await(cluster["n3"].Admin.AcceptLossAsync(cluster.Await(cluster["n3"].Admin.PlanLossAsync(ReservedGroups.Root))));
        Assert.Equal(Outcome.Unavailable, Failure(_catalogs["n3"].Deletions.DeleteAsync(new DeletionPlan("carts", false))).Outcome);
        cluster["n1"].Start();
        cluster["n2"].Start();

        cluster.Settle();
        Assert.DoesNotContain(cluster.Members, HasRows);
    }

    [Fact, Gate]
    public void An_entry_of_the_released_catalog_reaches_the_root_and_stays_deleted()
    {
        var listed = new SimSettings { Listed = Three };
        var cluster = Begin(listed.WithMembers(ReleasedCatalog.Group.Value, Three) with { IsReleased = true });
        var entry = JsonSerializer.SerializeToUtf8Bytes(Wanted("members").Settings);
        cluster.Await(new KeyValueClient(cluster["n1"].Node.Replication.Find(ReleasedCatalog.Group)).PutAsync("carts", entry));
        foreach (var node in cluster.Members)
            node.Node.AddGroup(new Reader().GroupOf(Wanted("members")));       // as the released program does
        Put(Keys("n3"), "kept");

        foreach (var node in cluster.Members)
            node.Stop();
        foreach (var node in cluster.Members)
        {
            node.Settings = listed;
            node.Start();
        }

        cluster.Wait(20);
        Assert.NotNull(cluster.Root.DefinitionOf("carts", isKeyspace: false));
        Assert.Equal("kept", Get(Keys("n3")));
        cluster.Await(Delete("members"));
        RestartAll();
        Assert.All(cluster.Members, node => Assert.Empty(node.Node.Replication.Groups));
        Assert.DoesNotContain(cluster.Members, HasRows);
    }

    [Theory, Gate, Seeds(3)]
    public void Generations_never_mix_while_all_nodes_create_delete_crash_and_lose_messages(int seed)
    {
        var cluster = Begin(Shop, seed);
        var (random, network) = (new Random(seed), cluster.Simulation.Network);
        string[] kinds = seed % 3 == 0 ? ["keyspace"] : ["members", "copies", "chain", "lossy"];
        var plan = new DeletionPlan("carts", IsKeyspace: kinds is ["keyspace"]);
        List<(string Generation, Task<GetResult> Read)> reads = [];
        network.Faults = network.Faults with { Loss = 0.02, Duplicate = 0.02 };
        for (var step = 0; step < 120; step++)
        {
            var node = cluster.Members[random.Next(3)];
            var catalog = _catalogs[node.Name.Value];
            switch (random.Next(12))
            {
                case 0: node.Start(); break;
                case 1: network.Isolate(node.Name); break;
                case < 5: network.Heal(); break;
                case < 7: _ = catalog.Deletions.DeleteAsync(plan with { IsForced = random.Next(2) == 0 }); break;
                default: _ = catalog.Creations.CreateAsync(Wanted(kinds[random.Next(kinds.Length)])); break;
            }

            foreach (var (name, each) in _catalogs.Where(each => each.Value.Find(plan.Name, plan.IsKeyspace) is not null))
            {
                reads.Add(($"{each.Find(plan.Name, plan.IsKeyspace)!.Generation}", Keys(name).TryGetAsync("k")));
                _ = Keys(name).TryPutAsync("k", reads[^1].Generation);
            }

            cluster.Wait(3 * Math.Pow(random.NextDouble(), 3));
        }

        network.Heal();
        cluster.Wait(30);
        if (cluster.Root.DefinitionOf(plan.Name, plan.IsKeyspace) is { IsDeleted: false })
            cluster.Await(_catalogs["n1"].Deletions.DeleteAsync(plan));
        cluster.Wait(5);

        Assert.DoesNotContain(cluster.Members, HasRows);
        var found = reads.Select(each => (each.Generation, Value: ValueOf(each.Read))).Where(each => each.Value.Length > 0).ToList();
        Assert.NotEmpty(found);
        Assert.All(found, each => Assert.Equal(each.Generation, each.Value));

        string ValueOf(Task<GetResult> read) => read.IsCompleted ? cluster.Await(read).Value.ToText() : "";
    }

    private static Definition Wanted(string kind, string? members = null) => new("carts", kind == "keyspace",
        members is null ? new Dictionary<string, string> { ["kind"] = kind } : new() { ["kind"] = kind, ["members"] = members });

    /// <summary>True when the disk has a key of any generation or shard.</summary>
    private static bool HasRows(SimMember node) => Enum.GetValues<Table>()
        .Any(table => node.Machine.Disk.Scan(table, [1], null).Any(row => row.Key.AsSpan(1).StartsWith("carts"u8)));

    public void Dispose() => _cluster?.Dispose();

    private SimCluster Begin(SimSettings settings, long seed = 1)
    {
        Dispose();
        _cluster = new SimCluster(seed, settings);
        _cluster.Started += (member, _) =>
        {
            if (member.Node.Root is null)
                return;
            var catalog = _catalogs[member.Name.Value] = member.Node.StartCatalog(new Reader(), Akka.Event.NoLogger.Instance);
            catalog.Released.StartIfNeeded(() => Reader.Plain(ReleasedCatalog.Group.Value, Three) with { Placing = Placing.System }, true);
        };
        return _cluster.Begin();
    }

    private DisklessNode Outsider(string name)
    {
        DisklessNode client = null!;
        _cluster.Simulation.Network.ReplicaName = _ => ReplicationNode.Name;
        _cluster.Simulation.AddNode(name, context => client = new DisklessNode(SimParts.Of(context, Three)));
        _cluster.Wait(0.1);
        return client;
    }

    private string Create(string kind, string? members = null)
    {
        var waiting = _cluster.Await(_catalogs["n1"].Creations.CreateAsync(Wanted(kind, members)));
        _cluster.Wait(2);
        return waiting;
    }

    private Task Delete(string kind) => _catalogs["n1"].Deletions.DeleteAsync(new DeletionPlan("carts", kind == "keyspace"));

    private void RestartAll()
    {
        _cluster.Members.ToList().ForEach(node => node.Start());
        _cluster.Wait(15);
    }

    private KeyValueClient Keys(string node) =>
        new(_cluster[node].Node.Replication.FindKeyspace("carts")?.Keys ?? _cluster[node].Node.Replication.Group(Carts));

    private WriteResult Put(KeyValueClient keys, string value)
    {
        var written = _cluster.Await(keys.TryPutAsync("k", value));
        Assert.Equal((Outcome.Ok, ""), (written.Outcome, written.Error));
        return written;
    }

    /// <summary>The value or the error.</summary>
    private string Get(KeyValueClient keys)
    {
        var read = _cluster.Await(keys.TryGetAsync("k"));
        return read.Error + read.Value.ToText();
    }

    private OperationFailedException Failure(Task task) => Assert.Throws<OperationFailedException>(() => _cluster.Await(task));

    private sealed class Reader : IDefinitionReader
    {
        public GroupSettings Maps => Shop.WithKeyspace("any", shards: 1).AllGroups().Single(group => group.Id == ShardMaps.Group);

        public static GroupSettings Plain(string name, IReadOnlyList<NodeId> members) =>
            Shop.WithMembers(name, members).Groups[^1] with { MinInView = Math.Min(2, members.Count) };

        public GroupSettings GroupOf(Definition definition)
        {
            var named = definition.Settings.GetValueOrDefault("members")?.Split(' ').Select(name => new NodeId(name)).ToList();
            var group = Plain(definition.Name, named ?? (definition.Founders is [] ? Three : definition.Founders));
            return definition.Settings["kind"] switch
            {
                "copies" => group with { Copies = 3 },
                "chain" => group with { Protocol = Protocol.Chain },
                "lossy" => group with { Durability = Durability.Memory, Commit = CommitRule.One, Reads = ReadGuard.Stale },
                _ => group,
            };
        }

        public KeyspaceSettings KeyspaceOf(Definition definition) =>
            Shop.WithKeyspace(definition.Name, shards: 2).Keyspaces[0] with { IsOpen = true, Nodes = Three, SharesNearCopies = true };
    }
}
