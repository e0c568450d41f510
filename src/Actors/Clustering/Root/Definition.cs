using System.Collections.Immutable;
using Actors.Membership;
using Actors.Wire;

namespace Actors.Clustering;

/// <summary>How far the deletion of a created group or keyspace has come. Within a generation, the state only rises.</summary>
internal enum DefinitionState : byte
{
    Live,

    /// <summary>Each group must commit the deletion.</summary>
    Deleting,

    /// <summary>An operator does not wait for groups that cannot commit it.</summary>
    Forced,

    /// <summary>Each node removes its copies.</summary>
    Deleted,
}

/// <summary>The root's record of a created group or keyspace. It stays after the deletion, until the name is used again.</summary>
/// <param name="Settings">As the creator has written them. Each node reads them with its <see cref="IDefinitionReader"/>.</param>
internal sealed record Definition(string Name, bool IsKeyspace, IReadOnlyDictionary<string, string> Settings)
{
    public const string Prefix = "created/";

    /// <summary>From 1. All earlier generations of the name are deleted.</summary>
    public int Generation { get; init; } = 1;

    public DefinitionState State { get; init; }

    /// <summary>See <see cref="Replication.GroupSettings.FirstRevision"/>. After the deletion, the last known revision.</summary>
    public long FirstRevision { get; init; }

    /// <summary>The members of a group whose settings name none. Empty for an entry of the released catalog.</summary>
    public IReadOnlyList<NodeId> Founders { get; init; } = [];

    /// <summary>The nodes that were down when such a group was created. They are taken in when they are back.</summary>
    public IReadOnlyList<NodeId> Late { get; init; } = [];

    public string Key => KeyOf(Name, IsKeyspace);

    public bool IsDeleted => State is DefinitionState.Deleted;

    /// <summary>The id of the group, unless this is a keyspace.</summary>
    public GroupId Group => new GroupId(Name).InGeneration(Generation);

    /// <summary>The id that a deleted group gets when a program declares its name; otherwise null.</summary>
    public GroupId? Successor =>
        this is { IsDeleted: true, IsKeyspace: false, Generation: < GroupId.MaxGeneration } && !Replication.ReservedGroups.Contains(Group)
            ? Group.InGeneration(Generation + 1)
            : null;

    public static string KeyOf(string name, bool isKeyspace) => $"{Prefix}{KindOf(isKeyspace)}/{name}";

    public static string KindOf(bool isKeyspace) => isKeyspace ? "keyspace" : "group";

    public static Definition Read(ref ByteReader r) => new(Replication.Fields.ReadGroup(ref r).Name.Value, r.Bool(), ReadSettings(ref r))
    {
        Generation = r.Int32(),
        State = r.Word<DefinitionState>(),
        FirstRevision = r.Int64(),
        Founders = r.Nodes(),
        Late = r.Nodes(),
    };

    /// <summary>Stands for a group or keyspace in a message.</summary>
    public static Definition Named(string name, bool isKeyspace) => new(name, isKeyspace, ImmutableDictionary<string, string>.Empty);

    public bool HasDeleted(int generation) => generation < Generation || (generation == Generation && IsDeleted);

    /// <summary>True for the group or the shards of this generation.</summary>
    public bool Has(GroupId group) => IsKeyspace ? ShardNames.OwnerOf(group) == (Name, Generation) : group == Group;

    public RootRow ToRow() => new(Key, RootFields.Encode(w =>
    {
        w.Text(Name);
        w.Bool(IsKeyspace);
        w.List(Settings, setting =>
        {
            w.Text(setting.Key);
            w.Text(setting.Value);
        });
        w.Int32(Generation);
        w.Byte((byte)State);
        w.Int64(FirstRevision);
        w.Nodes(Founders);
        w.Nodes(Late);
    }));

    public override string ToString() => $"{KindOf(IsKeyspace)} '{Name}'";

    private static Dictionary<string, string> ReadSettings(ref ByteReader r) =>
        r.List((ref each) => (Key: each.Text(), Value: each.Text())).DistinctBy(setting => setting.Key).ToDictionary();
}
