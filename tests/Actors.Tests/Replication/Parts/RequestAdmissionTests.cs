using System.Text;
using Actors.Membership;
using Actors.Replication;
using Actors.Replication.Operations;

namespace Actors.Tests.ReplicationTests;

public sealed class RequestAdmissionTests : ReplicaPartTest
{
    [Fact]
    public void A_command_is_ordered_and_its_copies_are_dropped_until_its_result_answers_them()
    {
        var replica = Start();
        Assert.Equal(AdmissionVerdict.Order, Decide(replica, Put()).Verdict);

        var index = replica.Store.Log.Last.Index + 1;
        var write = new PendingWrite(index, 1, RequestKind.Command, "client", ReplicaParts.Session, 1, default);
        replica.Clients.Await(write, isOrderedHere: true);
        Assert.Equal(AdmissionVerdict.Drop, Decide(replica, Put()).Verdict);

        replica.Clients.TakePending(replica.Put("a", "1").Index, out _);
        var decision = Decide(replica, Put());
        Assert.Equal((AdmissionVerdict.Answer, index), (decision.Verdict, decision.Reply.Result.Index));
    }

    [Fact]
    public void A_leader_that_orders_nothing_answers_only_when_it_has_a_reason()
    {
        var replica = Start();
        replica.Protocol.MayOrder = false;
        Assert.Equal(AdmissionVerdict.Drop, Decide(replica, Put()).Verdict);

        replica.Protocol.WhyNotOrdered = "too few members";
        var result = Decide(replica, Put()).Reply.Result;
        Assert.Equal((Outcome.Unavailable, "too few members"), (result.Outcome, result.Error));
    }

    [Fact]
    public void A_backup_defers_a_command_until_its_hold_times_out()
    {
        var replica = Start();
        var limit = TimeSpan.FromSeconds(1);
        replica.Admission.OnOrdered(new Request(RequestKind.Operation, 9, default, Operation.Hold(7, limit).Encode()));
        Assert.Equal(AdmissionVerdict.Defer, Decide(replica, Put()).Verdict);

        Advance(limit);
        var deferred = replica.Admission.EndBackupHold(Assert.Single(replica.Received<HoldEnds>()));

        Assert.Equal(AdmissionVerdict.Order, Decide(replica, Assert.Single(deferred).Message).Verdict);
    }

    [Theory]
    [InlineData(1, 1)]
    [InlineData(2, 0)]
    public void A_full_disk_refuses_a_token_only_after_a_round_of_the_same_epoch(int epoch, int refusals)
    {
        var replica = Start();
        replica.LeaveFree(0.9);
        Assert.Equal(AdmissionVerdict.Answer, Decide(replica, Put()).Verdict);
        var decision = Decide(replica, Put("token"));
        Assert.Equal(AdmissionVerdict.AnswerAfterRound, decision.Verdict);

        replica.Admission.HoldRefusal(Put("token"), decision.Reply, after: 5);
        replica.Admission.ReleaseRefusals(5);
        Assert.Empty(replica.Sent<Replies>());

        replica.Store.Records.Vote(new Epoch(epoch), default);
        replica.Admission.ReleaseRefusals(6);
        Assert.Equal(refusals, replica.Sent<Replies>().Count);
    }

    [Fact]
    public void Long_replies_are_split_into_messages_and_keep_their_order()
    {
        var replica = Start();
        var page = new Applied(Outcome.Ok, new byte[GroupSettings.MaxBatchBytes / 3], 0, "");

        replica.Clients.SendReplies("client", 1, [.. Enumerable.Range(1, 5).Select(i => new Reply(RequestKind.Read, i, default, 0, page))]);

        Assert.Equal(["1 2", "3 4", "5"], replica.Sent<Replies>().Select(m => string.Join(' ', m.Items.Select(reply => reply.Sequence))));
    }

    private static AdmissionDecision Decide(ReplicaParts replica, Requests m) => replica.Admission.Decide(m, m.Items[0]);

    private static Requests Put(string token = "")
    {
        var request = new Request(RequestKind.Command, 1, Encoding.UTF8.GetBytes(token), ReplicaParts.PutCommand("a", "1"));
        return new Requests(Entries.Group, "client", 1, ReplicaParts.Session, 1, [request]);
    }
}
