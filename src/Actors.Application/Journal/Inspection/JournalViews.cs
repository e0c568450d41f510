using Actors.Clustering;
using Actors.Membership;
using Actors.Replication;

namespace Actors.Persistence;

/// <summary>The journals that a node knows now.</summary>
/// <param name="journals">Null on a node that belongs to no application.</param>
internal sealed class JournalViews(ClusterNode node, PersistenceGroups? journals)
{
    /// <summary>How long a request waits for a group. A person waits for the answer, and an election takes less.</summary>
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(5);

    /// <summary>The journals of the plugins, and then the restored copies that no plugin uses.</summary>
    public IReadOnlyList<JournalView> All()
    {
        if (journals is null)
            return [];
        var used = OfPlugins(journals);
        var copies = node.Replication.Groups.Where(IsCopy).OrderBy(id => id.Value.Length).ThenBy(id => id).ToList();
        return [.. used, .. copies.GroupBy(FirstOf, ClientOf).Select(copy => new JournalView(new JournalGroups([.. copy], "groups"), []))];

        bool IsCopy(GroupId id) => (node as DiskNode)?.Catalog?.Find(id.Value, isKeyspace: false) is not null
            && node.DescriptorOf(id) is { Kind: GroupKind.Journal } && !used.Exists(view => view.Groups.Contains(id.Value));

        // The name of a first group may end in a number too, such as a date.
        GroupId FirstOf(GroupId id) => copies.FirstOrDefault(first => first.Value == node.DescriptorOf(id)?.Owner, id);

        JournalClient ClientOf(GroupId id) => new(node.Connect(id), TimeProvider.System, Timeout);
    }

    // Plugin ids that share their groups are one journal.
    private static List<JournalView> OfPlugins(PersistenceGroups journals) =>
    [
        .. from plugin in journals.Plugins
           let known = plugin.Value.Known
           where known is not null
           orderby plugin.Key
           group (Id: plugin.Key, Groups: known) by known.Names[0] into journal
           orderby journal.Key
           select new JournalView(journal.First().Groups.Within(Timeout), [.. journal.Select(plugin => plugin.Id)]),
    ];
}
