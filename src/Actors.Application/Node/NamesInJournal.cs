using Actors.Clustering;
using Actors.Contracts;
using Actors.Membership;
using Actors.Persistence;
using Actors.Replication;

namespace Actors;

/// <summary>Finds the entities and projections that have data in the default journal. Release 0.5.0 has not recorded their names.</summary>
/// <param name="groups">The groups of that journal.</param>
internal sealed class NamesInJournal(ClusterNode node, ActorsBuilder declared, IReadOnlyList<string> groups)
{
    /// <summary>The search skips all further ids of an entity, but must read those of ordinary actors.</summary>
    private const int MaxPages = 200;

    private const string LastCharacter = "\U0010FFFF";

    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(10);

    private readonly Dictionary<string, SeparateClient> _clients = [];

    /// <summary>As the parts of a <see cref="NameSet"/>.</summary>
    /// <exception cref="Replication.Operations.OperationFailedException">A group does not answer.</exception>
    public async Task<List<SchemaPart>> FindAsync(RootCopy copy)
    {
        // An ordinary actor does not tell which ids are its own, so it counts as known.
        List<SchemaPart> found = [.. declared.Entities.Values.Except(declared.Durable.Keys).Select(name => EntityOf(name, format: null))];
        foreach (var group in groups.Where(name => copy.Group(new GroupId(name)) is not null))
        {
            // The node's own clients wait for the comparison.
            if (!_clients.TryGetValue(group, out var separate))
                _clients[group] = separate = node.SeparateClientOf(new GroupId(group), "names", new ClientSettings());
            var client = new JournalClient(separate.Group, node.Time, Patience);
            var holders = await client.ListHoldersAsync().ConfigureAwait(false);
            found.AddRange(holders.Select(holder => NameSet.PartOf(holder.Projection, NameSet.Projection, [])));
            found.AddRange(await FindEntitiesAsync(client).ConfigureAwait(false));
            foreach (var own in declared.Durable.Values)
            {
                var page = await client.ListIdsAsync(own.Ids.Prefix, after: "", limit: 1, onlyWithSkipped: false).ConfigureAwait(false);
                var owner = page.Ids is [var first] ? await OwnerOfAsync(client, first.Id).ConfigureAwait(false) : null;
                if (owner == own.Name || (owner is "" && own.IdIn(page.Ids[0].Id) is not null))
                    found.Add(EntityOf(own.Name, own.Format));
            }
        }

        return found;
    }

    private static SchemaPart EntityOf(string name, string? format) =>
        NameSet.PartOf(name, NameSet.Entity, format is null ? [] : [NameSet.PartOf(format, NameSet.Ids, [])]);

    private static async Task<string> OwnerOfAsync(JournalClient client, string id) =>
        (await StreamQueries.ReadOwnersAsync(client, [id]).ConfigureAwait(false))[0];

    private static async Task<List<SchemaPart>> FindEntitiesAsync(JournalClient client)
    {
        Dictionary<string, string?> formats = [];
        var after = "";
        for (var pages = 0; pages < MaxPages; pages++)
        {
            var page = await client.ListIdsAsync(prefix: "", after, StreamQueries.MaxIds, onlyWithSkipped: false).ConfigureAwait(false);
            string[] ids = [.. page.Ids.Select(each => each.Id)];
            var owners = ids is [] ? [] : await StreamQueries.ReadOwnersAsync(client, ids).ConfigureAwait(false);
            foreach (var (id, owner) in ids.Zip(owners).Where(each => each.Second is not "" && !formats.ContainsKey(each.Second)))
            {
                var head = (await client.Entities.ReadStartAsync(id).ConfigureAwait(false)).Head;
                var place = id.LastIndexOf(head.Id, StringComparison.Ordinal);
                formats[owner] = place < 0 ? null : id[..place] + PersistenceIdAttribute.Placeholder + id[(place + head.Id.Length)..];
            }

            if (!page.HasMore)
                break;
            var prefix = formats.GetValueOrDefault(owners[^1])?.Split(PersistenceIdAttribute.Placeholder)[0];
            var canSkip = prefix is [_, ..] && ids[^1].StartsWith(prefix, StringComparison.Ordinal);
            after = canSkip ? prefix + LastCharacter : ids[^1];
        }

        return [.. formats.Select(each => EntityOf(each.Key, each.Value))];
    }
}
