using Actors.Wire;

namespace Actors.Persistence.TransactionStore;

/// <summary>The shard of one class of entities. It has at most one term in each group.</summary>
internal sealed record TermKey(string Type, string Shard)
{
    public static TermKey Read(ref ByteReader reader) => new(reader.Text(), reader.Text());

    public void Write(ByteWriter writer)
    {
        writer.Text(Type);
        writer.Text(Shard);
    }
}

/// <summary>The commit of one entity, which only a transaction can store.</summary>
/// <param name="Term">The revision at which the shard's term has begun. The draft counts only while that lasts.</param>
internal sealed record Draft(TermKey Shard, long Term, Content Commit)
{
    public static Draft Read(ref ByteReader reader) => new(TermKey.Read(ref reader), reader.Int64(), Content.Read(ref reader));

    public void Write(ByteWriter writer)
    {
        Shard.Write(writer);
        writer.Int64(Term);
        Commit.Write(writer);
    }
}

/// <summary>One entity of a transaction, at the version that its handlers have seen.</summary>
/// <param name="Draft">Null for an entity that was only read.</param>
internal sealed record JournalPart(string PersistenceId, long Version, Draft? Draft)
{
    public static JournalPart Read(ref ByteReader reader) =>
        new(reader.Text(), reader.Int64(), reader.Bool() ? Draft.Read(ref reader) : null);

    public static List<JournalPart> ReadAll(ref ByteReader reader)
    {
        List<JournalPart> parts = [];
        while (reader.Remaining > 0)
            parts.Add(Read(ref reader));
        return parts;
    }

    public void Write(ByteWriter writer)
    {
        writer.Text(PersistenceId);
        writer.Int64(Version);
        writer.Bool(Draft is not null);
        Draft?.Write(writer);
    }
}

/// <summary>One run of a transaction, and the entity whose group decides it.</summary>
/// <param name="Version">That of the entity during the run.</param>
internal sealed record RunRoot(long Run, string PersistenceId, long Version)
{
    public static RunRoot Read(ref ByteReader reader) => new(reader.Int64(), reader.Text(), reader.Int64());

    public void Write(ByteWriter writer)
    {
        writer.Int64(Run);
        writer.Text(PersistenceId);
        writer.Int64(Version);
    }
}

/// <summary>A run that is decided, or that has intents in one group.</summary>
/// <param name="Ids">The persistence ids of the intents. A decision has one for each other group, whose name a restore may change.</param>
internal sealed record OpenRun(RunRoot Root, string[] Ids)
{
    public static OpenRun Read(ref ByteReader reader) =>
        new(RunRoot.Read(ref reader), ByteReader.Array(ref reader, sizeof(int), (ref each) => each.Text()));

    public static OpenRun Decode(ReadOnlyMemory<byte> bytes)
    {
        var reader = new ByteReader(bytes);
        return Read(ref reader);
    }

    public void Write(ByteWriter writer)
    {
        Root.Write(writer);
        writer.Int32(Ids.Length);
        Array.ForEach(Ids, writer.Text);
    }

    public byte[] Encode()
    {
        var bytes = new ByteWriter();
        Write(bytes);
        return bytes.ToArray();
    }
}

/// <summary>A draft that its group has checked, and will store if the root's group says so.</summary>
/// <param name="Version">It has raised its entity to this version, so no other commit and no validation passes.</param>
internal sealed record Intent(RunRoot Root, long Version, Content Commit)
{
    public static Intent Decode(ReadOnlyMemory<byte> bytes)
    {
        var reader = new ByteReader(bytes);
        return new Intent(RunRoot.Read(ref reader), reader.Int64(), Content.Read(ref reader));
    }

    public byte[] Encode()
    {
        var bytes = new ByteWriter(128 + Commit.Bytes.Length);
        Root.Write(bytes);
        bytes.Int64(Version);
        Commit.Write(bytes);
        return bytes.ToArray();
    }
}

/// <summary>What an entity must resolve before it may load its state.</summary>
/// <param name="Term">That of its shard; 0 for none.</param>
/// <param name="Intent">The run that has an intent for it; usually null.</param>
/// <param name="Decision">One of its own runs that may not be stored in all groups; usually null.</param>
internal sealed record Leftovers(long Term, RunRoot? Intent, OpenRun? Decision)
{
    public static Leftovers Read(ref ByteReader reader) =>
        new(reader.Int64(), reader.Bool() ? RunRoot.Read(ref reader) : null, reader.Bool() ? OpenRun.Read(ref reader) : null);

    public void Write(ByteWriter writer)
    {
        writer.Int64(Term);
        writer.Bool(Intent is not null);
        Intent?.Write(writer);
        writer.Bool(Decision is not null);
        Decision?.Write(writer);
    }
}
