using Actors.Replication;
using Akka.Event;
using Microsoft.Extensions.Hosting;

namespace Actors.Hosting;

/// <summary>Ends a process whose program does not fit the cluster, with one line and exit code 1.</summary>
/// <param name="gate">Null in a process that compares no contracts.</param>
internal sealed class RefusedProcess(ContractGate? gate)
{
    private volatile string? _reason;

    /// <summary>Why this process ends; usually null. Its own calls fail with it.</summary>
    public string? Reason => _reason;

    /// <summary>True while the process may still be refused for its contracts.</summary>
    public bool IsUndecided => _reason is null && gate is { IsOpen: false };

    public void End(IHostApplicationLifetime? host, ILoggingAdapter log, string refusal)
    {
        Note(refusal);
        log.Error("this process is refused, and ends: {0}", refusal);
        host?.ApplicationStopped.Register(() =>
        {
            Console.Error.WriteLine(refusal);
            Environment.ExitCode = 1;
        });
        host?.ApplicationStarted.Register(host.StopApplication);
    }

    /// <summary>For a refusal that ends the process in another way.</summary>
    public void Note(string refusal)
    {
        _reason = $"this process is refused: {refusal}";
        gate?.Refusal = _reason;
    }
}
