using System.Globalization;
using Actors.Membership;
using Actors.Replication.Operations;

namespace Actors.Replication;

internal enum GroupKind
{
    Application,
    Shard,
    Journal,

    /// <summary>Orders the messages of a broadcast group.</summary>
    Order,

    /// <summary>Only says which groups exist and where they are.</summary>
    Metadata,
}

/// <summary>What a group is.</summary>
/// <param name="Owner">The keyspace of a shard, or the first group of a journal. Otherwise empty.</param>
/// <param name="Machine">For a shard, the names of the keyspace's state machine. The name is empty when it is not known.</param>
internal sealed record GroupDescriptor(GroupKind Kind, string Owner, MachineNames Machine)
{
    /// <summary>Null when the descriptor comes from a name.</summary>
    public Type? MachineType { get; private init; }

    /// <summary>See <see cref="IStateMachine.HighestLevel"/>; 0 when the descriptor comes from a name.</summary>
    public int HighestLevel { get; private init; }

    /// <summary>See <see cref="IMayRunOnce"/>; false when the descriptor comes from a name.</summary>
    public bool RunsOnce { get; private init; }

    /// <inheritdoc cref="IBackupAware.RestoreWarning"/>
    public string RestoreWarning { get; private init; } = "";

    /// <inheritdoc cref="IBackupAware.EmptyWarning"/>
    public string EmptyWarning { get; private init; } = "";

    /// <summary>True for the key-value map.</summary>
    public bool HasKeys => Machine.Name == MachineNames.KeyValue;

    public bool HasLeases => Machine.Name == MachineNames.Leases;

    public bool HasUserData => Kind is not GroupKind.Metadata;

    /// <summary>Describes a group that this program has. It runs the application's factory, so keep the result.</summary>
    public static GroupDescriptor Of(GroupId group, Func<IStateMachine> factory)
    {
        var machine = factory();
        return Classify(group, MachineNames.Of(machine), isShard: machine is IShardMachine) with
        {
            MachineType = MachineNames.TypeOf(machine),
            HighestLevel = machine.HighestLevel,
            RunsOnce = machine is IMayRunOnce { RunsOnce: true },
            RestoreWarning = (machine as IBackupAware)?.RestoreWarning ?? "",
            EmptyWarning = (machine as IBackupAware)?.EmptyWarning ?? "",
        };
    }

    /// <summary>Describes a group that is known only by its name: at a client, in a record of the root, or in a backup.</summary>
    /// <param name="machine">The name of its state machine, if that is known. Only with it can the kind be a journal.</param>
    public static GroupDescriptor FromName(GroupId group, string machine = "") =>
        Classify(group, new MachineNames(machine, []), isShard: ShardNames.NumberOf(group) > 0);

    private static GroupDescriptor Classify(GroupId group, MachineNames machine, bool isShard)
    {
        if (ReservedGroups.Metadata.Contains(group.Value))
            return new(GroupKind.Metadata, "", machine);
        if (group.Value.StartsWith(ReservedGroups.OrderPrefix, StringComparison.Ordinal))
            return new(GroupKind.Order, "", machine);
        if (isShard)
            return new(GroupKind.Shard, ShardNames.OwnerOf(group).Keyspace, machine);
        if (machine.Name == MachineNames.Journal)
            return new(GroupKind.Journal, JournalOf(group.Name.Value), machine);
        return new(GroupKind.Application, "", machine);
    }

    // The groups of a journal are NAME, NAME-2 and so on.
    private static string JournalOf(string group)
    {
        var dash = group.LastIndexOf('-');
        var hasNumber = byte.TryParse(group.AsSpan(dash + 1), NumberStyles.None, CultureInfo.InvariantCulture, out var number);
        return dash > 0 && hasNumber && number > 1 ? group[..dash] : group;
    }
}
