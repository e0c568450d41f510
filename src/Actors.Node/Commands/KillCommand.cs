using System.CommandLine;
using Actors.Hosting.Http.Platform;
using Actors.Node.Up;

namespace Actors.Node.Commands;

/// <summary><c>actors kill NODE</c>: ends a node as a crash would.</summary>
internal static class KillCommand
{
    public static Command Create(Terminal terminal) => UpNodeCommand.Create(terminal, "kill", "Kills the process of a node (kill -9), to see what happens", async (file, node) =>
    {
        if (node.Pid == 0)
            throw new CommandException(ExitCode.Negative, $"{node.Name} is not running ({node.Ended})");
        if (!Processes.Kill(node.Pid))
            throw new CommandException(ExitCode.Negative, $"{node.Name} is not running any more");
        await UpNodeCommand.WaitAsync(file, node.Name, now => Task.FromResult(now.Pid != node.Pid), $"'actors up' has not noticed the end of {node.Name} (pid {node.Pid}) yet");
        return $"{node.Name} (pid {node.Pid}) is killed; start it again with: {Self.Invocation} start {node.Name}";
    });
}
