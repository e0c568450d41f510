using System.CommandLine;
using System.Net;
using Actors.Hosting.Http;
using Actors.Node.Up;

namespace Actors.Node.Commands;

/// <summary><c>actors start NODE</c>: asks <c>up</c> to start a node again, and waits until the node answers.</summary>
internal static class StartCommand
{
    private const string Description = "Starts a node that has ended again, with the same data. Under 'up --project', also adds a node";

    public static Command Create(Terminal terminal) => UpNodeCommand.Create(terminal, "start", Description, async (file, node) =>
    {
        if (node.Pid != 0)
            throw new CommandException(ExitCode.Negative, $"{node.Name} is already running (pid {node.Pid})");
        var now = await StartAsync(file, node.Name);
        return $"{now.Name} is running{(node.Ended == RunNode.NotStarted ? "" : " again")} (pid {now.Pid})";
    });

    /// <summary>Starts a node that is not running, and waits until it answers.</summary>
    /// <exception cref="CommandException">The node did not start.</exception>
    public static async Task<RunNode> StartAsync(string file, string node)
    {
        var request = ClusterRun.StartRequest(file, node);
        await File.WriteAllBytesAsync(request, []);
        using var http = new HttpClient(ClientIdentity.Load(ClusterRun.Read(file)?.Certs ?? "", "").Handler()) { Timeout = TimeSpan.FromSeconds(1) };
        var silent = $"{node} does not answer yet: see its log";

        // Only a state that is read after 'up' has removed the request shows the new process.
        await UpNodeCommand.WaitAsync(file, node, _ => Task.FromResult(!File.Exists(request)), silent);
        var now = await UpNodeCommand.WaitAsync(file, node, async now => now.Pid == 0 || await IsLiveAsync(http, now), silent);
        return now.Pid > 0 ? now : throw new CommandException(ExitCode.Unavailable, $"{node} did not start ({now.Ended}): see its log");
    }

    private static async Task<bool> IsLiveAsync(HttpClient http, RunNode node) =>
        await HealthQuestion.AskAsync(http, node.Http + "/healthz/live") is HttpStatusCode.OK
        && (node.Web is null || await HealthQuestion.AskAsync(http, node.Web) is not null);
}
