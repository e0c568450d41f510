using System.Diagnostics;
using System.Runtime.InteropServices;
using System.Text.Json;

namespace Actors.Benchmarks;

/// <summary>Runs a hidden command of this program as a separate process. The order is an argument, and the result is on standard output. Both are JSON.</summary>
internal static class ChildProgram
{
    private static readonly TimeSpan TimeToCleanUp = TimeSpan.FromSeconds(20);

    /// <summary>The command line that runs this program.</summary>
    public static string[] CommandLine => Path.GetFileNameWithoutExtension(Environment.ProcessPath) == "dotnet"
        ? [Environment.ProcessPath!, typeof(ChildProgram).Assembly.Location]
        : [Environment.ProcessPath!];

    /// <summary>Runs <paramref name="command"/> to its end.</summary>
    /// <param name="machine">Where to run it.</param>
    /// <param name="command">The hidden command.</param>
    /// <param name="order">Its argument.</param>
    /// <param name="cancellation">Terminates the child, which gets 20 s to clean up.</param>
    /// <exception cref="BenchmarkException">The child failed. It has already written the reason to standard error.</exception>
    public static Task<TResult> RunAsync<TOrder, TResult>(
        Systems.Machine machine, string command, TOrder order, CancellationToken cancellation) =>
        RunAsync<TOrder, TResult>(machine, CommandLine, command, order, cancellation);

    /// <summary>The same with the command line of another build.</summary>
    public static async Task<TResult> RunAsync<TOrder, TResult>(
        Systems.Machine machine, string[] program, string command, TOrder order, CancellationToken cancellation)
    {
        var line = machine.CommandLine([.. program, command, JsonSerializer.Serialize(order)]);
        using var child = Process.Start(new ProcessStartInfo(line[0], line.Skip(1)) { RedirectStandardOutput = true })!;
        try
        {
            var output = await child.StandardOutput.ReadToEndAsync(cancellation);
            await child.WaitForExitAsync(cancellation);
            return child.ExitCode == 0
                ? JsonSerializer.Deserialize<TResult>(output)!
                : throw new BenchmarkException($"'{command}' failed");
        }
        catch (OperationCanceledException)
        {
            Terminate(child);
            throw;
        }
    }

    /// <summary>Gives the child 20 s to clean up.</summary>
    public static void Terminate(Process child)
    {
        child.Signal(PosixSignal.SIGTERM);
        if (!child.WaitForExit(TimeToCleanUp))
            child.Kill();
    }

    /// <summary>The child's side: parses the order, runs, prints the result.</summary>
    public static async Task ServeAsync<TOrder, TResult>(string order, Func<TOrder, Task<TResult>> run) =>
        Console.WriteLine(JsonSerializer.Serialize(await run(JsonSerializer.Deserialize<TOrder>(order)!)));
}
