using Actors.TestKit;

namespace Actors.Tests.SimulationTests;

/// <summary>
/// Seeds that have failed once. A change can shift what a seed does, so each cause also has a test of its own or is in the museum.
/// </summary>
public sealed class FailedSeedsTests
{
    [Theory]
    [InlineData("broadcast", 50)]           // a cut dropped waiting messages without a word
    [InlineData("broadcast", 80)]           // a member gave up its state while the givers were only behind
    [InlineData("broadcast", 6610192)]      // each acknowledgement checked all waiting messages, so a busy group got slower and slower
    [InlineData("broadcast", 6610195)]      // a removal ended while the final check asked the nodes for their views
    public Task A_seed_that_has_failed_passes(string protocol, long seed)
        => Sweeps.RunAsync(Swarm.Find(protocol)!, seed, seed, new SwarmOptions());
}
