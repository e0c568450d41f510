using Actors.Membership;
using Actors.Replication;

namespace Actors.Clustering;

/// <summary>A group or keyspace that the programs of its nodes no longer have. Its data stays until an operator deletes it.</summary>
/// <param name="Name">Its name.</param>
/// <param name="IsKeyspace">False for a group.</param>
/// <param name="Bytes">About how much its copies take on the disks of <paramref name="Nodes"/> together.</param>
/// <param name="Nodes">Its nodes that have said that their program lacks it.</param>
/// <param name="Awaited">Its other nodes. They still have it, or have been silent since their last start.</param>
public sealed record RetiredGroup(string Name, bool IsKeyspace, long Bytes, IReadOnlyList<NodeId> Nodes, IReadOnlyList<NodeId> Awaited)
{
    /// <summary>False in the middle of the release that removes it. It cannot be deleted then.</summary>
    public bool IsRetired => Awaited.Count == 0;

    /// <summary>One line for a person, with what to do.</summary>
    public string Line => IsRetired
        ? $"{Subject} is retired: delete it with '{Command}', or put it back into the program"
        : $"{Subject} has left the program of {string.Join(", ", Nodes)}: when it has left that of {string.Join(", ", Awaited)} too, "
            + $"delete it with '{Command}'";

    /// <summary>The record of the group, or those of the shards.</summary>
    internal IReadOnlyList<PlaceRecord> Records { get; init; } = [];

    internal string Subject => $"{Definition.Named(Name, IsKeyspace)}";

    private string Command => $"actors {Definition.KindOf(IsKeyspace)} delete {Name} --yes";

    /// <summary>All that at least one of their nodes lacks.</summary>
    internal static List<RetiredGroup> In(RootCopy? copy)
    {
        copy ??= RootCopy.Empty;
        var absences = Absence.In(copy).ToLookup(absence => (absence.Name, absence.IsKeyspace));
        if (absences.Count == 0)
            return [];
        return
        [
            .. from set in DeclaredSet.In(copy)
               where absences.Contains((set.Name, set.IsKeyspace))
               let retired = Of(set, set.WitnessesIn(copy), absences[(set.Name, set.IsKeyspace)])
               where retired.Nodes.Count > 0
               select retired,
        ];
    }

    /// <summary>True for the group, or a shard of the keyspace.</summary>
    internal bool Has(GroupId group) => Name == (IsKeyspace ? GroupDescriptor.FromName(group).Owner : group.Name.Value);

    internal bool Is(string name, bool isKeyspace) => Name == name && IsKeyspace == isKeyspace;

    private static RetiredGroup Of(DeclaredSet set, List<NodeId> witnesses, IEnumerable<Absence> absences)
    {
        var counted = absences.Where(absence => absence.Generation == set.Generation && witnesses.Contains(absence.Run.Name)).ToList();
        var lacking = counted.ConvertAll(absence => absence.Run.Name);
        return new RetiredGroup(set.Name, set.IsKeyspace, counted.Sum(absence => absence.Bytes), lacking, [.. witnesses.Except(lacking)])
        {
            Records = set.Groups,
        };
    }
}
