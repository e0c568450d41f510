using System.Diagnostics;

namespace Actors.Cluster.Tests;

/// <summary>Programs of the system, such as <c>ip</c> and <c>mount</c>.</summary>
internal static class SystemTool
{
    /// <summary>Runs one to its end.</summary>
    /// <exception cref="IOException">It failed; with what it said.</exception>
    public static void Run(params string[] commandLine)
    {
        if (Complaint(commandLine) is { } error)
            throw new IOException($"{string.Join(' ', commandLine)}: {error}");
    }

    /// <summary>Runs one to its end, and says whether it ended with 0.</summary>
    public static bool Succeeds(params string[] commandLine) => Complaint(commandLine) is null;

    private static string? Complaint(string[] commandLine)
    {
        var run = Process.RunAndCaptureText(commandLine[0], commandLine[1..]);
        return run.ExitStatus.ExitCode == 0 ? null : run.StandardError;
    }
}
