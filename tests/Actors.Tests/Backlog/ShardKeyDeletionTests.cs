using System.Text;
using Actors.Membership;
using Actors.Replication;
using Actors.Storage;
using Actors.Tests.ClusteringTests;
using Actors.Typed;

namespace Actors.Tests.BacklogTests;

public sealed class ShardKeyDeletionTests : EffectStory
{
    private const string Erika = "erika@example.test";

    private TypedKeyspace<string, string> Keyspace => new(Cluster["n1"].Node.Replication.Keyspace("diaries"));

    [Fact, Gate]
    public void A_deleted_key_still_sends_and_pays_and_then_neither_the_state_nor_a_backup_has_it()
    {
        BeginWithHandlers();
        Do("bob", "close");
        Do("ann", $"send {Erika} note hello");
        Do(Erika, "after 20 note timer", token: "order-17");
        Do(Erika, "emit done");
        Do("ann", "note kept", token: "order-17");
        StopFar();
        Do(Erika, "tell far note sent");
        Do(Erika, "tell far fail look");
        Do(Erika, "call order 5 note result");
        Do(Erika, "call order 0 note result");

        Assert.Equal(new ShardKeyDeletion(Messages: 2, Effects: 2, Channels: 1), Delete());
        Cluster["n4"].Start();

        Assert.Equal("sent", Notes("far", after: 30));
        Assert.Equal("done, 5 note result, 0 note result", Called);
        Assert.Empty(RowsWith(Erika));
        Assert.False(IsStored(Erika));
        Assert.True(Delete().IsComplete);
        Assert.Equal(["ann", "bob"], Cluster.Await(Keyspace.ListShardKeysAsync()).Keys.Order());
        Assert.Equal("kept", Do("ann", "note kept", token: "order-17"));
    }

    [Fact, Gate]
    public void The_shard_that_had_a_key_before_a_split_keeps_none_of_its_tokens()
    {
        Begin(Diaries());
        string[] keys = [.. Enumerable.Range(10, 16).Select(i => $"customer-{i}")];
        Assert.All(keys, key => Do(key, "count", token: "order"));
        var many = keys.SelectMany(key => Enumerable.Range(0, 400).Select(i => Keyspace.Of(key).SubmitAsync("look", $"t{i}")));
        foreach (var batch in many.Chunk(200))
            Cluster.Await(Task.WhenAll(batch));
        foreach (var shard in (string[])["diaries.s1", "diaries.s2"])
            Cluster.Await(Admin.SplitAsync(new GroupId(shard)));
        Cluster.Wait(5);
        Assert.All(keys, key => Assert.Equal("1", Do(key, "count", token: "order")));

        Assert.All(keys, key => Cluster.Await(Keyspace.DeleteAsync(key)));
        Cluster.Wait(10);

        Assert.False(IsStored("customer-"));
    }

    [Fact, Gate]
    public void A_key_that_was_restored_without_its_sender_goes_only_when_it_forgets_its_senders()
    {
        Begin(Diaries());
        Do("near", $"send {Erika} note a");
        Cluster.Wait(0.2);
        Cluster.Await(BackUp());
        Begin(Diaries());
        Cluster.Await(Restore(OnlyDiaries));
        Cluster.Wait(10);

        Assert.Equal(new ShardKeyDeletion(0, 0, Channels: 1), Delete());
        Assert.True(Cluster.Await(Keyspace.DeleteAsync(Erika, forgetSenders: true)).IsComplete);
    }

    [Fact, Gate]
    public void A_key_that_is_used_again_gets_the_results_of_its_new_effects_only()
    {
        BeginWithHandlers();
        Do(Erika, "fill 100000");
        Do(Erika, "call order 5 note old");
        Delete();
        Do(Erika, "call order 0 note fresh");

        Assert.Equal("fresh", Notes(Erika, after: 10));
    }

    [Fact, Gate]
    public void One_call_deletes_a_key_with_more_tokens_than_one_entry_takes()
    {
        Begin(Diaries());
        foreach (var batch in Enumerable.Range(0, 4_200).Select(i => Keyspace.Of(Erika).SubmitAsync("count", $"t{i}")).Chunk(200))
            Cluster.Await(Task.WhenAll(batch));

        Assert.True(Delete().IsComplete);
        Cluster.Wait(10);

        Assert.False(IsStored(Erika));
    }

    [Fact, Gate]
    public void A_parked_return_goes_with_its_key()
    {
        BeginWithHandlers();
        Do("bob", "close");
        Do(Erika, "close");
        Do(Erika, "send bob note a");
        Cluster.Wait(5);
        Assert.Single(Items("diaries", BacklogList.Parked));

        Delete();
        Cluster.Wait(1);

        Assert.Empty(RowsWith(Erika));
    }

    private bool IsStored(string text) => Cluster.Members.SelectMany(member => member.Machine.Disk.Scan(Table.State, [], null))
        .SelectMany(row => (byte[][])[row.Key, row.Value]).Any(bytes => bytes.AsSpan().IndexOf(Encoding.UTF8.GetBytes(text)) >= 0);

    private ShardKeyDeletion Delete() => Cluster.Await(Keyspace.DeleteAsync(Erika));
}
