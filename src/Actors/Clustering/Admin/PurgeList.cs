using Actors.Membership;
using Actors.Replication;
using Actors.Replication.Client;
using Actors.Replication.Operations;

namespace Actors.Clustering;

/// <summary>Finds the groups of a purge in the root, because the program of this node may lack some.</summary>
internal sealed class PurgeList(LocalRoot local, RootTable table, Func<GroupId, GroupHandle> clientOf)
{
    public async Task<PurgeScope> CompleteAsync(PurgeScope known)
    {
        if (local.Identity is null)
            return known;
        List<string> obstacles = [];
        try
        {
            Catalog.RequireSettled(await table.ReadAsync().ConfigureAwait(false), local);
        }
        catch (OperationFailedException e)
        {
            obstacles.Add($"the list of all groups is not known ({e.Message})");
        }

        var copy = local.Copy;
        var retired = RetiredGroup.In(copy);
        obstacles.AddRange(retired.Where(each => each.Records.Any(IsOnDisk)).Select(each => each.Line));
        var groups = known.Groups.UnionBy(copy.Groups.Values.Where(IsOnDisk).Select(record => clientOf(record.Group)), group => group.Id);
        return new PurgeScope([.. groups.Where(group => !retired.Exists(each => each.Has(group.Id)))], obstacles);
    }

    private static bool IsOnDisk(PlaceRecord record) => record.First is not null && ReservedGroups.HasUserData(record.Group);
}
