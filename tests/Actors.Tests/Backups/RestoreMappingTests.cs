using Actors.Backups;
using Actors.Tests.ClusteringTests;

namespace Actors.Tests.BackupTests;

public sealed class RestoreMappingTests : BackupStory
{
    [Fact]
    public void A_new_cluster_restores_a_renamed_keyspace_and_begins_a_skipped_group_empty()
    {
        BeginAndBackUp();
        var renamed = (ClusterStory.Shop(3) with { Keyspaces = [] }).WithKeyspace("sales", 2);

        Begin(renamed, bucket => new() { RestoreFrom = bucket, Restore = Mapping("orders", "sales") with { Skip = ["stock"] } });

        Assert.Equal(("saved", "saved", ""), (Get("sales"), Get("chain"), Get("stock")));
        Assert.Equal(["sales"], Cluster["n1"].Node.Replication.Keyspaces);
    }

    [Theory, Gate]
    [InlineData("stok", "other", "backup .* has no group or keyspace 'stok' to skip or map: .*")]
    [InlineData("stock", "ledger", "two parts of backup .* would be restored as 'ledger': .*")]
    public void A_wrong_map_is_refused(string old, string present, string line)
    {
        BeginAndBackUp();

        ShouldFail(Restore(Mapping(old, present)), line);
    }

    [Fact, Gate]
    public void An_interrupted_restore_continues_only_with_the_same_parts()
    {
        BeginAndBackUp();
        Begin();
        var options = new RestoreOptions { Skip = ["ledger", "chain"] };
        Interrupt(options);

        ShouldFail(Restore(new() { Skip = ["orders"] }), "an interrupted restore .* has skipped or mapped other parts: .*");
        Cluster.Await(Restore(options with { Skip = ["chain", "ledger"] }));

        Assert.Equal(("saved", ""), (Get("orders"), Get("chain")));
    }

    [Fact, Gate]
    public void A_retired_keyspace_takes_no_restore_and_after_a_rollback_begins_empty_only_on_request()
    {
        BeginAndBackUp();
        foreach (var member in Cluster.Members)
        {
            member.Settings = member.Settings with { Keyspaces = [] };
            member.Start();
        }

        Cluster.Wait(15);
        ShouldFail(Restore(new() { Selection = Orders }), "keyspace 'orders' is retired: .*");
        Cluster.Await(BackUp());
        Begin();

        ShouldFail(Restore(), "backup .* lacks 'orders', which was retired then: .*");
        Cluster.Await(Restore(new() { Skip = ["orders"] }));

        Assert.Equal(("saved", ""), (Get("stock"), Get("orders")));
    }

    private static RestoreOptions Mapping(string old, string present) => new() { Map = new Dictionary<string, string> { [old] = present } };
}
