using Actors.Wire;

namespace Actors.Persistence.EntityStore;

/// <summary>The row that each commit of an entity checks and changes.</summary>
/// <param name="Version">The revision of the last commit; 0 before the first.</param>
/// <param name="RepeatedUpTo">No call with a later time has a receipt of a repetition. So its first attempt needs no look-up.</param>
/// <param name="Type">The type of entity that owns the persistence id. Empty while only a fence has raised the version.</param>
internal sealed record EntityHead(long Version, long RepeatedUpTo, string Type, string Id)
{
    public static readonly EntityHead None = new(Version: 0, RepeatedUpTo: 0, Type: "", Id: "");

    private static readonly byte[] Key = EntitySpace.Key(EntityRow.Head);

    public EntityAddress Address => new(Type, Id);

    public static EntityHead In(EntitySpace space)
    {
        if (space.Get(Key) is not { } row)
            return None;
        var reader = new ByteReader(row);
        return Read(ref reader);
    }

    public static EntityHead Read(ref ByteReader reader) => new(reader.Int64(), reader.Int64(), reader.Text(), reader.Text());

    public void Write(ByteWriter writer)
    {
        writer.Int64(Version);
        writer.Int64(RepeatedUpTo);
        writer.Text(Type);
        writer.Text(Id);
    }

    /// <summary>Stores the row with a new version.</summary>
    public void Advance(EntitySpace space)
    {
        var writer = new ByteWriter(64);
        (this with { Version = space.Index }).Write(writer);
        space.Put(Key, writer.ToArray());
    }
}

/// <summary>An automatic snapshot. An entity has at most one, and the snapshot store does not know it.</summary>
/// <param name="Number">The last event in it.</param>
/// <param name="Version">The version that the entity's class has declared.</param>
/// <param name="Shape">A hash of the members of the state's type.</param>
internal sealed record EntitySnapshot(long Number, int Version, long Shape, Content Content)
{
    private static readonly byte[] Key = EntitySpace.Key(EntityRow.Snapshot);

    public static EntitySnapshot? In(EntitySpace space) => space.Get(Key) is { } row ? Decode(row) : null;

    public static void Remove(EntitySpace space)
    {
        if (In(space) is not { } snapshot)
            return;
        Uploads.Remove(space.Journal.State, snapshot.Content);
        space.Delete(Key);
    }

    public static EntitySnapshot Decode(ReadOnlyMemory<byte> bytes)
    {
        var reader = new ByteReader(bytes);
        return new EntitySnapshot(reader.Int64(), reader.Int32(), reader.Int64(), Content.Read(ref reader));
    }

    public byte[] Encode()
    {
        var writer = new ByteWriter();
        writer.Int64(Number);
        writer.Int32(Version);
        writer.Int64(Shape);
        Content.Write(writer);
        return writer.ToArray();
    }

    public void SaveTo(EntitySpace space)
    {
        Remove(space);
        Uploads.Keep(space.Journal.State, Content);
        space.Put(Key, Encode());
    }
}
