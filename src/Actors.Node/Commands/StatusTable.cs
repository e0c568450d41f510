using Actors.Hosting.Http;

namespace Actors.Node.Commands;

/// <summary>A status as rows of a table: one for each member of each group, and one for each node that is in no group.</summary>
internal static class StatusTable
{
    public static readonly string[] Header = ["group", "node", "pid", "role", "epoch", "commit", "last", "http"];

    /// <summary>
    /// Rows sorted by node, so that a row keeps its place when a view changes. If a group is a chain, the rows are sorted by group, and the chain's members by
    /// their order. A keyspace has one row for each node, whatever the number of its shards.
    /// </summary>
    public static IEnumerable<string[]> Rows(StatusDocument status)
    {
        var members = status.Groups.Where(@group => @group.Keyspace is null).SelectMany(@group => IsChain(@group) ? RowsOf(@group, status) : RowsOf(@group, status).OrderBy(NodeOf, StringComparer.Ordinal));
        var others = from node in status.Nodes
                     where !status.Groups.Any(@group => @group.Members.Any(member => member.Node == node.Name))
                     select Row("-", new MemberEntry(node.Name, node.Reachable ? "not a member" : "unreachable", 0, 0, 0, 0, ""), node);
        var rows = members.Concat(KeyspaceRows(status)).Concat(others);
        return status.Groups.Any(IsChain) ? rows : rows.OrderBy(NodeOf, StringComparer.Ordinal).ThenBy(row => row[0], StringComparer.Ordinal);
    }

    private static IEnumerable<string[]> KeyspaceRows(StatusDocument status) =>
        from keyspace in status.Groups.Where(@group => @group.Keyspace is not null).GroupBy(@group => @group.Keyspace!)
        from held in ShardsOfNode.Of(keyspace)
        let row = Row(keyspace.Key, new MemberEntry(held.Node, $"{ShardsOfNode.Leads} {held.Led} of {held.Shards.Count}", 0, 0, 0, 0, ""), status.Nodes.FirstOrDefault(node => node.Name == held.Node))
        select (string[])[.. row[..4], "-", "-", "-", row[^1]];

    /// <summary>True for a chain. Its members have an order.</summary>
    public static bool IsChain(GroupEntry group) => group.Protocol == "chain";

    private static string NodeOf(string[] row) => row[1];

    private static IEnumerable<string[]> RowsOf(GroupEntry group, StatusDocument status) =>
        group.Members.Select((member, i) => Row(group.Name, WithPlace(member, i + 1), status.Nodes.FirstOrDefault(node => node.Name == member.Node)));

    // The roles head and tail show the place in the chain. A middle member gets a number for its place.
    private static MemberEntry WithPlace(MemberEntry member, int place) => member.Role == "middle" ? member with { Role = $"middle {TextTable.Number(place)}" } : member;

    /// <summary>The table in plain text, with aligned columns.</summary>
    public static IEnumerable<string> Lines(StatusDocument status) => TextTable.Lines([Header, .. Rows(status)]);

    private static string[] Row(string group, MemberEntry member, NodeEntry? node) =>
    [
        group,
        member.Node,
        node is null or { Pid: 0 } or { Reachable: false } ? "-" : TextTable.Number(node.Pid),
        member.Role + (member.Trailing ? " (trailing)" : "") + (member.Fault.Length > 0 ? $": {member.Fault}" : ""),
        TextTable.Number(member.Epoch),
        TextTable.Number(member.CommitIndex),
        TextTable.Number(member.LastIndex),
        node?.Http ?? "",
    ];
}
