using Actors.Clustering;
using Actors.Tests.TypedTests;
using Actors.Typed;
using Akka.Actor;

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
        var group = new TypedGroup<string, long>(nodes[1].Group(BuggyMachine.Group));
        var shutdown = CoordinatedShutdown.Get(nodes.Service<ActorSystem>(1));
        shutdown.AddTask(CoordinatedShutdown.PhaseBeforeActorSystemTerminate, "write", async () =>
        {
            await Task.Delay(300);      // the other tasks of this phase have ended
            await group.SubmitAsync("last");
            return Akka.Done.Instance;
        });

        await nodes.StopAsync(1);
        await nodes.StartAsync();

        Assert.Equal(3, await SubmitAsync(nodes, "new"));
        Assert.Equal(["old", "last", "new"], applied);
    }

    [Fact]
    public async Task A_call_that_hangs_is_named_until_it_returns()
    {
        using var mayReturn = new ManualResetEventSlim();
        using var limit = new CancellationTokenSource(Limit);
        await using var nodes = await NodeWith(_ => mayReturn.Wait(Limit)).StartAsync();

        var reply = SubmitAsync(nodes, "hang");
        while (await TroubleAsync() is not { Kind: TroubleKind.StateMachine })
            await Task.Delay(100, limit.Token);
        var trouble = await TroubleAsync();
        mayReturn.Set();

        Assert.Matches(@"on n1, the state machine BuggyMachine hangs in the command at index \d+: deploy corrected code$", trouble!.Line);
        Assert.Equal(1, await reply);
        Assert.Equal("", Assert.Single(await nodes[1].StatusAsync(BuggyMachine.Group, Limit)).Fault);

        async Task<Trouble?> TroubleAsync() =>
            (await nodes.Service<IClusterAdmin>(1).ExamineAsync(BuggyMachine.Group)).Troubles.SingleOrDefault();
    }

    private static EmbeddedNodes NodeWith(Action<string> onApply) => new(1, options => options.AddGroup(
        BuggyMachine.Group.Value, () => new BuggyMachine(onApply), group => group with { StateFlushInterval = Limit }));

    private static Task<long> SubmitAsync(EmbeddedNodes nodes, string command) =>
        new TypedGroup<string, long>(nodes[1].Group(BuggyMachine.Group)).SubmitAsync(command, timeout: Limit);
}
