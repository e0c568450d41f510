namespace Actors.Cluster.Tests.Soak;

/// <summary>A process with its own network namespace, small disk and wall clock.</summary>
internal sealed class Machine : IDisposable
{
    public const int HttpPort = 8081;

    private static readonly TimeSpan StopLimit = TimeSpan.FromSeconds(60);

    private readonly string _namespace;
    private readonly LoggedProcess _process;
    private readonly List<HttpNode> _clients = [];

    public Machine(string name, Network network, string folder)
    {
        (Name, Number) = (name, Deployment.NumberOf(name));
        _namespace = network.Namespace(Number);
        _process = new LoggedProcess([], Path.Combine(folder, $"{name}.log"), folder);
        Http = Client();
        Clock = new WallClock(Path.Combine(folder, $"{name}.clock"));
        Clock.Set(0);
        DataFolder = Directory.CreateDirectory(Path.Combine(folder, name)).FullName;
        Disk.Mount(DataFolder);
    }

    public string Name { get; }
    public int Number { get; }
    public string DataFolder { get; }
    public HttpNode Http { get; }
    public WallClock Clock { get; }
    public SmallDisk Disk { get; } = new(megabytes: 768);
    public bool IsShop => Deployment.ShopNames.Contains(Name);
    public string Cluster => IsShop ? "shop" : "soak";
    public string Api => IsShop ? ShopProgram.Api : "";
    public bool IsInstalled => _process.CommandLine.Count > 0;
    public bool IsRunning => _process.IsRunning;
    public string Log => _process.Log;

    /// <summary>A client on this machine. It reaches the process also while the machine is cut off.</summary>
    public HttpNode Client(int port = HttpPort)
    {
        _clients.Add(new HttpNode($"http://{Network.Address(Number)}:{port}", _namespace));
        return _clients[^1];
    }

    /// <summary>Starts a program in place of the earlier one.</summary>
    /// <remarks>Linux shares the cores between sessions. Without a session of its own, a starting process waits behind all threads of the others.</remarks>
    public void Install(IEnumerable<string> commandLine)
    {
        Kill();
        _process.CommandLine = ["setsid", "ip", "netns", "exec", _namespace, .. Clock.Launcher, .. commandLine];
        _process.Start();
    }

    public Task ReadyAsync() => Patiently.AskAsync(Http, HttpMethod.Get, $"{Api}/healthz/ready");

    /// <summary>Ends the process, and removes its program and all its data.</summary>
    public void Erase()
    {
        Kill();
        _process.CommandLine = [];
        Array.ForEach(Directory.GetDirectories(DataFolder), folder => Directory.Delete(folder, recursive: true));
        Array.ForEach(Directory.GetFiles(DataFolder), File.Delete);
    }

    public void Restart()
    {
        Kill();
        _process.Start();
    }

    public void Kill()
    {
        _process.Kill();
        if (IsInstalled)
            WallClock.CleanUpAfter(_process.Pid);
    }

    public void Send(Signal signal)
    {
        if (IsRunning)
            _process.Send(signal);
    }

    /// <summary>SIGTERM; returns the exit code.</summary>
    public Task<int> StopAsync()
    {
        Send(Signal.Terminate);
        return _process.EndAsync(StopLimit);
    }

    public void Dispose()
    {
        Kill();
        _process.Dispose();
        _clients.ForEach(client => client.Dispose());
        Disk.Dispose();
    }

    public override string ToString() => Name;
}
