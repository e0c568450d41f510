using Actors.Replication;

namespace Actors.Swarms;

/// <summary>The last part of a run with elections: an old primary removes entries that are still on their way to its disk.</summary>
/// <remarks>
/// The end of that write must not count for the entries that take their place. Random faults hardly ever show this, because the promise of
/// the new epoch must share a sync with the old entries, and the new entries must arrive during that sync.
/// </remarks>
internal sealed class SwarmTruncation(Simulation simulation, SimGroup group)
{
    private readonly SwarmClient _client = new(simulation, group, "A Replaced Primary Returns");

    /// <summary>Runs this part, in some of the runs.</summary>
    public void Play()
    {
        if (group.Settings.Authority is not ViewAuthority.Self || group.Nodes.Count < 3 || !simulation.RandomFor("truncation").Chance(0.3))
            return;
        simulation.Heal();
        _client.Until(_client.IsWhole);
        _client.Write(group.Primary, "truncation", "kept");     // so that the client has a session
        var (old, sync) = (group.Primary, 5 * group.Settings.ElectionTimeout);
        simulation.Node(old).Disk.Faults = new DiskFaults { MinSync = sync, MaxSync = sync };
        foreach (var other in group.Nodes.Where(node => node != old))
        {
            simulation.Network.CutOneWay(old, other);
            simulation.Network.Clog(other, old);
        }

        // The first write begins a sync. The others wait for the second sync, and so does the promise.
        for (var i = 0; i < 3; i++)
            _ = _client.TryWrite(old, "in vain", "1", TimeSpan.FromMilliseconds(20));
        simulation.RunFor(0.7 * sync);
        if (group.Primary != old)
        {
            var elected = new LogOnDisk(simulation.Node(group.Primary), new GroupKeys(group.Settings.Id)).Member;
            _client.Deliver(old, new Stale(group.Settings.Id, group.Epoch, elected));
        }

        simulation.RunFor(0.7 * sync);
        simulation.Heal();      // the second sync is under way
        simulation.RunFor(sync);
        _client.Until(_client.IsWhole);
        _client.RequireKept(() => old, "Durability");
    }
}
