using System.Diagnostics;

namespace Actors.Cluster.Tests;

/// <summary>The program under test, <c>actors</c>, as it was built beside the tests, and others that it needs.</summary>
internal static class NodeProgram
{
    private static readonly TimeSpan CommandLimit = TimeSpan.FromMinutes(3);

    /// <summary>The example configuration, as it comes with the program.</summary>
    public static string ExampleConfig { get; } = ConfigOf("primary-backup.conf");

    /// <summary>The example of a chain.</summary>
    public static string ChainConfig { get; } = ConfigOf("chain.conf");

    /// <summary>An example by its name.</summary>
    public static string ConfigOf(string file) => NodeBuild.Current.ConfigOf(file);

    /// <summary>The <c>dotnet</c> that runs these tests, which is of the right version.</summary>
    public static string DotNet { get; } = Environment.ProcessPath is { } path && Path.GetFileName(path) is "dotnet" or "dotnet.exe" ? path : "dotnet";

    /// <summary>How the built program is called.</summary>
    public static IReadOnlyList<string> Built => NodeBuild.Current.CommandLine;

    /// <summary>Runs a command of the built program to its end.</summary>
    /// <param name="folder">See <see cref="StartInfo"/>.</param>
    /// <param name="arguments">The command and what it takes.</param>
    public static Task<CommandResult> RunAsync(string folder, params string[] arguments) => RunAsync([.. Built, .. arguments], folder);

    /// <summary>Runs a program to its end.</summary>
    /// <param name="commandLine">Program and arguments.</param>
    /// <param name="folder">See <see cref="StartInfo"/>.</param>
    /// <param name="within">Null for the time that is enough for a command.</param>
    public static async Task<CommandResult> RunAsync(IReadOnlyList<string> commandLine, string folder, TimeSpan? within = null)
    {
        var start = StartInfo(commandLine, folder);
        start.RedirectStandardOutput = true;
        start.RedirectStandardError = true;
        using var limit = new CancellationTokenSource(within ?? CommandLimit);
        var run = await Process.RunAndCaptureTextAsync(start, limit.Token);
        limit.Token.ThrowIfCancellationRequested();
        return new CommandResult(run.ExitStatus.ExitCode, run.StandardOutput, run.StandardError.Replace("\r\n", "\n"));
    }

    /// <summary>How a program is started here.</summary>
    /// <param name="commandLine">Program and arguments.</param>
    /// <param name="folder">Where it is started, and where this user's runs of <c>actors up</c> are known.</param>
    public static ProcessStartInfo StartInfo(IReadOnlyList<string> commandLine, string folder)
    {
        var start = new ProcessStartInfo(commandLine[0], commandLine.Skip(1)) { UseShellExecute = false, WorkingDirectory = folder };
        start.Environment["XDG_DATA_HOME"] = folder;
        start.Environment["DOTNET_gcServer"] = "0";
        if (Path.GetDirectoryName(DotNet) is { Length: > 0 } root)
            start.Environment["DOTNET_ROOT"] = root;     // for an installed tool, which looks for the runtime by itself
        return start;
    }

    public static bool IsAlive(int pid)
    {
        var isAlive = Process.TryGetProcessById(pid, out var process);
        process?.Dispose();
        return isAlive;
    }
}
