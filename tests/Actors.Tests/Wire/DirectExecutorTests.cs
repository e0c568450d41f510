using Actors.Wire;
using Akka.Dispatch;

namespace Actors.Tests.WireTests;

public sealed class DirectExecutorTests
{
    private readonly DirectExecutor _executor = new("direct");

    [Fact]
    public void An_actor_runs_on_the_thread_that_sends_it_a_message()
    {
        var thread = 0;
        Execute(() => thread = Environment.CurrentManagedThreadId);
        Assert.Equal(Environment.CurrentManagedThreadId, thread);
    }

    [Fact]
    public void Messages_sent_during_a_run_are_handled_after_it_in_order()
    {
        var seen = new List<string>();
        Execute(() =>
        {
            Execute(() => seen.Add("second"));
            Execute(() => seen.Add("third"));
            seen.Add("first");
        });
        Assert.Equal(["first", "second", "third"], seen);
    }

    [Fact]
    public void Two_dispatchers_share_the_turns_of_a_thread()
    {
        var other = new DirectExecutor("other");
        var seen = new List<string>();
        Execute(() =>
        {
            other.Execute(new Work(() => seen.Add("second")));
            seen.Add("first");
        });
        Assert.Equal(["first", "second"], seen);
    }

    [Fact]
    public async Task A_thread_gives_the_rest_to_the_pool_after_64_turns()
    {
        var (thread, done) = (Environment.CurrentManagedThreadId, new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously));
        var (mine, left) = (0, 1000);
        void Again()
        {
            if (Environment.CurrentManagedThreadId == thread)
                mine++;
            if (--left > 0)
                Execute(Again);
            else
                done.SetResult();
        }

        Execute(Again);
        Assert.Equal(64, mine);
        await done.Task.WaitAsync(TimeSpan.FromSeconds(10));
    }

    [Fact]
    public async Task An_exception_does_not_stop_the_runs_after_it()
    {
        var done = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        Assert.Throws<InvalidOperationException>(() => Execute(() =>
        {
            Execute(done.SetResult);
            throw new InvalidOperationException();
        }));
        await done.Task.WaitAsync(TimeSpan.FromSeconds(10));

        var ran = false;
        Execute(() => ran = true);
        Assert.True(ran);
    }

    [Fact]
    public void The_messages_of_a_turn_are_sent_in_one_write_at_its_end()
    {
        var output = new Output();
        Execute(() =>
        {
            Assert.True(Cork.Hold(output));
            Execute(() => Assert.Equal((true, 0), (Cork.Hold(output), output.Writes)));
        });
        Assert.Equal(1, output.Writes);

        Execute(() => { });
        Assert.Equal((false, 1), (Cork.Hold(output), output.Writes));
    }

    [Fact]
    public void The_messages_of_a_run_are_sent_even_if_it_throws()
    {
        var output = new Output();
        Assert.Throws<InvalidOperationException>(() => Execute(() =>
        {
            Cork.Hold(output);
            throw new InvalidOperationException();
        }));
        Assert.Equal(1, output.Writes);
    }

    private void Execute(Action run) => _executor.Execute(new Work(run));

    private sealed class Output : ICorked
    {
        public int Writes { get; private set; }

        public void Uncork() => Writes++;
    }

    private sealed class Work(Action run) : IRunnable
    {
        public void Run() => run();

        public void Execute() => run();
    }
}
