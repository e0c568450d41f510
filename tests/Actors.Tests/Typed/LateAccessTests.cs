using System.Buffers;
using System.Collections.Concurrent;
using Actors.Replication;
using Actors.Replication.Operations;
using Actors.Tests.ClusteringTests;
using Actors.Typed;

namespace Actors.Tests.TypedTests;

/// <summary>Tasks and threads of a state machine: after the end of their call, at the same time, and in turns.</summary>
public sealed class LateAccessTests
{
    private static readonly TimeSpan Limit = TimeSpan.FromMinutes(1);

    private readonly TaskCompletionSource _gate = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly Dictionary<string, Action<Scripted>> _scripts = new() { ["look"] = _ => { } };
    private Task<string>? _late;

    [Theory]
    [InlineData(false, false)]
    [InlineData(false, true)]
    [InlineData(true, false)]
    [InlineData(true, true)]
    public void A_late_access_changes_and_reveals_nothing_and_is_logged_with_its_stack(bool runsOnce, bool isDuringNextCall)
    {
        using var shop = Begin(runsOnce);
        _scripts["forget"] = machine => _late = ForgottenAsync(machine);
        _scripts["note"] = machine => machine.Notes.Add("own");
        _scripts["wait"] = _ => RunLateCode();
        shop.Submit("ann", "note");
        shop.Submit("ann", "forget");
        shop.Submit("bob", "note");

        if (isDuringNextCall)
            shop.Submit("bob", "wait");

        Assert.Equal("0||||False|", RunLateCode());
        shop.Cluster.Wait(3);
        Assert.All((string[])["ann", "bob"], key => Assert.Equal(("own", "own"), (shop.Submit(key, "look"), shop.Query(key, "look"))));
        Assert.Empty(shop.Cluster.Await(shop.Keyspace.Of("bob").Inspect().ListWaitingAsync()).Items);
        var error = Assert.Single(shop.Errors);
        Assert.Contains("code used the state after the call had returned", $"{error.Message}");
        Assert.Contains(nameof(ForgottenAsync), error.Cause.StackTrace);

        async Task<string> ForgottenAsync(Scripted machine)
        {
            using var scan = machine.Notes.Concat(machine.Notes).GetEnumerator();
            scan.MoveNext();
            await _gate.Task.ConfigureAwait(false);
            machine.ChangeEverything();
            return $"{machine.Notes.Count}|{machine.Notes[0]}|{machine.Prices["a"]}|{machine.Key}|{scan.MoveNext()}|";
        }
    }

    [Fact]
    public void A_state_machine_of_bytes_cannot_use_its_context_or_its_reply_late()
    {
        using var shop = new Customers(() => new OfBytes(this));

        shop.Submit("ann", "starts the late code");
        Assert.Equal("0", shop.Submit("bob", "waits for it"));

        Assert.Equal("0", shop.Query("ann", ""));
        Assert.Single(shop.Errors);
    }

    [Fact]
    public async Task An_exception_in_an_async_void_method_is_logged_and_does_not_end_the_process()
    {
        var reported = new TaskCompletionSource<StateAccessException>(TaskCreationOptions.RunContinuationsAsynchronously);
        var calls = new CallMonitor();
        calls.Misused += (_, misuse) => reported.SetResult(misuse);
        var state = new StateSpace(new Storage.InMemoryStore(), Entries.Keys.State(0)) { Calls = calls };
        _scripts["forget"] = async _ =>
        {
            await _gate.Task;
            throw new FormatException();
        };

        new Scripted(_scripts, runsOnce: false).Query([1, .. "\"forget\""u8], state, new ArrayBufferWriter<byte>());
        _gate.SetResult();

        Assert.IsType<FormatException>((await reported.Task.WaitAsync(Limit)).InnerException);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void An_async_void_method_that_throws_within_the_call_undoes_it(bool runsOnce)
    {
        using var shop = Begin(runsOnce);
        _scripts["throw"] = async machine =>
        {
            machine.Notes.Add("half");
            await Task.FromException(new FormatException());
        };

        Assert.Throws<OperationFailedException>(() => shop.Submit("ann", "throw"));

        Assert.Equal("", shop.Submit("ann", "look"));
    }

    [Theory]
    [InlineData(false, false, false)]
    [InlineData(false, true, true)]
    [InlineData(true, false, true)]
    public void Overlapping_accesses_are_logged_and_are_refused_where_one_replica_decides(bool runsOnce, bool isQuery, bool isRefused)
    {
        using var shop = Begin(runsOnce);
        _scripts["overlap"] = machine =>
        {
            var notes = machine.Notes;
            var other = new Thread(isQuery ? () => _ = notes.Count : () => notes.Add("other"));
            machine.Keys.Contains(new SlowKey { WhileEncoded = other });
            other.Join();
        };

        var refusal = Record.Exception(() => isQuery ? shop.Query("ann", "overlap") : shop.Submit("ann", "overlap"));

        Assert.Equal(isRefused, refusal is OperationFailedException);
        Assert.Equal(isRefused ? "" : "other", shop.Submit("ann", "look"));
        Assert.Contains("two threads used the state at the same time", $"{Assert.Single(shop.Errors).Message}");
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Threads_that_take_turns_keep_working(bool runsOnce)
    {
        using var shop = Begin(runsOnce);
        using var jobs = new BlockingCollection<Action>();
        var worker = new Thread(() => jobs.Take()()) { IsBackground = true };
        worker.Start();
        _scripts["turns"] = machine =>
        {
            Assert.True(NoteAsync(machine).Wait(Limit));
            jobs.Add(() => machine.Notes.Add("worker"));
            worker.Join();
            Parallel.For(0, 3, _ =>
            {
                lock (jobs)
                    machine.Notes.Add("locked");
            });
        };

        Assert.Equal("awaited worker locked locked locked", shop.Submit("ann", "turns"));
        Assert.Empty(shop.Errors);

        static async Task NoteAsync(Scripted machine)
        {
            await Task.Yield();
            machine.Notes.Add("awaited");
        }
    }

    [Theory]
    [InlineData(GroupLevel.IsolatedFields - 1, "late")]     // as on the replicas of the last release
    [InlineData(GroupLevel.IsolatedFields, "")]
    public void A_thread_of_an_earlier_call_is_late_from_the_level_on(int level, string notes)
    {
        using var shop = new Customers(() => new Scripted(_scripts, runsOnce: false), level: level);
        _scripts["start"] = machine => _late = Task.Factory.StartNew(
            () =>
            {
                _gate.Task.Wait();
                machine.Notes.Add("late");
                return "";
            },
            TaskCreationOptions.LongRunning);
        _scripts["wait"] = _ => RunLateCode();

        shop.Submit("ann", "start");

        Assert.Equal(notes, shop.Submit("bob", "wait"));
    }

    private Customers Begin(bool runsOnce) => new(() => new Scripted(_scripts, runsOnce));

    private string RunLateCode()
    {
        _gate.TrySetResult();
        return _late!.WaitAsync(Limit).GetAwaiter().GetResult();
    }

    /// <summary>Starts a thread within an access, and returns when that thread waits for its turn.</summary>
    private sealed class SlowKey : System.Text.Json.Serialization.IJsonOnSerializing
    {
        internal Thread? WhileEncoded { get; init; }

        public void OnSerializing()
        {
            if (WhileEncoded is not { } thread)
                return;
            thread.Start();
            Assert.True(SpinWait.SpinUntil(() => thread.ThreadState.HasFlag(ThreadState.WaitSleepJoin), Limit));
        }
    }

    private sealed class Scripted(Dictionary<string, Action<Scripted>> scripts, bool runsOnce)
        : MessagingStateMachine<string, string, string>
    {
        public StateList<string> Notes => List<string>("notes");

        public StateDictionary<string, string> Prices => Dictionary<string, string>("prices");

        public StateSet<SlowKey> Keys => Set<SlowKey>("keys");

        public string Key => ShardKey;

        protected override bool RunsOnce => runsOnce;

        public void ChangeEverything()
        {
            Notes.RemoveAt(0);
            Notes.Clear();
            Notes.Add("late");
            Prices["a"] = "late";
            Send("customers", "bob", "note");
            Schedule("late", TimeSpan.Zero, "note");
            Cancel("other");
            Emit("late");
            Context.Publish([1], [2]);
        }

        protected override string Apply(string command)
        {
            scripts[command](this);
            return string.Join(' ', Notes);
        }
    }

    private sealed class OfBytes(LateAccessTests test) : IStateMachine
    {
        public void Apply(ReadOnlySpan<byte> command, ApplyContext context, IBufferWriter<byte> reply)
        {
            if (test._late is null)
                test._late = ForgottenAsync(context.State, reply);
            else
                test.RunLateCode();
            Query(command, context.State, reply);
        }

        public void Query(ReadOnlySpan<byte> query, IStateReader state, IBufferWriter<byte> reply) =>
            reply.Write(JsonCodec.Default.Encode($"{state.Scan([], null).Count()}"));

        private async Task<string> ForgottenAsync(IStateSpace state, IBufferWriter<byte> reply)
        {
            await test._gate.Task;
            state.Put([1], [1]);
            reply.Write("late"u8);
            return "";
        }
    }
}
