using Actors.Backups;
using Actors.Clustering;
using Actors.Membership;
using Actors.Replication;
using Actors.Replication.KeyValue;
using Actors.Replication.Operations;
using Actors.Swarms;
using Actors.Tests.ClusteringTests;

namespace Actors.Tests.BackupTests;

public sealed class RestoreStoryTests : BackupStory
{
    [Theory, Gate]
    [InlineData(1)]
    [InlineData(5)]
    public void A_split_keyspace_of_three_nodes_is_restored_on_five_and_uses_no_revision_again(int shards)
    {
        string[] names = ["orders", "stock", "chain"];
        var large = new string('x', KeyValueLimits.MaxValueBytes);
        Begin();
        Cluster.Write("saved");
        Put("orders", "large", large);
        Cluster.Await(Cluster["n1"].Admin.SplitAsync(new GroupId("orders.s1")));
        Assert.Equal(33, Cluster.Await(BackUp()).Keys);
        var lost = names.Max(name => Put(name, "k1", "lost"));
        Begin((ClusterStory.Shop(5) with { Keyspaces = [] }).WithKeyspace("orders", shards));

        Assert.Empty(Cluster.Await(Restore(at: "n5")).Warnings);

        Cluster.ShouldRead("saved");
        Assert.Equal(large, Get("orders", "large"));
        Assert.All(names, name => Assert.True(Put(name, "k1", "new") > lost));
    }

    [Fact, Gate]
    public void A_restore_fills_several_shards_at_once_and_gives_each_key_to_one_of_them()
    {
        string[] keys = [.. Enumerable.Range(0, 300).Select(number => $"key{number}")];
        Begin();
        Array.ForEach(keys, key => Put("orders", key, key));
        var saved = Cluster.Await(BackUp(new() { Selection = Orders }));
        Begin((ClusterStory.Shop(3) with { Keyspaces = [] }).WithKeyspace("orders", 8));
        var (readAt, progress) = (new List<TimeSpan>(), new LastProgress());
        Bucket.OnRequest = (_, path) =>
        {
            readAt.AddRange(IsChunk(path) ? [Cluster.Simulation.Now] : []);
            return TimeSpan.FromMilliseconds(100);
        };

        var source = Bucket.From(Cluster.Simulation, Cluster["n1"].Node.Time);
        Cluster.Await(Cluster["n1"].Admin.RestoreAsync(source, new() { Selection = Orders }, progress));

        var filling = readAt[Chunks.Count..];
        Assert.InRange(filling.Count(time => time == filling[0]), 16, 32);      // one lane has eight downloads
        Assert.InRange(filling.Count, Chunks.Count, Chunks.Count + 7);
        Assert.Equal(saved.Bytes, progress.Last?.Bytes);
        Assert.All(keys, key => Assert.Equal(key, Get("orders", key)));
    }

    [Fact, Gate]
    public void A_keyspace_with_keys_is_refused_and_can_be_restored_under_another_name()
    {
        BeginAndBackUp();
        Cluster.Write("later");

        ShouldFail(Restore(new() { Selection = Orders }), "keyspace 'orders' has keys: restore it under another name with --as.*");
        Cluster.ShouldRead("later");
        Cluster.Await(Restore(new() { Selection = Orders, As = "yesterday" }));

        Assert.Equal(("saved", "later"), (Get("yesterday"), Get("orders")));
    }

    [Fact, Gate]
    public void Groups_and_keyspaces_that_the_cluster_lacks_are_created()
    {
        Begin();
        var carts = new Definition("carts", false, new Dictionary<string, string> { ["protocol"] = "chain" });
        Cluster.Await(Cluster["n1"].Node.Catalog!.Creations.CreateAsync(carts));
        Cluster.Write("saved");
        Cluster.Await(BackUp());
        Begin(SimSettings.Of(3).WithCopies("chain", group => group with { Protocol = Protocol.Chain }));

        var restored = Cluster.Await(Restore());

        Assert.All(["carts", "ledger", "orders", "stock"], name => Assert.Equal("saved", Get(name)));
        Assert.Equal(Protocol.Chain, Cluster["n2"].Node.SettingsOf(new GroupId("carts"))!.Protocol);
        Assert.Equal(["ledger", "stock", "orders"], restored.Warnings.Select(line => line.Split('\'')[1]));
    }

    [Theory, Gate]
    [InlineData("wrong key", "backup .* was made with another key, [0-9a-f]{8}: give that one")]
    [InlineData("no key", "backup .* is encrypted: give its key")]
    [InlineData("missing", "backup .* lacks the chunk .*: use another backup")]
    [InlineData("altered", "backup .* has the altered chunk .*: use another backup; no new backup uses that chunk")]
    [InlineData("vanished", "bucket has no backup of everything: see 'actors backups list'")]
    [InlineData("clock", "the clock of n1 says .*, before the backup: .*")]
    public void A_restore_that_cannot_succeed_changes_nothing(string trouble, string line)
    {
        Bucket.Key = new byte[32];
        BeginAndBackUp();
        Begin(SimSettings.Of(3).WithCopies("chain"));
        switch (trouble)
        {
            case "wrong key": Bucket.Key[0]++; break;
            case "no key": Bucket.Key = []; break;
            case "missing": Bucket.Files.Remove(Chunks[^1]); break;
            case "altered": Bucket.Files[Chunks[^1]][^1] ^= 1; break;
            case "vanished": Bucket.Files.Clear(); break;
            default: Cluster["n1"].Machine.Clock.WallOffset = TimeSpan.Zero; break;
        }

        ShouldFail(Restore(), line);

        Assert.Empty(Cluster.Root.Created);
        Cluster.ShouldRead("");
    }

    [Fact, Gate]
    public void Another_node_continues_the_restore_of_a_killed_one()
    {
        BeginAndBackUp();
        Begin();
        var reads = 0;
        _ = Restore();
        RunUntilRequest((_, path) => IsChunk(path) && ++reads == 2 * Chunks.Count, seconds: 1);
        Cluster["n1"].Stop();
        Cluster.Wait(10);
        Assert.Contains("only a part of a backup", Get("chain"), StringComparison.Ordinal);

        Cluster.Await(Restore(at: "n2"));

        Cluster.ShouldRead("saved");
    }

    [Fact, Gate]
    public void A_write_during_the_check_ends_the_restore_and_all_groups_serve()
    {
        BeginAndBackUp();
        Begin();
        var restore = Restore();
        RunUntilRequest((_, path) => IsChunk(path), seconds: 5);
        Put("orders", "early", "kept");

        ShouldFail(restore, "group 'orders.s.': the group is not empty.*");

        Cluster.ShouldRead("");
        Assert.Equal("kept", Get("orders", "early"));
    }

    [Fact, Gate]
    public void A_restore_that_was_killed_while_it_closed_the_groups_opens_them_when_it_cannot_continue()
    {
        BeginAndBackUp();
        Begin();
        Cluster.Await(Cluster["n1"].Admin.HandOverAsync(new GroupId("stock"), new NodeId("n2")));
        Cluster.Simulation.Network.Drops = (_, message) => message is Requests { Group.Value: "stock" } m
            && m.Items.Any(request => request.Payload.Span is [(byte)OperationKind.BeginRestore, ..]);
        _ = Restore();
        Cluster.Wait(3);
        Cluster["n1"].Start();
        Cluster.Simulation.Network.Drops = null;
        Cluster.Wait(10);
        Put("stock", "early", "kept");

        ShouldFail(Restore(), "group 'stock' has keys.*");

        Cluster.ShouldRead("");
    }

    [Fact, Gate]
    public void Restore_from_comes_before_early_writers_and_is_ignored_afterwards()
    {
        Begin();
        Cluster.Write("100");
        Cluster.Await(BackUp());
        var counts = new List<long>();
        Bucket.OnRequest = (_, _) => throw new IOException("access denied");
        Begin(ClusterStory.Shop(5), from => new() { RestoreFrom = from }, () => Cluster.Started += (member, _) =>
        {
            foreach (var name in (string[])["stock", "chain", "orders"])
                member.Node.Jobs.Repeat("count", TimeSpan.FromSeconds(1), _ => CountAsync(Keys(name, member.Name.Value)));
        });
        Assert.Empty(counts);
        Assert.Contains(RestoreRecord.Awaited, Get("ledger"), StringComparison.Ordinal);
        Assert.Contains($"{RestoreRecord.Awaited}: bucket: access denied", Cluster.Running.Select(WhyClosed));

        Bucket.OnRequest = (_, _) => TimeSpan.Zero;
        Cluster.Wait(20);
        Assert.Equal((101, 3), (counts.Min(), counts.Count(count => count == 101)));

        Put("ledger", "k1", "later");
        Bucket.OnRequest = (_, _) => throw new InvalidOperationException("the setting is still used");
        Cluster.Members.ToList().ForEach(member => member.Start());
        Cluster.Wait(15);
        Assert.Equal(("later", ""), (Get("ledger"), WhyClosed(Cluster["n1"])));

        static string WhyClosed(SimMember member) => member.Admin.BackupStatus.AwaitedRestore;

        async Task CountAsync(KeyValueClient keys)
        {
            if (await keys.TryIncrementAsync("k1").ConfigureAwait(false) is { Outcome: Outcome.Ok } counted)
                counts.Add(counted.Number);
        }
    }

    private sealed class LastProgress : IProgress<BackupProgress>
    {
        public BackupProgress? Last { get; private set; }

        public void Report(BackupProgress value) => Last = value;
    }
}
