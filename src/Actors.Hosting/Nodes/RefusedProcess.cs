using Akka.Event;
using Microsoft.Extensions.Hosting;

namespace Actors.Hosting;

/// <summary>Ends a process whose program does not fit the cluster, with one line and exit code 1.</summary>
internal static class RefusedProcess
{
    public static void End(IHostApplicationLifetime? host, ILoggingAdapter log, string refusal)
    {
        log.Error("this process is refused, and ends: {0}", refusal);
        host?.ApplicationStopped.Register(() =>
        {
            Console.Error.WriteLine(refusal);
            Environment.ExitCode = 1;
        });
        host?.ApplicationStarted.Register(host.StopApplication);
    }
}
