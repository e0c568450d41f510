using System.Diagnostics;
using Npgsql;

namespace Actors.Application.Tests;

/// <summary>A new PostgreSQL server on loopback.</summary>
internal sealed class Postgres : IDisposable
{
    private readonly string _folder = Path.Combine(Path.GetTempPath(), $"actors-postgres-{Guid.NewGuid():n}");
    private readonly int _port = Ports.Free();

    public Postgres()
    {
        Needs.Postgres();
        Run("initdb", "--no-sync", "--no-locale", "--encoding=UTF8", "--auth=trust", "--username=test");
        Start();
        Database = NpgsqlDataSource.Create(ConnectionString);
    }

    public string ConnectionString => $"Host=127.0.0.1;Port={_port};Username=test;Database=postgres";

    public NpgsqlDataSource Database { get; }

    public void Start() => Run("pg_ctl", "start", "-l", Path.Combine(_folder, "log"), "-o", $"-h 127.0.0.1 -p {_port} -k '' -F");

    public void Crash() => Run("pg_ctl", "stop", "-m", "immediate");

    public void RestartAsStandby()
    {
        Run("pg_ctl", "stop");
        File.WriteAllText(Path.Combine(_folder, "standby.signal"), "");
        Start();
    }

    public void Dispose()
    {
        Database.Dispose();
        if (File.Exists(Path.Combine(_folder, "postmaster.pid")))
            Crash();
        Directory.Delete(_folder, recursive: true);
    }

    private void Run(string program, params string[] arguments)
    {
        // PostgreSQL refuses to run as root.
        string[] asUser = Environment.IsPrivilegedProcess ? ["setpriv", "--reuid=nobody", "--regid=nogroup", "--clear-groups"] : [];
        string[] line = [.. asUser, $"{Directory.GetDirectories(Needs.PostgresFolder).Max()}/bin/{program}", "-D", _folder, .. arguments];
        var start = new ProcessStartInfo(line[0], line[1..]) { RedirectStandardOutput = true, WorkingDirectory = "/" };
        using var process = Process.Start(start)!;
        process.WaitForExit();
        Assert.True(process.ExitCode == 0, $"{program} {arguments[0]} has failed");
    }
}
