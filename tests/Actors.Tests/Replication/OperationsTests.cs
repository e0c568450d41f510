using System.Text;
using Actors.Membership;
using Actors.Replication;
using Actors.Replication.KeyValue;
using Actors.Replication.Operations;
using Actors.Storage;
using Actors.Timing;
using Xunit.Abstractions;

namespace Actors.Tests.ReplicationTests;

/// <summary>Backup, restore and checks of groups on real dispatchers.</summary>
public sealed class OperationsTests(ITestOutputHelper output) : RealTimeTest(ActorsConfig.Default, output: output)
{
    private static readonly TimeSpan Limit = TimeSpan.FromSeconds(20);

    [Fact, Gate]
    public async Task A_backup_is_restored_into_another_group_with_its_revisions_and_later_writes_have_higher_ones()
    {
        var from = new LocalCluster(Sys, 3);
        var client = KeyValue(from, "n1");
        for (var i = 0; i < 200; i++)
            await OkAsync(() => client.TryPutAsync($"k{i}", $"v{i}"));
        await OkAsync(() => client.TryPutAsync("large", new string('x', 60_000)));
        await OkAsync(() => client.TryDeleteAsync("k7"));

        var (file, info) = await BackupAsync(from, "n2");
        Assert.Equal(200, info.Keys);
        var to = new LocalCluster(Sys, 3);
        var restored = await Operations(to, "n3").RestoreAsync(file, default);
        Assert.Equal(info, restored);

        var there = KeyValue(to, "n2");
        foreach (var key in Enumerable.Range(0, 200).Select(i => $"k{i}").Append("large"))
        {
            var (was, now) = (await AnsweredAsync(() => client.TryGetAsync(key)), await AnsweredAsync(() => there.TryGetAsync(key)));
            Assert.Equal((was.Found, was.Revision, Encoding.UTF8.GetString(was.Value.Span)), (now.Found, now.Revision, Encoding.UTF8.GetString(now.Value.Span)));
        }

        Assert.True((await AnsweredAsync(() => there.TryPutAsync("new", "1"))).Revision > info.Index);

        // A pause of this process may have cost the group a member, which cannot check while it joins again.
        await UntilAsync(to, new("n1"), all => all.Count == 3 && all.All(replica => replica.Members.Count == 3));
        var check = await Operations(to, "n1").CheckAsync(Limit, default);
        Assert.True(check.Agree);
        Assert.Equal(3, check.Replicas.Count(r => r.Check?.Index == check.Index));
    }

    [Theory, Gate]
    [InlineData(GroupLevel.Newest)]
    [InlineData(GroupLevel.Base)]      // one node still runs the last release
    public async Task Two_restores_of_one_backup_use_neither_revisions_of_the_original_cluster_nor_those_of_each_other(int levelOfLast)
    {
        var first = new LocalCluster(Sys, 1);
        await OkAsync(() => KeyValue(first, "n1").TryPutAsync("a", "in the backup"));
        var (file, _) = await BackupAsync(first, "n1");
        var clusters = new List<LocalCluster> { first };
        foreach (var _ in Enumerable.Range(0, 2))
        {
            clusters.Add(new LocalCluster(Sys, 3, around: e => e.Node.Value == "n3" ? e with { LevelKnown = levelOfLast } : e));
            file.Position = 0;
            await Operations(clusters[^1], "n1").RestoreAsync(file, default);
        }

        var revisions = new List<long>();
        for (var i = 0; i < 20; i++)
        {
            foreach (var cluster in clusters)
                revisions.Add((await AnsweredAsync(() => KeyValue(cluster, "n1").TryPutAsync("a", $"{i}"))).Revision);
        }

        Assert.Distinct(revisions);
        var missed = KeyValue(clusters[2], "n1").WatchAsync("", after: revisions[^1] + 1_000);
        await Assert.ThrowsAsync<CompactedException>(async () => await missed.GetAsyncEnumerator().MoveNextAsync().AsTask().WaitAsync(Limit));
    }

    [Fact]
    public async Task A_restore_is_refused_while_the_clock_is_behind_the_time_of_the_backup()
    {
        var ahead = new LocalCluster(Sys, 1, around: e => e with { Clock = new Ahead(TimeSpan.FromHours(1)) });
        await OkAsync(() => KeyValue(ahead, "n1").TryPutAsync("a", "1"));
        var (file, _) = await BackupAsync(ahead, "n1");
        var refused = await Assert.ThrowsAsync<OperationFailedException>(() => Operations(new LocalCluster(Sys, 1), "n1").RestoreAsync(file, default));
        Assert.Contains("correct the clock first", refused.Message, StringComparison.Ordinal);
    }

    [Fact, Gate]
    public async Task A_cut_backup_and_a_group_that_is_not_empty_are_refused_and_nothing_changes()
    {
        var from = new LocalCluster(Sys, 1);
        await OkAsync(() => KeyValue(from, "n1").TryPutAsync("a", "1"));
        var (file, _) = await BackupAsync(from, "n1");

        var refused = await Assert.ThrowsAsync<OperationFailedException>(() => Operations(from, "n1").RestoreAsync(file, default));
        Assert.Equal(Outcome.Failed, refused.Outcome);
        Assert.Contains("not empty", refused.Message, StringComparison.Ordinal);
        Assert.Equal("1", Encoding.UTF8.GetString((await AnsweredAsync(() => KeyValue(from, "n1").TryGetAsync("a"))).Value.Span));

        var to = new LocalCluster(Sys, 1, around: e => e with { LevelKnown = GroupLevel.First });      // otherwise the entry that raises the level may come at any time
        var before = await PointAsync(to);
        await Assert.ThrowsAsync<InvalidDataException>(() => Operations(to, "n1").RestoreAsync(new MemoryStream(file.ToArray(), 0, (int)file.Length - 1), default));
        Assert.Equal(before + 1, await PointAsync(to));     // no other entry in between
    }

    [Fact, Gate]
    public async Task A_backup_of_another_state_machine_is_refused()
    {
        var from = new LocalCluster(Sys, 1, s => s with { StateMachine = () => new Other() });
        var (file, _) = await BackupAsync(from, "n1");
        var refused = await Assert.ThrowsAsync<OperationFailedException>(() => Operations(new LocalCluster(Sys, 1), "n1").RestoreAsync(file, default));
        Assert.Contains("Other", refused.Message, StringComparison.Ordinal);
        Assert.Contains("KeyValueMachine", refused.Message, StringComparison.Ordinal);
    }

    [Fact, Gate]
    public async Task A_group_serves_nothing_after_an_interrupted_restore_and_the_restore_continues_where_it_was()
    {
        var from = new LocalCluster(Sys, 1);
        for (var i = 0; i < 6; i++)
            await OkAsync(() => KeyValue(from, "n1").TryPutAsync($"k{i}", new string('x', 40_000)));
        var (file, info) = await BackupAsync(from, "n1");
        Assert.True(info.Chunks >= 5);

        var to = new LocalCluster(Sys, 3);
        using var stop = new CancellationTokenSource();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => Operations(to, "n1").RestoreAsync(new Interrupted(file.ToArray(), file.Length * 3 / 2, stop), stop.Token));
        var put = await AnsweredAsync(() => KeyValue(to, "n2").TryPutAsync("other", "1"));
        Assert.Equal(Outcome.Unavailable, put.Outcome);
        Assert.Contains("run the restore again", put.Error, StringComparison.Ordinal);
        Assert.Equal(Outcome.Unavailable, (await AnsweredAsync(() => KeyValue(to, "n3").TryGetAsync("k0", ReadMode.Stale))).Outcome);
        Assert.Equal(Outcome.Failed, (await Assert.ThrowsAsync<OperationFailedException>(() => BackupAsync(to, "n1"))).Outcome);
        var status = await to.Client(new NodeId("n1")).StatusAsync(TimeSpan.FromSeconds(1));
        Assert.All(status, s => Assert.Contains("part of a backup", s.Condition, StringComparison.Ordinal));

        Assert.Equal(info, await Operations(to, "n2").RestoreAsync(file, default));
        Assert.Equal(40_000, (await AnsweredAsync(() => KeyValue(to, "n2").TryGetAsync("k5"))).Value.Length);
        Assert.True((await Operations(to, "n1").CheckAsync(Limit, default)).Agree);
    }

    [Fact, Gate]
    public async Task A_restore_removes_the_rest_of_another_backup()
    {
        var first = new LocalCluster(Sys, 1);
        for (var i = 0; i < RestoreOperations.KeysPerEntry + 200; i++)
            await OkAsync(() => KeyValue(first, "n1").TryPutAsync($"first-{i}", new string('x', 100)));
        var second = new LocalCluster(Sys, 1);
        await OkAsync(() => KeyValue(second, "n1").TryPutAsync("second", "2"));
        var (one, _) = await BackupAsync(first, "n1");
        var (other, _) = await BackupAsync(second, "n1");

        var to = new LocalCluster(Sys, 1);
        using var stop = new CancellationTokenSource();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => Operations(to, "n1").RestoreAsync(new Interrupted(one.ToArray(), one.Length * 2 - 50, stop), stop.Token));
        await Operations(to, "n1").RestoreAsync(other, default);
        var scan = await AnsweredAsync(() => KeyValue(to, "n1").TryScanAsync(""));
        Assert.Equal(["second"], scan.Entries.Select(e => Encoding.UTF8.GetString(e.Key.Span)));
    }

    [Fact, Gate]
    public async Task A_check_of_the_group_finds_a_replica_whose_state_differs()
    {
        var cluster = new LocalCluster(Sys, 3);
        await OkAsync(() => KeyValue(cluster, "n1").TryPutAsync("a", "1"));
        var key = await StoredKeyAsync(cluster, "n2");
        var writes = new WriteSet();
        writes.Put(Table.State, key, "other"u8.ToArray());
        cluster.Store(new NodeId("n2")).Write(writes, sync: true);

        var check = await Operations(cluster, "n1").CheckAsync(Limit, default);
        Assert.False(check.Agree);
        Assert.Equal(["n1", "n3"], check.Replicas.GroupBy(r => r.Check!.StateHash).Single(g => g.Count() == 2).Select(r => r.Node.Value).Order());
        Assert.Single(check.Replicas.Select(r => r.Check!.LogHash).Distinct());
    }

    [Fact, Gate]
    public async Task A_check_of_the_group_takes_a_replica_with_a_flipped_bit_in_an_old_log_entry_out_of_service()
    {
        var cluster = new LocalCluster(Sys, 3);
        for (var i = 0; i < 20; i++)
            await OkAsync(() => KeyValue(cluster, "n1").TryPutAsync("a", $"{i}"));
        var statuses = await UntilAsync(cluster, new NodeId("n1"), s => s.Count(r => r.Role is ReplicaRole.Primary) == 1 && s.Count(r => r.Role is ReplicaRole.Backup) == 2);
        var backup = statuses.First(s => s.Role is ReplicaRole.Backup).Node;
        var (key, frame) = cluster.Store(backup).Scan(Table.Log, [], null).ElementAt(9);
        frame[^1] ^= 4;
        var writes = new WriteSet();
        writes.Put(Table.Log, key, frame);
        cluster.Store(backup).Write(writes, sync: true);

        var check = await Operations(cluster, statuses.Single(s => s.Role is ReplicaRole.Primary).Node.Value).CheckAsync(Limit, default);
        Assert.True(check.Agree);       // the two replicas that could make the check
        var damaged = check.Replicas.Single(r => r.Node == backup);
        Assert.Equal(ReplicaRole.OutOfService, damaged.Role);
        Assert.Contains("log entry 10 is damaged", damaged.Fault, StringComparison.Ordinal);
        var refusal = await Assert.ThrowsAsync<OperationFailedException>(() => BackupAsync(cluster, backup.Value));
        Assert.Contains($"the replica on {backup} is out of service", refusal.Message, StringComparison.Ordinal);
        await OkAsync(() => KeyValue(cluster, check.Replicas.First(r => r.Node != backup).Node.Value).TryPutAsync("a", "after"));
    }

    [Theory, Gate]
    [InlineData(CommitRule.All)]
    [InlineData(CommitRule.Majority)]
    public async Task A_group_that_has_lost_its_quorum_goes_on_from_one_replica_with_its_whole_log(CommitRule rule)
    {
        var cluster = new LocalCluster(Sys, 3, s => s with { Commit = rule });
        for (var i = 0; i < 20; i++)
            await OkAsync(() => KeyValue(cluster, "n1").TryPutAsync($"k{i}", $"{i}"));
        var (left, lost) = (new NodeId("n1"), new[] { new NodeId("n2"), new NodeId("n3") });
        await UntilAsync(cluster, left, s => s.Select(r => r.LastIndex).Distinct().Count() == 1);
        var own = await OwnAsync(cluster, left);
        var last = new LogPosition(own.LastEpoch, own.LastIndex);
        var replication = new ReplicationHandle(left, () => []);
        var group = replication.Add(cluster.Client(left), isShard: false).Id;
        Assert.Contains("has a primary", await replication.AcceptLossAsync(group, last), StringComparison.Ordinal);
        await Task.WhenAll(lost.Select(cluster.Kill));
        await UntilAsync(cluster, left, s => s is [{ Role: ReplicaRole.Candidate, Primary.IsNone: true }]);
        Assert.Contains("look at the status again", await replication.AcceptLossAsync(group, new(last.Epoch, 1)), StringComparison.Ordinal);
        own = await OwnAsync(cluster, left);
        last = new LogPosition(own.LastEpoch, own.LastIndex);

        Assert.Equal("", await replication.AcceptLossAsync(group, last));
        await UntilAsync(cluster, left, s => s is [{ Role: ReplicaRole.Primary }]);
        var loss = Assert.Single((await OwnAsync(cluster, left)).Losses);
        Assert.True(loss.At.Epoch > last.Epoch);
        for (var i = 0; i < 20; i++)
            Assert.Equal($"{i}", (await AnsweredAsync(() => KeyValue(cluster, "n1").TryGetAsync($"k{i}"))).Value.ToText());
        await OkAsync(() => KeyValue(cluster, "n1").TryPutAsync("after", "1"));

        // One of the other nodes comes back with its data, and one comes back empty.
        cluster.Wipe(lost[0]);
        foreach (var node in lost)
            cluster.Start(node);
        await UntilAsync(cluster, left, s => s.Count == 3 && s.All(r => r.Members.Count == 3 && r.Role is ReplicaRole.Primary or ReplicaRole.Backup));
        Assert.Equal("", await replication.TransferAsync(group, lost[0], Limit));
        await OkAsync(() => KeyValue(cluster, "n1").TryPutAsync("after", "2"));
        await UntilAsync(cluster, left, s => s.Count == 3 && s.All(r => r.Losses.SequenceEqual([loss])));       // under any primary
        Assert.True((await Operations(cluster, "n1").CheckAsync(Limit, default)).Agree);
    }

    private static async Task<ReplicaStatus> OwnAsync(LocalCluster cluster, NodeId node) => (await cluster.Client(node).StatusAsync(TimeSpan.FromMilliseconds(300))).Single(s => s.Node == node);

    private static Task<IReadOnlyList<ReplicaStatus>> UntilAsync(
        LocalCluster cluster, NodeId node, Func<IReadOnlyList<ReplicaStatus>, bool> isSo) =>
        new Poller(Limit, intervalMs: 50).UntilAsync(
            () => cluster.Client(node).StatusAsync(TimeSpan.FromMilliseconds(300)), isSo, $"the expected status at {node}");

    private static GroupOperations Operations(LocalCluster cluster, string node) => cluster.Client(new NodeId(node)).Operations;

    private static KeyValueClient KeyValue(LocalCluster cluster, string node) => new(cluster.Client(new NodeId(node)));

    private static async Task<(MemoryStream File, BackupInfo Info)> BackupAsync(LocalCluster cluster, string node)
    {
        var file = new MemoryStream();
        var info = await Operations(cluster, node).BackupAsync(file, default);
        file.Position = 0;
        return (file, info);
    }

    /// <summary>The index of an entry that changes nothing.</summary>
    private static async Task<long> PointAsync(LocalCluster cluster) => (await BackupAsync(cluster, "n1")).Info.Index;

    private static async Task OkAsync(Func<Task<WriteResult>> write)
    {
        var result = await AnsweredAsync(write);
        Assert.True(result.Outcome is Outcome.Ok, result.Error);
    }

    /// <summary>A busy machine may hold an election at any time. A request that was not applied, or may not have been, is sent again. The requests here may be applied twice without harm.</summary>
    private static async Task<T> AnsweredAsync<T>(Func<Task<T>> ask)
        where T : KeyValueResult
    {
        for (var clock = System.Diagnostics.Stopwatch.StartNew(); ; await Task.Delay(20))
        {
            var result = await ask();
            if (result.Outcome is not (Outcome.Unavailable or Outcome.Unknown) || result.Error.Contains("restore", StringComparison.Ordinal) || clock.Elapsed > Limit)
                return result;
        }
    }

    /// <summary>The place of the group's only key in a node's store. Waits until the store has it.</summary>
    private static async Task<byte[]> StoredKeyAsync(LocalCluster cluster, string node)
    {
        return await new Poller(Limit).UntilAsync(() => Task.FromResult(Find()), key => key is not null, $"the key in the store of {node}");

        byte[] Find() => cluster.Store(new NodeId(node)).Scan(Table.State, [], null)
            .LastOrDefault(pair => pair.Key is [.., StateSpace.MachineSpace, (byte)'a']).Key;
    }

    /// <summary>Cancels the restore that reads it after <paramref name="after"/> bytes in all.</summary>
    private sealed class Interrupted(byte[] bytes, long after, CancellationTokenSource stop) : MemoryStream(bytes)
    {
        private long _left = after;

        public override async ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default)
        {
            if ((_left -= buffer.Length) < 0)
                await stop.CancelAsync();
            return await base.ReadAsync(buffer, cancellationToken);
        }
    }

    private sealed class Ahead(TimeSpan by) : IClock
    {
        public TimeSpan Elapsed => SystemClock.Instance.Elapsed;

        public DateTimeOffset UtcNow => SystemClock.Instance.UtcNow + by;
    }

    private sealed class Other : IStateMachine
    {
        public void Apply(ReadOnlySpan<byte> command, ApplyContext context, System.Buffers.IBufferWriter<byte> reply)
        {
        }

        public void Query(ReadOnlySpan<byte> query, IStateReader state, System.Buffers.IBufferWriter<byte> reply)
        {
        }
    }
}
