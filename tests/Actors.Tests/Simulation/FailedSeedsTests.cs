using Actors.Swarms;

namespace Actors.Tests.SimulationTests;

/// <summary>
/// Seeds that have failed once. A change can shift what a seed does, so each cause also has a test of its own or is in the museum.
/// </summary>
public sealed class FailedSeedsTests
{
    [Theory, Gate]
    [InlineData("bank", 6000152)]           // a shard that ran once got a copy on a node with the release before the switch
    [InlineData("bank", 550093)]            // the only member of a chain lost its disk, and the swarm had no operator to accept that
    [InlineData("bank", 570464)]            // a suspended leader left its sleep out of the age of its backlog
    [InlineData("regions", 125)]        // a decommission waited for a copy in a region with a mistyped node, and the status was silent
    [InlineData("slow-disks", 74)]      // a slow learner kept its place from a node that returned
    [InlineData("slow-disks", 1661)]    // a client left the slow head of a chain for a dead node, again and again
    [InlineData("full-disks", 461567349)]   // a learner without space kept its place from a node that returned
    [InlineData("full-disks", 461567406)]   // the same in a chain
    [InlineData("full-disks", 439335000)]   // a member that fetched the state counted as room, so a full one got the data
    [InlineData("full-disks", 173854542)]   // late answers of a learner made the primary send all its entries again
    [InlineData("primary-backup", 7720079)] // a clock that sped up during a stalled sync saw its end before the check did
    [InlineData("cluster", 7710134)]        // a restarted member of a log took the answer to its earlier incarnation for its own
    [InlineData("broadcast", 50)]           // a cut dropped waiting messages without a word
    [InlineData("broadcast", 80)]           // a member gave up its state while the givers were only behind
    [InlineData("broadcast", 6610192)]      // each acknowledgement checked all waiting messages, so a busy group got slower and slower
    [InlineData("broadcast", 6610195)]      // a removal ended while the final check asked the nodes for their views
    [InlineData("broadcast", 306687984)]    // a member asked a removed one for the state, until all members with the state had left
    [InlineData("chain", 820493)]           // a link lent its state before the store had it
    [InlineData("chain", 820890)]           // the check took the time-out of a stop for the effect of an old message
    [InlineData("chain", 1201090)]          // a wait for a time failed because no step came
    [InlineData("cluster", 11142)]          // the swarm did not listen again after the restart of a participant
    [InlineData("cluster", 11934)]          // the head of a chain missed the removal of a node outside its view
    [InlineData("cluster", 22655)]          // a node kept a copy of which the root had never heard
    [InlineData("cluster", 1201169)]        // the check remembered a first entry that was never durable
    [InlineData("cluster", 216582254)]      // an image from a node's first moments forgot its refusal at its next start
    [InlineData("cluster", 321170319)]      // the survivor of an accepted loss was not among its group's nodes, so copies moved endlessly
    [InlineData("primary-backup", 270824673)]   // the check took the refusal of a stale read for an answer as of index 0
    [InlineData("primary-backup", 319664381)]   // the swarm expected five nodes to survive two lost disks while a third node had stopped
    public Task A_seed_that_has_failed_passes(string protocol, long seed)
        => Sweeps.RunAsync(Swarm.Find(protocol)!, seed, seed, new SwarmOptions());
}
