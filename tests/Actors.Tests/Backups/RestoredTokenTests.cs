using System.Text;
using Actors.Backups;
using Actors.Membership;
using Actors.Replication;
using Actors.Replication.KeyValue;
using Actors.Replication.Operations;
using Actors.Sharding;
using Actors.Swarms;
using Actors.Tests.ClusteringTests;

namespace Actors.Tests.BackupTests;

/// <summary>Clients repeat writes with their idempotency tokens after a restore.</summary>
public sealed class RestoredTokenTests : BackupStory
{
    private const string Confirmed = "confirmed";
    private const string InDoubt = "in doubt";

    private static readonly BackupSelection Stock = new(BackupScope.Group, "stock");
    private static readonly string[] Names = [.. Enumerable.Range(0, 12).Select(i => $"k{i:00}")];

    private ShardMap Map => Cluster["n2"].Node.Balancers.Single().Keyspace.Map!;

    [Theory, Gate]
    [InlineData(false, "")]
    [InlineData(false, "split")]
    [InlineData(false, "merge")]
    [InlineData(true, "split")]
    [InlineData(true, "merge")]
    public void A_token_confirms_only_a_write_that_the_backup_has(bool isSorted, string change)
    {
        BeginWithTwoShards(isSorted);

        // One shard is far ahead.
        Cluster.Await(Task.WhenAll(Enumerable.Range(0, 100).Select(_ => Keys("orders").TryPutAsync("k00", "0"))));
        Increment("saved");
        var backup = Cluster.Await(BackUp());
        Increment("lost");
        Reshape(change);
        Increment("lost later");

        Replace(backup);

        Assert.Equal([Confirmed, InDoubt, InDoubt], [Increment("saved"), Increment("lost"), Increment("lost later")]);
        Assert.All(Names, key => Assert.Equal("1", Get("orders", key)));
        Assert.Equal([Confirmed, Confirmed], [Increment("new"), Increment("new")]);
        Assert.All(Names, key => Assert.Equal("2", Get("orders", key)));
    }

    [Fact, Gate]
    public void The_doubt_outlasts_a_restart_a_purge_a_split_and_the_restore_of_a_later_backup()
    {
        BeginWithTwoShards(isSorted: false);
        var first = Cluster.Await(BackUp());
        Increment("lost");
        var spare = Map.Shards[1].Group;        // it keeps its tokens after the merge, and no restore reaches it
        Reshape("merge");
        Replace(first);
        Increment("saved");
        TakeImages();
        Cluster.Await(Cluster["n1"].Node.Replication.Find(Map.Shards[0].Group).Operations.BeginPurgeAsync(CancellationToken.None));
        Reshape("split");
        Assert.Equal(spare, Map.Shards[1].Group);
        Assert.Equal(InDoubt, Increment("lost"));

        Replace(Cluster.Await(BackUp()));

        Assert.Equal([InDoubt, Confirmed], [Increment("lost"), Increment("saved")]);
    }

    [Fact, Gate]
    public void An_interrupted_restore_reviews_more_tokens_than_one_entry_takes()
    {
        Begin(SimSettings.Of(3).WithKeyspace("orders", shards: 1));
        Put("orders", "k1", "saved");
        var options = new RestoreOptions { Selection = Orders, Backup = Cluster.Await(BackUp()).Id, Replace = true };
        var tokens = Enumerable.Range(0, PurgeStep.Tokens + 100).Select(BitConverter.GetBytes).Chunk(100).ToList();
        Assert.All(PutAll(), result => Assert.Equal(Outcome.Ok, result.Outcome));

        Interrupt(options);
        Cluster.Await(Restore(options, at: "n2"));

        Assert.All(PutAll(), result => Assert.True(result.MayBeUndone));

        List<WriteResult> PutAll() =>
            [.. tokens.SelectMany(some =>
                Cluster.Await(Task.WhenAll(some.Select(each => Keys("orders").TryPutAsync("k", "", token: each)))))];
    }

    [Fact, Gate]
    public void A_backup_of_an_earlier_release_or_of_another_cluster_proves_nothing()
    {
        BeginWithTwoShards(isSorted: false);
        Cluster.Await(Task.WhenAll(Enumerable.Range(0, 100).Select(i => Keys("orders").TryPutAsync($"other{i}", ""))));
        var foreign = Cluster.Await(BackUp());
        BeginWithTwoShards(isSorted: false);
        Increment("first");
        Replace(foreign);
        Increment("second");
        var own = Cluster.Await(BackUp());
        var path = Manifest.PathOf(own.ClusterId, own.Id);
        var manifest = Manifest.Decode(path, Bucket.Files[path]);
        Bucket.Files[path] = (manifest with { Parts = [.. manifest.Parts.Select(part => part with { Revisions = null })] }).Encode(new([]));
        Assert.Equal(InDoubt, Increment("first"));

        Replace(own);

        Assert.Equal(InDoubt, Increment("second"));
    }

    [Theory, Gate]
    [InlineData(false, Confirmed)]
    [InlineData(true, InDoubt)]
    public void A_group_that_was_emptied_for_a_restore_confirms_no_lost_write(bool isOfFile, string ofSavedWrite)
    {
        using var file = new MemoryStream();
        Begin();
        Increment("saved", "stock");
        var replication = Cluster["n1"].Node.Replication;
        Cluster.Await(isOfFile ? (Task)replication.BackupAsync(new("stock"), file, CancellationToken.None) : BackUp());
        Increment("lost", "stock");
        Empty("stock");

        file.Position = 0;
        Cluster.Await(isOfFile
            ? (Task)replication.RestoreAsync(new("stock"), file, CancellationToken.None)
            : Restore(new() { Selection = Stock }));

        Assert.Equal([ofSavedWrite, InDoubt], [Increment("saved", "stock"), Increment("lost", "stock")]);
        Assert.Equal("1", Get("stock", Names[0]));
    }

    [Fact, Gate]
    public void A_backup_from_before_an_accepted_loss_proves_nothing_because_revisions_repeat()
    {
        Begin(SimSettings.Of(4).WithMembers("stock", [new NodeId("n4")], group => group with { MinInView = 1 }));
        Cluster.Await(Task.WhenAll(Enumerable.Range(0, 100).Select(_ => Keys("stock").TryPutAsync("k", ""))));
        Cluster.Await(BackUp());
        Cluster["n4"].StartEmpty();
        Cluster["n2"].Start();      // the session of its client is lost
        Cluster.Wait(15);
        Cluster.Await(Cluster["n1"].Admin.AcceptLossAsync(Cluster.Await(Cluster["n1"].Admin.PlanLossAsync(new GroupId("stock")))));
        Cluster.Wait(15);
        Increment("lost", "stock");
        Empty("stock");

        Cluster.Await(Restore(new() { Selection = Stock }));

        Assert.Equal(InDoubt, Increment("lost", "stock"));
    }

    [Fact, Gate]
    public void Below_the_level_the_restore_warns()
    {
        Begin(AtLevel(GroupLevel.RestorePlans, ClusterStory.Shop(3)));

        Assert.Contains(Replace(Cluster.Await(BackUp())).Warnings, line => line.EndsWith("confirm lost writes", StringComparison.Ordinal));
    }

    private void BeginWithTwoShards(bool isSorted)
    {
        var settings = SimSettings.Of(3).WithKeyspace("orders", shards: isSorted ? 0 : 2);
        Begin(settings with { Keyspaces = [settings.Keyspaces[0] with { IsSorted = isSorted }] });
        Cluster.Await(Cluster["n1"].Admin.SetBalanceAsync(isOn: false));
        Array.ForEach(Names, key => Put("orders", key, "0"));
        if (isSorted)
            Reshape("split");
        Assert.Equal(2, Map.Shards.Count);
    }

    private void Reshape(string change)
    {
        if (change is "split")
            Cluster.Await(Cluster["n1"].Admin.SplitAsync(Map.Shards[0].Group));
        if (change is "merge")
            Cluster.Await(Cluster["n1"].Admin.MergeAsync(Map.Shards[^1].Group));
        Cluster.Wait(5);
    }

    private void Empty(string group) => Cluster.Await(Task.WhenAll(Names.Select(key => Keys(group).TryDeleteAsync(key))));

    private BackupSummary Replace(BackupSummary backup) =>
        Cluster.Await(Restore(new() { Selection = Orders, Backup = backup.Id, Replace = true }));

    /// <summary>Increments each key with a token of its own, and returns the different answers.</summary>
    private string Increment(string token, string name = "orders")
    {
        var writes = Names.Select(key => Keys(name).TryIncrementAsync(key, token: Encoding.UTF8.GetBytes($"{token} {key}")));
        var answers = Cluster.Await(Task.WhenAll(writes)).Select(result => result switch
        {
            { Outcome: Outcome.Ok } => Confirmed,
            { Outcome: Outcome.Unknown, MayBeUndone: true } => InDoubt,
            _ => result.Error,
        });
        return string.Join(", ", answers.Distinct());
    }
}
