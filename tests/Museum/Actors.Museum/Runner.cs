using System.Diagnostics;
using System.Text.Json;

namespace Actors.Museum;

/// <summary>Runs jobs in a process of its own, because a mistake may never end, or end the process.</summary>
/// <param name="program">See <see cref="Workshop.Program"/>.</param>
/// <param name="limit">The longest time for one job.</param>
internal sealed class Runner(string program, TimeSpan limit) : IDisposable
{
    private Process? _process;

    /// <summary>The processor time of the processes that have been stopped.</summary>
    public TimeSpan ProcessorTime { get; private set; }

    public async Task<Finding> RunAsync(Job job)
    {
        _process ??= Process.Start(
            new ProcessStartInfo("dotnet", [program]) { RedirectStandardInput = true, RedirectStandardOutput = true })!;
        await _process.StandardInput.WriteLineAsync(JsonSerializer.Serialize(job));
        Finding finding;
        try
        {
            finding = await _process.StandardOutput.ReadLineAsync().WaitAsync(limit) is { } line
                ? JsonSerializer.Deserialize<Finding>(line)!
                : new Finding(null, job.From, "the runner has crashed");
        }
        catch (TimeoutException)
        {
            finding = new Finding(null, job.From, $"the search was not over after {limit.TotalSeconds} s");
        }

        if (finding.Problem is not null)
            Dispose();      // the next job starts another process
        return finding;
    }

    public void Dispose()
    {
        if (_process is { HasExited: false })
        {
            ProcessorTime += _process.TotalProcessorTime;
            _process.Kill();
            _process.WaitForExit();
        }

        _process?.Dispose();
        _process = null;
    }
}
