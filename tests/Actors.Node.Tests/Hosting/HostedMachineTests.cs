using Actors.Tests.TypedTests;
using Actors.Typed;

namespace Actors.Tests.HostingTests;

/// <summary>What a state machine needs from the host of its node.</summary>
public sealed class HostedMachineTests
{
    private static readonly TimeSpan Limit = TimeSpan.FromMinutes(1);

    [Fact]
    public async Task After_an_orderly_stop_the_next_program_applies_no_old_entry()
    {
        List<string> applied = [];
        await using var nodes = await NodeWith(applied.Add).StartAsync();
        await SubmitAsync(nodes, "old");

        await nodes.StopAsync(1);
        await nodes.StartAsync();

        Assert.Equal(2, await SubmitAsync(nodes, "new"));
        Assert.Equal(["old", "new"], applied);
    }

    private static EmbeddedNodes NodeWith(Action<string> onApply) => new(1, options => options.AddGroup(
        BuggyMachine.Group.Value, () => new BuggyMachine(onApply), group => group with { StateFlushInterval = Limit }));

    private static Task<long> SubmitAsync(EmbeddedNodes nodes, string command) =>
        new TypedGroup<string, long>(nodes[1].Group(BuggyMachine.Group)).SubmitAsync(command, timeout: Limit);
}
