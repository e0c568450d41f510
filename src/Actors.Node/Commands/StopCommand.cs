using System.CommandLine;
using Actors.Hosting.Http;
using Actors.Node.Up;

namespace Actors.Node.Commands;

/// <summary><c>actors stop NODE</c>: asks <c>up</c> to stop a node. The node first hands its primary roles over.</summary>
internal static class StopCommand
{
    public static Command Create(Terminal terminal) => UpNodeCommand.Create(terminal, "stop", "Stops a node. It first hands its primary roles over", async (file, node) =>
    {
        if (node.Pid == 0)
            throw new CommandException(ExitCode.Negative, $"{node.Name} is not running ({node.Ended})");
        await StopAsync(file, node.Name);
        return $"{node.Name} is stopped; start it again with: {Self.Invocation} start {node.Name}";
    });

    /// <summary>Stops a node and waits for its end.</summary>
    public static async Task StopAsync(string file, string node)
    {
        await File.WriteAllBytesAsync(ClusterRun.StopRequest(file, node), []);
        await UpNodeCommand.WaitAsync(file, node, now => Task.FromResult(now.Pid == 0), $"'actors up' has not stopped {node} yet");
    }
}
