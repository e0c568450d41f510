using System.Diagnostics;

namespace Actors.Carts;

/// <summary>A node in a process of its own.</summary>
public sealed class NodeProcess : IDisposable
{
    private readonly Process _process;

    /// <param name="commandLine">The program and its arguments.</param>
    /// <param name="log">The file for its standard error.</param>
    public NodeProcess(IReadOnlyList<string> commandLine, string log)
    {
        using var file = new FileStream(log, FileMode.Append, FileAccess.Write, FileShare.ReadWrite);
        _process = Process.Start(new ProcessStartInfo(commandLine[0], commandLine.Skip(1))
        {
            RedirectStandardInput = true,
            RedirectStandardOutput = true,
            StandardErrorHandle = file.SafeFileHandle,
        })!;
    }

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
