using System.Buffers;
using Actors.Membership;
using Actors.Replication;
using Actors.Storage;
using Actors.Tests.ClusteringTests;
using Actors.Typed;

namespace Actors.Tests.TypedTests;

public sealed class RunOnceTests : DeskStory
{
    private int _runs;

    [Theory, Gate]
    [MemberData(nameof(Targets))]
    public void Commands_messages_returns_and_timers_run_once_and_their_results_survive_every_node(string name)
    {
        Begin(_ => SettingsOf(() => new Desk(Numbered)));
        foreach (var command in new[] { "command", $"send {name} message", $"send {name} refuse it", "later timer" })
        {
            Submit(name, command);
            Cluster.Wait(2);
        }

        Deploy(() => new Desk(_ => "other"), "n1", "n2", "n3");

        Assert.Equal("command1 message2 returned3 timer4", NotesOf(name));
        ShouldAgree();
    }

    [Theory, Gate]
    [MemberData(nameof(Targets))]
    public void A_command_sees_the_uncommitted_ones_before_it_and_a_token_in_flight_runs_nothing(string name)
    {
        Begin(_ => SettingsOf(() => new Desk(Numbered)));

        var replies = Cluster.Await(Task.WhenAll(Enumerable.Range(0, 200).Select(i => Client(name).SubmitAsync("x", $"token{i / 2}"))));

        Assert.Equal(100, _runs);
        Assert.Equal(replies.Distinct().Order(), NotesOf(name).Split(' ').Order());
    }

    [Theory, Gate]
    [InlineData(1)]
    [InlineData(2)]
    public void After_the_switch_the_logic_may_change_and_a_new_node_gets_the_old_results(byte level)
    {
        Begin(_ => SettingsOf(() => new Desk(word => word, once: false)));
        SubmitToAll("before");
        Assert.Empty(Cluster.Await(Admin.ExamineAsync()).Switches);

        Deploy(() => new Desk(word => word, level: level), "n1", "n2");
        SubmitToAll("during");
        ShouldReport("some followers still run its code: upgrade n3");
        Cluster["n3"].Stop();
        Cluster.Wait(10);
        ShouldReport("before you change its logic, bring back n3");
        Deploy(() => new Desk(word => word, level: level), "n3");
        ShouldReport("only the leader runs its code");

        Deploy(() => new Desk(_ => "changed", level: level), "n1", "n2", "n3");
        SubmitToAll("after");
        Cluster["n2"].StartEmpty();
        Cluster.Wait(15);
        Cluster.Settle();

        Assert.All(Names, name => Assert.Equal("before during changed", NotesOf(name)));
        ShouldAgree();
        ShouldReport("only the leader runs its code");

        void SubmitToAll(string command) => Array.ForEach(Names, name => Submit(name, command));

        void ShouldReport(string line) => Assert.Equal(
            Names.Select(name => $"{name}: {line}"), Cluster.Await(Admin.ExamineAsync()).Switches.Select(each => each.Line).Order());
    }

    [Fact]
    public void A_release_without_the_line_is_refused_and_loses_nothing()
    {
        var (node, once) = (SimulatedNodes.Names[0], true);
        using var nodes = new SimulatedNodes(1, Protocol.PrimaryBackup, name => new Desk(Numbered, once || name != node));
        nodes.Await(new TypedGroup<string, string>(nodes.Client(node)).SubmitAsync("x"));

        Restart(runsOnce: false);
        Assert.EndsWith("cannot go back: run a version in which RunsOnce is true", nodes.Status(node).Fault, StringComparison.Ordinal);

        Restart(runsOnce: true);
        Assert.Equal("", nodes.Status(node).Fault);
        Assert.Equal("x1", nodes.Await(new TypedGroup<string, string>(nodes.Client(node)).QueryAsync("show", ReadMode.Stale)));

        void Restart(bool runsOnce)
        {
            once = runsOnce;
            nodes.Simulation.Node(node).Crash();
            nodes.Simulation.Node(node).Restart();
            nodes.Simulation.RunFor(TimeSpan.FromSeconds(10));
        }
    }

    [Theory, Gate]
    [InlineData(Protocol.PrimaryBackup)]
    [InlineData(Protocol.Chain)]
    public void The_first_command_of_a_new_group_runs_once(Protocol protocol)
    {
        for (var seed = 1; seed <= 10; seed++)
        {
            using var nodes = new SimulatedNodes(seed, protocol, _ => new Desk(Numbered));
            nodes.Await(new TypedGroup<string, string>(nodes.Client(SimulatedNodes.Names[0])).SubmitAsync("x"));
            nodes.Simulation.RunFor(TimeSpan.FromSeconds(1));

            Assert.Equal(seed, _runs);
        }
    }

    [Fact, Gate]
    public void A_new_group_runs_its_first_command_once_whenever_a_node_is_cut_off()
    {
        for (var cut = 0; cut < 60; cut++)
        {
            _runs = 0;
            using var nodes = new SimulatedNodes(seed: cut, Protocol.PrimaryBackup, _ => new Desk(Numbered));
            var first = new TypedGroup<string, string>(nodes.Client(SimulatedNodes.Names[0])).SubmitAsync("x");
            nodes.Simulation.RunFor(TimeSpan.FromMilliseconds(20 * cut));
            var isolation = nodes.Simulation.Network.Isolate(SimulatedNodes.Names[2]);
            nodes.Simulation.RunFor(TimeSpan.FromSeconds(2));
            isolation.End();

            nodes.Await(first);
            nodes.Simulation.RunFor(TimeSpan.FromSeconds(2));
            Assert.Equal(1, _runs);
        }
    }

    [Theory, Gate]
    [InlineData(typeof(ArithmeticException))]
    [InlineData(typeof(OutOfMemoryException))]
    [InlineData(typeof(InvariantViolation))]
    public void Each_exception_of_the_application_is_a_refusal_with_its_message(Type type)
    {
        Begin(_ => SettingsOf(() => new Desk(_ => throw (Exception)Activator.CreateInstance(type, "no tax\nrate")!)));

        var refusal = RefusalOf(Client("orders").SubmitAsync("x"));

        Assert.EndsWith($"was not applied: the state machine failed: {type.Name}: no tax rate", refusal.Message, StringComparison.Ordinal);
        Assert.Equal("", NotesOf("orders"));
        Assert.Empty(Cluster.Simulation.Failures);
    }

    [Fact, Gate]
    public void A_full_outbox_and_too_large_a_change_refuse_the_command_although_it_catches_them()
    {
        Begin(_ => SettingsOf(() => new Desk(_ => new string('x', CallRecorder.MaxChangeBytes))));
        Submit("desk", "send chain new");

        Assert.Equal(Outcome.Overloaded, RefusalOf(Client("desk").SubmitAsync("catch send chain x")).Outcome);
        Assert.Contains("more than 8 MiB", RefusalOf(Client("desk").SubmitAsync("catch x")).Message, StringComparison.Ordinal);
        Assert.Equal("", NotesOf("desk"));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_failure_of_the_store_is_no_result_although_the_application_catches_it(bool isScan)
    {
        var recorder = new CallRecorder(null, new HandClock());
        var context = new TestContext(new FailingState(), 1);

        Assert.Throws<StoreFailedException>(() => recorder.Run(context, new ApplicationCall([], _ =>
        {
            Assert.NotNull(Record.Exception(() => isScan ? recorder.Scan([], null).First().Value : recorder.Get([])));
            return [];
        })));
    }

    [Theory, Gate]
    [MemberData(nameof(Targets))]
    public void An_unknown_command_waits_for_the_roll_out_and_holds_no_other_one_up(string name)
    {
        Begin(node => SettingsOf(() => new Desk(Numbered, level: node == "n3" ? (byte)2 : (byte)1)));
        var impatient = RefusalOf(Client(name).SubmitAsync("new", "token"));
        Assert.True(impatient.NotApplied);
        Assert.EndsWith("or upgrade all nodes", impatient.Message, StringComparison.Ordinal);

        var waiting = Client(name).SubmitAsync("new", "token", TimeSpan.FromMinutes(1));
        Assert.Equal("old1", Submit(name, "old"));
        Deploy(() => new Desk(Numbered, level: 2), "n1", "n2");

        Assert.Equal("new2", Cluster.Await(waiting));
    }

    [Fact, Gate]
    public void A_command_that_the_leader_cannot_read_is_applied_by_the_next_one_without_a_level()
    {
        Begin(node => SettingsOf(() => node == "n3" ? new Echo<int>() : new Echo<string>()));
        var waiting = new TypedGroup<int, int>(Target("desk")).SubmitAsync(7);
        Cluster.Wait(3);
        Assert.False(waiting.IsCompleted);

        Cluster.Await(Admin.HandOverAsync(new GroupId("desk"), new NodeId("n3")));

        Assert.Equal(7, Cluster.Await(waiting));
    }

    [Fact]
    public void A_command_that_its_own_constructor_refuses_does_not_wait()
    {
        Begin(_ => SettingsOf(() => new Echo<Amount>()));

        var refusal = RefusalOf(new TypedGroup<Dictionary<string, int>, Amount>(Target("desk")).SubmitAsync(new() { ["Euros"] = -1 }));

        Assert.Equal(Outcome.Failed, refusal.Outcome);
        Assert.EndsWith("no debts", refusal.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void A_class_inside_another_state_machine_does_not_run_on_every_replica()
    {
        var group = new AppliedGroup(new Wrapper(new Desk(Numbered)));

        var fault = Assert.Throws<InvariantViolation>(() => { _ = group.TrySubmitAsync((byte[])[1, .. "\"x\""u8]); });

        Assert.Equal("Desk cannot run once inside another state machine: add the class itself", fault.Message);
    }

    private string Numbered(string word) => $"{word}{++_runs}";

    private sealed record Amount(int Euros)
    {
        public int Euros { get; } = Euros >= 0 ? Euros : throw new ArithmeticException("no debts");
    }

    private sealed class Wrapper(IStateMachine inner) : IStateMachine
    {
        public void Apply(ReadOnlySpan<byte> command, ApplyContext context, IBufferWriter<byte> reply) =>
            inner.Apply(command, context, reply);

        public void Query(ReadOnlySpan<byte> query, IStateReader state, IBufferWriter<byte> reply) => inner.Query(query, state, reply);
    }

    private sealed class Echo<T> : StateMachine<T, T>
    {
        protected override bool RunsOnce => true;

        protected override T Apply(T command) => command;
    }

    private sealed class FailingState : IStateSpace
    {
        public byte[] Get(ReadOnlySpan<byte> key) => throw new StoreFailedException("bad block");

        public IEnumerable<KeyValuePair<byte[], byte[]>> Scan(byte[] from, byte[]? to)
        {
            yield return new(from, Get(from));
        }

        public void Put(byte[] key, byte[] value) => Get(key);

        public void Delete(byte[] key) => Get(key);
    }
}
