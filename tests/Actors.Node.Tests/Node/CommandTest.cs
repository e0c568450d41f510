using System.Text;
using Actors.Node.Commands;

namespace Actors.Tests.NodeTests;

/// <summary>Tests of commands against a node of their own.</summary>
public abstract class CommandTest : IAsyncLifetime
{
    /// <summary>A folder for files, and for this user's runs of <c>actors up</c>.</summary>
    protected string Folder { get; } = Directory.CreateTempSubdirectory("actors-cli-").FullName;

    protected NodeServer Node { get; private set; } = null!;

    public async Task InitializeAsync() => Node = await NodeServer.StartAsync();

    public async Task DisposeAsync()
    {
        await Node.DisposeAsync();
        Directory.Delete(Folder, recursive: true);
    }

    protected string FileOf(byte[] content)
    {
        var path = Path.Combine(Folder, "lines.txt");
        File.WriteAllBytes(path, content);
        return path;
    }

    protected string FileOf(string text) => FileOf(Encoding.UTF8.GetBytes(text));

    /// <summary>Runs a command against this test's node.</summary>
    protected Task<(int ExitCode, string Output, string Error)> RunAsync(string command, params string[] arguments) =>
        RunAsync(arguments.Contains("--at") ? [command, .. arguments] : [command, .. arguments, "--at", Node.Url]);

    protected async Task<(int ExitCode, string Output, string Error)> RunAsync(string[] arguments, Stream? input = null, bool interactive = false)
    {
        using var terminal = new TestTerminal(Folder, input, interactive);
        var exitCode = await Cli.RunAsync(terminal.Terminal, arguments);
        return (exitCode, terminal.Output, terminal.Error);
    }
}
