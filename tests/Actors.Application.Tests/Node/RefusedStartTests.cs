using System.Net;
using System.Net.Sockets;

namespace Actors.Application.Tests;

[Gate]
public sealed class RefusedStartTests : IDisposable
{
    private readonly string _folder = Directory.CreateTempSubdirectory("actors-refused-").FullName;

    private string[] Node => DiaryApp.NodeSettings(0, Ports.Free(1), _folder);

    [Fact]
    public async Task A_wrong_setting_ends_the_process_with_one_line_and_exit_code_1()
    {
        var (exitCode, log, error) = await EndOfAsync([.. Node, "Actors:Memmory=1 GiB"]);

        Assert.Equal((1, "actors.memmory is not a setting; did you mean memory?"), (exitCode, error));
        Assert.Contains(error, log);
        Assert.DoesNotContain("Exception", log);
    }

    [Fact]
    public async Task A_setting_that_fails_only_in_the_running_system_ends_it_in_the_same_way()
    {
        using var taken = new TcpListener(IPAddress.Loopback, 0);
        taken.Start();

        var (exitCode, _, error) = await EndOfAsync([.. Node, $"Actors:Http:Port={((IPEndPoint)taken.LocalEndpoint).Port}"]);

        Assert.Equal(1, exitCode);
        Assert.StartsWith("the dashboard cannot listen on", Assert.Single(error.Split('\n')));
    }

    [Fact]
    public async Task A_bug_in_the_application_keeps_its_stack_trace()
    {
        var (exitCode, log, error) = await EndOfAsync([.. Node, CarelessProgram.WithBug]);

        Assert.NotInRange(exitCode, 0, 1);
        Assert.All([log, error], printed => Assert.Contains("System.InvalidOperationException: a bug", printed));
    }

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    private Task<(int ExitCode, string Output, string Error)> EndOfAsync(string[] settings) =>
        CarelessProgram.EndOfAsync(typeof(CarelessProgram).Assembly.Location, _folder, settings);
}
