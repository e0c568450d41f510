using Actors.Membership;
using Actors.Replication;
using Actors.Replication.Backlog;
using Actors.Replication.KeyValue;
using Actors.Swarms;
using Actors.Tests.ClusteringTests;

namespace Actors.Tests.KeyValue;

public sealed class ExpiryStoryTests
{
    [Fact]
    public async Task A_timer_that_is_on_its_way_spares_a_key_with_a_new_time()
    {
        var group = new DirectGroup();
        var (map, rows) = (new KeyValueClient(group), ((IHasBacklog)new KeyValueMachine()).Rows!);
        await map.TryPutExpiringAsync("a", "", TimeSpan.FromSeconds(1));
        var due = (await map.TryGetWithExpiryAsync("a")).ExpiresAt!.Value.ToUnixTimeMilliseconds();
        await map.TryCommitAsync(new KeyValueTransaction().Expire("a", TimeSpan.FromMilliseconds(1001)));

        Assert.Equal([0, 1, 0], [Fire(due), Fire(due + 1), Fire(due + 1)]);

        int Fire(long reached)
        {
            var context = new TestContext(group.Space, 9);
            rows.Take(new BacklogStep(StepKind.Fire, "a"u8.ToArray(), BitConverter.GetBytes(reached)), context);
            return context.Published.Count;
        }
    }

    [Fact]
    public void The_keys_of_a_restored_group_wait_for_an_operator()
    {
        using var cluster = new SimCluster(seed: 1, SimSettings.Of(3).WithCopies("first").WithCopies("copy")).Begin();
        var (replication, admin) = (cluster["n1"].Node.Replication, cluster["n1"].Admin);
        foreach (var key in (string[])["a", "b"])
            Assert.True(cluster.Await(Map("first").TryPutExpiringAsync(key, new string('x', 65_536), TimeSpan.FromSeconds(10))).Changed);
        using var file = new MemoryStream();
        cluster.Await(replication.BackupAsync(new GroupId("first"), file, default));
        file.Position = 0;
        cluster.Await(replication.RestoreAsync(new GroupId("copy"), file, default));
        Assert.Equal(("", "ab"), (KeysLater("first"), KeysLater("copy")));

        var paused = cluster.Await(admin.ListBacklogAsync("copy", BacklogList.Paused));
        cluster.Await(admin.DropBacklogAsync("copy", BacklogList.Paused, paused.Single(item => item.Text == "expiry of key 'a'").Id));
        Assert.Equal(1, cluster.Await(admin.RunBacklogAsync("copy", BacklogList.Paused)));
        Assert.Equal("a", KeysLater("copy"));

        KeyValueClient Map(string name) => new(replication.Group(new GroupId(name)));

        string KeysLater(string name)
        {
            cluster.Wait(11);
            return string.Concat(cluster.Await(Map(name).TryScanAsync("", keysOnly: true)).Entries.Select(entry => entry.Key.ToText()));
        }
    }
}
