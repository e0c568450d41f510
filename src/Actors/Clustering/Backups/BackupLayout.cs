using Actors.Backups;
using Actors.Membership;
using Actors.Replication;
using Actors.Replication.Operations;
using Actors.Sharding;

namespace Actors.Clustering;

/// <summary>A group or keyspace, with the groups that own its keys.</summary>
/// <param name="Id">The name with its generation.</param>
/// <param name="Map">Null for a group.</param>
internal sealed record DataSet(GroupId Id, ShardMap? Map)
{
    public string Name => Id.Name.Value;

    /// <summary>In the order of their ranges.</summary>
    public IReadOnlyList<GroupId> Owners => Map is null ? [Id] : [.. Map.Shards.Select(shard => shard.Group)];

    /// <summary>The range of each owner.</summary>
    public IReadOnlyList<PlaceRange> Ranges => [.. Owners.Select((_, number) => Map?.RangeOf(number) ?? PlaceRange.All)];

    /// <summary>See <see cref="SavedRevisions.History"/>. Revisions may repeat after an accepted loss, so each one changes it.</summary>
    public string HistoryIn(RootCopy copy)
    {
        var losses = copy.Groups.Values.Where(record => IsOwn(record.Group)).Sum(record => record.LostAt.Value);
        return FormattableString.Invariant($"{Id} {losses} {Map?.LossAt ?? 0}");

        bool IsOwn(GroupId group) => Map is null ? group == Id : ShardNames.OwnerOf(group).Keyspace == Name;
    }

    public static GroupId IdOf(RootCopy copy, string name, bool isKeyspace) =>
        isKeyspace ? copy.DefinitionOf(name, isKeyspace)?.Group ?? new(name) : copy.PresentOf(new(name));

    public static ShardMapTable TableOf(ILocalGroups self, GroupId id) => new(self.ClientOf(ShardMaps.Group), id.Name.Value, id.Generation);

    /// <summary>True when no range has changed its owner since an earlier reading, not even there and back.</summary>
    public bool IsUnchangedSince(DataSet earlier) => Id == earlier.Id && Owners.SequenceEqual(earlier.Owners)
        && (Map is null || (Map.TakenAfter(earlier.Map!.Version) is null && Map.Forgotten <= earlier.Map.Version
            && Map.LossAt == earlier.Map.LossAt));

    public override string ToString() => $"{BackupSelection.Of(Name, Map is not null)}";
}

/// <summary>What the root and the maps say about the data of a backup.</summary>
/// <param name="Unknown">Each keyspace without a readable map, and the reason.</param>
internal sealed record BackupLayout(RootCopy Root, IReadOnlyList<DataSet> Sets, IReadOnlyList<(string Name, string Why)> Unknown)
{
    /// <summary>The retired groups and keyspaces, and the keyspaces that no node names.</summary>
    public IReadOnlyList<string> Unused { get; private init; } = [];

    /// <summary>A backup of everything is whole without these copies.</summary>
    public IReadOnlyList<RestoredCopy> Unfinished { get; private init; } = [];

    public static async Task<BackupLayout> ReadAsync(ILocalGroups self, ClusterMetadata metadata, BackupSelection selection)
    {
        var root = await metadata.Table.ReadAsync().ConfigureAwait(false);
        Catalog.RequireSettled(root, metadata.Local);
        var keyspaces = root.Keyspaces();
        var retired = RetiredGroup.In(root).FindAll(each => each.IsRetired && selection.Includes(each.Name, each.IsKeyspace, DescriptorOf));
        var unfinished = selection.Scope is BackupScope.All ? RestoredCopy.UnfinishedIn(root) : [];
        List<DataSet> sets =
        [
            .. from record in root.Groups.Values
               where record.Origin is not GroupOrigin.None && ReservedGroups.HasUserData(record.Group)
               where !keyspaces.Contains(ShardNames.OwnerOf(record.Group).Keyspace) && IsWanted(record.Group.Name.Value, isKeyspace: false)
               select new DataSet(record.Group, null),
        ];
        List<(string, string)> unknown = [];
        var wanted = keyspaces.Where(name => IsWanted(name, isKeyspace: true)).ToList();
        var unused = wanted.Except(root.KeyspacesOfNodes()).Except(self.Replication.Keyspaces)
            .Where(name => root.DefinitionOf(name, isKeyspace: true) is null).ToList();
        foreach (var name in wanted.Except(unused))
        {
            try
            {
                var id = DataSet.IdOf(root, name, isKeyspace: true);
                sets.Add(new DataSet(id, await MapOfAsync(self, root, id).ConfigureAwait(false)));
            }
            catch (OperationFailedException e)
            {
                unknown.Add((name, $"the map of keyspace '{name}' cannot be read ({e.Message})"));
            }
        }

        return sets.Count + unknown.Count == 0 && selection.Scope is not BackupScope.All
            ? throw GroupOperator.Refused(retired.FirstOrDefault()?.Line ?? $"the cluster has no durable {selection}: see 'actors status'")
            : new BackupLayout(root, sets, unknown) { Unused = [.. retired.Select(each => each.Name), .. unused], Unfinished = unfinished };

        bool IsWanted(string name, bool isKeyspace) =>
            selection.Includes(name, isKeyspace, DescriptorOf)
            && root.DefinitionOf(name, isKeyspace) is null or { State: DefinitionState.Live }
            && !unfinished.Exists(copy => copy.Name == name) && !retired.Exists(each => each.Is(name, isKeyspace));

        // Only other nodes may have the journal. A restore then goes by the state machine that the backup has recorded.
        GroupDescriptor DescriptorOf(GroupId group) => self.DescriptorOf(group) ?? GroupDescriptor.FromName(group, MachineNames.Journal);
    }

    /// <summary>The present map, unless an accepted loss may have set it back.</summary>
    public static async Task<ShardMap> MapOfAsync(ILocalGroups self, RootCopy root, GroupId keyspace)
    {
        var table = DataSet.TableOf(self, keyspace);
        var loss = root.Group(ShardMaps.Group)?.LostAt > Epoch.Zero ? await table.LossAsync().ConfigureAwait(false) : 0;
        var map = await table.ReadAsync().ConfigureAwait(false);
        return map.LossAt < loss ? throw new OperationFailedException(Outcome.Unavailable, "the map is not confirmed after a loss") : map;
    }

    public bool IsUnchangedSince(BackupLayout earlier) =>
        Sets.Count == earlier.Sets.Count && Sets.Zip(earlier.Sets).All(pair => pair.First.IsUnchangedSince(pair.Second));
}
