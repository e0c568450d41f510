using System.Threading.Channels;
using Actors.Membership;
using Actors.Replication;
using Actors.Replication.Client;
using Akka.Actor;

namespace Actors.Tests.ReplicationTests;

/// <summary>A watch that asks a replica on another node.</summary>
public sealed class RemoteWatchTests : RealTimeTest
{
    private static readonly GroupId Group = new("g");

    [Fact]
    public async Task The_position_after_the_last_changes_is_passed_on_with_them()
    {
        var changes = Channel.CreateUnbounded<GroupEvent>();
        var (watch, asked) = Start(changes);
        watch.Tell(Answer(asked, from: 5, change: 6, seen: 7) with { IsLast = true });     // the entry at 7 changed no key
        var (change, position) = (await changes.Reader.ReadAsync(), await changes.Reader.ReadAsync());
        Assert.Equal((6, false), (change.Index, change.IsPosition));
        Assert.Equal((7, true), (position.Index, position.IsPosition));
        Assert.Equal(new EventCursor(7, 0), ExpectMsg<AskChanges>().Seen);
    }

    [Fact]
    public async Task A_lost_answer_is_asked_for_again_and_a_copy_is_dropped()
    {
        var changes = Channel.CreateUnbounded<GroupEvent>();
        var (watch, asked) = Start(changes);
        watch.Tell(Answer(asked, from: 5, change: 6, seen: 6));
        watch.Tell(Answer(asked, from: 5, change: 6, seen: 6));
        watch.Tell(Answer(asked, from: 7, change: 8, seen: 8));
        var again = ExpectMsg<AskChanges>();
        Assert.Equal(new EventCursor(6, 0), again.Seen);
        watch.Tell(Answer(again, from: 6, change: 7, seen: 7));
        watch.Tell(Answer(again, from: 7, change: 8, seen: 8));
        foreach (var index in (long[])[6, 7, 8])
            Assert.Equal(index, (await changes.Reader.ReadAsync()).Index);
    }

    private (IActorRef Watch, AskChanges Asked) Start(Channel<GroupEvent> changes)
    {
        var subscribe = new Subscribe(default, 5, changes.Writer) { WithPositions = true };
        var watch = Sys.ActorOf(Props.Create(() => new RemoteWatch(Group, new[] { new NodeId("n1") }, subscribe, new ProbePeers(TestActor))));
        return (watch, ExpectMsg<AskChanges>());
    }

    private static Changes Answer(AskChanges asked, long from, long change, long seen)
        => new(Group, asked.Number, 0, new EventCursor(seen, 0), [new GroupEvent(change, "k"u8.ToArray(), default)]) { From = new EventCursor(from, 0) };
}
