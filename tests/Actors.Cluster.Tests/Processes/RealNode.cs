namespace Actors.Cluster.Tests;

/// <summary>One node of a <see cref="RealCluster"/>: its process, and its HTTP API.</summary>
internal sealed class RealNode : IDisposable
{
    private readonly LoggedProcess _process;
    private readonly string _folder;
    private readonly string? _networkNamespace;

    /// <param name="name">Its name.</param>
    /// <param name="configFile">Its configuration.</param>
    /// <param name="http">Where it serves HTTP.</param>
    /// <param name="folder">Where its log file and its data go.</param>
    /// <param name="networkNamespace">Where it runs; null for the machine's own.</param>
    /// <param name="certs">What its clients need; null when it has no TLS.</param>
    /// <param name="build">The program; null for the one under test.</param>
    public RealNode(string name, string configFile, string http, string folder, string? networkNamespace, string? certs = null, NodeBuild? build = null)
    {
        _folder = folder;
        _networkNamespace = networkNamespace;
        Name = name;
        ConfigFile = configFile;
        DataFolder = Path.Combine(folder, name);
        Http = new HttpNode(http, networkNamespace, certs);
        _process = new LoggedProcess(CommandLine(build ?? NodeBuild.Current), Path.Combine(folder, name + ".log"), folder);
    }

    public string Name { get; }

    public string ConfigFile { get; }

    /// <summary>Where it keeps its data.</summary>
    public string DataFolder { get; }

    public HttpNode Http { get; }

    public int Pid => _process.Pid;

    public bool IsRunning => _process.IsRunning;

    public string Log => _process.Log;

    public void Start() => _process.Start();

    /// <summary>Starts it with another build of the program, which it keeps from then on.</summary>
    public void Start(NodeBuild build)
    {
        _process.CommandLine = CommandLine(build);
        _process.Start();
    }

    public void Kill() => _process.Kill();

    /// <summary>SIGSTOP: the process stands still, its sockets stay open.</summary>
    public void Pause() => _process.Send(Signal.Stop);

    /// <summary>SIGCONT.</summary>
    public void Resume() => _process.Send(Signal.Continue);

    /// <summary>Waits for an end of its own; returns the exit code.</summary>
    public Task<int> EndAsync(TimeSpan limit) => _process.EndAsync(limit);

    /// <summary>SIGTERM; returns the exit code.</summary>
    public Task<int> TerminateAsync(TimeSpan limit)
    {
        _process.Send(Signal.Terminate);
        return _process.EndAsync(limit);
    }

    /// <summary>Runs a command of the program against this node's HTTP API.</summary>
    public Task<CommandResult> CommandAsync(params string[] arguments) => NodeProgram.RunAsync(_folder, [.. arguments, "--at", Http.Url]);

    /// <summary>Runs <c>actors repair</c> on this node's data.</summary>
    public Task<CommandResult> RepairAsync() => NodeProgram.RunAsync(_folder, "repair", "--config", ConfigFile);

    /// <summary>Waits until the log contains a text.</summary>
    /// <param name="after">The position in the log at which the search begins.</param>
    public Task LoggedAsync(string text, int after = 0) =>
        RealCluster.UntilAsync($"'{text}' in the log of {this}", () => Log.AsSpan(after).Contains(text, StringComparison.Ordinal));

    public void Dispose()
    {
        _process.Dispose();
        Http.Dispose();
    }

    public override string ToString() => Name;

    private string[] CommandLine(NodeBuild build)
    {
        // --supervised: it ends when this process does, whatever happens to it.
        string[] command = [.. build.CommandLine, "node", "--supervised", "--config", ConfigFile];
        return _networkNamespace is null ? command : ["ip", "netns", "exec", _networkNamespace, .. command];
    }
}
