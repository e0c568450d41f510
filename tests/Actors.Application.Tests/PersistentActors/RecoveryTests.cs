namespace Actors.Application.Tests;

/// <summary>The journal answers a recovery itself, unless the settings need Akka's way.</summary>
public sealed class RecoveryTests : JournalNode
{
    private const long All = long.MaxValue;

    [Theory, Gate]
    [InlineData("")]
    [InlineData("akka.persistence.journal.replicated.replay-filter.mode = fail")]
    public async Task A_recovery_gets_its_range_and_the_highest_number(string settings)
    {
        await StartAsync(settings: settings);
        Assert.Equal(0, (await Client(JournalPlugins.Replicated).ReplayAsync("cart", 1, All, All)).Highest);
        await WriteAsync(JournalPlugins.Replicated, "cart", 1, 200, new string('x', 1_000));       // several pages
        await (await JournalAsync("cart")).DeleteAsync("cart", 2);

        (long From, long To, long Max)[] ranges =
            [(0, All, All), (1, 0, All), (1, 2, All), (1, All, 0), (5, 5, All), (5, 150, 100), (9, 3, All), (201, All, All), (All, All, 1)];
        foreach (var (from, to, max) in ranges)
        {
            var (events, highest) = await Client(JournalPlugins.Replicated).ReplayAsync("cart", from, to, max);
            var expected = Enumerable.Range(3, 198).Where(number => number >= from && number <= to).TakeWhile((_, index) => index < max);
            Assert.Equal(expected, events.Select(each => (int)each.SequenceNr));
            Assert.Equal(200, highest);
        }
    }

    [Fact]
    public async Task A_replay_filter_that_the_application_asks_for_acts()
    {
        await StartAsync(settings: "akka.persistence.journal.replicated.replay-filter.mode = fail");
        var client = Client(JournalPlugins.Replicated);
        foreach (var (index, writer) in "aba".Index())
            await client.WriteAsync([new Akka.Persistence.Persistent("event", index + 1, "cart", writerGuid: $"{writer}")], after: index);

        var failure = await Assert.ThrowsAsync<InvalidOperationException>(() => client.ReplayAsync("cart", 1, All, All));

        Assert.Contains("newer writer", failure.Message, StringComparison.Ordinal);
    }
}
