using Actors.Membership;
using Actors.Replication;
using Actors.Storage.Platform;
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
    private readonly LogFiles? _files;  // null in a folder of format 3 or 4
    private readonly Reclaimer _reclaimer;
    private readonly SpaceKeeper _spaceKeeper;
    private readonly Tombstones _tombstones;
    private readonly Lock _formatGate = new();
    private int _format;
    private volatile string? _failure;  // why a write failed; after that, all others are refused
    private volatile bool _disposed;

    private RocksDbStore(DataFolder folder, Incarnation incarnation, int format, MemoryBudget memory, long reserve)
    {
        Volume = new Volume(() => IFileSystem.Local.SpaceOf(folder.FullPath), reserve);
        (_folder, Incarnation, _format) = (folder, incarnation, format);
        Damage = folder.ReadDamage();
        RocksDbLogs.Check(folder.Database);
        if (format is < IdentityFile.FormatWithLog or IdentityFile.FormatWithIdWithoutLog)
            RocksDbLogs.RequireLog(folder.Database);

        // Folders of version 0.1.0 stay as they are while the groups are at the first level, so that the node can return to that version.
        if (format is IdentityFile.FormatWithLevels or IdentityFile.FormatWithIdWithoutLog)
            AddLog(memory, format == IdentityFile.FormatWithLevels ? IdentityFile.FormatWithLog : IdentityFile.FormatWithId);
        _files = _format >= IdentityFile.FormatWithLog ? new LogFiles(folder.Log, _format) : null;
        if (_format >= IdentityFile.FormatWithLast)
        {
            _ = _files!.Last ?? throw new InvalidDataException($"{Path.Combine(folder.Log, "last")} is missing");
            _files.Rename();        // a crash may have interrupted the change of the format
        }

        var tables = new RocksDbTables(folder.FullPath, folder.Database, isLogged: _files is null, memory, Volume.Space?.Reserve);
        Volume.CompactionBytes = tables.Database.CompactionBytes;
        _tombstones = tables.Database.Tombstones;
        _reclaimer = new Reclaimer(tables, Volume);
        try
        {
            ManifestLength.Note(folder.Database);
            var limits = new LogLimits { IndexedEntries = memory.LogIndex / LogIndex.BytesPerKey, QueuedBytes = memory.InsertQueue };
            var log = _files is null ? null : LoggedStore.Open(tables, _files, OnOwnThread, limits.Within(Volume.LogBytes));
            _spaceKeeper = new SpaceKeeper(Volume, log, _reclaimer);
            _store = log ?? (IStore)tables;
            _reclaimer.Start(log);
            Scrubber = new Scrubber(tables, log, Damage);
            log?.Queue.StartThread();
            _spaceKeeper.WatchForQuiet(_files, tables);
        }
        catch
        {
            tables.Dispose();
            throw;
        }
    }

    /// <summary>The identity of the data in this folder. It is drawn when the folder is first used, and again when its data was set aside.</summary>
    public Incarnation Incarnation { get; }

    /// <summary>Opens the store in <paramref name="folder"/>, and recovers it after a crash. Creates the folder if it does not exist. Only its owner can read it.</summary>
    /// <param name="folder">The data folder. Other files in it are not touched.</param>
    /// <param name="identity">The node that must own the folder. It becomes the owner of a new one.</param>
    /// <param name="random">Draws the incarnation of a new folder.</param>
    /// <exception cref="DataFolderException">The folder is in use, belongs to another node or cluster, has an unknown format, or cannot be reached.</exception>
    /// <exception cref="StoreFailedException">The data is damaged, or the disk is full or failing.</exception>
    public static RocksDbStore Open(string folder, StoreIdentity identity, Random random) =>
        Open(folder, identity, random, MemoryBudget.Default);

    /// <summary>As <see cref="Open(string, StoreIdentity, Random)"/>, with the memory and the disk reserve of the node.</summary>
    internal static RocksDbStore Open(string folder, StoreIdentity identity, Random random, MemoryBudget memory, long reserve = 0)
    {
        ArgumentException.ThrowIfNullOrEmpty(folder);
        ArgumentNullException.ThrowIfNull(identity);
        ArgumentNullException.ThrowIfNull(random);
        ExtractedLibrary.Load();
        var locked = DataFolder.Lock(folder);
        try
        {
            var (incarnation, format) = locked.Claim(identity, random);
            return new RocksDbStore(locked, incarnation, format, memory, reserve);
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

    /// <summary>Called before a group in this store leaves the first level, and with each later level.</summary>
    /// <remarks>All nodes of the group know that level. So the folder takes its format, which older programs refuse.</remarks>
    /// <exception cref="DataFolderException">The folder cannot be written.</exception>
    /// <exception cref="StoreFailedException">The files of the log cannot be renamed.</exception>
    internal void LevelBegins(int level) =>
        Require(level >= GroupLevel.Purges && _files is not null ? IdentityFile.FormatWithLast : IdentityFile.FormatWithLevels);

    /// <summary>Called before the store gets the id of its cluster. An older program would begin groups without the root.</summary>
    /// <exception cref="StoreFailedException">The folder cannot be written.</exception>
    internal void RootBegins()
    {
        try
        {
            Require(_files is null ? IdentityFile.FormatWithIdWithoutLog : IdentityFile.FormatWithId);
        }
        catch (DataFolderException e)
        {
            throw new StoreFailedException(e.Message, e);
        }
    }

    private void Require(int format)
    {
        using var gate = _formatGate.EnterScope();
        if (_format >= format)
            return;
        _folder.Require(format);
        try
        {
            _files?.Rename();
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            throw new StoreFailedException(_failure = $"data folder {_folder.FullPath}: renaming the log failed: {OneLine(e)}", e);
        }

        _format = format;
    }

    /// <summary>The size of the write-ahead log in bytes. 0 in a folder of an earlier format, which has none of its own.</summary>
    internal long LogBytes => _files?.Bytes ?? 0;

    /// <summary>How many deleted rows the scans of this run have walked over.</summary>
    internal long SkippedTombstones => _tombstones.Skipped;

    internal Volume Volume { get; }

    internal IReclaimer Reclaimer => _reclaimer;

    /// <inheritdoc cref="DataFolder.Quarantines"/>
    internal IEnumerable<string> Quarantines => _folder.Quarantines;

    internal DamageRecord Damage { get; }

    internal Scrubber Scrubber { get; }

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

    IStoreSnapshot IStore.SnapshotOfState()
    {
        ObjectDisposedException.ThrowIf(_disposed, this);
        return _store.SnapshotOfState();
    }

    IStore IStore.InsertedState(byte[] prefix) => _store.InsertedState(prefix);

    /// <inheritdoc/>
    public void Write(WriteSet writes, bool sync) => Write(writes, () => _store.Write(writes, sync));

    bool IStore.WriteAhead(WriteSet writes, bool sync, Action<Exception?>? inserted)
    {
        Action<Exception?>? report = inserted is null ? null : e => inserted(e is null ? null : WriteFailed(e));
        var isInserted = false;
        Write(writes, () => isInserted = _store.WriteAhead(writes, sync, report));
        return isInserted;
    }

    private void Write(WriteSet writes, Action write)
    {
        ArgumentNullException.ThrowIfNull(writes);
        ObjectDisposedException.ThrowIf(_disposed, this);
        if (_failure is not null)
            throw new StoreFailedException($"{_failure}; the store takes no more writes until it is opened again");
        try
        {
            write();
            _spaceKeeper.Written(writes.Bytes);
        }
        catch (Exception e) when (e is RocksDbException or IOException)
        {
            throw WriteFailed(e);
        }
    }

    private StoreFailedException WriteFailed(Exception e)
    {
        var failure = _failure = $"data folder {_folder.FullPath}: write failed: {OneLine(e)}";
        if (RocksDbTables.IsCorruption(e))
            Damage.Add(failure);        // a compaction has found it
        return new StoreFailedException(failure, e);
    }

    /// <summary>Closes the store. Running scans can still end.</summary>
    public void Dispose()
    {
        _disposed = true;
        Scrubber.Dispose();
        _spaceKeeper.Dispose();
        _reclaimer.Dispose();
        _store.Dispose();
        _folder.Dispose();
    }

    private void AddLog(MemoryBudget memory, int format)
    {
        using var tables = new RocksDbTables(_folder.FullPath, _folder.Database, isLogged: true, memory);
        tables.Flush();
        LoggedStore.Create(new LogFiles(_folder.Log, format));
        _folder.Require(_format = format);
    }

    // The work waits for the disk, and replicas need the few threads of the pool.
    private static Task OnOwnThread(Action work) =>
        Task.Factory.StartNew(work, CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default);

    private static string OneLine(Exception e) => e.Message.ReplaceLineEndings(" ").Trim();
}
