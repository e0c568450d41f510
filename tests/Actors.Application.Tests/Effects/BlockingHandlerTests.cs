using System.Diagnostics;
using Actors.Hosting;

namespace Actors.Application.Tests;

public sealed class BlockingHandlerTests
{
    private static readonly TimeSpan Limit = TimeSpan.FromSeconds(60);

    [Theory, Gate]
    [InlineData("0", "at-once after-await in-the-pool in-a-task")]
    [InlineData("2", "at-once after-await")]
    public async Task A_node_serves_while_hundreds_of_handlers_block_and_repeats_no_effect(string fixedPoolMinimum, string text)
    {
        var ways = text.Split(' ');
        string[] arguments = ["exec", typeof(BlockingNode).Assembly.Location, BlockingNode.Command, .. ways];
        var start = new ProcessStartInfo(Environment.ProcessPath!, arguments) { RedirectStandardOutput = true };
        start.Environment["DOTNET_ThreadPool_ForceMinWorkerThreads"] = fixedPoolMinimum;
        using var node = Process.Start(start)!;
        using var limit = new CancellationTokenSource(Limit);
        using var kill = limit.Token.Register(node.Kill);

        var lines = (await node.StandardOutput.ReadToEndAsync()).Split(Environment.NewLine, StringSplitOptions.RemoveEmptyEntries);

        Assert.Equal([.. ways.Select(way => $"{way}: 0 calls missing"), "threads still added: False"], lines);
    }

    [Fact, Gate]
    public async Task Tasks_beyond_the_limit_wait_and_idle_threads_end_and_come_back()
    {
        var scheduler = new HandlerScheduler(maxThreads: 3, idleTimeout: TimeSpan.FromMilliseconds(1));
        for (var round = 0; round < 2; round++)
        {
            using var release = new ManualResetEventSlim();
            var begun = 0;
            var tasks = Enumerable.Range(0, 10).Select(_ => new TaskFactory(scheduler).StartNew(Block)).ToList();
            await Eventually.TrueAsync("three tasks block", () => Volatile.Read(ref begun) == 3);
            Assert.Equal(3, scheduler.ThreadCount);

            release.Set();
            await Task.WhenAll(tasks).WaitAsync(Limit);
            await Eventually.TrueAsync("all threads end", () => scheduler.ThreadCount == 0);

            void Block()
            {
                Interlocked.Increment(ref begun);
                release.Wait();
            }
        }
    }
}
