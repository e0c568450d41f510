using Actors.Replication;

namespace Actors.Tests.ReplicationTests;

/// <summary>A client with more large commands than its window of 4 MiB takes.</summary>
public sealed class ClientWindowTests
{
    private const int Fitting = 70;

    private static readonly string Value = new('x', 60_000);

    [Fact, Gate]
    public void Commands_beyond_the_window_wait_for_their_turn()
    {
        using var story = new Story(3, settings => settings with { MaxPendingBytes = 5 << 20 }).Begin();
        var puts = Enumerable.Range(0, 2 * Fitting).Select(_ => story.Put(story.Primary, "key", Value)).ToList();

        Assert.All(puts, put => Assert.Equal(Outcome.Ok, story.Ended(put).Outcome));
    }

    [Fact]
    public void A_slow_group_gets_no_early_copies_and_commands_that_waited_too_long_are_refused()
    {
        var patience = TimeSpan.FromSeconds(60);
        using var story = new Story(3, settings => settings with { KickAfter = patience, MaxLagTime = patience }).Begin();
        var (client, sent) = (story.Backups[1], 0);
        story.Ended(story.Put(client, "key", ""));
        var cut = story.Simulation.Network.Isolate(story.Backups[0]);
        story.Messages = message => sent += message is Requests requests ? requests.Items.Count : 0;

        var puts = Enumerable.Range(0, Fitting + 5).Select(_ => story.Put(client, "key", Value, timeout: TimeSpan.FromSeconds(3))).ToList();
        story.Ended(puts[^1]);
        cut.End();

        Assert.InRange(sent, Fitting, 2 * Fitting);
        Assert.All(puts[Fitting..], put => Assert.Equal(Outcome.Overloaded, put.Outcome));
        Assert.All(puts[..Fitting], put => Assert.Equal(Outcome.Ok, story.Ended(put).Outcome));
    }
}
