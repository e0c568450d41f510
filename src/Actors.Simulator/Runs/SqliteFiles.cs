namespace Actors.Simulator;

/// <summary>Gives each run its own SQLite files, because native code writes past the guards.</summary>
/// <remarks>
/// Microsoft.Data.Sqlite resolves a relative path against <c>DataDirectory</c>. That becomes a new folder,
/// with the subfolders and the databases of the program's folder.
/// </remarks>
internal sealed class SqliteFiles : IDisposable
{
    private const string DataDirectory = "DataDirectory";

    private static readonly Type? Connection = Type.GetType("Microsoft.Data.Sqlite.SqliteConnection, Microsoft.Data.Sqlite");
    private static readonly EnumerationOptions Everywhere = new() { RecurseSubdirectories = true };
    private static readonly Lazy<string[]> Folders = new(() => Directory.GetDirectories(AppContext.BaseDirectory, "*", Everywhere));
    private static readonly Lazy<string[]> Databases = new(() =>
        [.. Directory.EnumerateFiles(AppContext.BaseDirectory, "*", Everywhere).Where(IsDatabase).SelectMany(WithLog)]);

    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("actors-sqlite-");

    private SqliteFiles()
    {
        foreach (var folder in Folders.Value)
            Directory.CreateDirectory(CopyOf(folder));
        foreach (var file in Databases.Value)
            CopyIfPresent(file);
        AppDomain.CurrentDomain.SetData(DataDirectory, _folder.FullName);
    }

    private static ReadOnlySpan<byte> Header => "SQLite format 3\0"u8;

    /// <summary>Null for a program without SQLite.</summary>
    public static SqliteFiles? Create() => Connection is null ? null : new SqliteFiles();

    /// <summary>A pooled connection still has the file of an earlier run. Call this within a run, because it may start a timer.</summary>
    public static void ClearPools() => Connection?.GetMethod("ClearAllPools")?.Invoke(obj: null, parameters: null);

    public void Dispose() => _folder.Delete(recursive: true);

    private static bool IsDatabase(string file)
    {
        Span<byte> start = stackalloc byte[Header.Length];
        try
        {
            if (new FileInfo(file).Length < Header.Length)
                return false;       // it may be a pipe, which would block
            using var handle = File.OpenHandle(file, share: FileShare.ReadWrite);
            return start[..RandomAccess.Read(handle, start, fileOffset: 0)].SequenceEqual(Header);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            return false;
        }
    }

    private static string[] WithLog(string database) => [database, $"{database}-wal"];

    private void CopyIfPresent(string file)
    {
        try
        {
            File.Copy(file, CopyOf(file));
        }
        catch (IOException e) when (e is FileNotFoundException or DirectoryNotFoundException)
        {
            // A closed database has no log, and another test may have deleted its own database.
        }
    }

    private string CopyOf(string path) => Path.Combine(_folder.FullName, Path.GetRelativePath(AppContext.BaseDirectory, path));
}
