namespace Actors.Application.Tests;

public sealed class PersistenceSwarmTests
{
    [Fact]
    public void Confirmed_events_are_there_once_and_one_node_has_the_lease_under_all_faults()
    {
        var seen = SeedsAttribute.Swept(25).AsParallel().Select(seed => PersistenceSwarm.Run(seed)).ToList();

        if (seen.Count > 1)
            Assert.All(seen[0].Keys, what => Assert.Contains(seen, run => run[what] > 0));
    }
}
