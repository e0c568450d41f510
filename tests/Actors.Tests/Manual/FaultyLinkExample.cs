using Actors.TestKit;
using Akka.Actor;

namespace Actors.Tests.Manual;

/// <summary>The example in <c>src/Actors.TestKit/README.md</c>.</summary>
public class FaultyLinkExample() : Akka.TestKit.Xunit2.TestKit("akka.test.single-expect-default = 30s")
{
    [Fact]
    public async Task A_cut_link_loses_a_message_and_a_bad_one_doubles_it()
    {
        var link = new FaultyLink(Sys, TestActor, seed: 1) { IsCut = true };
        link.Tell("lost");

        link.IsCut = false;
        link.Faults = FaultyLink.None with { Duplicate = 1 };
        link.Tell("twice");

        await ExpectMsgAsync("twice");
        await ExpectMsgAsync("twice");
    }
}
