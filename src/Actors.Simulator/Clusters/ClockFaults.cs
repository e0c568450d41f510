using Actors.TestKit;

namespace Actors.Simulator;

/// <summary>Makes the clocks of nodes wrong, within what the product promises to bear.</summary>
internal sealed class ClockFaults(SeededRandom random)
{
    /// <summary>The rates of two clocks then differ by at most 1 %.</summary>
    private const double MaxDrift = 0.0049;

    /// <summary>Two callers then differ by less than the minute that a receipt allows.</summary>
    private static readonly TimeSpan MaxJump = TimeSpan.FromSeconds(29);

    private bool _hasWrongWallClock;

    public async Task DriftAsync(Machine machine, NodeClock clock, Task end)
    {
        clock.SetRate(random.Chance(0.5) ? 1 + MaxDrift : 1 - MaxDrift, machine.Now);
        await end;
        clock.SetRate(1, machine.Now);
    }

    /// <summary>It only waits while another wall clock is wrong, because timers trust a majority.</summary>
    public async Task JumpAsync(NodeClock clock, Task end)
    {
        if (_hasWrongWallClock)
        {
            await end;
            return;
        }

        _hasWrongWallClock = true;
        clock.Error = random.Between(TimeSpan.Zero, 2 * MaxJump) - MaxJump;
        await end;
        clock.Error = TimeSpan.Zero;
        _hasWrongWallClock = false;
    }
}
