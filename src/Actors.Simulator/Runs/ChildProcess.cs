using System.Collections.Concurrent;
using System.ComponentModel;
using System.Diagnostics;
using System.Text.Json;

namespace Actors.Simulator;

/// <summary>A running <see cref="ChildProgram"/>. It ends with this process at the latest, because its input ends then.</summary>
internal sealed class ChildProcess : IDisposable
{
    private const int KeptErrorChars = 4_000;

    // A new process must compile all its code again. So all tests share one for each core.
    private static readonly ConcurrentStack<ChildProcess> Idle = [];
    private static readonly SemaphoreSlim Cores = new(Environment.ProcessorCount);
    private static readonly Lazy<string> Dotnet = new(() => PrivateRuntime.Ensure(PrivateRuntime.Cache));

    private readonly Process _process;
    private readonly Task<string> _errors;

    private ChildProcess(Process process)
    {
        _process = process;
        _errors = process.StandardError.ReadToEndAsync();
    }

    /// <exception cref="NotSupportedException">Virtual time does not work on this machine.</exception>
    public static async Task<SeedResult> RunAsync(SeedJob job, bool needsNewProcess = false) =>
        (await RunInOneAsync([job], needsNewProcess))[0];

    /// <summary>Runs jobs one after the other in the same process. When a job ends that process, the rest have no result.</summary>
    /// <inheritdoc cref="RunAsync" path="/exception"/>
    public static async Task<List<SeedResult>> RunInOneAsync(IReadOnlyList<SeedJob> jobs, bool needsNewProcess)
    {
        await Cores.WaitAsync();
        try
        {
            if (Idle.TryPop(out var child) && needsNewProcess)
                child.Dispose();
            if (child is null || needsNewProcess)
                child = await StartAsync();
            List<SeedResult> results = [];
            foreach (var job in jobs)
            {
                if (ChildProgram.AwaitsDebugger)
                    Notice.Show($"Seed {job.Seed} waits until a debugger attaches to the process {child._process.Id}.");
                results.Add(await child.AskAsync(job));
                if (results[^1].EndsProcess)
                {
                    child.Dispose();
                    return results;
                }
            }

            Idle.Push(child);
            return results;
        }
        finally
        {
            Cores.Release();
        }
    }

    public void Dispose()
    {
        _process.Kill();
        _process.Dispose();
    }

    private static async Task<ChildProcess> StartAsync()
    {
        try
        {
            var child = new ChildProcess(Process.Start(StartInfo())!);
            if (await child._process.StandardOutput.ReadLineAsync() is ChildProgram.Ready)
                return child;
            using (child)
                throw new NotSupportedException($"the copy {Dotnet.Value} does not start: {await child.ErrorsAsync()}");
        }
        catch (Win32Exception e)
        {
            throw new NotSupportedException($"{e.Message}; set {PrivateRuntime.CacheVariable} to a folder that allows programs", e);
        }
    }

    private static ProcessStartInfo StartInfo()
    {
        var dependencies = $"{AppContext.GetData("APP_CONTEXT_DEPS_FILES")}".Split(';')[0];
        var settings = dependencies.Replace(".deps.json", ".runtimeconfig.json", StringComparison.Ordinal);
        var program = typeof(ChildProgram).Assembly.Location;
        return new ProcessStartInfo(Dotnet.Value, ["exec", "--runtimeconfig", settings, "--depsfile", dependencies, program])
        {
            WorkingDirectory = AppContext.BaseDirectory,
            RedirectStandardInput = true,
            RedirectStandardOutput = true,
            RedirectStandardError = true,
            Environment =
            {
                ["TZ"] = "UTC",
                ["DOTNET_PROCESSOR_COUNT"] = "1",       // nothing spins, and all machines look alike
                ["DOTNET_USE_POLLING_FILE_WATCHER"] = "1",      // the other watcher waits in native code
                ["DOTNET_gcServer"] = "0",
                ["DOTNET_gcConcurrent"] = "0",
                ["DOTNET_GCgen0size"] = "4000000",
                ["DOTNET_TieredPGO"] = "0",
                ["DOTNET_TC_CallCountingDelayMs"] = "0",
            },
        };
    }

    private async Task<SeedResult> AskAsync(SeedJob job)
    {
        await _process.StandardInput.WriteLineAsync(JsonSerializer.Serialize(job));
        while (await _process.StandardOutput.ReadLineAsync() is { } line)
        {
            if (line.StartsWith($"{{\"{nameof(SeedResult.Seed)}\":", StringComparison.Ordinal))       // native code may print too
                return JsonSerializer.Deserialize<SeedResult>(line)!;
        }

        return new SeedResult(job.Seed, $"the process has crashed: {await ErrorsAsync()}") { IsCutShort = true, EndsProcess = true };
    }

    private async Task<string> ErrorsAsync()
    {
        _process.Kill();
        return string.Concat((await _errors).Take(KeptErrorChars));
    }
}
