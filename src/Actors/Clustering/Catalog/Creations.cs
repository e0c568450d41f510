using Actors.Balancing;
using Actors.Membership;
using Actors.Replication;
using Actors.Replication.Operations;

namespace Actors.Clustering;

/// <summary>Writes the definitions of new groups and keyspaces.</summary>
internal sealed class Creations(ILocalGroups self, ClusterMetadata metadata, RootKeeper keeper, IDefinitionReader reader)
{
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(20);
    private static readonly TimeSpan StartLimit = TimeSpan.FromSeconds(5);

    private RootCopy Copy => metadata.Local.Copy;

    /// <summary>Creates a group or keyspace. Returns an empty text when it serves, or else what it waits for.</summary>
    /// <exception cref="ArgumentException">The name or a setting is wrong.</exception>
    /// <exception cref="OperationFailedException">With the outcome Failed, the name is taken.</exception>
    public async Task<string> CreateAsync(Definition wanted)
    {
        RequireValidName(wanted);
        await UntilAsync(() => Task.FromResult(Copy.Cluster.IsSettled)).ConfigureAwait(false);
        if (!wanted.IsKeyspace)
            wanted = await WithFoundersAsync(wanted).ConfigureAwait(false);
        var waiting = WhenItBegins(wanted);
        await DefineAsync(wanted).ConfigureAwait(false);
        return await UntilAsync(() => ServesAsync(wanted)).ConfigureAwait(false) ? "" : waiting;
    }

    /// <summary>Throws where <see cref="CreateAsync"/> would refuse. Changes nothing.</summary>
    public void Check(Definition wanted)
    {
        RequireValidName(wanted);
        _ = WhenItBegins(wanted with { Founders = [.. self.Nodes.Take(ViewRecord.MaxMembers)] });
        RequireFree(Copy, wanted);
    }

    /// <summary>Takes the nodes into their groups that were down at the creation. The leader of the root runs it.</summary>
    public Task TakeInLateAsync(CancellationToken stop) => Task.WhenAll(
        from created in Copy.Created.Values
        where created.State is DefinitionState.Live && Copy.Cluster.IsSettled
        from node in created.Late.Where(node => Copy.IsLeaving(node) || keeper.SilenceOf(node) < RootKeeper.DownAfter).Take(1)
        select TakeInAsync(created, node, stop));

    private static void RequireValidName(Definition wanted)
    {
        var what = $"{Definition.KindOf(wanted.IsKeyspace)} name";
        if (ReservedGroups.Contains(new GroupId(Name.Checked(wanted.Name, what))) || wanted is { IsKeyspace: true, Name: "actors" })
            throw new ArgumentException($"{what} '{wanted.Name}' is reserved: choose a name that does not begin with 'actors.'");
        if (wanted is { IsKeyspace: true, Name.Length: > ShardNames.MaxCreatedLength })
            throw new ArgumentException($"{what} '{wanted.Name}' is too long: at most {ShardNames.MaxCreatedLength} characters");
    }

    private static OperationFailedException Exists(Definition wanted) => GroupOperator.Refused($"{wanted} exists already");

    private string WhenItBegins(Definition wanted) => wanted.IsKeyspace
        ? $"{wanted} begins when enough nodes for its {reader.KeyspaceOf(wanted).CopiesWanted} copies have started it"
        : reader.GroupOf(wanted) is { Placing: Placing.Members } group
            ? $"{wanted} begins when all of its members are up: {string.Join(", ", group.InitialMembers)}"
            : $"{wanted} begins when enough nodes for its copies have started it";

    // A lossy group begins again whenever its founders are empty, so all its nodes must be founders.
    private async Task<Definition> WithFoundersAsync(Definition wanted)
    {
        List<NodeId> nodes = [.. self.Nodes.Where(node => !Copy.IsLeaving(node))];
        var group = reader.GroupOf(wanted with { Founders = nodes });
        if (group is { Placing: Placing.Members, IsLossy: false } && !wanted.Settings.ContainsKey("members"))
        {
            var up = nodes.FindAll((await metadata.UpAsync().ConfigureAwait(false)).Contains);
            if (up.Count >= Math.Max(group.MinInView, Quorum.Majority(nodes.Count)))
                return wanted with { Founders = up, Late = [.. nodes.Except(up)] };
        }

        return wanted with { Founders = [.. nodes.Take(ViewRecord.MaxMembers)] };
    }

    private async Task DefineAsync(Definition wanted)
    {
        while (true)
        {
            var copy = await metadata.Table.ReadAsync().ConfigureAwait(false);
            Catalog.RequireSettled(copy, metadata.Local);
            RequireFree(copy, wanted);
            var next = After(copy.Created.GetValueOrDefault(wanted.Key), wanted);
            if (await metadata.Table.TryWriteAsync(copy, [next.ToRow()]).ConfigureAwait(false))
                return;
        }
    }

    private Definition After(Definition? deleted, Definition wanted) => deleted is null ? wanted
        : deleted.Generation >= GroupId.MaxGeneration
            ? throw new ArgumentException($"{wanted} was created {GroupId.MaxGeneration} times: choose another name")
            : wanted with
            {
                Generation = deleted.Generation + 1,
                FirstRevision = Math.Max(deleted.FirstRevision, GroupOperations.RevisionAt(self.Time.GetUtcNow())),
            };

    // The root's records also name the groups that only other nodes have in their configuration.
    private void RequireFree(RootCopy copy, Definition wanted)
    {
        if (copy.Created.GetValueOrDefault(wanted.Key) is { IsDeleted: false } present)
            throw present.State is DefinitionState.Live ? Exists(wanted) : GroupOperator.Refused($"{wanted} is still being deleted");
        var shards = copy.Groups.Values.Where(group => group.Placing is Placing.Shard).Select(group => group.Group).ToList();
        var keyspaces = shards.Select(shard => ShardNames.OwnerOf(shard).Keyspace).Union(self.Replication.Keyspaces);
        var groups = copy.Groups.Keys.Except(shards).Union(self.Replication.Groups).Select(group => group.Name.Value);
        var others = keyspaces.Select(name => Definition.Named(name, isKeyspace: true))
            .Concat(groups.Select(name => Definition.Named(name, isKeyspace: false)))
            .Concat(copy.Created.Values.Where(other => !other.IsDeleted || other.Name != wanted.Name));
        foreach (var other in others)
        {
            var (keyspace, group) = wanted.IsKeyspace ? (wanted, other) : (other, wanted);
            if (other.Key == wanted.Key)
                throw Exists(wanted);
            if (other.IsKeyspace != wanted.IsKeyspace && ShardNames.IsKeptFor(keyspace.Name, group.Name))
            {
                throw new ArgumentException(wanted.IsKeyspace
                    ? $"{wanted} needs the name of {other}: choose another name"
                    : $"group name '{wanted.Name}' belongs to {other}: choose another name");
            }
        }
    }

    private async Task<bool> ServesAsync(Definition wanted)
    {
        var groups = wanted.IsKeyspace
            ? self.Replication.AllKeyspaces().FirstOrDefault(keyspace => keyspace.Name == wanted.Name)?.Shards ?? []
            : self.SettingsOf(new GroupId(wanted.Name)) is { } group ? [group.Id] : [];
        var leaders = await Task.WhenAll(groups.Select(id => self.ClientOf(id).Operator.LeaderAsync(default))).ConfigureAwait(false);
        return leaders.Length > 0 && leaders.All(leader => !leader.IsNone);
    }

    private async Task TakeInAsync(Definition created, NodeId node, CancellationToken stop)
    {
        if (!Copy.IsLeaving(node) && Copy.Group(created.Group)?.Nodes.Contains(node) is not true)
        {
            var group = self.ClientOf(created.Group);
            if (!(await group.StatusAsync(Placer.StatusTimeout, asksAll: true).ConfigureAwait(false)).Any(each => each.Node == node))
                return;
            await group.Operator.ChangeMembersAsync(node, join: true, StartLimit, stop).ConfigureAwait(false);
        }

        await metadata.Table.ChangeAsync(copy =>
            copy.Created[created.Key] is var now && copy.Cluster.IsSettled && now.Group == created.Group && now.Late.Contains(node)
                ? [(now with { Late = [.. now.Late.Except([node])] }).ToRow()]
                : []).ConfigureAwait(false);
    }

    private async Task<bool> UntilAsync(Func<Task<bool>> condition)
    {
        for (var start = self.Time.GetTimestamp(); self.Time.GetElapsedTime(start) < StartLimit;)
        {
            if (await condition().ConfigureAwait(false))
                return true;
            await Task.Delay(Pause, self.Time).ConfigureAwait(false);
        }

        return false;
    }
}
