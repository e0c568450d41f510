using Actors.Membership;
using Actors.Replication;
using Actors.Swarms;
using Actors.TestKit;
using static Actors.Testing.SimulatedNodes;

namespace Actors.Application.Tests;

/// <summary>Nodes with different lease times, as in a rolling change. Task.Run lets tasks continue on the simulation's thread.</summary>
public sealed class LeaseTimesTests
{
    [Theory, Gate]
    [InlineData(120, 10)]
    [InlineData(10, 120)]
    public Task A_challenger_waits_for_the_time_of_a_holder_that_is_cut_off(int holderSeconds, int challengerSeconds) => Task.Run(() =>
    {
        using var nodes = new Rivals(holderSeconds, challengerSeconds);
        nodes.Simulation.RunFor(TimeSpan.FromSeconds(5));
        Assert.True(nodes.Acquire(Names[0]));
        foreach (var other in Names[1..])
            nodes.Simulation.Network.CutOneWay(Names[0], other);
        nodes.Simulation.RunFor(TimeSpan.FromSeconds(3));
        var asked = nodes.Simulation.Now;

        Assert.True(nodes.Acquire(Names[1]));

        Assert.InRange((nodes.Simulation.Now - asked).TotalSeconds, holderSeconds, (1.01 * holderSeconds) + (challengerSeconds / 10.0));
    });

    [Fact]
    public Task A_lease_that_is_taken_while_the_group_is_founded_stays_with_its_holder() => Task.Run(() =>
    {
        using var nodes = new Rivals(holderSeconds: 120, challengerSeconds: 10);
        Assert.True(nodes.Acquire(Names[0]));

        Assert.False(nodes.Acquire(Names[1]));
        Assert.False(nodes.Acquire(Names[1]));
    });

    [Fact]
    public async Task Below_its_level_the_group_stores_what_an_older_program_stores()
    {
        var group = new AppliedGroup(new LeaseMachine());
        var asked = new LeaseRecord("owner", Holder: 7, Token: 0, Renewal: 0, TimeSpan.FromSeconds(10));

        var reply = await group.TrySubmitAsync(LeaseMachine.Command(LeaseCommand.Take, "lease", asked));

        Assert.Equal(new LeaseRecord("owner", Holder: 7, Token: 3, Renewal: 3).ToArray(), reply.Payload.ToArray());
    }

    private sealed class Rivals : IDisposable
    {
        private readonly Dictionary<NodeId, LeaseHolder> _holders = [];
        private readonly SimulatedNodes _nodes;

        public Rivals(int holderSeconds, int challengerSeconds)
        {
            _nodes = new SimulatedNodes(seed: 1, Protocol.PrimaryBackup, _ => new LeaseMachine(), (context, group) =>
            {
                var length = TimeSpan.FromSeconds(context.Id == Names[0] ? holderSeconds : challengerSeconds);
                var times = new LeaseTimes(length, length / 10, TimeSpan.FromSeconds(5), MaxClockDrift: 0.01);
                var holder = (UInt128)_holders.Count + 1;
                var parts = SimParts.Of(context, []);
                var jobs = new Jobs(parts.Time, parts.Log);
                _holders[context.Id] = new LeaseHolder(group, "lease", context.Id.Value, holder, times, parts.Time, jobs);
            });
            Simulation.Always("One Owner", () => _holders.Values.Count(holder => holder.Token > 0) <= 1);
        }

        public Simulation Simulation => _nodes.Simulation;

        public bool Acquire(NodeId node) => _nodes.Await(_holders[node].AcquireAsync(null));

        public void Dispose() => _nodes.Dispose();
    }
}
