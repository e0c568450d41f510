using Actors.Backups;
using Actors.Clustering;
using Actors.Contracts;
using Actors.EntityRuntime;
using Actors.Membership;
using Actors.Persistence;
using Actors.Replication;
using Actors.Typed;
using Actors.Typed.RoundTrips;

namespace Actors;

/// <summary>Finds the entities and projections that have data in the journals. Release 0.5.0 has not recorded their names.</summary>
/// <param name="groups">The groups of all journals.</param>
internal sealed class NamesInJournal(ClusterNode node, string application, ActorsBuilder declared, IReadOnlyList<string> groups)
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

        return [.. found, .. NeverUsed(found, ContractAdmission.KeptIn(copy, application))];
    }

    private static SchemaPart EntityOf(string name, string? format) =>
        NameSet.PartOf(name, NameSet.Entity, format is null ? [] : [NameSet.PartOf(format, NameSet.Ids, [])]);

    private static async Task<string> OwnerOfAsync(JournalClient client, string id) =>
        (await StreamQueries.ReadOwnersAsync(client, [id]).ConfigureAwait(false))[0];

    /// <summary>The types that its <c>Apply</c> and the callees take or test for.</summary>
    private static List<Type> TypesInApplyOf(EntityClass entity)
    {
        var walk = new CodeWalk(entity.Type, entity.State.Type);
        var code = walk.From(walk.Overrides("Apply"), follows: _ => true);
        var tested = code.SelectMany(method => method.Instructions).Select(each => each.Operand).OfType<Type>();
        var taken = code.SelectMany(method => method.Method.GetParameters()).Select(parameter => parameter.ParameterType);
        return [.. tested.Concat(taken).Distinct().Where(type => !StateFields.IsOfPlatform(type))];
    }

    // An entity without data may have served all along. It is a renamed one only if it applies stored events that no other explains.
    private IEnumerable<SchemaPart> NeverUsed(List<SchemaPart> found, IEnumerable<KeptContract> kept)
    {
        var names = kept.Where(each => each.StoredIn is StoredIn.Events).Select(each => each.Name).ToHashSet();
        var stored = declared.Codec.Declared!.Types.Where(named => names.Contains(SchemaText.Escape(named.Name)))
            .Select(named => named.Type).ToList();
        var byData = declared.Durable.Values.ToLookup(own => found.Exists(part => part.Name == own.Name && IsEntity(part)));
        var unexplained = stored.Except(byData[true].SelectMany(EventsOf)).ToList();
        return byData[false].Where(own => !EventsOf(own).Intersect(unexplained).Any()).Select(own => EntityOf(own.Name, own.Format));

        static bool IsEntity(SchemaPart part) => part.Schema.Kind is NameSet.Entity;

        IEnumerable<Type> EventsOf(HostedClass own) =>
            from applied in TypesInApplyOf(own.Class)
            from type in stored
            where declared.Upgrades.ChainFrom(type).Any(version => UnionType.Holds(applied, version))
            select type;
    }

    private string? FormatOf(string owner, string persistenceId, string id)
    {
        // The id may also appear in the rest of the format.
        if (declared.Durable.TryGetValue(owner, out var own) && own.PersistenceIdOf(id) == persistenceId)
            return own.Format;
        var place = persistenceId.LastIndexOf(id, StringComparison.Ordinal);
        return place < 0 ? null : persistenceId[..place] + PersistenceIdAttribute.Placeholder + persistenceId[(place + id.Length)..];
    }

    private async Task<List<SchemaPart>> FindEntitiesAsync(JournalClient client)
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
                formats[owner] = FormatOf(owner, id, head.Id);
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
