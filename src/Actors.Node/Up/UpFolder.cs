using Actors.Hosting.Http.Platform;
using Actors.Node.Commands;

namespace Actors.Node.Up;

/// <summary>The folder of a cluster: the user's own, or a temporary one. A temporary folder is deleted after an orderly stop, but stays after a failure, because its logs may be needed.</summary>
/// <remarks>The folder is locked while it is in use, because a second <c>up</c> would overwrite the configurations of the running nodes.</remarks>
internal sealed class UpFolder : IDisposable
{
    private const string LockName = "up.lock";

    private readonly bool _isTemporary;
    private readonly FileStream _lock;

    private UpFolder(string path, bool isTemporary)
    {
        (Path, _isTemporary) = (path, isTemporary);
        var file = System.IO.Path.Combine(path, LockName);
        try
        {
            _lock = new FileStream(file, FileMode.OpenOrCreate, FileAccess.ReadWrite, FileShare.None);
        }
        catch (IOException) when (File.Exists(file))
        {
            throw new IOException("another 'actors up' uses this folder; stop it, or name another folder");
        }
    }

    public string Path { get; }

    /// <summary>True when a temporary folder must not be deleted.</summary>
    public bool IsWanted { get; set; }

    public string FirstLine =>
        _isTemporary ? "the data of this cluster is deleted at its end; --data DIR keeps it" : $"the data of this cluster is in {Path}";

    public string LastLine => _isTemporary ? "the data is deleted; --data DIR would have kept it" : $"the data stays in {Path}";

    /// <summary>Opens a folder, and creates it if it does not exist.</summary>
    /// <exception cref="CommandException">The folder cannot be created, or another <c>up</c> uses it.</exception>
    public static UpFolder Open(string? path)
    {
        try
        {
            return path is null
                ? new UpFolder(Directory.CreateTempSubdirectory("actors-up-").FullName, isTemporary: true)
                : new UpFolder(Directory.CreateDirectory(UserPath.Folder(path)).FullName, isTemporary: false);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            throw new CommandException(ExitCode.Usage, path is null ? $"no temporary folder can be created in {System.IO.Path.GetTempPath()}; name one with --data: {e.Message}" : $"--data {path}: {e.Message}");
        }
    }

    public void Dispose()
    {
        _lock.Dispose();
        if (_isTemporary && !IsWanted)
            SharedFile.DeleteFolder(Path);
    }
}
