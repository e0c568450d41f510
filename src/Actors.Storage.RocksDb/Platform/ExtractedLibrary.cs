using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;
using RocksDbSharp;

namespace Actors.Storage;

/// <summary>Loads RocksDB in a single-file program, which extracts its native libraries to a folder of their own.</summary>
/// <remarks>RocksDB's loader does not look in that folder, and has no setting for it.</remarks>
internal static class ExtractedLibrary
{
    private const string BaseDirectory = "APP_CONTEXT_BASE_DIRECTORY";

    private static readonly Lazy<bool> IsLoaded = new(TryLoad);

    /// <summary>Call it before the first use of RocksDB. In other programs, it does nothing.</summary>
    public static void Load() => _ = IsLoaded.Value;

    private static bool TryLoad()
    {
        var isSingleFile = typeof(Native).Assembly.Location.Length == 0;
        if (!isSingleFile || LibraryIn(AppContext.BaseDirectory) is not null)
            return false;
        var folders = (AppContext.GetData("NATIVE_DLL_SEARCH_DIRECTORIES") as string ?? "").Split(Path.PathSeparator);
        if (folders.Select(LibraryIn).OfType<string>().FirstOrDefault() is not { } library)
            return false;

        // Windows finds a loaded library by the name of its file. Elsewhere, the loader must take the folder for the program's.
        if (OperatingSystem.IsWindows())
            return NativeLibrary.TryLoad(library, out _);
        var own = AppContext.GetData(BaseDirectory);
        AppContext.SetData(BaseDirectory, Path.GetDirectoryName(library) + Path.DirectorySeparatorChar);
        try
        {
            RuntimeHelpers.RunClassConstructor(typeof(Native).TypeHandle);
            return true;
        }
        finally
        {
            AppContext.SetData(BaseDirectory, own);
        }
    }

    private static string? LibraryIn(string folder) =>
        ((string[])["librocksdb.so", "librocksdb-musl.so", "librocksdb.dylib", "rocksdb.dll"])
            .Select(name => Path.Combine(folder, name)).FirstOrDefault(File.Exists);
}
