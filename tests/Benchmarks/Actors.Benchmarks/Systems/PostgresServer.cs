namespace Actors.Benchmarks.Systems;

/// <summary>One PostgreSQL server. It syncs each commit. With <see cref="CloudProfile"/>, a standby syncs it too.</summary>
internal sealed class PostgresServer : IDisposable
{
    private const string Versions = "/usr/lib/postgresql";

    private readonly ServerProcess _server;
    private readonly Func<ServerProcess> _copyServer;
    private ServerProcess? _standby;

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
        File.AppendAllText(Path.Combine(folder, "pg_hba.conf"), $"host all,replication bench {address}/24 trust\n");
        string[] waits = CloudProfile.IsOn ? ["synchronous_standby_names = '*'", "wal_keep_size = 4GB"] : [];
        File.AppendAllLines(Path.Combine(folder, "postgresql.conf"), [.. settings, .. waits]);
        Version = env.Run($"{programs}/postgres", "--version").Trim();
        Connection = $"Host={address};Port={port};Username=bench;Database=postgres";
        _server = Start(folder, port);
        _copyServer = () =>
        {
            var copy = Directory.CreateDirectory($"{folder}-synchronous").FullName;
            env.Run("chmod", "700", copy);
            env.Run("chown", $"--reference={folder}", copy);
            env.Run([.. asUser, $"{programs}/pg_basebackup", "-h", address, "-p", $"{port}", "-U", "bench", "-RN", "-cfast", "-D", copy]);
            return Start(copy, Site.FreePorts(1)[0]);
        };

        ServerProcess Start(string data, int at)
        {
            var server = new ServerProcess(
                "postgres",
                [.. asUser, $"{programs}/postgres", "-D", data, "-h", address, "-p", $"{at}", "-k", "", "-N", $"{connections}"]);
            server.Start();
            return server;
        }
    }

    public static int SyncedCopies => CloudProfile.IsOn ? 2 : 1;

    public string Version { get; }

    public string Connection { get; }

    public int Pid => _server.Pid;

    public async Task ReadyAsync(CancellationToken cancellation)
    {
        await AwaitLineAsync("ready to accept");
        if (!CloudProfile.IsOn)
            return;
        _standby = _copyServer();
        await AwaitLineAsync("is now a synchronous standby");

        Task AwaitLineAsync(string text) => Wait.ForAsync(
            $"PostgreSQL has not logged '{text}'", [_server],
            () => Task.FromResult(_server.Tail.Contains(text, StringComparison.Ordinal) ? _server : null), cancellation);
    }

    public void Dispose()
    {
        Stop(_server);
        Stop(_standby);
    }

    private static void Stop(ServerProcess? server)
    {
        if (server is { HasExited: false })
            server.StopBy("QUIT");       // ends its children, and waits for no client
        server?.Dispose();
    }
}
