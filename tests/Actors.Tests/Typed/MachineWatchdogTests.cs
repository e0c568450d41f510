using Actors.Clustering;
using Actors.Replication;
using Actors.Replication.Operations;

namespace Actors.Tests.TypedTests;

public sealed class MachineWatchdogTests
{
    [Fact]
    public void A_slow_call_of_the_librarys_own_state_machine_blames_the_node_and_not_the_code()
    {
        var watchdog = new MachineWatchdog();
        watchdog.Calls.IsOfLibrary = MachineNames.IsOfLibrary(new Actors.Replication.KeyValue.KeyValueMachine());
        watchdog.Calls.Begin(CallKind.Command, index: 7);

        var faults = Enumerable.Range(0, MachineWatchdog.TicksOfHang + 1).Select(_ => watchdog.Tick()).OfType<MachineFault>().ToList();

        Assert.Equal("the command at index 7 takes over 5 s: check the node's processor time, memory and disk", Assert.Single(faults).Line);
    }

    [Theory, Gate]
    [InlineData(Protocol.PrimaryBackup, false)]
    [InlineData(Protocol.PrimaryBackup, true)]
    [InlineData(Protocol.Chain, false)]
    public void An_entry_that_keeps_failing_is_named_and_corrected_code_loses_nothing(Protocol protocol, bool isShard)
    {
        var quantity = 1;
        using var cluster = BuggyMachine.Begin(protocol, command => Reserve(command == "reserve" ? quantity : 1));
        var admin = cluster["n1"].Admin;
        var client = BuggyMachine.ClientIn(cluster, isShard);
        var group = isShard ? cluster.GroupOf(BuggyMachine.Keyspace, "o1") : BuggyMachine.Group;
        cluster.Await(client.SubmitAsync("reserve"));
        cluster.Simulation.RunFor(TimeSpan.FromSeconds(3));
        var index = cluster.Await(admin.StatusAsync(group)).Max(replica => replica.LastIndex) + 1;

        quantity = int.MaxValue;
        _ = client.SubmitAsync("reserve");
        cluster.Simulation.RunFor(TimeSpan.FromSeconds(30));

        var line = $"BuggyMachine keeps failing with OutOfMemoryException in the command at index {index}: deploy corrected code";
        for (var look = 0; look < 20; look++)
        {
            var trouble = Assert.Single(cluster.Await(admin.ExamineAsync()).Troubles);
            Assert.Equal((group, TroubleKind.StateMachine, false), (trouble.Group, trouble.Kind, trouble.MayNeedLoss));
            Assert.EndsWith(line, trouble.Line, StringComparison.Ordinal);
            cluster.Simulation.RunFor(TimeSpan.FromMilliseconds(700));
        }

        var refusal = Assert.Throws<OperationFailedException>(() => cluster.Await(admin.PlanLossAsync(group)));
        Assert.EndsWith(line, refusal.Message, StringComparison.Ordinal);

        quantity = 1;
        cluster.Simulation.RunFor(TimeSpan.FromSeconds(30));

        Assert.Equal(3, cluster.Await(client.SubmitAsync("note")));
        Assert.All(cluster.Await(admin.StatusAsync(group)), replica => Assert.Equal("", replica.Fault));
    }

    [Fact]
    public void A_query_that_asks_for_too_much_memory_is_refused_and_ends_no_replica()
    {
        using var cluster = BuggyMachine.Begin(onApply: _ => Reserve(int.MaxValue));

        var refusal = Assert.Throws<OperationFailedException>(() => cluster.Await(BuggyMachine.ClientIn(cluster).QueryAsync("reserve")));

        Assert.Equal(Outcome.Failed, refusal.Outcome);
        Assert.Empty(cluster.Simulation.Failures);
    }

    [Fact]
    public void A_hang_on_one_replica_is_a_warning_although_its_group_serves()
    {
        using var cluster = BuggyMachine.Begin();
        var report = cluster.Await(cluster["n1"].Admin.ExamineAsync(BuggyMachine.Group));
        var replica = report.Replicas.First(each => each.Group == BuggyMachine.Group);

        var hung = replica with { Conditions = ReplicaCondition.CallHangs, Fault = "it hangs" };

        Assert.Equal($"desk is out of service on {hung.Node}: it hangs", Assert.Single((report with { Replicas = [hung] }).Warnings));
    }

    [Fact]
    public void A_replica_that_is_in_another_call_at_each_tick_does_not_hang()
    {
        var watchdog = new MachineWatchdog();
        for (var tick = 0; tick < 3 * MachineWatchdog.TicksOfHang; tick++)
        {
            watchdog.Calls.Begin(CallKind.Query, 7);
            Assert.Null(watchdog.Tick());
            watchdog.Calls.End();
        }
    }

    private static void Reserve(int quantity) => GC.KeepAlive(new List<long>(quantity));
}
