using System.Diagnostics;

namespace Actors.Carts;

/// <summary>A node in a process of its own.</summary>
/// <param name="commandLine">The program and its arguments.</param>
/// <param name="log">The file for its standard error.</param>
public sealed class NodeProcess(IReadOnlyList<string> commandLine, string log) : IDisposable
{
    private readonly Process _process = Process.Start(
        new ProcessStartInfo("/bin/sh", ["-c", "log=$0; exec \"$@\" 2>>\"$log\"", log, .. commandLine]) { RedirectStandardInput = true, RedirectStandardOutput = true })!;

    /// <summary>Sends a line, and returns the node's answer.</summary>
    /// <exception cref="IOException">The node has ended.</exception>
    public async Task<string> AskAsync(string command)
    {
        await _process.StandardInput.WriteLineAsync(command);
        return await _process.StandardOutput.ReadLineAsync() ?? throw new IOException($"the node ended before it answered '{command}'");
    }

    /// <summary>Kills the node: it hands nothing over and says no goodbye.</summary>
    public void Kill() => _process.Kill();

    /// <summary>Kills the node, and waits for its end.</summary>
    public void Dispose()
    {
        Kill();
        _process.WaitForExit();
        _process.Dispose();
    }
}
