using System.CommandLine;
using System.Diagnostics;
using Actors.Backups;
using Actors.Edge.Peers;
using Actors.Edge.Settings;
using Actors.Hosting;
using Actors.Node.Up;
using Actors.Storage;
using Akka.Configuration;
using Spectre.Console;

namespace Actors.Node.Commands;

/// <summary><c>actors up</c>: runs a cluster of processes on this machine until it is interrupted.</summary>
internal static class UpCommand
{
    private const string DefaultConfig = "config/primary-backup.conf";
    private static readonly TimeSpan StartingInterval = TimeSpan.FromMilliseconds(250);
    private static readonly TimeSpan RunningInterval = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan IntervalPerGroup = TimeSpan.FromMilliseconds(5);     // a status asks every node about every group
    private static readonly TimeSpan QuietLimit = TimeSpan.FromSeconds(60);
    private static readonly TimeSpan StopLimit = NodeHost.StopLimit + TimeSpan.FromSeconds(4);    // the node's own limit, and time for its actor system to end

    public static Command Create(Terminal terminal)
    {
        var config = new Option<string?>("--config") { Description = $"The HOCON file with the common settings of the nodes [default: {DefaultConfig}]", HelpName = "FILE" };
        var nodes = NumberOption.Create("--nodes", "How many nodes [default: as many as the configuration names]", otherwise: null, min: 1, max: 32);
        var data = new Option<string?>("--data")
        { Description = "Keeps the data of the nodes [default: data/up in the project, or a temporary one]", HelpName = "DIR" };
        var httpPort = NumberOption.Create("--http-port", "The HTTP port of the first node; the other nodes use the next ports", otherwise: 8081, min: 1, max: 65_535, helpName: "PORT");
        var port = NumberOption.Create("--port", "The port of the first node for messages between nodes; the other nodes use the next ports", otherwise: 4051, min: 1, max: 65_535, helpName: "PORT");
        var host = new Option<string>("--host") { Description = "The address of this machine that the nodes listen on", DefaultValueFactory = _ => ClusterPlan.Loopback, HelpName = "ADDRESS" };
        host.Validators.Add(given =>
        {
            if (Uri.CheckHostName(given.GetValueOrDefault<string>()) is UriHostNameType.Unknown)
                given.AddError($"--host '{given.GetValueOrDefault<string>()}' is not an address of this machine: write for example 127.0.0.1, without http:// and port.");
        });
        var insecure = new Option<bool>("--insecure") { Description = "Allows an address in --host that other machines can reach, without encryption and authentication" };
        var project = new Option<string?>("--project")
        { Description = "Builds your application and runs it as the nodes", HelpName = "PATH" };
        var webPort = NumberOption.Create(
            "--web-port", "The port of your application's web server on the first node; the other nodes use the next ports",
            otherwise: 5001, min: 1, max: 65_535, helpName: "PORT");
        var restoreFrom = new Option<string?>("--restore-from")
        { Description = "Begins a new cluster from the newest backup in this folder", HelpName = "DIR" };
        var command = new Command("up", "Starts a cluster of processes on this machine and shows it until Ctrl-C")
        { config, nodes, data, httpPort, port, host, insecure, project, webPort, restoreFrom };
        command.SetAction(async parsed =>
        {
            using var stop = new StopSignals();
            await using var unread = terminal.Unread.Register(stop.Stop);
            var ofProject = parsed.GetValue(project) is { } path ? Application.DataFolderOf(path) : null;
            using var folder = UpFolder.Open(parsed.GetValue(data) ?? ofProject);
            var backups = parsed.GetValue(restoreFrom) is { } source ? await BackupsAsync(folder, source) : null;
            var application = parsed.GetValue(project) is { } own
                ? await Application.BuildAsync(own, parsed.GetValue(webPort)!.Value, folder.Path)
                : null;
            var file = parsed.GetValue(config) ?? (application is null ? DefaultConfig : null);
            var plan = Prepare(terminal, () =>
            {
                var planned = ClusterPlan.Create(
                    file is null ? null : ConfigOf(file), parsed.GetValue(nodes), parsed.GetValue(port)!.Value,
                    parsed.GetValue(httpPort)!.Value, folder.Path, parsed.GetValue(host)!, parsed.GetValue(insecure));
                return (application is null ? planned : planned.Running(application)) with { RestoreFrom = backups };
            });
            folder.IsWanted = true;
            await terminal.Text.WriteLineAsync(folder.FirstLine);
            await RunAsync(terminal, plan, stop);
            folder.IsWanted = false;
            await terminal.Text.WriteLineAsync(folder.LastLine);
            return ExitCode.Ok;
        });
        return command;
    }

    private static async Task RunAsync(Terminal terminal, ClusterPlan plan, StopSignals stop)
    {
        await using var cluster = new Cluster(plan, terminal.RunFolder);
        if (cluster.Unpublished is { } reason)
            await terminal.Error.WriteLineAsync($"warning: {terminal.RunFolder} cannot be written ({reason}), so kill, stop, start, restart and repair will not find this cluster; set XDG_DATA_HOME to another folder");
        stop.OnSecond = cluster.Kill;
        cluster.Start();
        try
        {
            var view = new ClusterView(terminal.Text, PageOf(plan), (of, primary) => Hints(plan, of, primary)) { Site = SiteOf(plan) };
            if (terminal.IsInteractive)
                await AnsiConsole.Live(new Text("starting")).Cropping(VerticalOverflowCropping.Bottom).StartAsync(live =>
                    FollowAsync(cluster, (rows, missing, edges) => live.UpdateTarget(view.ToTable(rows, missing, edges, cluster.Origin)), stop.First));
            else
                await FollowAsync(cluster, view.Print, stop.First);
        }
        finally
        {
            terminal.Text.WriteLine("stopping all nodes");
            await cluster.StopAsync(StopLimit);
        }
    }

    /// <summary>Shows the state of the cluster at intervals until <paramref name="stop"/>. Also stops and starts nodes when other commands ask for it.</summary>
    /// <exception cref="CommandException">The cluster did not become ready.</exception>
    private static async Task FollowAsync(Cluster cluster, Action<IReadOnlyList<string[]>, string?, NetworkStatus?> show, CancellationToken stop)
    {
        var started = Stopwatch.StartNew();
        var start = new StartWait();
        while (!stop.IsCancellationRequested)
        {
            await cluster.ActAsRequestedAsync(StopLimit);
            var (status, edges) = (await cluster.StatusAsync(), await cluster.EdgesAsync());
            var isRestoring = cluster.Restores && start.Missing is not null;
            if (start.Missing is not null)
            {
                var unhealthy = ClusterView.IsReady(status) ? await cluster.UnhealthyAsync() : null;
                start.Observe(started.Elapsed, status, [.. cluster.Processes.Select(process => process.Starting)], edges, unhealthy);
                RequireProgress(cluster, start);
            }

            // During a restore, each row would tell the user to run it again.
            var shown = isRestoring && start.Missing is not null ? null : status;
            if (isRestoring && start.Missing is null)
                shown = await cluster.StatusAsync() ?? status;      // the restore may have ended after the first reading
            show(ClusterView.RowsOf(shown, [.. cluster.Processes.Select(process => process.State)]), start.Missing, edges);
            var interval = (start.Missing is null ? RunningInterval : StartingInterval) + ((status?.Groups.Count ?? 0) * IntervalPerGroup);
            await Task.Delay(interval, stop).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    private static void RequireProgress(Cluster cluster, StartWait start)
    {
        if (start.Missing is null)
            return;
        if (cluster.Processes.FirstOrDefault(process => process.State.Pid == 0) is { } ended)
            throw new CommandException(ended.ExitCode == ExitCode.Usage ? ExitCode.Usage : ExitCode.Unavailable, $"{ended.Node.Name} did not start: {ended.LastError ?? ended.Ended} (log: {ended.Node.LogFile})");
        if (start.Quiet > QuietLimit)
            throw new CommandException(ExitCode.Unavailable, $"the cluster still waits for {start.Missing}, and nothing has changed for {QuietLimit.TotalSeconds} s; see the logs, such as {cluster.Processes[0].Node.LogFile}");
    }

    private static ClusterPlan Prepare(Terminal terminal, Func<ClusterPlan> create)
    {
        try
        {
            var plan = create();
            if (plan.WriteConfigs() is { } warning)
                terminal.Error.WriteLine($"warning: {warning}");
            if (plan.CannotListen() is { } refusal)
                throw new CommandException(ExitCode.Usage, refusal);
            return plan;
        }
        catch (Exception e) when (e is ConfigurationException or ArgumentException or IOException or UnauthorizedAccessException)
        {
            throw new CommandException(ExitCode.Usage, e.Message.ReplaceLineEndings(" "));
        }
    }

    /// <summary>The file that the user names. If it does not exist, the example with this name that comes with the program, as in the installed tool.</summary>
    private static string ConfigOf(string file)
    {
        var example = Path.Combine(AppContext.BaseDirectory, file);
        return !File.Exists(file) && File.Exists(example) ? example : UserPath.File(file);
    }

    // The nodes would ignore the setting in an old cluster, and wait for a backup that is missing.
    private static async Task<string> BackupsAsync(UpFolder folder, string source)
    {
        if (Directory.EnumerateDirectories(folder.Path).Any(DataFolder.IsUsed))
            throw new CommandException(ExitCode.Usage, "--restore-from begins a new cluster, but --data has one: name an empty folder");
        return Directory.Exists(source) && await new BackupRepository(new FolderTarget(source)).ListAsync() is [_, ..]
            ? Path.GetFullPath(source)
            : throw new CommandException(ExitCode.Usage, $"--restore-from {source} has no backup: name the folder of 'actors backup --to'");
    }

    private static string PageOf(ClusterPlan plan) => plan.TlsFolder.Length == 0 ? plan.Nodes[0].Url : $"{plan.Nodes[0].Url} (asks for the token in {Path.Combine(plan.TlsFolder, NodeIdentity.TokenFile)})";

    /// <summary>The address of the first configured distribution with a host name, at the port of the first edge.</summary>
    private static string? SiteOf(ClusterPlan plan) => plan.Network is not { Edges: [var first, ..] } network ? null : network
        .Distributions.Values.SelectMany(settings => Distribution.Read(settings.ToJsonString(), network).Hosts)
        .Select(host => $"http://{host}:{first.Viewers.Port}").FirstOrDefault();

    private static string[] Hints(ClusterPlan plan, string of, string primary)
    {
        // Without --at, a command asks the other nodes when one is down. With --at, it must name a node that stays up.
        var other = plan.Nodes.FirstOrDefault(node => node.Name != primary) ?? plan.Nodes[0];
        var at = plan.Nodes[0].Url == ClientCommand.DefaultNode ? "" : $" --at {other.Url}";
        if (plan.Application is not null)
        {
            string[] web = other.WebUrl is { } url ? [$"curl {url}"] : [];
            return [.. web, $"{Self.Invocation} kill {primary}{at}", $"{Self.Invocation} start n{plan.Nodes.Count + 1}{at}"];
        }

        if (plan.Network is not null)
        {
            var create = $"{Self.Invocation} distribution create --preset static --origin {plan.Origin?.Url ?? "URL"}{at}";
            return [create, $"{Self.Invocation} distribution list{at}", $"{Self.Invocation} edges status{at}"];
        }

        return [$"{Self.Invocation} put greeting hello{of}{at}", $"{Self.Invocation} kill {primary}{at}", $"{Self.Invocation} get greeting{of}{at}"];
    }
}
