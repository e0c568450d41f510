using System.Text;
using Actors.Replication.Operations;
using Actors.Wire;
using static Actors.Replication.Operations.GroupOperator;

namespace Actors.Backups;

/// <summary>The erasures that one cluster has listed in a target. <c>README.md</c> in this folder has the layout.</summary>
internal sealed class ErasureList(BackupRepository repository, string cluster, CancellationToken cancellation)
{
    public const string Folder = "erasures";

    private const string NoKey = "plain";

    /// <summary>True for the name of a file of the list.</summary>
    public static bool IsFile(string name) =>
        name.Split('-') is [var revision, _, var hash] && Manifest.IsHex(revision, 16) && Manifest.IsHex(hash, 64);

    public static bool IsGroupFolder(string name) => name.Length > 0 && Manifest.IsHex(name, name.Length);

    /// <summary>The name of the file follows from its content, so several nodes may write at once.</summary>
    public Task AddAsync(string group, IReadOnlyCollection<ListedErasure> erasures)
    {
        var content = new ByteWriter();
        ListedErasure.WriteAll(content, erasures);
        var cipher = repository.Cipher;
        var file = new ByteWriter();
        cipher.Seal(content.Written, file);
        var name = $"{erasures.Max(each => each.Revision):x16}-{KeyNameOf(cipher)}-{cipher.NameOf(content.Written)}";
        return repository.Target.WriteAsync($"{FolderOf(group)}/{name}", file.Memory, cancellation);
    }

    /// <summary>The erasures of a group above a revision.</summary>
    /// <exception cref="OperationFailedException">A file cannot be read.</exception>
    public async Task<List<ListedErasure>> AfterAsync(string group, long revision)
    {
        List<ListedErasure> erasures = [];
        var names = await repository.Target.ListAsync(FolderOf(group), cancellation).ConfigureAwait(false);
        var later = names.Where(IsFile).Where(name => Convert.ToInt64(name[..16], fromBase: 16) > revision);
        foreach (var batch in later.Chunk(16))
        {
            var files = await Task.WhenAll(batch.Select(name => ReadAsync(FolderOf(group), name))).ConfigureAwait(false);
            erasures.AddRange(files.SelectMany(file => file).Where(each => each.Revision > revision));
        }

        return erasures;
    }

    private static string KeyNameOf(BackupCipher cipher) => cipher.KeyId is "" ? NoKey : cipher.KeyId;

    // The name of a group may have characters that a path must not.
    private string FolderOf(string group) => $"{cluster}/{Folder}/{Convert.ToHexStringLower(Encoding.UTF8.GetBytes(group))}";

    private async Task<ListedErasure[]> ReadAsync(string folder, string name)
    {
        const string Otherwise = "or undo all later erasures with the value '*' for --undo-erasure or actors.restore-undo-erasures";
        var path = $"{folder}/{name}";
        var fields = name.Split('-');
        var cipher = repository.Ciphers.FirstOrDefault(each => KeyNameOf(each) == fields[1])
            ?? throw Refused($"the erasures in {path} were written with another key ({fields[1]}): give that one too, {Otherwise}");
        var file = await repository.Target.ReadAsync(path, BackupCipher.MaxChunkBytes, cancellation).ConfigureAwait(false);
        var content = new ByteWriter();
        if (!cipher.TryOpen(fields[2], file, content))
            throw Refused($"the erasures in {path} are damaged: delete that file to restore without them, {Otherwise}");
        var reader = new ByteReader(content.Memory);
        return ListedErasure.ReadAll(ref reader);
    }
}
