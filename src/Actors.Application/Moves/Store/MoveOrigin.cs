using Actors.Wire;

namespace Actors.Persistence.Moves;

/// <summary>A group that had a part of a journal's data before a move.</summary>
/// <param name="Index">Its index among the <paramref name="Count"/> groups of its journal.</param>
/// <param name="Revision">Each backup in which it serves that data has a lower one.</param>
internal sealed record FormerGroup(string Name, int Index, int Count, long Revision)
{
    private enum Field
    {
        Name = 1,
        Index = 2,
        Count = 3,
        Revision = 4,
    }

    public static FormerGroup Decode(ReadOnlyMemory<byte> bytes)
    {
        var group = new FormerGroup(Name: "", Index: 0, Count: 1, Revision: 0);
        for (var field = new FieldReader(bytes); field.Next();)
        {
            group = (Field)field.Number switch
            {
                Field.Name => group with { Name = field.Text() },
                Field.Index => group with { Index = (int)field.Int64() },
                Field.Count => group with { Count = (int)field.Int64() },
                Field.Revision => group with { Revision = field.Int64() },
                _ => group,
            };
        }

        return group;
    }

    public bool Had(string id) => JournalGroups.IndexOf(id, Count) == Index;

    public byte[] Encode() => FieldWriter.Encode(fields =>
    {
        fields.Text((int)Field.Name, Name);
        fields.Int64((int)Field.Index, Index);
        fields.Int64((int)Field.Count, Count);
        fields.Int64((int)Field.Revision, Revision);
    });
}

/// <summary>Where a group has its data from. A target stores this when it opens.</summary>
/// <param name="Plugin">The id of the last source.</param>
/// <param name="Groups">Those of that source, and of all sources before it.</param>
/// <param name="CopiedUpTo">The place of the last event that the move has brought.</param>
internal sealed record MoveOrigin(string Plugin, FormerGroup[] Groups, long CopiedUpTo = 0)
{
    private enum Field
    {
        Plugin = 1,
        Group = 2,
        CopiedUpTo = 3,
    }

    public static MoveOrigin Decode(ReadOnlyMemory<byte> bytes)
    {
        var origin = new MoveOrigin(Plugin: "", Groups: []);
        for (var field = new FieldReader(bytes); field.Next();)
        {
            origin = (Field)field.Number switch
            {
                Field.Plugin => origin with { Plugin = field.Text() },
                Field.Group => origin with { Groups = [.. origin.Groups, FormerGroup.Decode(field.Bytes())] },
                Field.CopiedUpTo => origin with { CopiedUpTo = field.Int64() },
                _ => origin,
            };
        }

        return origin;
    }

    public byte[] Encode() => FieldWriter.Encode(fields =>
    {
        fields.Text((int)Field.Plugin, Plugin);
        foreach (var group in Groups)
            fields.Bytes((int)Field.Group, group.Encode());
        fields.Int64((int)Field.CopiedUpTo, CopiedUpTo);
    });
}
