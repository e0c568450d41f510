using System.Diagnostics;
using System.Text;

namespace Actors.Cluster.Tests;

/// <summary>A process that writes to a log file. It can be started again after it ended.</summary>
/// <param name="commandLine">Program and arguments.</param>
/// <param name="logFile">Standard output and error are added to it.</param>
/// <param name="folder">See <see cref="NodeProgram.StartInfo"/>.</param>
internal sealed class LoggedProcess(IReadOnlyList<string> commandLine, string logFile, string folder) : IDisposable
{
    // The shell and env replace themselves, so the process id is that of the command. A background job ignores SIGINT, nohup ignores SIGHUP, and so would all child processes.
    private static readonly string[] Shell = ["/bin/sh", "-c", """log=$0; exec env --default-signal=INT,HUP "$@" >>"$log" 2>&1"""];

    private readonly Lock _writing = new();
    private Process? _process;

    /// <summary>Program and arguments; a change takes effect at the next start.</summary>
    public IReadOnlyList<string> CommandLine { get; set; } = commandLine;

    /// <summary>More variables of its environment.</summary>
    public Dictionary<string, string> Variables { get; } = [];

    /// <summary>Null for the machine's clock.</summary>
    public WallClock? Clock { get; init; }

    public int Pid => _process?.Id ?? throw new InvalidOperationException("not started");

    public bool IsRunning => _process is { HasExited: false };

    public string Log => File.Exists(logFile) ? Encoding.UTF8.GetString(Portable.ReadOpenFile(logFile)) : "";

    /// <summary>Starts the process. Its standard input stays open while the test process runs, so that supervised nodes end with the tests.</summary>
    public void Start()
    {
        if (IsRunning)
            throw new InvalidOperationException($"{CommandLine[^1]} runs already");
        _process?.Dispose();
        var hasShell = Needs.HasGnuTools;
        string[] line = [.. Clock?.Launcher ?? [], .. CommandLine];
        var start = NodeProgram.StartInfo(hasShell ? [.. Shell, logFile, .. line] : line, folder);
        start.RedirectStandardInput = true;
        start.RedirectStandardOutput = start.RedirectStandardError = !hasShell;
        foreach (var (name, value) in Variables)
            start.Environment[name] = value;
        _process = Process.Start(start)!;
        if (hasShell)
            return;
        _process.OutputDataReceived += AddToLog;
        _process.ErrorDataReceived += AddToLog;
        _process.BeginOutputReadLine();
        _process.BeginErrorReadLine();
    }

    public void Send(Signal signal) => Linux.Send(Pid, signal);

    /// <summary>kill -9; returns when it is gone.</summary>
    public void Kill(bool withChildren = false)
    {
        if (_process is null)
            return;
        _process.Kill(withChildren);
        _process.WaitForExit();
        if (Clock is not null)
            WallClock.CleanUpAfter(Pid);
    }

    /// <summary>Waits for its end and returns the exit code.</summary>
    public async Task<int> EndAsync(TimeSpan limit)
    {
        await _process!.WaitForExitAsync().WaitAsync(limit);
        return _process.ExitCode;
    }

    public void Dispose()
    {
        Kill();
        _process?.Dispose();
    }

    private void AddToLog(object sender, DataReceivedEventArgs line)
    {
        if (line.Data is null)
            return;
        lock (_writing)
            File.AppendAllText(logFile, line.Data + "\n");
    }
}
