using Actors.Clustering;
using Actors.Membership;
using Actors.Replication;
using Actors.Replication.Operations;
using Actors.Tests.ClusteringTests;

namespace Actors.Tests.BacklogTests;

public sealed class MessageTests : DiaryStory
{
    public MessageTests() => Begin(Diaries());

    [Fact]
    public void A_refused_command_leaves_no_message_and_no_timer()
    {
        Assert.Throws<OperationFailedException>(() => Do("near", "fail tell near note a"));
        Assert.Throws<OperationFailedException>(() => Do("near", "fail after 0 note b"));
        Assert.Null(Leader("near").Backlog);
        Assert.Equal("", Notes("near"));
    }

    [Fact, Gate]
    public void Messages_wait_in_order_for_a_target_that_is_down_and_others_pass_them()
    {
        StopFar();
        Do("near", "tell far note a");
        Do("near", "tell far note b");
        Do("near", "tell chain send bob note c");
        Assert.Equal("c", Notes("bob"));

        Cluster.Wait(60);
        Assert.True(Leader("near").Backlog is { Messages: 2, Age.TotalSeconds: > 60 and < 65 });
        Cluster["n4"].Start();
        Assert.Equal("a b", Notes("far", after: 20));
        Assert.Null(Leader("near").Backlog);
    }

    [Fact, Gate]
    public void A_full_outbox_refuses_only_clients_that_send_and_keeps_no_token_for_them()
    {
        StopFar();
        Do("near", "times 5 tell far count");
        Assert.Equal(Outcome.Overloaded, Assert.Throws<OperationFailedException>(() => Do("near", "tell far count", "t")).Outcome);
        Do("near", "after 0 tell far count");
        Do("ann", "tell near tell far count");
        Cluster.Wait(1);
        Assert.Equal(7, Leader("near").Backlog!.Messages);

        Cluster["n4"].Start();
        Cluster.Wait(20);
        Do("near", "tell far count", "t");
        Cluster.Wait(1);
        Assert.Equal("9", Do("far", "count"));
    }

    [Fact, Gate]
    public void More_messages_than_the_leader_keeps_in_memory_all_arrive_once()
    {
        Do("far", "tell far count");
        Do("far", "times 21000 tell far count");
        Cluster.Wait(30);
        Assert.Equal("21002", Do("far", "count"));
    }

    [Fact, Gate]
    public void A_refused_return_is_parked_and_later_messages_pass_it()
    {
        Do("bob", "close");
        Do("ann", "send bob note a");
        Assert.Equal("back-a", Notes("ann"));
        Do("ann", "close");
        foreach (var message in (string[])["note b", "open", "note c"])
            Do("ann", $"send bob {message}");

        Assert.Equal("c", Notes("bob"));
        Assert.Equal(["'ann': return from diaries 'bob' (closed): closed"], Items("diaries", BacklogList.Parked));
        ShouldFail(Admin.RunBacklogAsync("diaries", BacklogList.Parked), "0 items are done, .*: closed");
        Do("ann", "open");
        Assert.Equal(1, Cluster.Await(Admin.RunBacklogAsync("diaries", BacklogList.Parked)));
        Assert.Equal(("back-a back-b", "c"), (Notes("ann"), Notes("bob")));
    }

    [Fact, Gate]
    public void A_message_above_the_level_of_its_target_waits_for_the_upgrade()
    {
        Do("near", "tell far note new");
        Do("near", "tell far note later");
        Assert.Equal("", Notes("far", after: 10));

        Cluster["n4"].Settings = Diaries(level: 2);
        Cluster["n4"].Start();
        Assert.Equal("new later", Notes("far", after: 20));
    }

    [Fact, Gate]
    public void An_operator_can_drop_only_the_first_message_to_a_target()
    {
        Do("near", "tell far note new");
        Do("near", "tell far note later");
        var waiting = Cluster.Await(Admin.ListBacklogAsync("near", BacklogList.Messages));

        ShouldFail(Admin.DropBacklogAsync("near", BacklogList.Messages, waiting[1].Id), ".*an earlier message to the same target waits");
        Assert.Equal(1, Cluster.Await(Admin.DropBacklogAsync("near", BacklogList.Messages, waiting[0].Id)));
        Assert.Equal("later", Notes("far", after: 5));
    }

    [Fact, Gate]
    public void A_message_waits_for_an_unknown_group_comes_back_from_a_map_and_is_parked_for_a_deleted_group()
    {
        var catalog = Cluster["n1"].Node.Catalog!;
        Do("near", "tell carts note a");
        Assert.Equal("", Notes("near", after: 5));
        Cluster.Await(catalog.Creations.CreateAsync(new Definition("carts", false, new Dictionary<string, string>())));
        Assert.Equal("back-a", Notes("near", after: 10));

        Cluster.Await(catalog.Deletions.DeleteAsync(new DeletionPlan("carts", false)));
        Do("near", "tell carts note b");
        Assert.Equal("back-a", Notes("near", after: 5));
        Assert.Equal(["message to carts: group 'carts' is deleted"], Items("near", BacklogList.Parked));
    }

    [Fact, Gate]
    public void A_sender_that_has_lost_the_end_of_its_log_uses_no_number_twice()
    {
        Do("near", "tell far note a");
        Cluster.Wait(1);
        Cluster["n1"].Stop();
        Cluster.Wait(10);
        Cluster.Await(new Typed.TypedGroup<string, string>(Cluster["n2"].Node.ClientOf(new("near"))).SubmitAsync("tell far note b"));
        Cluster.Wait(1);
        Cluster["n2"].Stop();
        Cluster["n3"].Stop();
        Cluster["n1"].Start();
        Cluster.Wait(10);
        while (Cluster.Await(Admin.PlanLossesAsync()).Plans is [_, ..] plans)
            Cluster.Await(Task.WhenAll(plans.Select(plan => Admin.AcceptLossAsync(plan))));

        Assert.Equal([new NodeId("n1")], Leader("near").Members);
        Do("near", "tell far note c");
        Assert.Equal("a b c", Notes("far", after: 5));
    }
}
