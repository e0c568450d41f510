using System.Diagnostics;
using System.Text.Json;
using Actors.Benchmarks.Journals;

namespace Actors.Benchmarks.Growth.Visits;

/// <summary>The servers of a journal, and a <see cref="VisitApplication"/> that uses them.</summary>
internal abstract class VisitedJournal : IDisposable
{
    private Process? _application;

    /// <summary>The processor time of the application and all servers so far.</summary>
    public double CpuSeconds => Servers.Append(_application!.Id).Sum(ProcessCpu.SecondsOfTree);

    public long ApplicationMemory => ProcessCpu.ProportionalBytesOfTree(_application!.Id);

    public long ServerMemory => Servers.Max(ProcessCpu.ProportionalBytesOfTree);

    /// <summary>The data folder of each copy.</summary>
    public abstract IEnumerable<string> Folders { get; }

    /// <summary>The folder with the tables of each copy.</summary>
    public abstract IEnumerable<string> Tables { get; }

    protected abstract IEnumerable<int> Servers { get; }

    /// <summary>Starts the application, and stores <see cref="OrderEvent.History"/>.</summary>
    public abstract Task FillAsync(CancellationToken cancellation);

    /// <summary>Measures how long it takes to give an empty server all data.</summary>
    public abstract Task<TimeSpan> ReplaceAsync(CancellationToken cancellation);

    public async Task<StepResult> RunAsync(VisitStep step, CancellationToken cancellation)
    {
        await _application!.StandardInput.WriteLineAsync($"{step}");
        var line = await _application.StandardOutput.ReadLineAsync(cancellation);
        return JsonSerializer.Deserialize<StepResult>(line ?? throw new BenchmarkException($"the step {step} has failed"))!;
    }

    public virtual void Dispose()
    {
        _application?.Kill();
        _application?.WaitForExit();
        _application?.Dispose();
    }

    protected static string[] CommandLine(JournalOrder order) =>
        [.. ChildProgram.CommandLine, VisitApplication.Command, JsonSerializer.Serialize(order)];

    protected Task StartAsync(JournalOrder order, CancellationToken cancellation)
    {
        var line = CommandLine(order);
        var start = new ProcessStartInfo(line[0], line[1..]) { RedirectStandardInput = true, RedirectStandardOutput = true };
        _application = Process.Start(start);
        return RunAsync(VisitStep.Prepare, cancellation);
    }
}
