using Actors.Backups;
using Actors.Membership;
using Actors.Wire;

namespace Actors.Clustering;

/// <summary>The root's record of a group or keyspace that is restored under another name.</summary>
/// <remarks>Nothing depends on a copy before its restore is complete. So it counts neither for health nor for backups until then.</remarks>
/// <param name="Generation">That of its <see cref="Definition"/>; 0 when it is in a configuration.</param>
/// <param name="RestoreKey">The key of its <see cref="RestoreRecord"/>.</param>
/// <param name="Command">The command that continues the restore.</param>
internal sealed record RestoredCopy(string Name, bool IsKeyspace, int Generation, string RestoreKey, string Command)
{
    private const string Prefix = "restored-copy/";

    /// <summary>What an operator should know before the copy's backlog runs.</summary>
    public string BacklogWarning =>
        $"{this} is a restored copy: its messages and effects go to the live targets, which may have got them from the original";

    public Trouble Trouble => new(
        new GroupId(Name),
        TroubleKind.Restore,
        $"{this} is an unfinished copy, and is not backed up: unless its restore still runs, finish it with '{Command}', or {HowToDrop}");

    private string HowToDrop =>
        Generation == 0 ? "take it from the configuration" : $"drop it with 'actors {Definition.KindOf(IsKeyspace)} delete {Name}'";

    /// <summary>Null unless the present generation of this name is a copy.</summary>
    public static RestoredCopy? In(RootCopy root, string name)
    {
        if (!root.Rows.TryGetValue(Prefix + name, out var row) || row.Value.Length == 0)
            return null;
        var copy = RootFields.Decode(row.Value, Read);
        return copy.Generation == GenerationIn(root, name, copy.IsKeyspace) ? copy : null;
    }

    public static List<RestoredCopy> UnfinishedIn(RootCopy? root) => root is null ? [] :
    [
        .. from key in root.Rows.Keys
           where key.StartsWith(Prefix, StringComparison.Ordinal)
           let copy = In(root, key[Prefix.Length..])
           where copy is not null && RestoreRecord.In(root, copy.RestoreKey) is { Phase: not RestorePhase.Done }
           select copy,
    ];

    /// <summary>0 without a definition.</summary>
    public static int GenerationIn(RootCopy root, string name, bool isKeyspace) =>
        root.DefinitionOf(name, isKeyspace) is { IsDeleted: false } definition ? definition.Generation : 0;

    /// <summary>The row that makes a name an ordinary group or keyspace.</summary>
    public static RootRow TombstoneOf(string name) => new(Prefix + name, []);

    /// <summary>True for the name itself, and for the shards of a keyspace.</summary>
    public bool Has(GroupId group) => group.Name.Value == Name || (IsKeyspace && ShardNames.OwnerOf(group).Keyspace == Name);

    public RootRow ToRow() => new(Prefix + Name, RootFields.Encode(w =>
    {
        w.Text(Name);
        w.Bool(IsKeyspace);
        w.Int32(Generation);
        w.Text(RestoreKey);
        w.Text(Command);
    }));

    public override string ToString() => $"{BackupSelection.Of(Name, IsKeyspace)}";

    private static RestoredCopy Read(ref ByteReader r) => new(r.Text(), r.Bool(), r.Int32(), r.Text(), r.Text());
}
