using System.Globalization;
using System.Text;
using Actors.Membership;
using Actors.Replication;
using Actors.Storage.Platform;

namespace Actors.Storage;

/// <summary>This node must not use the data folder as it is: the folder is in use, belongs to another node or cluster, has an unknown format, or cannot be reached.</summary>
/// <remarks>Nothing in the folder was changed or is known to be damaged. Damage causes a <see cref="StoreFailedException"/> instead.</remarks>
public sealed class DataFolderException : Exception
{
    /// <summary>Creates the exception. The message is one line that names the folder.</summary>
    public DataFolderException(string message, Exception? inner = null) : base(message, inner)
    {
    }
}

/// <summary>A locked data folder, with its identity, its database and its quarantined data.</summary>
/// <remarks>
/// The file <c>lock</c> is locked while the folder is open. The file <c>pid</c> names the process. <c>store/</c> has the identity and the database. A new store
/// is created as <c>store.new/</c> and renamed when it is complete. To set a store aside, it is renamed to <c>quarantine-N/</c>. So there is never a database
/// without an identity. There is also never an identity without its database, which would look like a node that has never promised anything.
/// </remarks>
internal sealed class DataFolder : IDisposable
{
    private readonly FileStream _lock;

    private DataFolder(string path, FileStream @lock)
    {
        FullPath = path;
        _lock = @lock;
    }

    public string FullPath { get; }

    public string Database => DatabaseIn(Store);

    /// <summary>The folder of the write-ahead log.</summary>
    public string Log => LogIn(Store);

    private string Store => Path.Combine(FullPath, "store");

    /// <summary>True when the folder at <paramref name="path"/> has or had the data of a node.</summary>
    public static bool IsUsed(string path) => Directory.Exists(Path.Combine(path, "store")) || (Directory.Exists(path) && Directory.EnumerateDirectories(path, "quarantine-*").Any());

    /// <summary>True when the folder at <paramref name="path"/> has a part of a store, even a damaged one. Changes nothing.</summary>
    public static bool HasStore(string path)
    {
        var store = Path.Combine(path, "store");
        return File.Exists(IdentityIn(store)) || Directory.Exists(DatabaseIn(store));
    }

    /// <summary>Locks the folder, and creates it if it does not exist.</summary>
    /// <exception cref="DataFolderException">The folder is in use or cannot be reached.</exception>
    public static DataFolder Lock(string path)
    {
        var full = Path.TrimEndingDirectorySeparator(Path.GetFullPath(path));
        return Reaching(full, () =>
        {
            Durable.CreateDirectory(full);
            return new DataFolder(full, Acquire(full));
        });
    }

    /// <summary>The owner of the folder; null when it has no store that could have the id of a cluster. Changes nothing.</summary>
    public static StoreIdentity? ClusterMemberIn(string path) => Reaching(path, () =>
    {
        var file = IdentityIn(Path.Combine(path, "store"));
        if (!File.Exists(file))
            return null;
        var (identity, _, format) = IdentityFile.Read(file, path);
        return format >= IdentityFile.FormatWithIdWithoutLog ? identity : null;
    });

    /// <summary>Makes sure that the folder has a store of <paramref name="identity"/>. Returns the store's incarnation and format.</summary>
    /// <param name="identity">The node that must own the folder.</param>
    /// <param name="random">Draws the incarnation of a new store.</param>
    /// <param name="newFormat">The format of a new store.</param>
    /// <exception cref="DataFolderException">The folder belongs to another node, or has an unknown format.</exception>
    /// <exception cref="StoreFailedException">The identity is damaged.</exception>
    public (Incarnation Incarnation, int Format) Claim(StoreIdentity identity, Random random, int newFormat = IdentityFile.NewestFormat) => Reaching(FullPath, () =>
    {
        if (!Directory.Exists(Store))
            Create(identity, Incarnation.Draw(random), newFormat);
        var file = IdentityIn(Store);
        if (!File.Exists(file))
            throw new StoreFailedException($"data folder {FullPath} is damaged: {file} is missing");
        var (found, incarnation, format) = IdentityFile.Read(file, FullPath);
        return found == identity
            ? (incarnation, format)
            : throw new DataFolderException($"data folder {FullPath} belongs to {found}, not to {identity}");
    });

    /// <summary>Raises the format of the folder, so that programs that do not know <paramref name="format"/> refuse to open it.</summary>
    public void Require(int format) => Reaching(FullPath, () =>
    {
        var (identity, incarnation, present) = IdentityFile.Read(IdentityIn(Store), FullPath);
        if (present >= format)
            return present;
        Durable.ReplaceFile(IdentityIn(Store), IdentityFile.Encode(identity, incarnation, format));
        return format;
    });

    /// <summary>Renames the store, so that the folder opens as a new one. Returns the new path of the old store.</summary>
    public string Quarantine() => Reaching(FullPath, () =>
    {
        if (!Directory.Exists(Store))
            throw new DataFolderException($"data folder {FullPath} has no data to set aside");
        var number = 1;
        while (Directory.Exists(QuarantinePath(number)))
            number++;
        Durable.Rename(Store, QuarantinePath(number));
        return QuarantinePath(number);
    });

    /// <summary>The record is a file of the store, so it goes into the quarantine with it.</summary>
    public DamageRecord ReadDamage() => Reaching(FullPath, () =>
    {
        var path = Path.Combine(Store, "damaged");
        var saved = File.Exists(path) ? File.ReadAllText(path) : null;
        return new DamageRecord(saved, text => Durable.ReplaceFile(path, Encoding.UTF8.GetBytes(text)));
    });

    /// <summary>The names of the stores that were set aside.</summary>
    public IEnumerable<string> Quarantines => new DirectoryInfo(FullPath).EnumerateDirectories("quarantine-*").Select(store => store.Name);

    /// <summary>Unlocks the folder.</summary>
    public void Dispose() => _lock.Dispose();

    private void Create(StoreIdentity identity, Incarnation incarnation, int format)
    {
        var unfinished = Path.Combine(FullPath, "store.new");
        if (Directory.Exists(unfinished))
            Directory.Delete(unfinished, recursive: true);      // a crash interrupted its creation, so it was never in use
        Durable.CreateDirectory(unfinished);
        Durable.WriteFile(IdentityIn(unfinished), IdentityFile.Encode(identity, incarnation, format));
        RocksDbTables.Create(DatabaseIn(unfinished));
        if (format >= IdentityFile.FormatWithLog)
            LoggedStore.Create(new LogFiles(LogIn(unfinished), format));
        Durable.SyncDirectory(unfinished);
        Durable.Rename(unfinished, Store);
    }

    private static FileStream Acquire(string folder)
    {
        FileStream? locked = null;
        try
        {
            locked = new FileStream(Path.Combine(folder, "lock"), FileMode.OpenOrCreate, FileAccess.ReadWrite, FileShare.None);
            File.WriteAllText(PidFile(folder), Environment.ProcessId.ToString(CultureInfo.InvariantCulture));
            return locked;
        }
        catch (IOException e) when (locked is null && IFileSystem.Local.IsLocked(e))
        {
            throw new DataFolderException($"data folder {folder} is in use by another process (pid {Holder(folder)})", e);
        }
        catch
        {
            locked?.Dispose();
            throw;
        }
    }

    private static string Holder(string folder)
    {
        try
        {
            return File.ReadAllText(PidFile(folder));
        }
        catch (IOException)
        {
            return "unknown";
        }
    }

    private static T Reaching<T>(string folder, Func<T> action)
    {
        try
        {
            return action();
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            throw new DataFolderException($"data folder {folder} cannot be used: {e.Message}", e);
        }
    }

    private static string PidFile(string folder) => Path.Combine(folder, "pid");

    private static string DatabaseIn(string store) => Path.Combine(store, "db");

    private static string LogIn(string store) => Path.Combine(store, "log");

    private static string IdentityIn(string store) => Path.Combine(store, "identity");

    private string QuarantinePath(int number) => Path.Combine(FullPath, $"quarantine-{number}");
}
