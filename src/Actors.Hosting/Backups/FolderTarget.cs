using System.Collections.Concurrent;
using Actors.Backups;
using Actors.Storage;
using Actors.Storage.Platform;

namespace Actors.Hosting;

/// <summary>Keeps backups in a folder. Only the owner can read the files.</summary>
/// <param name="path">The first write creates this folder, but not its parent, which may be mistyped or not mounted.</param>
public sealed class FolderTarget(string path) : IBackupTarget
{
    private const string TemporaryPrefix = ".unfinished-";

    // A younger temporary file may belong to another process.
    private static readonly TimeSpan AbandonedAfter = TimeSpan.FromHours(1);

    private readonly ConcurrentDictionary<string, bool> _seenFolders = new();
    private volatile bool _hasExisted;

    /// <summary>The full path of the folder.</summary>
    public string Name { get; } = Path.TrimEndingDirectorySeparator(Path.GetFullPath(path));

    /// <inheritdoc/>
    public Task WriteAsync(string path, ReadOnlyMemory<byte> content, CancellationToken cancellation) =>
        RunAsync(path, file => Write(file, content.Span, cancellation), cancellation);

    /// <inheritdoc/>
    public Task<byte[]?> ReadAsync(string path, int maxBytes, CancellationToken cancellation) =>
        RunAsync(path, file => Read(file, maxBytes), cancellation);

    /// <inheritdoc/>
    public Task<IReadOnlyList<string>> ListAsync(string folder, CancellationToken cancellation) =>
        RunAsync<IReadOnlyList<string>>(folder, full => List(full).ConvertAll(entry => entry.Name), cancellation);

    /// <inheritdoc/>
    public Task<IReadOnlyList<TargetEntry>> ListEntriesAsync(string folder, CancellationToken cancellation) =>
        RunAsync<IReadOnlyList<TargetEntry>>(folder, full => List(full).ConvertAll(EntryOf), cancellation);

    /// <inheritdoc/>
    public Task DeleteAsync(string path, CancellationToken cancellation) =>
        RunAsync(path, file => ChainFolder.IsDamageMark(path) ? DeleteWithEmptyFolders(file) : Delete(file), cancellation);

    private static TargetEntry EntryOf(FileSystemInfo entry) => entry is FileInfo { Exists: true } file
        ? new(file.Name, file.Length, IFileSystem.Local.IsReadable(file))
        : new(entry.Name);

    private static bool Write(string file, ReadOnlySpan<byte> content, CancellationToken cancellation)
    {
        var folder = Path.GetDirectoryName(file)!;
        Durable.CreateDirectory(folder);
        var temporary = Path.Combine(folder, TemporaryPrefix + Path.GetRandomFileName());
        try
        {
            using (var stream = IFileSystem.Local.CreatePrivateFile(temporary))
            {
                stream.Write(content);
                Durable.Sync(stream);
            }

            // A caller that has given up may have changed the content meanwhile.
            cancellation.ThrowIfCancellationRequested();
            Durable.Rename(temporary, file);
        }
        catch
        {
            Discard(temporary);
            throw;
        }

        return true;
    }

    private static byte[]? Read(string file, int maxBytes)
    {
        try
        {
            using var stream = new FileStream(file, FileMode.Open, FileAccess.Read, FileShare.Read | FileShare.Delete, bufferSize: 0);
            var length = stream.Length;
            if (length > maxBytes)
                throw new IOException($"{Path.GetFileName(file)} has {length} bytes, but at most {maxBytes} are expected");
            var content = new byte[length];
            stream.ReadExactly(content);
            return content;
        }
        catch (IOException e) when (e is FileNotFoundException or DirectoryNotFoundException)
        {
            return null;
        }
        catch (IOException e)
        {
            throw new UnreadableFileException(e.Message, e);
        }
    }

    // Without the sync, a power failure could bring a manifest back after its chunks were deleted.
    private static bool Delete(string file)
    {
        try
        {
            File.Delete(file);
        }
        catch (DirectoryNotFoundException)
        {
            return false;
        }

        Durable.SyncDirectory(Path.GetDirectoryName(file)!);
        return true;
    }

    // Each chain of increments has folders of its own, and its mark is the last file that goes.
    private static bool DeleteWithEmptyFolders(string mark)
    {
        var chain = Path.GetDirectoryName(mark)!;
        if (!Delete(mark) || Directory.EnumerateFiles(chain, "*", SearchOption.AllDirectories).Any(IsFinished))
            return false;
        Directory.Delete(chain, recursive: true);
        return true;

        static bool IsFinished(string file) => !Path.GetFileName(file).StartsWith(TemporaryPrefix, StringComparison.Ordinal);
    }

    private static void Discard(string temporary)
    {
        try
        {
            File.Delete(temporary);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            // The folder may be read-only. A later listing tries again.
        }
    }

    private List<FileSystemInfo> List(string folder)
    {
        var entries = new List<FileSystemInfo>();
        try
        {
            var abandoned = TimeProvider.System.GetUtcNow().UtcDateTime - AbandonedAfter;
            foreach (var entry in new DirectoryInfo(folder).EnumerateFileSystemInfos())
            {
                if (!entry.Name.StartsWith(TemporaryPrefix, StringComparison.Ordinal))
                    entries.Add(entry);
                else if (entry.LastWriteTimeUtc < abandoned)
                    Discard(entry.FullName);
            }

            return entries;
        }
        catch (DirectoryNotFoundException)
        {
            return folder == Name ? throw new IOException("the folder does not exist: check its name") : [];
        }
    }

    private Task<T> RunAsync<T>(string relative, Func<string, T> work, CancellationToken cancellation)
    {
        BackupPaths.Require(relative);
        return Task.Run(Run, cancellation);

        T Run()
        {
            try
            {
                var first = Path.Combine(Name, relative.Split('/')[0]);
                RequirePlace(first);
                var result = work(Path.Combine(Name, relative));
                RequirePlace(first);
                return result;
            }
            catch (UnauthorizedAccessException e)
            {
                throw new IOException($"the user {Environment.UserName} lacks a permission: {e.Message}", e);
            }
            catch (IOException e) when (IFileSystem.Local.IsFull(e))
            {
                throw new IOException("the disk is full: free some space, or keep fewer backups", e);
            }
        }
    }

    // A folder that silently came back empty would get a manifest without its chunks.
    private void RequirePlace(string clusterFolder)
    {
        var (hasExisted, wasSeen) = (_hasExisted, _seenFolders.ContainsKey(clusterFolder));
        if (Directory.Exists(Name))
            _hasExisted = true;
        else if (hasExisted)
            throw new IOException("the folder has vanished: mount or create it again");
        else if (File.Exists(Name))
            throw new IOException("this is a file: name a folder");
        else if (Path.GetDirectoryName(Name) is var parent && !Directory.Exists(parent))
            throw new IOException($"the folder {parent} does not exist: check its name, or create it");

        if (Directory.Exists(clusterFolder))
            _seenFolders[clusterFolder] = true;
        else if (wasSeen && _seenFolders.TryRemove(clusterFolder, out _))
            throw new IOException("the earlier files have vanished: check that the folder is mounted");
    }
}
