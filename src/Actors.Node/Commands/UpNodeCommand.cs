using System.CommandLine;
using System.Diagnostics;
using Actors.Hosting.Http;
using Actors.Node.Platform;
using Actors.Node.Up;

namespace Actors.Node.Commands;

/// <summary>The common part of <c>kill</c>, <c>stop</c>, <c>start</c> and <c>restart</c>: they work with a node of this user's <c>actors up</c>.</summary>
internal static class UpNodeCommand
{
    /// <summary>How long <c>up</c> may take to notice a request or the end of a node.</summary>
    public static readonly TimeSpan Patience = TimeSpan.FromSeconds(30);

    public static Command Create(Terminal terminal, string name, string description, Func<string, RunNode, Task<string>> run)
    {
        var node = new Argument<string>("NODE") { Description = "The name of the node, such as n2" };
        var at = AtOption();
        var command = new Command(name, description) { node, at };
        command.SetAction(async parsed =>
        {
            var (cluster, file) = Find(terminal, parsed.GetValue(at));
            var found = cluster.Named(parsed.GetValue(node)!) ?? Find(cluster, parsed.GetValue(node)!);
            await terminal.Error.WriteLineAsync(await run(file, found));
            return ExitCode.Ok;
        });
        return command;
    }

    public static Option<string> AtOption() => ClientCommand.AtOption("Any node of the cluster that 'actors up' started");

    /// <summary>The running <c>up</c> that serves at one of the URLs in <paramref name="at"/>, and its file.</summary>
    /// <exception cref="CommandException">There is no such <c>up</c>.</exception>
    public static (ClusterRun Run, string File) Find(Terminal terminal, string? at)
    {
        var urls = ClientCommand.Nodes(terminal, at);
        return urls.Select(url => ClusterRun.Find(terminal.RunFolder, url)).FirstOrDefault(found => found is not null)
            ?? throw new CommandException(ExitCode.Unavailable, $"none of your 'actors up' clusters serves {string.Join(" or ", urls.Select(url => url.OriginalString))}");
    }

    /// <summary>Waits until <paramref name="isDone"/> accepts the state of a node, and returns that state. The time that the node waits for a processor does not count.</summary>
    public static async Task<RunNode> WaitAsync(string file, string name, Func<RunNode, Task<bool>> isDone, string otherwise)
    {
        var (wait, start) = (new WorkingTime(), Stopwatch.GetTimestamp());
        for (var counted = TimeSpan.Zero; counted < Patience; await Task.Delay(50))
        {
            var node = ClusterRun.Read(file)?.Named(name);
            if (node is not null && await isDone(node))
                return node;
            counted += wait.SinceLast(Stopwatch.GetElapsedTime(start), node is { Pid: > 0 } ? ProcessorDelay.Of(node.Pid) : TimeSpan.Zero);
        }

        throw new CommandException(ExitCode.Unavailable, otherwise);
    }

    /// <summary>A node of a run by its name.</summary>
    public static RunNode Find(ClusterRun cluster, string name) => cluster.Nodes.FirstOrDefault(node => node.Name == name)
        ?? throw new CommandException(ExitCode.Usage, $"there is no node '{name}': there are "
            + string.Join(", ", cluster.Nodes.Select(node => node.Name))
            + (cluster.Next is { } next ? $", and 'start' can add {next.Name}" : ""));
}
