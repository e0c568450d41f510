using System.Text;
using Actors.Backups;
using Actors.Membership;
using Actors.Replication;
using Actors.Replication.Operations;
using Actors.Tests.ClusteringTests;
using Actors.Typed.Messaging;

namespace Actors.Tests.BacklogTests;

/// <summary>The backups have messages that their target has applied, and that still wait at their sender.</summary>
public sealed class RestoredChannelTests : DiaryStory
{
    private readonly string _sender;
    private readonly string _target;

    public RestoredChannelTests()
    {
        Begin(Diaries());
        Cluster.Await(Admin.SetBalanceAsync(isOn: false));
        Lead("near", "n2");
        Lead("diaries.s1", "n2");
        Lead("diaries.s2", "n3");
        _sender = KeyInShard(0);
        _target = KeyInShard(1);
        Do(_sender, $"send {_target} look");      // opens the session between the leaders
        Cluster.Wait(1);
    }

    [Fact, Gate]
    public void A_message_within_a_restored_keyspace_is_applied_once()
    {
        BackUpUnconfirmed(_sender);
        Begin(Diaries());

        Cluster.Await(Restore(OnlyDiaries));
        Do(_sender, $"send {_target} note b");

        Assert.Equal("a b", NotesAfterRun("diaries"));
    }

    [Fact, Gate]
    public void Below_level_5_the_restore_warns_that_the_message_is_applied_again()
    {
        BackUpUnconfirmed(_sender);
        Begin(AtLevel(GroupLevel.Backups, Diaries()));

        Assert.Contains("a paused message may have been applied already", Cluster.Await(Restore(OnlyDiaries)).Warnings[0]);

        Assert.Equal("a a", NotesAfterRun("diaries"));
    }

    [Fact, Gate]
    public void A_message_is_applied_once_when_the_backup_has_left_out_another_group()
    {
        StopFar();
        var backup = BackUpUnconfirmed("near");
        Assert.Equal(["far"], backup.LeftOut);
        Begin(Diaries());

        Cluster.Await(Restore(new() { Backup = backup.Id }));

        Assert.Equal("a", NotesAfterRun("near"));
    }

    [Fact, Gate]
    public void A_copy_is_a_new_sender_and_warns_that_its_paused_messages_go_to_the_live_targets()
    {
        BackUpUnconfirmed(_sender);
        var settings = Diaries();
        Begin(settings with { Keyspaces = [settings.Keyspaces[0], settings.Keyspaces[0] with { Name = "copy" }] });
        Cluster.Await(Restore(OnlyDiaries));

        Cluster.Await(Restore(OnlyDiaries with { As = "copy" }));

        Assert.Equal(("a", ""), (Notes(_target, after: 15), WarningOf("diaries")));
        Assert.Contains("go to the live targets", WarningOf("copy"));
        Assert.Equal("a a", NotesAfterRun("copy"));

        string WarningOf(string name) => Assert.Single(Cluster.Await(Admin.ListBacklogAsync(name, BacklogList.Paused))).Warning;
    }

    [Fact]
    public void A_late_message_of_a_replaced_keyspace_is_refused()
    {
        var backup = BackUpUnconfirmed(_sender).Id;
        var late = new List<Operation>();
        Cluster.Simulation.Network.Arrived += (_, _, message) => late.AddRange(
            from request in (message as Requests)?.Items ?? []
            where message is Requests { Group.Value: "diaries.s2" } && Operation.IsOfBacklog(request.Payload.Span)
            select Operation.Decode(request.Payload.ToArray()));
        Do(_sender, $"send {_target} note undone");
        Assert.Equal("a undone", Notes(_target, after: 15));

        Cluster.Await(Restore(OnlyDiaries with { Backup = backup, Replace = true }));
        Cluster.Members.ToList().ForEach(member => member.Start());
        Cluster.Wait(10);
        var reply = Cluster.Await(Cluster["n1"].Node.ClientOf(new GroupId("diaries.s2")).Operations.SubmitAsync(late[^1], null));
        Do(_sender, $"send {_target} note b");

        Assert.Equal((Outcome.Failed, "a b"), (reply.Outcome, NotesAfterRun("diaries")));
    }

    [Fact, Gate]
    public void The_file_of_a_group_keeps_only_the_channel_to_that_group()
    {
        Do("near", "tell near note new");       // it waits for its level, so the channel stays open
        Do("near", "tell far note new");
        var (own, other) = ChannelsOfNear();
        using var file = new MemoryStream();
        Cluster.Await(Admin.BackupAsync(new GroupId("near"), file));
        Begin(Diaries());
        file.Position = 0;

        Cluster.Await(Admin.RestoreAsync(new GroupId("near"), file));

        var restored = ChannelsOfNear();
        Assert.Equal(own, restored.Own);
        Assert.NotEqual(other, restored.Other);
    }

    [Fact, Gate]
    public void A_new_message_arrives_although_the_file_of_its_target_is_later_than_that_of_its_sender()
    {
        var files = new Dictionary<string, byte[]>();
        Save("diaries.s1", "n2");
        Do(_sender, $"send {_target} note a");
        Assert.Equal("a", Notes(_target));
        Save("diaries.s2", "n3");
        Cluster.Await(new ShardFiles(name => new MemoryStream(files[name]), null, default).ImportAsync([.. files.Keys], Bucket.Direct));
        Begin(Diaries());

        Cluster.Await(Restore(OnlyDiaries));
        Do(_sender, $"send {_target} note b");

        Assert.Equal("a b", Notes(_target, after: 15));

        void Save(string shard, string leader)
        {
            using var file = new MemoryStream();
            Cluster.Await(Cluster[leader].Admin.BackupAsync(new GroupId(shard), file));
            files[shard] = file.ToArray();
        }
    }

    private (UInt128 Own, UInt128 Other) ChannelsOfNear()
    {
        var rows = Bucket.RowsOf(Cluster.Await(BackUp(new() { Selection = new(BackupScope.Group, "near") })).Id);
        return (IdOf("near"), IdOf("far"));

        UInt128 IdOf(string target) => Channel.Decode(rows.Single(row => row.Key.SequenceEqual(RowKeys.Channel(target, null))).Value).Id;
    }

    private string KeyInShard(int number)
    {
        var map = Cluster["n1"].Node.Balancers.Single().Keyspace.Map!;
        var keys = Enumerable.Range(0, 100).Select(i => $"k{i}");
        return keys.First(key => map.Find(map.Order.PlaceOf(Encoding.UTF8.GetBytes(key))) == number);
    }

    private BackupSummary BackUpUnconfirmed(string sender)
    {
        Cluster.Simulation.Network.Drops = (to, message) => to.Value is "n2" && message is Replies { Group.Value: "diaries.s2" };
        Do(sender, $"send {_target} note a");
        Assert.Equal("a", Notes(_target));
        var backup = Cluster.Await(BackUp(new() { SkipUnavailable = true }));
        Cluster.Simulation.Network.Drops = null;
        return backup;
    }

    private string NotesAfterRun(string name)
    {
        Assert.Equal(1, Cluster.Await(Admin.RunBacklogAsync(name, BacklogList.Paused)));
        return Notes(_target, after: 5);
    }
}
