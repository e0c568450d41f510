using System.Diagnostics;
using Microsoft.Extensions.Hosting;

namespace Actors.Hosting;

/// <summary>Stops a node of <c>actors up</c> when its standard input ends.</summary>
/// <remarks>
/// Standard input is a pipe that the supervisor keeps open and never writes to. The system closes it when the supervisor ends, even by
/// <c>kill -9</c>. So no node outlives its supervisor.
/// </remarks>
internal static class Supervisor
{
    /// <summary><c>actors up</c> sets this environment variable to 1 for an application.</summary>
    public const string Variable = "ACTORS_SUPERVISED";

    private static readonly TimeSpan KillAfter = TimeSpan.FromSeconds(16);

    /// <summary>True in an application that <c>actors up</c> has started.</summary>
    public static bool RunsThisProcess => Environment.GetEnvironmentVariable(Variable) == "1";

    public static void Follow(IHostApplicationLifetime host) =>
        new Thread(() => StopWhenInputEnds(host)) { IsBackground = true, Name = "supervisor" }.Start();

    private static void StopWhenInputEnds(IHostApplicationLifetime host)
    {
        using (var input = Console.OpenStandardInput())
            input.CopyTo(Stream.Null);
        host.StopApplication();
        Thread.Sleep(KillAfter);    // if the node cannot stop, it must end itself, because no supervisor is left to do it
        Process.GetCurrentProcess().Kill();
    }
}
