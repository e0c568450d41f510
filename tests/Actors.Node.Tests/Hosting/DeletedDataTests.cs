using System.Text;
using Actors.Clustering;
using Actors.Hosting;
using Actors.Membership;
using Actors.Replication;
using Actors.Replication.KeyValue;
using Actors.Replication.Operations;
using Actors.Storage;
using Actors.Tests.StorageTests;

namespace Actors.Tests.HostingTests;

/// <summary>Deleted data leaves the files of applications that embed a node.</summary>
public sealed class DeletedDataTests
{
    private const string Secret = "street-and-birthday";

    private static readonly TimeSpan Limit = TimeSpan.FromMinutes(2);
    private static readonly byte[] Key = Bytes($"customer-{Secret}");

    [Fact, Gate]
    public async Task An_application_creates_a_group_with_its_own_machine_and_no_file_has_it_after_a_deletion_and_a_purge()
    {
        await using var nodes = await new EmbeddedNodes(1, options => options.StateMachines["own"] = () => new KeyValueMachine())
            .StartAsync();
        var settings = new Dictionary<string, string> { ["state-machine"] = "own" };
        Assert.Equal((GroupCreation.Created, ""), await nodes.Catalog(1).TryCreateAsync("carts", settings));
        var keys = new KeyValueClient(nodes[1].Group(new GroupId("carts")));
        await keys.TryPutAsync(Key, Bytes(Secret));
        Assert.Equal([1], Holders(nodes, 1));

        await nodes.Catalog(1).DeleteAsync(new DeletionPlan("carts", IsKeyspace: false));
        await nodes[1].PurgeAsync(Limit, default);

        Assert.Empty(Holders(nodes, 1));
        Assert.Equal(Outcome.Failed, (await keys.TryGetAsync(Key)).Outcome);
    }

    [Fact, Gate]
    public async Task A_purge_cleans_every_member_and_names_the_nodes_that_may_still_have_the_data()
    {
        await using var nodes = await new EmbeddedNodes(3).StartAsync();
        var keys = nodes.Keys(1);
        await keys.TryPutAsync(Bytes("other"), Bytes("kept"));
        await keys.TryPutAsync(Key, Bytes(Secret));
        var refused = await nodes.Keys(2).TryCompareAndSetAsync(Key, Bytes("wrong"), Bytes("new"), token: Bytes("token"));
        Assert.Equal(Outcome.Failed, (await keys.TryIncrementAsync(Key, token: Bytes("another"))).Outcome);
        await keys.TryDeleteAsync(Key);
        await nodes.StopAsync(3);

        var failure = await Assert.ThrowsAsync<OperationFailedException>(() => nodes[1].PurgeAsync(Limit, default));
        Assert.Equal("the purge is not complete: n3 does not answer (default)", failure.Message);
        Assert.Equal([3], Holders(nodes));

        RocksDbStore.Quarantine(nodes.FolderOf(3));
        await nodes.StartAsync();
        failure = await Assert.ThrowsAsync<OperationFailedException>(() => nodes[2].PurgeAsync(Limit, default));
        Assert.Equal("the purge is not complete: n3 has quarantine-1 in its data folder", failure.Message);
        Directory.Delete(Path.Combine(nodes.FolderOf(3), "quarantine-1"), recursive: true);
        Assert.Empty(Holders(nodes));

        var again = await keys.TryCompareAndSetAsync(Key, Bytes("wrong"), Bytes("new"), token: Bytes("token"));
        Assert.Equal((true, refused.Revision), (again.ConditionFailed, again.Revision));
        Assert.Equal(Bytes("kept"), (await keys.TryGetAsync(Bytes("other"))).Value!.ToArray());
        Assert.True((await nodes[1].CheckAsync(EmbeddedNodes.Group, Limit, default)).Agree);

        Assert.Equal("", await nodes[1].RemoveAsync(EmbeddedNodes.Group, new NodeId("n3"), Limit));
        failure = await Assert.ThrowsAsync<OperationFailedException>(() => nodes[1].PurgeAsync(Limit, default));
        Assert.Contains("n3 was removed and still has its data (default)", failure.Message, StringComparison.Ordinal);
    }

    [Fact, Gate]
    public async Task A_purge_also_cleans_the_group_of_a_shard_that_was_merged_away()
    {
        await using var nodes = await new EmbeddedNodes(1, options =>
            options.AddKeyspace("orders", () => new KeyValueMachine(), settings => settings with { Shards = 2 })).StartAsync();
        var keyspace = nodes[1].Keyspace("orders");
        await Storing.Poll.UntilAsync(() => keyspace.Shards.Count == 2);
        var keys = new KeyValueClient(keyspace.Keys);
        var names = Enumerable.Range(0, 20).Select(i => Bytes($"{i}-{Secret}")).ToList();
        Assert.All(await Task.WhenAll(names.Select(name => keys.TryPutAsync(name, Bytes(Secret)))), put => Assert.True(put.Changed));
        await keyspace.MergeAsync(keyspace.Shards[0]);
        Assert.All(await Task.WhenAll(names.Select(name => keys.TryDeleteAsync(name))), delete => Assert.True(delete.Changed));
        Assert.NotEmpty(StoredFiles.With(nodes.FolderOf(1), Secret));

        await nodes[1].PurgeAsync(Limit, default);
        Assert.Empty(StoredFiles.With(nodes.FolderOf(1), Secret));
    }

    [Fact, Gate]
    public async Task A_purge_shortens_the_replies_of_more_tokens_than_one_step_reads()
    {
        await using var nodes = await new EmbeddedNodes(1).StartAsync();
        var keys = nodes.Keys(1);
        await keys.TryPutAsync(Key, Bytes(Secret));
        foreach (var tokens in Enumerable.Range(0, PurgeStep.Tokens + 100).Chunk(300))
            await Task.WhenAll(tokens.Select(n => keys.TryCompareAndSetAsync(Key, Bytes("wrong"), Bytes("new"), token: Bytes($"{n}"))));
        await keys.TryDeleteAsync(Key);
        Assert.NotEmpty(StoredFiles.With(nodes.FolderOf(1), Secret));
        await nodes[1].PurgeAsync(Limit, default);
        Assert.Empty(StoredFiles.With(nodes.FolderOf(1), Secret));
    }

    [Fact, Gate]
    public async Task A_purge_leaves_neither_the_rows_nor_the_bounds_of_a_deleted_range()
    {
        await using var nodes = await new EmbeddedNodes(1, options =>
            options.AddKeyspace("visits", () => new Visits(), settings => settings with { Shards = 1 })).StartAsync();
        var visits = new Typed.TypedKeyspace<int, int>(nodes[1].Keyspace("visits"));
        await Storing.Poll.UntilAsync(() => nodes[1].Keyspace("visits").Shards.Count == 1);
        await visits.Of("other").SubmitAsync(3);
        await visits.Of(Secret).SubmitAsync(3_000);
        await nodes[1].PurgeAsync(Limit, default);      // it moves the rows into table files
        Assert.NotEmpty(StoredFiles.With(nodes.FolderOf(1), Secret));

        await visits.DeleteAsync(Secret);
        await nodes[1].PurgeAsync(Limit, default);

        Assert.Empty(StoredFiles.With(nodes.FolderOf(1), Secret));
        Assert.Equal(3, await visits.Of("other").SubmitAsync(0));
    }

    [LongFact]
    public async Task Four_fifths_of_the_folder_are_free_after_all_keys_were_deleted_although_the_node_was_restarted()
    {
        await using var nodes = await new EmbeddedNodes(1).StartAsync();
        var value = new byte[60_000];
        new Random(1).NextBytes(value);     // compression must not free the space
        var names = Enumerable.Range(0, 800).Select(i => Bytes($"key{i}")).Chunk(20).ToList();
        foreach (var some in names)
            await Task.WhenAll(some.Select(name => nodes.Keys(1).TryPutAsync(name, value)));
        var full = Storing.BytesIn(nodes.FolderOf(1));
        foreach (var some in names)
            await Task.WhenAll(some.Select(name => nodes.Keys(1).TryDeleteAsync(name)));
        await nodes.StopAsync(1);
        await nodes.StartAsync();

        // The last segment of the log has its full length, but takes no space.
        await Storing.Poll.UntilAsync(() => Storing.BytesIn(nodes.FolderOf(1)) - WriteAheadLog.SegmentBytes < full / 20);
        Assert.InRange(Assert.Single(await nodes[1].StatusAsync(EmbeddedNodes.Group, Limit)).StateBytes, 0, 1 << 20);
    }

    private static List<int> Holders(EmbeddedNodes nodes, int count = 3) =>
        [.. Enumerable.Range(1, count).Where(node => StoredFiles.With(nodes.FolderOf(node), Secret).Count > 0)];

    private static byte[] Bytes(string text) => Encoding.UTF8.GetBytes(text);

    private sealed class Visits : Typed.StateMachine<int, int>
    {
        protected override int Apply(int command)
        {
            for (var i = 0; i < command; i++)
                Set<int>("visitors").Add(i);
            return Set<int>("visitors").Count;
        }
    }
}
