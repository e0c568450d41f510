using Actors.Replication;
using Actors.Replication.Operations;
using Actors.Wire;

namespace Actors.Backups;

/// <summary>The places at which the shards of a keyspace begin. They show shard keys, so they are sealed like a chunk.</summary>
internal sealed record SavedBoundaries(string Name, byte[] Content)
{
    public static SavedBoundaries Seal(IEnumerable<byte[]> places, BackupCipher cipher)
    {
        var plain = new ByteWriter();
        foreach (var place in places)
            plain.Block(place);
        var content = new ByteWriter();
        cipher.Seal(plain.Written, content);
        return new SavedBoundaries(cipher.NameOf(plain.Written), content.ToArray());
    }

    public static SavedBoundaries Seal(KeyRange[] ranges, BackupCipher cipher) =>
        Seal(ranges.SelectMany(range => (byte[][])[range.From, range.To]), cipher);

    public KeyRange[] OpenRanges(BackupCipher cipher) => [.. Open(cipher).Chunk(2).Select(ends => new KeyRange(ends[0], ends[^1]))];

    public List<byte[]> Open(BackupCipher cipher)
    {
        var plain = new ByteWriter();
        if (!cipher.TryOpen(Name, Content.ToArray(), plain))
            throw GroupOperator.Refused("the boundaries of the shards in the manifest are altered: use another backup");
        var places = new List<byte[]>();
        for (var r = new ByteReader(plain.Memory); r.Remaining > 0;)
            places.Add(r.Block().ToArray());
        return places;
    }
}
