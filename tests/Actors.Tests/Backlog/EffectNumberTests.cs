using Actors.Membership;
using Actors.Replication;
using Actors.Swarms;
using Actors.Tests.ClusteringTests;

namespace Actors.Tests.BacklogTests;

/// <summary>A receiver ignores the numbers that it knows. It outlives each cluster, and must see each effect once.</summary>
public sealed class EffectNumberTests : DiaryStory
{
    /// <summary>The last level at which an actor gets effects, and so their numbers.</summary>
    private const int Last = GroupLevel.OnlyHandlers - 1;

    private readonly HashSet<(string Diary, long Number)> _known = [];

    [Theory, Gate]
    [InlineData("ann", Last)]
    [InlineData("near", GroupLevel.Backups)]
    public void A_restored_effect_keeps_its_number_and_a_new_one_gets_an_unused_number(string diary, int levelOfBackup)
    {
        Begin(AtLevel(levelOfBackup, Diaries()));
        Do(diary, "emit first");
        Cluster.Await(BackUp());
        Assert.Equal("first lost", Emit(diary, "lost"));

        Begin(AtLevel(Last, Diaries()));
        Cluster.Await(Restore());
        Do(diary, "emit second");
        var withJump = Cluster.Await(BackUp()).Id;
        Assert.Equal("(first) second lost", Emit(diary, "lost"));

        Begin(AtLevel(Last, Diaries()));
        Cluster.Await(Restore(new() { Backup = withJump }));
        Assert.Equal("(first) (second) third", Emit(diary, "third"));
        Assert.Equal("fourth", Emit(diary, "fourth"));
    }

    [Fact, Gate]
    public void Shard_keys_that_the_backup_lacks_get_unused_numbers_also_after_a_split()
    {
        string[] diaries = [.. Enumerable.Range(0, 8).Select(i => $"k{i}")];
        Begin(AtLevel(Last, Diaries()));
        var backup = Cluster.Await(BackUp()).Id;
        Assert.All(diaries, diary => Assert.Equal("lost", Emit(diary, "lost")));

        Cluster.Await(Restore(OnlyDiaries with { Backup = backup, Replace = true }));
        foreach (var shard in (string[])["diaries.s1", "diaries.s2"])
            Cluster.Await(Admin.SplitAsync(new GroupId(shard)));

        Assert.All(diaries, diary => Assert.Equal("new", Emit(diary, "new")));
    }

    [Fact, Gate]
    public void After_a_restore_below_level_5_the_numbers_jump_with_the_upgrade()
    {
        Begin(AtLevel(Last, Diaries()));
        Cluster.Await(BackUp());
        Emit("near", "lost");
        Emit("near", "lost");
        var level = GroupLevel.Backups;
        Begin(Diaries() with { Parts = parts => AtLevel(level, Diaries()).Parts(parts) });
        Assert.Contains("numbers of effects may repeat", Assert.Single(Cluster.Await(Restore()).Warnings));
        Assert.Equal("(early)", Emit("near", "early"));

        level = Last;
        Cluster.Members.ToList().ForEach(member => member.Start());
        Cluster.Wait(15);

        Assert.Equal("new", Emit("near", "new"));
    }

    [Theory, Gate]
    [InlineData(Protocol.PrimaryBackup)]
    [InlineData(Protocol.Chain)]
    public void After_an_accepted_loss_a_new_effect_gets_an_unused_number(Protocol protocol)
    {
        NodeId[] members = [new("n5"), new("n6"), new("n7")];
        Begin(AtLevel(Last, SimSettings.Of(7)
            .WithMembers("near", members, own => own with { Protocol = protocol, StateMachine = () => new Diary() })));
        Do("near", "emit kept");
        Cluster["n5"].Stop();
        Cluster.Wait(10);
        Assert.Equal("kept lost", Emit("near", "lost"));
        Cluster["n6"].Stop();
        Cluster["n7"].Stop();
        Cluster["n5"].Start();

        AcceptLoss("near");
        Cluster["n6"].Start();
        Cluster.Wait(15);

        Assert.Equal("(kept) new", Emit("near", "new"));
    }

    [Fact, Gate]
    public void A_lost_group_that_begins_again_uses_no_number_twice()
    {
        Begin(AtLevel(Last, Diaries()));
        Assert.Equal("lost", Emit("far", "lost"));
        Cluster["n4"].StartEmpty();

        AcceptLoss("far");

        Assert.Equal("new", Emit("far", "new"));
    }

    private void AcceptLoss(string group)
    {
        Cluster["n1"].Start();      // the session of its client may be lost
        Cluster.Wait(15);
        Cluster.Await(Admin.AcceptLossAsync(Cluster.Await(Admin.PlanLossAsync(new GroupId(group)))));
    }

    /// <summary>Emits an effect, and returns all that an actor then gets. The ignored ones are in brackets.</summary>
    private string Emit(string diary, string text)
    {
        Do(diary, $"emit {text}");
        var received = new List<string>();
        var group = GroupOf(diary);
        while (Cluster.Await(group.PeekAsync()) is { } first)
        {
            for (var next = first; Cluster.Await(group.ClaimAsync(next)) is { } value; next = new(next.Number + 1, 0))
                received.Add(_known.Add((diary, next.Number)) ? value : $"({value})");
        }

        return string.Join(' ', received);
    }
}
