using System.Buffers;
using Actors.Clustering;
using Actors.Membership;
using Actors.Replication;
using Actors.Replication.KeyValue;
using Actors.Replication.Operations;
using Actors.Swarms;
using Actors.TestKit;
using Actors.Tests.BackupTests;

namespace Actors.Tests.ClusteringTests;

/// <summary>Some replicas have stored "right", where the present code stores "wrong". So the log leads to the wrong state.</summary>
public sealed class ReplaceStateStoryTests : BackupStory
{
    private static readonly string[] Nodes = ["n1", "n2", "n3"];

    private readonly HashSet<string> _rightNodes = [];
    private readonly List<Task<WriteResult>> _writes = [];
    private string _group = "";

    private string Name => _group.Split('.')[0];

    public static TheoryData<string> Groups => ["stock", "directed", "chain", "orders.s1"];

    public static TheoryData<int> Seeds => [.. Enumerable.Range(0, 24)];

    [Theory, Gate]
    [MemberData(nameof(Groups))]
    [InlineData("lossy")]
    public void Each_replica_takes_the_state_of_each_other_one_under_load_and_the_report_ends(string group)
    {
        BeginWith(group);
        foreach (var source in Nodes)
        {
            Diverge(source);
            var targets = Nodes.Except([source]).ToList();

            Assert.False(UnderLoad(Replace(targets[0], source)).Agree);
            Assert.True(UnderLoad(Replace(targets[1], source)).Agree);

            ShouldBeRepaired();
        }

        Assert.All(_writes, write => Assert.Equal("", Cluster.Await(write).Error));
    }

    [Fact, Gate]
    public void A_copy_that_would_need_the_reserve_of_the_disk_is_refused_until_there_is_room()
    {
        BeginWith("stock");
        Diverge("n1", "n2");
        Cluster["n2"].Machine.Disk.ReportsSizes = true;
        SimVolume.LeaveFree(Cluster.Simulation, Cluster["n3"].Machine, 1.03);

        var refusal = Assert.Throws<OperationFailedException>(() => Cluster.Await(Replace("n3", "n2")));
        Assert.StartsWith("n3 has no room for a second copy", refusal.Message, StringComparison.Ordinal);

        SimVolume.LeaveFree(Cluster.Simulation, Cluster["n3"].Machine, 4);
        Cluster.Await(Replace("n3", "n2"));
        ShouldBeRepaired();
    }

    [Theory, Gate]
    [MemberData(nameof(Groups))]
    public void A_later_member_does_not_build_the_wrong_state_from_the_log(string group)
    {
        BeginWith(group);
        Diverge("n1", "n2");
        Cluster.Await(Replace("n3", "n2"));

        Cluster["n2"].StartEmpty();
        Cluster.Wait(15);

        ShouldBeRepaired();
    }

    [Theory, Gate]
    [MemberData(nameof(Groups))]
    public void A_wrong_replica_that_was_down_meanwhile_gets_the_right_state_when_it_is_back(string group)
    {
        BeginWith(group);
        Diverge("n2");
        Cluster["n3"].Stop();
        Cluster.Wait(10);

        Assert.True(UnderLoad(Replace("n1", "n2")).Agree);
        Cluster["n3"].Start();
        Cluster.Wait(15);

        ShouldBeRepaired();
    }

    [Theory, Gate]
    [MemberData(nameof(Seeds))]
    public void A_crash_leaves_the_old_or_the_new_state_and_loses_no_confirmed_write(int seed)
    {
        var random = new Random(seed);
        BeginWith(Groups.ElementAt<string>(seed % Groups.Count));
        var nodes = Nodes.OrderBy(_ => random.Next()).ToArray();
        var (target, source, third) = (nodes[0], nodes[1], nodes[2]);
        Diverge(source, third);

        using var cancellation = new CancellationTokenSource();
        _ = Cluster[third].Admin.ReplaceStateAsync(_group, target, source, cancellation.Token);
        for (var i = random.Next(100); i > 0; i--)
            WriteAt(third);
        string[][] victims = [[target], [source], nodes];
        foreach (var node in victims[seed % victims.Length])
            Cluster[node].Start();
        Cluster.Wait(25);
        Cluster.Simulation.After(TimeSpan.Zero, cancellation.Cancel);
        Cluster.Settle();

        Assert.Matches("^(a z)?$", string.Join(' ', Verify().Differences.Select(each => each.Key).Order(StringComparer.Ordinal)));
        Assert.True(UnderLoad(Replace(target, source)).Agree);
        ShouldBeRepaired();
    }

    [Fact, Gate]
    public void The_replica_keeps_entries_that_only_it_and_a_lost_primary_have_acknowledged()
    {
        BeginWith("stock");
        Lead("stock", "n1");
        Diverge("n1", "n2");
        Cluster["n2"].Stop();
        _ = Replace("n3", "n1");
        var before = StoredBase();
        var promise = Stored(keys => keys.Promise);
        while (StoredBase().Generation == before.Generation && _writes.Count < 1_000)
            WriteAt("n1");

        Cluster["n1"].Stop();
        Assert.NotEqual(before.Generation, StoredBase().Generation);
        Assert.Equal(promise, Stored(keys => keys.Promise));
        Cluster["n2"].Start();
        Cluster.Wait(15);

        ShouldHaveConfirmedWrites();

        LogBase StoredBase() => Stored(keys => keys.Base) is { } bytes ? LogBase.Decode(bytes) : default;

        byte[]? Stored(Func<GroupKeys, byte[]> key) =>
            Cluster["n3"].Machine.Disk.Get(Storage.Table.Meta, key(new GroupKeys(new GroupId("stock"))));
    }

    [Fact, Gate]
    public void A_purge_during_the_copy_leaves_the_entries_that_the_new_state_needs()
    {
        BeginWith("stock");
        Diverge("n1", "n2");
        var replacing = Replace("n3", "n1");
        Cluster.Wait(0.2);

        Cluster.Await(Cluster["n2"].Node.ClientOf(new GroupId("stock")).Operations.BeginPurgeAsync(default));
        UnderLoad(replacing);

        ShouldBeRepaired();
    }

    [Fact]
    public void The_backup_of_a_replica_has_its_state_and_not_that_of_the_node_that_is_asked()
    {
        BeginWith("stock");
        Diverge("n1", "n2");
        using var file = new MemoryStream();

        var info = Cluster.Await(Cluster["n1"].Admin.BackupReplicaAsync("stock", "n3", file));

        file.Position = 0;
        Assert.Equal(info, Cluster.Await(BackupFile.CheckAsync(file, default)));
        Assert.Equal((2, 0), (file.ToArray().AsSpan().Count("wrong"u8), file.ToArray().AsSpan().Count("right"u8)));
    }

    [Fact]
    public void A_replacement_needs_two_replicas_in_service()
    {
        _group = "stock";
        Begin(Release(""));

        ShouldFail(Replace("n2", "n2"), "n2 cannot take its own state: .*");
        ShouldFail(Replace("n2", "n9"), "n9 has no replica of group 'stock' in service: .*");
    }

    [Fact]
    public void A_replacement_fails_while_the_code_gives_different_results()
    {
        BeginWith("stock");
        var replacing = Replace("n3", "n1");
        Cluster.Wait(0.3);
        _rightNodes.Add("n1");
        Put(Name, "a", "wrong");

        ShouldFail(replacing, "n3 still differs from n1, .*");
    }

    // The copy takes about a second. Meanwhile the state is stored several times.
    private SimSettings Release(string node)
    {
        IStateMachine Machine() => new Shop(() => _rightNodes.Contains(node));
        if (Name == "orders")
        {
            var settings = SimSettings.Of(3).WithKeyspace(Name, shards: 1);
            return settings with { Keyspaces = [settings.Keyspaces[0] with { StateMachine = Machine, Group = Slow }] };
        }

        return SimSettings.Of(3).WithCopies(Name, group => Slow(ModeOf(group)) with { StateMachine = Machine });

        static GroupSettings Slow(GroupSettings group) => group with
        {
            TransferChunkBytes = 4 << 10,
            TransferBytesPerSecond = 128 << 10,
            StateFlushInterval = TimeSpan.FromMilliseconds(200),
        };
    }

    private GroupSettings ModeOf(GroupSettings group) => Name switch
    {
        "chain" => group with { Protocol = Protocol.Chain },
        "directed" => group with { Authority = ViewAuthority.Directory, Commit = CommitRule.All },
        "lossy" => group with { Commit = CommitRule.One, Durability = Durability.Memory, Reads = ReadGuard.Stale },
        _ => group with { Commit = CommitRule.Majority },
    };

    private void BeginWith(string group)
    {
        _group = group;
        Begin(Release(""));
        foreach (var member in Cluster.Members)
        {
            member.Settings = Release(member.Name.Value);
            member.Start();
            Cluster.Wait(5);
            Cluster.Settle();
        }

        for (var i = 0; i < 5; i++)
            Put(Name, $"large{i}", new string('x', 30_000));
    }

    /// <summary>The first and the last key differ, so a mixed state would show.</summary>
    private void Diverge(params string[] right)
    {
        _rightNodes.UnionWith(right);
        Put(Name, "a", "wrong");
        Put(Name, "z", "wrong");
        Cluster.Wait(5);
        Put(Name, "synced", "with the stored state");
        _rightNodes.Clear();
        Assert.Equal([TroubleKind.Diverged], Troubles());
    }

    private Task<GroupCheck> Replace(string target, string source) => Cluster["n1"].Admin.ReplaceStateAsync(_group, target, source);

    private GroupCheck Verify() => Cluster.Await(Cluster["n2"].Admin.VerifyAsync(_group));

    private List<TroubleKind> Troubles() => [.. Cluster.Await(Cluster["n2"].Admin.ExamineAsync()).Troubles.Select(each => each.Kind)];

    private GroupCheck UnderLoad(Task<GroupCheck> task)
    {
        for (var i = 0; i < 500 && !task.IsCompleted; i++)
            WriteAt("n2");
        return Cluster.Await(task);
    }

    private void WriteAt(string node)
    {
        _writes.Add(Keys(Name, node).TryPutAsync($"key{_writes.Count}", "confirmed"));
        Cluster.Wait(0.02);
    }

    private void ShouldBeRepaired()
    {
        Cluster.Wait(1);
        Cluster.Settle();
        Assert.Empty(Troubles());
        var check = Verify();
        Assert.True(check.Agree);
        Assert.Equal(3, check.Replicas.Count(replica => replica.Check?.Index == check.Index));
        ShouldHaveConfirmedWrites();
    }

    private void ShouldHaveConfirmedWrites()
    {
        Assert.Equal(("right", "right"), (Get(Name, "a"), Get(Name, "z")));
        foreach (var (i, write) in _writes.Index())
        {
            if (write is { IsCompletedSuccessfully: true, Result.Outcome: Outcome.Ok })
                Assert.Equal("confirmed", Get(Name, $"key{i}"));
        }
    }

    private sealed class Shop(Func<bool> isRight) : IStateMachine
    {
        private readonly KeyValueMachine _keys = new();

        public void Apply(ReadOnlySpan<byte> command, ApplyContext context, IBufferWriter<byte> reply) =>
            _keys.Apply(isRight() && command.EndsWith("wrong"u8) ? [.. command[..^5], .. "right"u8] : command.ToArray(), context, reply);

        public void Query(ReadOnlySpan<byte> query, IStateReader state, IBufferWriter<byte> reply) => _keys.Query(query, state, reply);
    }
}
