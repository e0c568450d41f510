using System.Text;
using Actors.Node.Commands;

namespace Actors.Tests.NodeTests;

/// <summary>A terminal whose output can be read while a command runs.</summary>
internal sealed class TestTerminal : IDisposable
{
    private readonly MemoryStream _output = new();
    private readonly StringWriter _error = new() { NewLine = "\n" };

    public TestTerminal(string runFolder, Stream? input = null, bool interactive = false, CancellationToken unread = default) =>
        Terminal = new Terminal(input ?? Stream.Null, Stream.Synchronized(_output), TextWriter.Synchronized(_error), interactive) { RunFolder = runFolder, Unread = unread };

    public Terminal Terminal { get; }

    public byte[] OutputBytes => _output.ToArray();

    public string Output => Encoding.UTF8.GetString(OutputBytes);

    public string Error => _error.ToString();

    /// <summary>Runs a command that needs no node.</summary>
    public static async Task<(int ExitCode, string Output, string Error)> RunAsync(params string[] arguments)
    {
        using var output = new MemoryStream();
        using var error = new StringWriter { NewLine = "\n" };
        var exitCode = await Cli.RunAsync(new Terminal(Stream.Null, output, error, isInteractive: false), arguments);
        return (exitCode, Encoding.UTF8.GetString(output.ToArray()), error.ToString());
    }

    public void Dispose()
    {
        _output.Dispose();
        _error.Dispose();
    }

    /// <summary>Waits until the output is <paramref name="text"/>.</summary>
    public async Task OutputAsync(string text)
    {
        for (var i = 0; i < 500 && Output != text; i++)
            await Task.Delay(10);
        Assert.Equal(text, Output);
    }
}
