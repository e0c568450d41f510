using System.IO.Hashing;
using System.Text;
using Actors.Membership;
using Actors.Replication;
using Actors.Replication.Operations;
using Actors.Swarms;
using Actors.Tests.BackupTests;
using Actors.Tests.ClusteringTests;
using Actors.Typed;

namespace Actors.Tests.TypedTests;

/// <summary>Long keys and large collections on their ways between nodes. The simulated network has the default frame size.</summary>
public sealed class LargeDataStoryTests : BackupStory
{
    private const string InAnnsSet = "a stored key or set item in collection 'items' of shard key .?ann.? is over the limit of 100 KiB";

    private static readonly GroupId Shard = new("archives.s1");
    private static readonly string[] Owners = ["ann", "bob", "eve", "joe"];

    [Theory, Gate]
    [InlineData(9_000)]
    [InlineData(45_000)]
    [InlineData(102_300)]
    public void Long_keys_survive_a_transfer_a_split_a_backup_and_a_restore(int length)
    {
        Begin(Archives());
        var digests = Owners.Select(owner => Do(owner, "long-keys", length)).ToList();

        Cluster.Await(Cluster["n1"].Node.Replication.Find(Shard).Operations.OperateAsync(Operation.TrimLog, default));
        Cluster.Wait(5);
        Cluster["n3"].StartEmpty();
        Cluster.Wait(30);
        var check = Cluster.Await(Cluster["n1"].Admin.VerifyAsync(Shard));
        Assert.True(check.Agree);
        Assert.Equal(3, check.Replicas.Count(replica => replica.Check?.Index == check.Index));

        Cluster.Await(Cluster["n1"].Admin.SplitAsync(Shard));
        Cluster.Await(BackUp());
        Begin(Archives());
        Cluster.Await(Restore());

        Assert.Equal(digests, Owners.Select(owner => Do(owner, "look")));
    }

    [Fact, Gate]
    public void A_row_that_could_not_travel_is_refused_with_its_collection_and_shard_key()
    {
        Begin(Archives());

        ShouldFail(Submit("ann", "add", 110_000), $".*{InAnnsSet}.*");
        ShouldFail(Submit("ann", "value", 33 << 20), ".*a stored value in collection 'pairs' .* is over the limit of 32 MiB.*");

        Assert.Equal(Do("bob", "look"), Do("ann", "look"));
    }

    [Fact, Gate]
    public void An_earlier_row_over_the_limit_is_named_by_a_backup_and_can_be_written_and_removed()
    {
        Begin(AtLevel(GroupLevel.RowLimits - 1, Archives()));
        var digest = Do("ann", "add", 110_000);
        foreach (var member in Cluster.Members)
            member.Stop();
        foreach (var member in Cluster.Members)
        {
            member.Settings = Archives();
            member.Start();
        }

        Cluster.Wait(15);
        ShouldFail(BackUp(), $".*cannot be saved: {InAnnsSet}; shorten or remove it");
        ShouldFail(Submit("ann", "add", 110_001), $".*{InAnnsSet}.*");
        Assert.Equal(digest, Do("ann", "add", 110_000));

        Do("ann", "remove", 110_000);
        Cluster.Await(BackUp());
    }

    [Theory, Gate]
    [InlineData(2_000)]
    [InlineData(21_000)]
    public void A_set_that_is_cleared_during_a_split_leaves_nothing_in_the_shards_or_in_a_backup(int items)
    {
        Begin(Archives());
        Array.ForEach(Owners, owner => Do(owner, "fill", items));

        var split = Cluster["n1"].Admin.SplitAsync(Shard);
        var target = new GroupKeys(new GroupId("archives.s2"));
        Cluster.Simulation.RunUntil(HasCopiedRows, TimeSpan.FromMinutes(1));
        Assert.False(split.IsCompleted);
        Cluster.Await(Task.WhenAll(Owners.Select(owner => Submit(owner, "clear", 0))));
        Cluster.Await(split);

        Assert.All(Owners, owner => Assert.Equal(Do("nobody", "look"), Do(owner, "look")));
        Assert.DoesNotContain(Bucket.RowsOf(Cluster.Await(BackUp()).Id), row => row.Key.AsSpan().IndexOf("items"u8) >= 0);

        bool HasCopiedRows() =>
            Cluster["n1"].Machine.Disk.Scan(Storage.Table.Log, target.Begin, target.End).Any(entry => entry.Value.Length > 10_000);
    }

    private static SimSettings Archives()
    {
        var settings = SimSettings.Of(3).WithKeyspace("archives", 1);
        return settings with { Keyspaces = [settings.Keyspaces[0] with { StateMachine = () => new Archive() }] };
    }

    private Task<ulong> Submit(string owner, string verb, int size) =>
        new TypedKeyspace<ArchiveCommand, ulong>(Cluster["n1"].Node.Replication.Keyspace("archives"))
            .Of(owner).SubmitAsync(new ArchiveCommand(verb, size));

    private ulong Do(string owner, string verb, int size = 0) => Cluster.Await(Submit(owner, verb, size));

    private sealed record ArchiveCommand(string Verb, int Size);

    /// <summary>Each reply is a digest of all data.</summary>
    private sealed class Archive : StateMachine<ArchiveCommand, ulong>
    {
        private StateSet<string> Items => Set<string>("items");

        private StateDictionary<string, string> Pairs => Dictionary<string, string>("pairs");

        protected override ulong Apply(ArchiveCommand command)
        {
            switch (command.Verb)
            {
                case "long-keys": AddLongKeys(Noise(command.Size)); break;
                case "add": Items.Add(Noise(command.Size)); break;
                case "remove": Items.Remove(Noise(command.Size)); break;
                case "value": Pairs["large"] = new string('x', command.Size); break;
                case "fill": Enumerable.Range(0, command.Size).ToList().ForEach(i => Items.Add($"{i}")); break;
                case "clear": Items.Clear(); break;
            }

            return XxHash3.HashToUInt64(Encoding.UTF8.GetBytes(string.Join(',', Items) + string.Join(',', Pairs)));
        }

        // Compression must not let a chunk fit.
        private static string Noise(int length) => new Random(length).GetString("abcdefghijklmnopqrstuvwxyz0123456789", length);

        private void AddLongKeys(string text)
        {
            foreach (var key in (string[])[text, text + "a", text + "b", "a" + text, "short"])
                Items.Add(key);
            Pairs[text] = Noise(20_000);
        }
    }
}
