using System.Text;

namespace Actors.Node.Platform;

internal static class ConsoleText
{
    /// <summary>A console of Windows begins with a code page that lacks most letters.</summary>
    public static void UseUtf8()
    {
        if (OperatingSystem.IsWindows())
            Console.OutputEncoding = new UTF8Encoding();
    }
}
