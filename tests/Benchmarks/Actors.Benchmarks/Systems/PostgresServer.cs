namespace Actors.Benchmarks.Systems;

/// <summary>One PostgreSQL server. It syncs each commit.</summary>
internal sealed class PostgresServer : IDisposable
{
    private const string Versions = "/usr/lib/postgresql";

    private readonly ServerProcess _server;

    /// <summary>Creates a database in an empty folder, and starts its server.</summary>
    /// <param name="address">Loopback, or an address in a private network. The server asks for no password.</param>
    /// <param name="settings">Lines for <c>postgresql.conf</c>. All other settings have their defaults.</param>
    public PostgresServer(string folder, string address, int port, int connections, params string[] settings)
    {
        if (!Directory.Exists(Versions))
            throw new BenchmarkException("PostgreSQL is missing: apt-get install postgresql");
        var programs = $"{Directory.GetDirectories(Versions).Max()}/bin";
        var env = new Tool("env", "coreutils");
        string[] asUser = [];
        if (Environment.IsPrivilegedProcess)        // PostgreSQL refuses to run as root
        {
            asUser = ["setpriv", "--reuid=nobody", "--regid=nogroup", "--clear-groups"];
            env.Run("chown", "nobody", folder);
        }

        env.Run(
            [.. asUser, $"{programs}/initdb", "--no-sync", "--no-locale", "--encoding=UTF8", "--auth=trust", "--username=bench", folder]);
        File.AppendAllText(Path.Combine(folder, "pg_hba.conf"), $"host all bench {address}/24 trust\n");
        File.AppendAllLines(Path.Combine(folder, "postgresql.conf"), settings);
        Version = env.Run($"{programs}/postgres", "--version").Trim();
        Connection = $"Host={address};Port={port};Username=bench;Database=postgres";
        _server = new ServerProcess(
            "postgres",
            [.. asUser, $"{programs}/postgres", "-D", folder, "-h", address, "-p", $"{port}", "-k", "", "-N", $"{connections}"]);
        _server.Start();
    }

    public string Version { get; }

    public string Connection { get; }

    public int Pid => _server.Pid;

    public Task ReadyAsync(CancellationToken cancellation) => Wait.ForAsync(
        "PostgreSQL: not ready", [_server],
        () => Task.FromResult(_server.Tail.Contains("ready to accept", StringComparison.Ordinal) ? _server : null), cancellation);

    public void Dispose()
    {
        if (!_server.HasExited)
            _server.StopBy("QUIT");       // ends its children, and waits for no client
        _server.Dispose();
    }
}
