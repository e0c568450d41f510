namespace Actors.Node.Platform;

/// <summary>Writes example commands for the user's shell.</summary>
internal sealed class Shell(bool isPowerShell)
{
    public static Shell Here { get; } = new(OperatingSystem.IsWindows());

    /// <summary>In Windows PowerShell, <c>curl</c> is another command with other options.</summary>
    public string Curl => isPowerShell ? "curl.exe" : "curl";

    /// <summary>An argument, in quotes if it needs them.</summary>
    public string Word(string text) => text.All(c => char.IsLetterOrDigit(c) || (isPowerShell ? @"/:._-\" : "/:._-@").Contains(c))
        ? text
        : $"'{text.Replace("'", isPowerShell ? "''" : @"'\''", StringComparison.Ordinal)}'";

    /// <summary>The first word of a command. PowerShell would only print a text in quotes.</summary>
    public string Program(string path) => isPowerShell && Word(path) != path ? $"& {Word(path)}" : Word(path);
}
