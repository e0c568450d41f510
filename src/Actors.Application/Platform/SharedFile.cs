namespace Actors.Hosting.Http.Platform;

/// <summary>Small files that several processes use. Windows refuses a change while another one has the file open, so these wait.</summary>
internal static class SharedFile
{
    private const int SharingViolation = unchecked((int)0x80070020);
    private const int Attempts = 100;
    private static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(20);

    public static string Read(string path)
    {
        var text = "";
        WhenFree(() => text = File.ReadAllText(path));
        return text;
    }

    public static void Write(string path, string text) => WhenFree(() => File.WriteAllText(path, text));

    /// <summary>A reader sees either the old or the new content.</summary>
    public static void Replace(string path, string text)
    {
        Write(path + ".new", text);
        MoveOver(path + ".new", path);
    }

    public static void MoveOver(string from, string to) => WhenFree(() => File.Move(from, to, overwrite: true));

    public static void Delete(string path) => WhenFree(() => File.Delete(path));

    public static void DeleteFolder(string path) => WhenFree(() => Directory.Delete(path, recursive: true));

    private static void WhenFree(Action use)
    {
        for (var attempt = 1; ; attempt++)
        {
            try
            {
                use();
                return;
            }
            catch (Exception e) when (OperatingSystem.IsWindows() && attempt < Attempts
                && e is UnauthorizedAccessException or IOException { HResult: SharingViolation })
            {
                Thread.Sleep(Interval);
            }
        }
    }
}
