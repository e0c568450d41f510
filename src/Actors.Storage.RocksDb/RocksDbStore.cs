using Actors.Membership;
using RocksDbSharp;

namespace Actors.Storage;

/// <summary>The durable store: a write-ahead log, and a RocksDB database for what is kept longer.</summary>
/// <remarks>
/// A write is durable when it returns. When the folder is opened, an incomplete record at the end of the log is dropped, because a crash leaves one. Damage anywhere else is reported.
/// </remarks>
public sealed class RocksDbStore : IStore
{
    private readonly DataFolder _folder;
    private readonly IStore _store;
    private string? _failure;           // why a write failed; after that, all others are refused
    private volatile bool _disposed;

    private RocksDbStore(DataFolder folder, Incarnation incarnation, IStore store)
    {
        _folder = folder;
        Incarnation = incarnation;
        _store = store;
    }

    /// <summary>The identity of the data in this folder. It is drawn when the folder is first used, and again when its data was set aside.</summary>
    public Incarnation Incarnation { get; }

    /// <summary>Opens the store in <paramref name="folder"/>, and recovers it after a crash. Creates the folder if it does not exist. Only its owner can read it.</summary>
    /// <param name="folder">The data folder. Other files in it are not touched.</param>
    /// <param name="identity">The node that must own the folder. It becomes the owner of a new one.</param>
    /// <param name="random">Draws the incarnation of a new folder.</param>
    /// <exception cref="DataFolderException">The folder is in use, belongs to another node or cluster, has an unknown format, or cannot be reached.</exception>
    /// <exception cref="StoreFailedException">The data is damaged, or the disk is full or failing.</exception>
    public static RocksDbStore Open(string folder, StoreIdentity identity, Random random)
    {
        ArgumentException.ThrowIfNullOrEmpty(folder);
        ArgumentNullException.ThrowIfNull(identity);
        ArgumentNullException.ThrowIfNull(random);
        var locked = DataFolder.Lock(folder);
        try
        {
            var (incarnation, format) = locked.Claim(identity, random);
            RocksDbLogs.Check(locked.Database);
            return new RocksDbStore(locked, incarnation, OpenStore(locked, format));
        }
        catch (Exception e) when (e is RocksDbException or InvalidDataException or IOException)
        {
            locked.Dispose();
            throw new StoreFailedException($"data folder {locked.FullPath} cannot be opened: {OneLine(e)}", e);
        }
        catch
        {
            locked.Dispose();
            throw;
        }
    }

    /// <summary>Sets the data in <paramref name="folder"/> aside by renaming it. Returns its new path. The folder then opens as a new one.</summary>
    /// <remarks>Use it for damaged data. The folder gets a new incarnation when it is opened next, so the node is not mistaken for the one that made the lost promises.</remarks>
    /// <exception cref="DataFolderException">The folder is in use, has no data, or cannot be reached.</exception>
    public static string Quarantine(string folder)
    {
        ArgumentException.ThrowIfNullOrEmpty(folder);
        using var locked = DataFolder.Lock(folder);
        return locked.Quarantine();
    }

    /// <summary>Called before a group in this store leaves the first level. After that, programs that do not know levels refuse to open the folder.</summary>
    /// <exception cref="DataFolderException">The folder cannot be written.</exception>
    internal void LevelsBegin() => _folder.Require(IdentityFile.FormatWithLevels);

    /// <summary>The size of the write-ahead log in bytes. 0 in a folder of an earlier format, which has none of its own.</summary>
    internal long LogBytes => Directory.Exists(_folder.Log) ? new LogFiles(_folder.Log).Bytes : 0;

    /// <inheritdoc/>
    /// <exception cref="StoreFailedException">The data is damaged, or the disk is failing.</exception>
    public byte[]? Get(Table table, ReadOnlySpan<byte> key)
    {
        ObjectDisposedException.ThrowIf(_disposed, this);
        return _store.Get(table, key);
    }

    /// <inheritdoc/>
    /// <exception cref="StoreFailedException">The data is damaged, or the disk is failing. Thrown while enumerating.</exception>
    public IEnumerable<KeyValuePair<byte[], byte[]>> Scan(Table table, byte[] from, byte[]? to)
    {
        ArgumentNullException.ThrowIfNull(from);
        ObjectDisposedException.ThrowIf(_disposed, this);
        return _store.Scan(table, from, to);
    }

    /// <inheritdoc/>
    public long EstimateBytes(Table table, byte[] from, byte[] to) => _store.EstimateBytes(table, from, to);

    /// <inheritdoc/>
    public IStoreSnapshot Snapshot()
    {
        ObjectDisposedException.ThrowIf(_disposed, this);
        return _store.Snapshot();
    }

    /// <inheritdoc/>
    public void Write(WriteSet writes, bool sync)
    {
        ArgumentNullException.ThrowIfNull(writes);
        ObjectDisposedException.ThrowIf(_disposed, this);
        if (_failure is not null)
            throw new StoreFailedException($"{_failure}; the store takes no more writes until it is opened again");
        try
        {
            _store.Write(writes, sync);
        }
        catch (Exception e) when (e is RocksDbException or IOException)
        {
            _failure = $"data folder {_folder.FullPath}: write failed: {OneLine(e)}";
            throw new StoreFailedException(_failure, e);
        }
    }

    /// <summary>Closes the store. Running scans can still end.</summary>
    public void Dispose()
    {
        _disposed = true;
        _store.Dispose();
        _folder.Dispose();
    }

    // Folders of version 0.1.0 stay as they are while the groups are at the first level, so that the node can return to that version.
    private static IStore OpenStore(DataFolder folder, int format)
    {
        var tables = new RocksDbTables(folder.FullPath, folder.Database, isLogged: format < IdentityFile.FormatWithLog);
        try
        {
            if (format == IdentityFile.FirstFormat)
                return tables;
            var files = new LogFiles(folder.Log);
            if (format < IdentityFile.FormatWithLog)
            {
                tables.Flush();
                LoggedStore.Create(files);
                folder.Require(IdentityFile.FormatWithLog);
                tables.Dispose();
                return OpenStore(folder, IdentityFile.FormatWithLog);
            }

            return LoggedStore.Open(tables, files, Task.Run);
        }
        catch
        {
            tables.Dispose();
            throw;
        }
    }

    private static string OneLine(Exception e) => e.Message.ReplaceLineEndings(" ").Trim();
}
