using System.Buffers;
using System.Reflection;
using System.Reflection.Emit;
using Actors.Backups;
using Actors.Membership;
using Actors.Replication;
using Actors.Replication.KeyValue;
using Actors.Replication.Operations;
using Actors.Swarms;
using Actors.Tests.ClusteringTests;
using Actors.Wire;

namespace Actors.Tests.BackupTests;

/// <summary>A release renames the state machine of a group, a chain and a keyspace.</summary>
public sealed class RenamedMachineTests : BackupStory
{
    private const string OldName = "Actors.Tests.BackupTests.RenamedMachineTests+Stock";

    private static readonly GroupId[] Groups = [new("stock"), new("chain"), new("orders.s1")];

    [Theory, Gate]
    [InlineData(typeof(Stock), typeof(KeepsOldName))]
    [InlineData(typeof(KeepsOldName), typeof(Stock))]
    [InlineData(typeof(Stock), typeof(HasNewName))]
    public void Another_release_restores_a_backup_and_backup_files(Type before, Type after) =>
        ShouldRestore(Release(before), Release(after));

    [Fact, Gate]
    public void A_generic_machine_restores_the_backups_of_an_earlier_assembly_version() =>
        ShouldRestore(Release(GenericIn(version: 1)), Release(GenericIn(version: 2)));

    [Fact, Gate]
    public void A_machine_with_a_declared_name_restores_backups_with_the_name_of_its_class() =>
        ShouldRestore(Release(typeof(HasNewName), GroupLevel.Backups), Release(typeof(HasNewName)));

    [Fact, Gate]
    public void The_refusal_of_an_undeclared_name_gives_the_attribute()
    {
        var files = Save(Release(typeof(Stock)));
        Begin(Release(typeof(Undeclared)));
        const string Advice = @".*Undeclared.*: if the class was renamed, .* \[StateMachineName\("".*\+Stock""\)\]";

        ShouldFail(Restore(new() { Selection = Orders }), Advice);
        ShouldFail(Restore(new() { Selection = new(BackupScope.Group, "stock") }), Advice);
        foreach (var group in Groups)
            ShouldFail(RestoreFile(group, files[group]), Advice);
        Cluster.Write("the groups still serve");
    }

    [Fact]
    public void The_file_of_a_shard_fits_no_other_group_with_its_state_machine()
    {
        var files = Save(Release(typeof(Stock)));

        ShouldFail(RestoreFile(Groups[0], files[Groups[2]]), "the backup has a shard with places 0 to end, .*; the group has no shard");
    }

    [Fact, Gate]
    public void A_file_with_a_former_name_waits_for_the_end_of_an_upgrade()
    {
        var files = Save(Release(typeof(Stock)));
        Begin(Release(typeof(HasNewName), GroupLevel.Backups));

        ShouldFail(
            RestoreFile(Groups[0], files[Groups[0]]), $".*: it fits when all nodes of the group have been up with {VersionNames.Own}");
    }

    [Theory, Gate]
    [InlineData(GroupLevel.Backups, GroupLevel.Backups)]
    [InlineData(GroupLevel.Backups, GroupLevel.Newest)]
    [InlineData(GroupLevel.Newest, GroupLevel.Newest)]
    public void A_node_that_is_replaced_after_a_rename_has_the_keys_of_restored_files(int levelAtRestore, int levelAtRename)
    {
        var files = Save(Release(typeof(Stock)));
        Begin(Release(typeof(Stock), levelAtRestore));
        RestoreFiles(files);
        foreach (var member in Cluster.Members)
            member.Stop();
        foreach (var member in Cluster.Members)
        {
            member.Settings = Release(typeof(Undeclared), levelAtRename);
            member.Start();
        }

        Cluster.Wait(10);

        Cluster["n3"].StartEmpty();
        Cluster.Wait(15);
        Cluster.Settle();

        ShouldAgree();
        Cluster.ShouldRead("saved");
    }

    [Fact, Gate]
    public void Replicas_agree_while_a_rename_is_rolled_out_and_back()
    {
        var files = Save(Release(typeof(Stock)));
        Begin(Release(typeof(Stock)));
        RollOut(Release(typeof(HasNewName)), "n2");

        RestoreFiles(files);
        foreach (var group in Groups)
            Cluster.Await(Cluster["n3"].Node.ClientOf(group).Operations.DescribeAsync(looksForKeys: false, default));
        Cluster.Await(BackUp());

        ShouldAgree();
        RollOut(Release(typeof(Stock)), "n2");
        ShouldAgree();
        Cluster.ShouldRead("saved");
    }

    private static SimSettings Release(Type machine, int level = GroupLevel.Newest)
    {
        var settings = SimSettings.Of(3)
            .WithCopies("stock", group => group with { StateMachine = Create })
            .WithCopies("chain", group => group with { StateMachine = Create, Protocol = Protocol.Chain })
            .WithKeyspace("orders", shards: 1);
        return AtLevel(level, settings with { Keyspaces = [settings.Keyspaces[0] with { StateMachine = Create }] });

        IStateMachine Create() => (IStateMachine)Activator.CreateInstance(machine)!;
    }

    private static Type GenericIn(int version)
    {
        var assembly = AssemblyBuilder.DefineDynamicAssembly(new AssemblyName($"Shop, Version={version}.0.0.0"), AssemblyBuilderAccess.Run);
        return typeof(Generic<>).MakeGenericType(assembly.DefineDynamicModule("Shop").DefineType("Shop.Item").CreateType());
    }

    private void ShouldRestore(SimSettings before, SimSettings after)
    {
        var files = Save(before);
        Begin(after);
        Cluster.Await(Restore());
        Cluster.ShouldRead("saved");
        Begin(after);
        RestoreFiles(files);
        Cluster.ShouldRead("saved");
    }

    /// <summary>Makes a backup of a new cluster, and returns a backup file for each of its groups.</summary>
    private Dictionary<GroupId, byte[]> Save(SimSettings release)
    {
        Begin(release);
        Cluster.Write("saved");
        Cluster.Await(BackUp());
        return Groups.ToDictionary(group => group, group =>
        {
            using var file = new MemoryStream();
            Cluster.Await(Cluster["n1"].Admin.BackupAsync(group, file));
            return file.ToArray();
        });
    }

    private Task<BackupInfo> RestoreFile(GroupId group, byte[] file) => Cluster["n1"].Admin.RestoreAsync(group, new MemoryStream(file));

    private void RestoreFiles(Dictionary<GroupId, byte[]> files)
    {
        foreach (var group in Groups)
            Cluster.Await(RestoreFile(group, files[group]));
        Cluster.Wait(15);       // the map confirms the range of the shard
    }

    private void RollOut(SimSettings release, params string[] nodes)
    {
        foreach (var node in nodes)
        {
            Cluster[node].Stop();
            Cluster[node].Settings = release;
            Cluster[node].Start();
            Cluster.Wait(5);
            Cluster.Settle();
        }
    }

    private void ShouldAgree()
    {
        foreach (var group in Groups)
        {
            var check = Cluster.Await(Cluster["n1"].Node.Replication.CheckAsync(group, TimeSpan.FromSeconds(30), default));
            Assert.Equal(3, check.Replicas.Count(replica => replica.Check?.Index == check.Index));
            Assert.True(check.Agree, $"the replicas of {group} differ");
        }
    }

    private class Stock : IStateMachine
    {
        private readonly KeyValueMachine _keys = new();

        public void Apply(ReadOnlySpan<byte> command, ApplyContext context, IBufferWriter<byte> reply) =>
            _keys.Apply(command, context, reply);

        public void Query(ReadOnlySpan<byte> query, IStateReader state, IBufferWriter<byte> reply) => _keys.Query(query, state, reply);
    }

    [StateMachineName(OldName)]
    private sealed class KeepsOldName : Stock;

    [StateMachineName("shop.stock", OldName)]
    private sealed class HasNewName : Stock;

    private sealed class Undeclared : Stock;

    private sealed class Generic<T> : Stock;
}
