using Xunit.Abstractions;

namespace Actors.Tests.ReplicationTests;

public sealed class ChangeModelTests(ITestOutputHelper output)
{
    [Fact, Gate]
    public void In_every_state_a_leader_that_serves_has_the_present_rule_and_all_committed_entries()
    {
        var entries = Tiers.Current is Tier.Long ? 3 : 2;

        var (states, changes, violation) = new ChangeModel(ChangeMistake.None, entries, maxEpoch: 3).Search();

        output.WriteLine($"{states} states");
        Assert.Equal((entries - 1, null), (changes, violation));
    }

    [Theory, Gate]
    [InlineData(ChangeMistake.HeldByAMajorityOnly)]
    [InlineData(ChangeMistake.ElectionBesideTheDirectory)]
    [InlineData(ChangeMistake.DecidedTwice)]
    [InlineData(ChangeMistake.RecordClosedInAnyEpoch)]
    public void The_search_finds_each_mistake(ChangeMistake mistake) => Assert.NotNull(new ChangeModel(mistake, maxEntries: 2, maxEpoch: 3).Search().Violation);
}
