using Actors.Membership;
using Actors.Replication;
using Actors.Swarms;
using Actors.Typed;

namespace Actors.Tests.BacklogTests;

public sealed class NewGroupTests
{
    public static TheoryData<int> Seeds => [.. Enumerable.Range(1, 12)];

    [Theory]
    [MemberData(nameof(Seeds))]
    public void The_first_command_of_a_new_group_can_set_a_timer(int seed)
    {
        var protocol = seed % 3 == 0 ? Protocol.Chain : Protocol.PrimaryBackup;
        var settings = SimSettings.Of(3).WithCopies("diary", group => group with { Protocol = protocol, StateMachine = () => new Diary() });
        using var cluster = new SimCluster(seed, settings);
        var groups = settings.FirstNodes.Select(name => cluster.Add(name.Value).Node.ClientOf(new GroupId("diary"))).ToList();

        var replies = cluster.Await(Task.WhenAll(groups.Select(FirstReplyAsync)));

        Assert.All(replies, reply => Assert.Equal("", reply.Error));
    }

    private static async Task<GroupReply> FirstReplyAsync(IReplicatedGroup group)
    {
        byte[] command = [(byte)TypedRequest.Command, .. JsonCodec.Default.Encode("after 1 note a")];
        var reply = await group.TrySubmitAsync(command).ConfigureAwait(false);
        return reply.Outcome is Outcome.Unavailable ? await FirstReplyAsync(group).ConfigureAwait(false) : reply;
    }
}
