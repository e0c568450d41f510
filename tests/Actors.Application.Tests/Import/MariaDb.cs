using System.Diagnostics;
using MySqlConnector;

namespace Actors.Application.Tests;

/// <summary>A new MariaDB server on loopback. Its collation ignores case, as the default one does.</summary>
internal sealed class MariaDb : IDisposable
{
    private readonly string _folder = Directory.CreateTempSubdirectory("actors-mariadb-").FullName;
    private readonly int _port = Ports.Free();
    private readonly Process _server;

    public MariaDb()
    {
        Needs.MariaDb();
        string[] arguments =
        [
            "--no-defaults", $"--datadir={_folder}", $"--user={Environment.UserName}", "--bind-address=127.0.0.1", $"--port={_port}",
            $"--socket={_folder}/socket", "--skip-grant-tables", "--skip-name-resolve", "--character-set-server=utf8mb4",
            "--innodb-flush-log-at-trx-commit=0",
        ];
        _server = Process.Start(new ProcessStartInfo("/usr/sbin/mariadbd", arguments) { RedirectStandardError = true })!;
        _server.BeginErrorReadLine();
    }

    public string ConnectionString => $"Server=127.0.0.1;Port={_port};User ID=test;SslMode=None";

    public async Task<bool> AnswersAsync()
    {
        Assert.False(_server.HasExited, "MariaDB has ended");
        await using var connection = new MySqlConnection(ConnectionString);
        var opened = connection.OpenAsync();
        await opened.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext);
        return opened.IsCompletedSuccessfully;
    }

    public void Dispose()
    {
        _server.Kill();
        _server.WaitForExit();
        _server.Dispose();
        Directory.Delete(_folder, recursive: true);
    }
}
