using System.Diagnostics;
using System.Globalization;
using Actors.Hosting;
using Actors.Hosting.Http;
using Actors.Hosting.Http.Platform;
using Actors.Node.Platform;

namespace Actors.Node.Up;

/// <summary>The process of one node: this same program with the command <c>node</c>. After it has ended, it can be started again.</summary>
/// <param name="node">The planned node.</param>
/// <param name="changed">Called from any thread when the process has started or ended.</param>
/// <param name="program">Another program or command.</param>
internal sealed class NodeProcess(PlannedNode node, Action changed, ProcessStartInfo? program = null) : IDisposable
{
    /// <summary>
    /// The memory that the runtime fills before it collects garbage, in bytes (hexadecimal). Messages live a few milliseconds. With the usual size, which is that of a processor cache, many of
    /// them are copied before they die. The runtime reads this setting only from the environment.
    /// </summary>
    private const string YoungestGeneration = "DOTNET_GCgen0size";

    private readonly Lock _lock = new();
    private Process? _process;
    private StreamWriter? _log;
    private long _lines;
    private TaskCompletionSource _exited = new();

    public PlannedNode Node => node;

    /// <summary>The state for other commands.</summary>
    public RunNode State
    {
        get
        {
            lock (_lock)
            {
                return new RunNode(node.Name, _process?.Id ?? 0, node.Url, Ended, node.Folder, node.WebUrl)
                {
                    LastError = _process is null ? LastError : null,
                };
            }
        }
    }

    /// <summary>The signs of progress while the node starts.</summary>
    public StartingNode Starting
    {
        get
        {
            lock (_lock)
                return new StartingNode(node.Name, _lines, _process is null ? TimeSpan.Zero : ProcessorDelay.Of(_process.Id));
        }
    }

    /// <summary>How the last process ended, in a few words. Empty while it runs.</summary>
    public string Ended { get; private set; } = RunNode.NotStarted;

    /// <summary>The last line that the process wrote to standard error, apart from stack traces. Null if it wrote none.</summary>
    public string? LastError { get; private set; }

    /// <summary>The exit code of the last process that ended.</summary>
    public int ExitCode { get; private set; }

    /// <summary>Starts the process, unless it is running.</summary>
    /// <param name="newProgram">Replaces the program, also for later starts.</param>
    public void Start(ProcessStartInfo? newProgram = null)
    {
        lock (_lock)
        {
            if (_process is not null)
                return;
            LastError = null;
            program = newProgram ?? program;
            _exited = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
            _log = new StreamWriter(new FileStream(node.LogFile, FileMode.Append, FileAccess.Write, FileShare.Read)) { AutoFlush = true };
            var start = program ?? Self.With("node", "--supervised", "--config", node.ConfigFile);
            _process = new Process { StartInfo = start, EnableRaisingEvents = true };
            _process.StartInfo.Environment.TryAdd(YoungestGeneration, "4000000");
            _process.StartInfo.Environment[ClusterIdCheck.ManagedVariable] = "1";
            _process.StartInfo.RedirectStandardInput = true;    // when it closes, the node stops: see Supervisor
            _process.StartInfo.RedirectStandardOutput = true;
            _process.StartInfo.RedirectStandardError = true;
            _process.OutputDataReceived += (_, line) => Log(line.Data, isError: false);
            _process.ErrorDataReceived += (_, line) => Log(line.Data, isError: true);
            _process.Exited += (process, _) => OnExited((Process)process!);
            _process.Start();
            _process.BeginOutputReadLine();
            _process.BeginErrorReadLine();
            Ended = "";
        }

        changed();
    }

    /// <summary>Asks the node to hand its primary roles over and stop. Kills it if it has not stopped within <paramref name="limit"/>.</summary>
    public async Task StopAsync(TimeSpan limit)
    {
        Task exited;
        lock (_lock)
        {
            if (_process is null)
                return;
            _process.StandardInput.Close();
            exited = _exited.Task;
        }

        if (await exited.RunsAfterAsync(limit))
            Kill();
        await exited;
    }

    /// <summary>Kills the process.</summary>
    public void Kill()
    {
        lock (_lock)
            _process?.Kill();
    }

    public void Dispose()
    {
        _process?.Dispose();
        _log?.Dispose();
    }

    private void OnExited(Process process)
    {
        process.WaitForExit();    // waits until its output has been read completely
        lock (_lock)
        {
            ExitCode = process.ExitCode;
            Ended = ExitCode switch
            {
                0 => "stopped",
                var code when code == Processes.KilledCode => "killed",
                _ => string.Create(CultureInfo.InvariantCulture, $"exit code {ExitCode}"),
            };
            _log?.Dispose();
            (_log, _process) = (null, null);
        }

        process.Dispose();
        changed();
        _exited.SetResult();
    }

    private void Log(string? line, bool isError)
    {
        if (line is null)
            return;
        lock (_lock)
        {
            if (isError && line is [not (' ' or '-'), ..])
                LastError = line;
            _lines++;
            try
            {
                _log?.WriteLine(line);
            }
            catch (IOException)
            {
                // The disk is full. The node must continue although its log cannot be written.
            }
        }
    }
}
