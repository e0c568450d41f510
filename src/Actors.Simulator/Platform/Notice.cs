namespace Actors.Simulator;

/// <summary>A line that the user must see although the test passes, or still runs.</summary>
internal static class Notice
{
    /// <summary>Test runners hide the console. So the line goes to the terminal too.</summary>
    public static void Show(string line)
    {
        Console.WriteLine(line);
        if (!Console.IsOutputRedirected)
            return;
        try
        {
            var path = OperatingSystem.IsWindows() ? @"\\.\CONOUT$" : "/dev/tty";
            using var terminal = new StreamWriter(new FileStream(path, FileMode.Open, FileAccess.Write, FileShare.ReadWrite));
            terminal.WriteLine(line);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            // a build server has no terminal
        }
    }
}
