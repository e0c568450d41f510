using System.CommandLine;
using System.Diagnostics;
using System.Net;
using Actors.Hosting.Http;
using Actors.Hosting.Http.Platform;
using Actors.Node.Up;

namespace Actors.Node.Commands;

/// <summary><c>actors start NODE</c>: asks <c>up</c> to start a node again, and waits until the node answers.</summary>
internal static class StartCommand
{
    private const string Description = "Starts a node that has ended again, with the same data. Under 'up --project', also adds a node";

    /// <summary>How long the cluster may take to admit or refuse an application. Without a quorum, it does neither.</summary>
    private static readonly TimeSpan AdmissionLimit = TimeSpan.FromSeconds(10);

    public static Command Create(Terminal terminal) => UpNodeCommand.Create(terminal, "start", Description, async (file, node) =>
    {
        if (node.Pid != 0)
            throw new CommandException(ExitCode.Negative, $"{node.Name} is already running (pid {node.Pid})");
        var now = await StartAsync(file, node.Name);
        return $"{now.Name} is running{(node.Ended == RunNode.NotStarted ? "" : " again")} (pid {now.Pid})";
    });

    /// <summary>Starts a node that is not running, and waits until it answers.</summary>
    /// <param name="assembly">A new build of the application. Empty for the one that the node has run last.</param>
    /// <exception cref="CommandException">The node did not start.</exception>
    public static async Task<RunNode> StartAsync(string file, string node, string assembly = "")
    {
        var request = ClusterRun.StartRequest(file, node);
        SharedFile.Replace(request, assembly);
        using var http = new HttpClient(ClientIdentity.Load(ClusterRun.Read(file)?.Certs ?? "", "").Handler()) { Timeout = TimeSpan.FromSeconds(1) };
        var silent = $"{node} does not answer yet: see its log";

        // Only a state that is read after 'up' has removed the request shows the new process.
        await UpNodeCommand.WaitAsync(file, node, _ => Task.FromResult(!File.Exists(request)), silent);
        var now = await UpNodeCommand.WaitAsync(file, node, async now => now.Pid == 0 || await IsLiveAsync(http, now), silent);
        if (ClusterRun.Read(file)?.Project is not null)
            now = await UntilAdmittedAsync(http, file, node, silent);
        return now.Pid > 0
            ? now
            : throw new CommandException(ExitCode.Unavailable, $"{node} did not start ({now.Ended}): {now.LastError ?? "see its log"}");
    }

    // A process that will be refused answers for a moment.
    private static Task<RunNode> UntilAdmittedAsync(HttpClient http, string file, string node, string silent)
    {
        var clock = Stopwatch.StartNew();
        return UpNodeCommand.WaitAsync(file, node, async now => now.Pid == 0 || await IsDecidedAsync(now), silent);

        async Task<bool> IsDecidedAsync(RunNode now) => await HealthQuestion.AskAsync(http, now.Http + "/healthz/serving") switch
        {
            HttpStatusCode.OK => true,
            null => false,      // it is ending
            _ => clock.Elapsed > AdmissionLimit,
        };
    }

    private static async Task<bool> IsLiveAsync(HttpClient http, RunNode node) =>
        await HealthQuestion.AskAsync(http, node.Http + "/healthz/live") is HttpStatusCode.OK
        && (node.Web is null || await HealthQuestion.AskAsync(http, node.Web) is not null);
}
