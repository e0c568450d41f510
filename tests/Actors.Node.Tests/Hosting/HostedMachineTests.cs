using Actors.Clustering;
using Actors.Hosting;
using Actors.Tests.TypedTests;
using Actors.Typed;
using Akka.Actor;
using Akka.Configuration;

namespace Actors.Tests.HostingTests;

/// <summary>What a state machine needs from the host of its node.</summary>
public sealed class HostedMachineTests
{
    private const string LatePhase = "late";

    private static readonly TimeSpan Limit = TimeSpan.FromMinutes(1);

    [Fact, Gate]
    public async Task After_an_orderly_stop_the_next_program_applies_no_old_entry()
    {
        List<string> applied = [];
        await using var nodes = await NodeWith(applied.Add, WithLatePhase()).StartAsync();
        await SubmitAsync(nodes, "old");
        var group = new TypedGroup<string, long>(nodes[1].Group(BuggyMachine.Group));
        var shutdown = CoordinatedShutdown.Get(nodes.Service<ActorSystem>(1));
        shutdown.AddTask(CoordinatedShutdown.PhaseBeforeActorSystemTerminate, "write", () => WriteAsync("late"));
        shutdown.AddTask(LatePhase, "write", () => WriteAsync("last"));

        await nodes.StopAsync(1);
        await nodes.StartAsync();

        Assert.Equal(4, await SubmitAsync(nodes, "new"));
        Assert.Equal(["old", "late", "last", "new"], applied);

        async Task<Akka.Done> WriteAsync(string command)
        {
            await group.SubmitAsync(command);
            return Akka.Done.Instance;
        }
    }

    [Fact, Gate]
    public async Task A_call_that_hangs_is_named_until_it_returns()
    {
        using var mayReturn = new ManualResetEventSlim();
        using var limit = new CancellationTokenSource(Limit);
        await using var nodes = await NodeWith(_ => mayReturn.Wait(Limit)).StartAsync();

        var reply = SubmitAsync(nodes, "hang");
        await new Poller(limit, intervalMs: 100).UntilAsync(async () => await TroubleAsync() is { Kind: TroubleKind.StateMachine });
        var trouble = await TroubleAsync();
        mayReturn.Set();

        Assert.Matches(@"on n1, the state machine BuggyMachine hangs in the command at index \d+: deploy corrected code$", trouble!.Line);
        Assert.Equal(1, await reply);
        Assert.Equal("", Assert.Single(await nodes[1].StatusAsync(BuggyMachine.Group, Limit)).Fault);

        async Task<Trouble?> TroubleAsync() =>
            (await nodes.Service<IClusterAdmin>(1).ExamineAsync(BuggyMachine.Group)).Troubles.SingleOrDefault();
    }

    /// <summary>Adds a phase just before the state is stored. It begins when the node's other tasks have ended.</summary>
    private static string WithLatePhase()
    {
        const string Phases = "akka.coordinated-shutdown.phases";
        const string BeforeStoring = $"{Phases}.replication-store-state.depends-on";
        var earlier = ConfigurationFactory.ParseString(StoreStatePhase.Hocon).GetStringList(BeforeStoring);
        return $$"""
            {{Phases}}.{{LatePhase}}.depends-on = [{{string.Join(", ", earlier)}}]
            {{BeforeStoring}} = [{{LatePhase}}]
            """;
    }

    private static EmbeddedNodes NodeWith(Action<string> onApply, string hocon = "") => new(1, options => options.AddGroup(
        BuggyMachine.Group.Value, () => new BuggyMachine(onApply), group => group with { StateFlushInterval = Limit }))
    {
        Hocon = hocon,
    };

    private static Task<long> SubmitAsync(EmbeddedNodes nodes, string command) =>
        new TypedGroup<string, long>(nodes[1].Group(BuggyMachine.Group)).SubmitAsync(command, timeout: Limit);
}
