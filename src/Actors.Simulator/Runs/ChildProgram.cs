using System.Collections.Concurrent;
using System.Diagnostics;
using System.Reflection;
using System.Text;
using System.Text.Json;
using Actors.Wire;

namespace Actors.Simulator;

/// <summary>The child process, on the private runtime. It answers each line with a job by a line with its result.</summary>
internal static class ChildProgram
{
    public const string Ready = "ready";
    public const string DebugVariable = "ACTORS_DEBUG";

    /// <summary>Static fields keep parts of each killed host.</summary>
    private const long MostBytes = 1L << 30;

    private static readonly TimeSpan StepTimeout = TimeSpan.FromSeconds(20);

    public static bool AwaitsDebugger => Environment.GetEnvironmentVariable(DebugVariable) is "1";

    private static RunLog? Log { get; set; }

    private static void Main()
    {
        using var input = new StreamReader(Console.OpenStandardInput());
        using var jobs = new BlockingCollection<string>();
        using var results = new StreamWriter(Console.OpenStandardOutput()) { AutoFlush = true };
        Console.SetOut(new ConsoleLines());
        Console.SetError(Console.Out);
        Console.SetIn(TextReader.Null);
        Console.ResetColor();       // the first use of the terminal starts a native thread
        AppContext.SetSwitch("Microsoft.Extensions.DependencyInjection.DisableDynamicEngine", isEnabled: true);
        new Thread(() => ReadJobs(input, jobs)) { IsBackground = true }.Start();
        Hooks.Install();
        results.WriteLine(Ready);
        HashSet<string> warm = [];
        foreach (var line in jobs.GetConsumingEnumerable())
        {
            // First calls differ from later ones. That run is a day earlier, so that static clocks have started.
            var job = JsonSerializer.Deserialize<SeedJob>(line)!;
            var first = job with { Seed = 0, Faults = null, IsInspected = false, IsTraced = false };
            var warmUp = warm.Add(JsonSerializer.Serialize(first)) ? Run(first, TimeSpan.FromDays(1)) : null;
            SpinWait.SpinUntil(() => !AwaitsDebugger || Debugger.IsAttached);
            results.WriteLine(JsonSerializer.Serialize(warmUp is { IsCutShort: true } ? warmUp : Run(job, TimeSpan.FromDays(2))));
        }
    }

    // The input ends with the test's process, also in the middle of a job.
    private static void ReadJobs(StreamReader input, BlockingCollection<string> jobs)
    {
        while (input.ReadLine() is { } line)
            jobs.Add(line);
        Process.GetCurrentProcess().Kill();     // the handlers of an exit would wait for hosts that are gone
    }

    private static SeedResult Run(SeedJob job, TimeSpan origin)
    {
        Assembly[] own = [Assembly.Load(job.Application), job.FindTest().Method.Module.Assembly];
        var statics = job.IsInspected ? StaticFields.Read(own) : [];
        StaticFields.ResetAkka(job.Seed);
        StaticFields.ResetEntityFramework();
        var databases = SqliteFiles.Create();
        var machine = new Machine(job.Seed, origin) { Recorder = job.IsTraced ? new StepRecorder() : null };
        var context = new TestContext();
        SimulatedCluster? cluster = null;       // a native thread can end the run before its first step
        machine.Post(context.Owner, new Action(() => context.Post(_ => Begin(), state: null)));
        Guards.Running = (machine, own);
        Finalizers.Pause();
        machine.Fibers.HandOver();

        var isInTime = machine.Fibers.WaitForEnd(Debugger.IsAttached ? Timeout.InfiniteTimeSpan : job.Timeout);
        machine.End($"the seed takes more than {job.Timeout.TotalSeconds} s of real time: raise Timeout, unless the test never ends");
        var hangs = !isInTime && !machine.Fibers.WaitForEnd(StepTimeout);
        var failure = hangs ? $"{machine.Owner.Name} hangs in an endless loop, or waits in native code" : machine.Failure;
        var outcome = cluster is null ? new SeedResult(job.Seed, failure) : SeedResult.Of(cluster, job, failure);
        var result = outcome with
        {
            Hash = machine.Hash,
            Steps = machine.Steps,
            Simulated = machine.Now + machine.Skipped,
            ChangedStatics = job.IsInspected ? [.. StaticFields.Read(own).Except(statics).Select(field => field.Name)] : [],
            Trace = isInTime ? machine.Recorder?.ToTrace() : null,
            IsCutShort = !isInTime,
            EndsProcess = !isInTime || !machine.Fibers.Unwind(StepTimeout) || Environment.WorkingSet > MostBytes,
        };
        databases?.Dispose();
        var nativeFiles = OpenFiles.Writable();
        Finalizers.Resume();
        return result with { NativeFiles = nativeFiles };

        void Begin()
        {
            StaticFields.RestartAkkaClock();
            SqliteFiles.ClearPools();
            cluster = new SimulatedCluster(job, context);
            Log = cluster.RunLog;
            if (!AkkaInternals.SimulatedRuns.Use.IsComplete)
                Console.WriteLine(AkkaCheck.LineOf([AkkaInternals.SimulatedRuns.Use]));
            new QuietTime(machine, context.Owner, isBusy: () => cluster.Nodes.Any(node => node.HasCalls)).Tick();
            _ = TestAsync(cluster);
        }

        async Task TestAsync(SimulatedCluster begun) => machine.End(await begun.RunAsync(job.FindTest()));
    }

    private sealed class ConsoleLines : TextWriter
    {
        private readonly StringBuilder _line = new();

        public override Encoding Encoding => Encoding.UTF8;

        public override void Write(char value)
        {
            if (value is not '\n')
            {
                _line.Append(value);
                return;
            }

            if (Machine.Current is { } machine)
                Log?.Write(machine.Owner.Name, $"{_line}");
            _line.Clear();
        }
    }
}
