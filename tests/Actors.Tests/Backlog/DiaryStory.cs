using System.Text;
using Actors.Backups;
using Actors.Clustering;
using Actors.Membership;
using Actors.Replication;
using Actors.Swarms;
using Actors.Tests.BackupTests;
using Actors.Tests.ClusteringTests;
using Actors.Typed;

namespace Actors.Tests.BacklogTests;

/// <summary>Diaries in a keyspace, and in the groups <c>near</c>, <c>chain</c> and <c>far</c>. Only n4 holds the last one.</summary>
public abstract class DiaryStory : BackupStory
{
    private protected static readonly RestoreOptions OnlyDiaries = new() { Selection = new(BackupScope.Keyspace, "diaries") };

    private protected IClusterAdmin Admin => Cluster["n1"].Admin;

    private protected static SimSettings Diaries(byte level = 1)
    {
        var settings = SimSettings.Of(4).WithKeyspace("diaries", 2)
            .WithMembers("far", [new NodeId("n4")], group => group with { MinInView = 1 })
            .WithMembers("near", SimSettings.Names(3))
            .WithMembers("chain", SimSettings.Names(3), group => group with { Protocol = Protocol.Chain });
        return settings with
        {
            Groups = [.. settings.Groups.Select(group => group with { StateMachine = () => new Diary(level) })],
            Keyspaces = [settings.Keyspaces[0] with { StateMachine = () => new Diary(level) }],
        };
    }

    private protected IReplicatedGroup GroupOf(string diary) => diary is "near" or "chain" or "far"
        ? Cluster["n1"].Node.Replication.Group(new GroupId(diary))
        : Cluster["n1"].Node.Replication.Keyspace("diaries").Of(Encoding.UTF8.GetBytes(diary));

    private protected string Do(string diary, string command, string? token = null) =>
        Cluster.Await(new TypedGroup<string, string>(GroupOf(diary)).SubmitAsync(command, token));

    private protected string Notes(string diary, double after = 1)
    {
        Cluster.Wait(after);
        return Cluster.Await(new TypedGroup<string, string>(GroupOf(diary)).QueryAsync("look"));
    }

    private protected List<string> Items(string name, BacklogList list) =>
        [.. Cluster.Await(Admin.ListBacklogAsync(name, list)).Select(item => item.Text)];

    private protected ReplicaStatus Leader(string group) =>
        Cluster.Await(Admin.StatusAsync(new GroupId(group))).Single(ReplicaStatus.Leads);

    private protected void StopFar()
    {
        Cluster["n4"].Stop();
        Cluster.Wait(10);
    }
}
