namespace Actors.Cluster.Tests;

/// <summary>The exit code and the output of a command.</summary>
internal sealed record CommandResult(int ExitCode, string Output, string Error)
{
    public override string ToString() => $"exit code {ExitCode}\n{Output}{Error}";
}

/// <summary>Checks the end of a command. A failed check shows all of its output.</summary>
internal static class CommandChecks
{
    /// <param name="message">Standard error must contain this text.</param>
    public static Task<CommandResult> SucceedsAsync(this Task<CommandResult> command, string message = "") => EndsAsync(command, 0, message);

    /// <param name="message">Standard error must contain this text.</param>
    public static Task<CommandResult> FailsAsync(this Task<CommandResult> command, int exitCode, string message = "") => EndsAsync(command, exitCode, message);

    /// <param name="message">Standard error must be one line that contains this text.</param>
    public static async Task FailsInOneLineAsync(this Task<CommandResult> command, int exitCode, string message) =>
        Assert.Single((await EndsAsync(command, exitCode, message)).Error.TrimEnd().Split('\n'));

    private static async Task<CommandResult> EndsAsync(Task<CommandResult> command, int exitCode, string message)
    {
        var result = await command;
        Assert.True(result.ExitCode == exitCode, $"expected exit code {exitCode}, but got {result}");
        Assert.True(result.Error.Contains(message, StringComparison.Ordinal), $"expected '{message}' on standard error, but got {result}");
        return result;
    }
}
