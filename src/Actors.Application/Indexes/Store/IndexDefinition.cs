using System.IO.Hashing;
using System.Text;
using Actors.Persistence.EntityStore;
using Actors.Wire;

namespace Actors.Persistence.IndexStore;

/// <summary>All that the journal knows of an index. Two definitions that differ are two indexes, also under one name.</summary>
internal sealed class IndexDefinition(string name, long layout, IdFormat owner, bool usesClaims)
{
    private long? _id;

    private enum Field
    {
        Name = 1,
        Layout = 2,
        Type = 3,
        Prefix = 4,
        Suffix = 5,
        UsesClaims = 6,
    }

    public string Name => name;

    /// <summary>A hash of the members of its rows.</summary>
    public long Layout => layout;

    /// <summary>The class whose entities have the rows.</summary>
    public IdFormat Owner => owner;

    /// <summary>True for a unique index in a journal with several groups.</summary>
    public bool UsesClaims => usesClaims;

    /// <summary>Commands and queries name the index by this hash.</summary>
    public long Id => _id ??= (long)XxHash64.HashToUInt64(Encode());

    public byte[] IdPrefix => field ??= Encoding.UTF8.GetBytes(Owner.Prefix);

    private byte[] IdSuffix => field ??= Encoding.UTF8.GetBytes(Owner.Suffix);

    public static IndexDefinition Decode(ReadOnlyMemory<byte> bytes)
    {
        string name = "", type = "", prefix = "", suffix = "";
        var layout = 0L;
        var usesClaims = false;
        for (var field = new FieldReader(bytes); field.Next();)
        {
            switch ((Field)field.Number)
            {
                case Field.Name: name = field.Text(); break;
                case Field.Layout: layout = field.Int64(); break;
                case Field.Type: type = field.Text(); break;
                case Field.Prefix: prefix = field.Text(); break;
                case Field.Suffix: suffix = field.Text(); break;
                case Field.UsesClaims: usesClaims = field.Bool(); break;
            }
        }

        var id = (long)XxHash64.HashToUInt64(bytes.Span);
        return new IndexDefinition(name, layout, new IdFormat(type, prefix, suffix), usesClaims) { _id = id };
    }

    public byte[] Encode() => FieldWriter.Encode(fields =>
    {
        fields.Text((int)Field.Name, Name);
        fields.Int64((int)Field.Layout, Layout);
        fields.Text((int)Field.Type, Owner.Type);
        fields.Text((int)Field.Prefix, Owner.Prefix);
        fields.Text((int)Field.Suffix, Owner.Suffix);
        fields.Bool((int)Field.UsesClaims, UsesClaims);
    });

    /// <summary>The entity's id within a persistence id. Empty for one of another form.</summary>
    public ReadOnlySpan<byte> IdIn(ReadOnlySpan<byte> persistenceId)
    {
        var hasRoom = persistenceId.Length > IdPrefix.Length + IdSuffix.Length;
        var hasBothEnds = persistenceId.StartsWith(IdPrefix) && persistenceId.EndsWith(IdSuffix);
        return hasRoom && hasBothEnds ? persistenceId[IdPrefix.Length..^IdSuffix.Length] : [];
    }
}
