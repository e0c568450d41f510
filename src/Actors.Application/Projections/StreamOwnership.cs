using System.Collections.Concurrent;
using System.Globalization;
using Actors.EntityRuntime;

namespace Actors.Persistence.Projections;

/// <summary>Tells the persistence ids of one class of entities from all others. <c>order-line-9</c> fits <c>order-{id}</c> too.</summary>
/// <remarks>The journal knows the class that has written an id. For the id of an ordinary actor, the longest format wins.</remarks>
/// <param name="declared">All classes of the program.</param>
internal sealed class StreamOwnership(HostedClass entity, IEnumerable<HostedClass> declared)
{
    private const int MaxKnownIds = 10_000;

    private readonly HostedClass[] _others = [.. declared.Where(other => other.Name != entity.Name)];
    private readonly ConcurrentDictionary<string, bool> _isOwn = [];

    public async ValueTask<IReadOnlySet<string>> FindForeignAsync(JournalGroups journal, IEnumerable<string> persistenceIds)
    {
        HashSet<string> foreign = [];
        HashSet<string> doubtful = [];
        foreach (var id in persistenceIds)
        {
            var isOwn = IsKnownAsOwn(id);
            if (isOwn is not true)
                (isOwn is null ? doubtful : foreign).Add(id);
        }

        var lookups =
            from sameGroup in doubtful.GroupBy(journal.IndexOf)
            from ids in sameGroup.Chunk(StreamQueries.MaxIds)
            select LookUpForeignAsync(journal, sameGroup.Key, ids);
        foreach (var found in await Task.WhenAll(lookups).ConfigureAwait(false))
            foreign.UnionWith(found);
        return foreign;
    }

    private static bool CanHave(HostedClass hosted, string persistenceId) => (hosted.IdIn(persistenceId), hosted.Class.IdType) switch
    {
        (null, _) => false,
        (var id, var type) when type == typeof(Guid) => Guid.TryParse(id, out _),
        (var id, var type) when type == typeof(int) || type == typeof(long) => long.TryParse(id, CultureInfo.InvariantCulture, out _),
        _ => true,
    };

    /// <summary>Null when only the journal knows.</summary>
    private bool? IsKnownAsOwn(string id)
    {
        if (entity.IdIn(id) is null)
            return false;
        var hasOwnName = entity.Class.PersistenceIdFormat is null;
        if (hasOwnName && Array.TrueForAll(_others, other => other.IdIn(id) is null))
            return true;
        return _isOwn.TryGetValue(id, out var isOwn) ? isOwn : null;
    }

    private async Task<List<string>> LookUpForeignAsync(JournalGroups journal, int group, string[] ids)
    {
        var client = await journal.ReaderAsync(group).ConfigureAwait(false);
        var owners = await StreamQueries.ReadOwnersAsync(client, ids).ConfigureAwait(false);
        if (_isOwn.Count > MaxKnownIds)
            _isOwn.Clear();
        List<string> foreign = [];
        foreach (var (id, owner) in ids.Zip(owners))
        {
            var hasOwner = owner.Length > 0;
            var isOwn = hasOwner ? owner == entity.Name : FitsBest(id);
            if (hasOwner)
                _isOwn[id] = isOwn;
            if (!isOwn)
                foreign.Add(id);
        }

        return foreign;
    }

    private bool FitsBest(string id) =>
        CanHave(entity, id) && !Array.Exists(_others, other => other.Format.Length > entity.Format.Length && CanHave(other, id));
}
