using System.IO.Hashing;
using System.Text;
using Actors.Storage;

namespace Actors.HttpCache.Storage.Disk;

/// <summary>The removal of what was stored before it.</summary>
internal sealed record Purge(long Sequence, PurgeTarget Target)
{
    /// <summary>The length before a purge and the checksum after it.</summary>
    private const int Frame = sizeof(int) + sizeof(ulong);

    /// <summary>What stands before the text of the target.</summary>
    private const int Head = sizeof(long) + 1;

    /// <summary>Adds purges to a file. They are there after a power failure.</summary>
    public static void Append(string path, IEnumerable<Purge> purges)
    {
        using var file = new FileStream(path, FileMode.Append);
        var length = file.Length;
        try
        {
            foreach (var purge in purges)
                file.Write(purge.ToBytes());
            Durable.Sync(file);
        }
        catch (IOException)
        {
            file.SetLength(length);
            throw;
        }

        if (length == 0)
            Durable.SyncDirectory(Path.GetDirectoryName(path)!);
    }

    /// <summary>The purges in a file, or null if some may be missing: the file is damaged.</summary>
    public static IReadOnlyList<Purge>? Read(string path)
    {
        var purges = new List<Purge>();
        if (!File.Exists(path))
            return purges;
        var content = File.ReadAllBytes(path);
        var rest = content.AsSpan();
        while (rest.Length > Frame && BitConverter.ToInt32(rest) is var length && length > Head && length <= rest.Length - Frame)
        {
            var purge = rest.Slice(sizeof(int), length);
            if (BitConverter.ToUInt64(rest[(sizeof(int) + length)..]) != XxHash3.HashToUInt64(purge))
                break;
            purges.Add(new Purge(BitConverter.ToInt64(purge), new PurgeTarget((PurgeKind)purge[Head - 1], Encoding.UTF8.GetString(purge[Head..]))));
            rest = rest[(Frame + length)..];
        }

        // A power failure leaves zeros where a write was not synced. Nobody was told that this purge is done.
        if (rest.ContainsAnyExcept((byte)0))
            return null;
        if (rest.Length > 0)
            File.WriteAllBytes(path, content[..^rest.Length]);
        return purges;
    }

    private byte[] ToBytes()
    {
        byte[] content = [.. BitConverter.GetBytes(Sequence), (byte)Target.Kind, .. Encoding.UTF8.GetBytes(Target.Text)];
        return [.. BitConverter.GetBytes(content.Length), .. content, .. BitConverter.GetBytes(XxHash3.HashToUInt64(content))];
    }
}
